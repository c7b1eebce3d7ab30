/**
 * Checks a node's replicas against their specs while the node serves. A sample of their steps is
 * checked in worker threads.
 */
import { watchSteps } from 'bisim';
import type { StepWatch } from 'bisim';
import { validationTargets, type ValidationTarget } from './validationTargets.ts';
import { packageRoot } from './memberStep/binding.ts';
import { NameLimitExceeded } from './memberStep/names.ts';
import type { ReplicaStep } from './memberStep/replicaStep.ts';
import type { StateView } from './memberStep/values.ts';

export interface WatchedReplicas {
  /** The callback for each replica's trace point. */
  readonly trace: (
    action: string,
    args: ReplicaStep['args'],
    before: ReplicaStep['before'],
    after: ReplicaStep['after'],
    outputs: ReplicaStep['outputs'],
  ) => void;
  /**
   * The number of steps seen and, summed over all specs, the number of sampled steps that were
   * checked (`judged`), rejected (`refused`) or could not be decided.
   */
  readonly counts: Readonly<Record<'seen' | 'judged' | 'refused' | 'undecided', number>>;
  close(): Promise<void>;
}

interface WatchCallbacks {
  /** Called with the reason when a spec rejects a step. */
  readonly onRejected: (reason: string) => void;
  /** Called when checking against one of the specs stops because of an error. */
  readonly onStopped: (error: Error) => void;
}

/** The fraction of one core that checking may use, for all specs together. */
const cpuShare = 0.05;

/** Identifies the state before or after a step. */
interface StepSide {
  readonly step: ReplicaStep;
  readonly isAfter: boolean;
}

/** Returns the view function for a spec. Both states of a step are computed together and cached. */
function createView({ statesOf }: ValidationTarget): (side: StepSide) => StateView {
  let cached:
    | { readonly step: ReplicaStep; readonly states: readonly [StateView, StateView] }
    | undefined;
  return ({ step, isAfter }) => {
    if (cached?.step !== step) cached = { step, states: statesOf(step) };
    return cached.states[isAfter ? 1 : 0];
  };
}

export function watchReplicas({ onRejected, onStopped }: WatchCallbacks): WatchedReplicas {
  const watches = validationTargets.map(
    (target): readonly [ValidationTarget, StepWatch<StepSide>] => {
      const callbacks = {
        isSkipped: (error: unknown) => error instanceof NameLimitExceeded,
        onEnded: onStopped,
        onRefused: ({ message }: { message: string }) => onRejected(message),
      };
      const binding = { ...target.spec, view: createView(target) };
      return [
        target,
        watchSteps(binding, {
          from: packageRoot,
          share: cpuShare / validationTargets.length,
          ...callbacks,
        }),
      ];
    },
  );
  let seen = 0;
  const sum = (count: 'judged' | 'refused' | 'undecided'): number =>
    watches.reduce((total, [, watch]) => total + watch[count], 0);
  return {
    trace: (action, args, before, after, outputs) => {
      const step = { action, args, before, after, outputs };
      const applicable = watches.filter(([{ isCoveredBySpec }]) => isCoveredBySpec(step));
      if (applicable.length > 0) seen += 1;
      for (const [, watch] of applicable)
        watch.see({ step, isAfter: false }, { step, isAfter: true });
    },
    get counts() {
      const [judged, refusedCount] = [sum('judged'), sum('refused')];
      return { seen, judged, refused: refusedCount, undecided: sum('undecided') };
    },
    close: async () => {
      await Promise.all(watches.map(([, watch]) => watch.close()));
    },
  };
}
