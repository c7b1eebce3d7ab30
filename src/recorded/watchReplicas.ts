/**
 * Checks a node's replicas against their specs while the node serves. A sample of their steps is
 * checked in worker threads.
 */
import { watchSteps } from 'bisim';
import type { StepWatch } from 'bisim';
import { heldTo, type HeldTo } from './heldTo.ts';
import { root } from './memberStep/binding.ts';
import { TooMany } from './memberStep/names.ts';
import type { Taken } from './memberStep/taken.ts';
import type { View } from './memberStep/values.ts';

export interface WatchedReplicas {
  /** The callback for each replica's trace point. */
  readonly trace: (
    action: string,
    args: Taken['args'],
    before: Taken['before'],
    after: Taken['after'],
    outputs: Taken['outputs'],
  ) => void;
  /** The number of steps seen, and the outcomes of the sampled ones, summed over all specs. */
  readonly counts: Readonly<Record<'seen' | 'judged' | 'refused' | 'undecided', number>>;
  close(): Promise<void>;
}

interface Told {
  /** Called with the reason when a spec rejects a step. */
  readonly refused: (why: string) => void;
  /** Called when checking against one of the specs stops because of an error. */
  readonly ended: (error: Error) => void;
}

/** The fraction of one core that checking may use, for all specs together. */
const share = 0.05;

/** Identifies the state before or after a step. */
interface Side {
  readonly step: Taken;
  readonly isAfter: boolean;
}

/** Returns the view function for a spec. Both states of a step are computed together and cached. */
function viewBy({ statesOf }: HeldTo): (side: Side) => View {
  let last: { readonly step: Taken; readonly states: readonly [View, View] } | undefined;
  return ({ step, isAfter }) => {
    if (last?.step !== step) last = { step, states: statesOf(step) };
    return last.states[isAfter ? 1 : 0];
  };
}

export function watchReplicas({ refused, ended }: Told): WatchedReplicas {
  const watches = heldTo.map((held): readonly [HeldTo, StepWatch<Side>] => {
    const told = {
      isSkipped: (error: unknown) => error instanceof TooMany,
      onEnded: ended,
      onRefused: ({ message }: { message: string }) => refused(message),
    };
    const binding = { ...held.spec, view: viewBy(held) };
    return [held, watchSteps(binding, { from: root, share: share / heldTo.length, ...told })];
  });
  let seen = 0;
  const sum = (count: 'judged' | 'refused' | 'undecided'): number =>
    watches.reduce((all, [, watch]) => all + watch[count], 0);
  return {
    trace: (action, args, before, after, outputs) => {
      const step = { action, args, before, after, outputs };
      const by = watches.filter(([{ isOfSpec }]) => isOfSpec(step));
      if (by.length > 0) seen += 1;
      for (const [, watch] of by) watch.see({ step, isAfter: false }, { step, isAfter: true });
    },
    get counts() {
      const [judged, wrong] = [sum('judged'), sum('refused')];
      return { seen, judged, refused: wrong, undecided: sum('undecided') };
    },
    close: async () => {
      await Promise.all(watches.map(([, watch]) => watch.close()));
    },
  };
}
