/** The layout of a space-time diagram: a lane per process, and an arrow per delivered message. */
import type { StepView } from '../reportPage.ts';

export type TraceStep = Omit<StepView, 'state'> & { readonly problem?: string | undefined };

export interface MessageArrow {
  readonly message: string;
  readonly from: number;
  /** The index of the receiving step. Absent if no step receives the message. */
  readonly to?: number;
}

export interface LaneLayout {
  readonly lanes: readonly string[];
  /** The lane of each step. Undefined for a first state. */
  readonly laneOfStep: readonly (number | undefined)[];
  readonly flights: readonly MessageArrow[];
}

const receiversMax = 20;
const naturalOrder = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true });
const unquoted = (text: string): string => /^"([^"\\]+)"$/.exec(text)?.[1] ?? text;
const compact = (text: string): string => text.replace(/\s+/g, '');

export function laneLayout(steps: readonly TraceStep[]): LaneLayout {
  const named = [...new Set(steps.map(({ process }) => process))]
    .filter((name) => name !== undefined)
    .sort(naturalOrder);
  const indexes = new Map<string | undefined, number>(named.map((name, index) => [name, index]));
  const laneOfStep = steps.map(({ action, process }, index) =>
    index === 0 && action === undefined ? undefined : (indexes.get(process) ?? named.length),
  );
  const lanes = named.map(unquoted);
  if (named.length === 0) lanes.push('');
  else if (laneOfStep.includes(named.length)) lanes.push('other');
  return { lanes, laneOfStep, flights: findMessageArrows(steps) };
}

interface MessageKeys {
  readonly sent: readonly string[];
  readonly received: readonly string[];
}

/** A cache, because a growing trace is laid out again after each step. */
const keyCache = new WeakMap<TraceStep, MessageKeys>();

/** If a spec never removes messages from the network, the receiving step has one as an argument. */
function messageKeys(step: TraceStep): MessageKeys {
  let keys = keyCache.get(step);
  if (keys === undefined) {
    const { args, received = [], sent = [] } = step;
    const named = [...received, ...args.map(({ value }) => value)];
    keys = { sent: sent.map(compact), received: [...new Set(named.map(compact))] };
    keyCache.set(step, keys);
  }
  return keys;
}

function findMessageArrows(steps: readonly TraceStep[]): MessageArrow[] {
  const flights: MessageArrow[] = [];
  /** The latest send of each message: its index in `flights`, and how often it was received. */
  const latest = new Map<string, { readonly index: number; receivers: number }>();
  steps.forEach((step, stepIndex) => {
    const { sent, received } = messageKeys(step);
    for (const key of received) {
      const lastSend = latest.get(key);
      if (lastSend === undefined || lastSend.receivers === receiversMax) continue;
      const { message, from } = flights[lastSend.index]!;
      flights[lastSend.receivers === 0 ? lastSend.index : flights.length] = {
        message,
        from,
        to: stepIndex,
      };
      lastSend.receivers += 1;
    }
    step.sent?.forEach((message, index) => {
      latest.set(sent[index]!, { index: flights.length, receivers: 0 });
      flights.push({ message, from: stepIndex });
    });
  });
  return flights;
}
