/** The layout of a space-time diagram: a lane per process, and an arrow per delivered message. */
import type { ShownStep } from '../reportPage.ts';

export type TraceStep = Omit<ShownStep, 'state'> & { readonly problem?: string | undefined };

export interface Flight {
  readonly message: string;
  readonly from: number;
  /** Absent if no step receives it. */
  readonly to?: number;
}

export interface LaneLayout {
  readonly lanes: readonly string[];
  /** The lane of each step. Undefined for a first state. */
  readonly laneOfStep: readonly (number | undefined)[];
  readonly flights: readonly Flight[];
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
  return { lanes, laneOfStep, flights: flightsOf(steps) };
}

/** Where messages stay on the network for ever, the receiving step names one in its arguments. */
function flightsOf(steps: readonly TraceStep[]): Flight[] {
  const sends: { message: string; from: number; receivers: number[] }[] = [];
  const receiversOfLatest = new Map<string, number[]>();
  steps.forEach(({ args, received = [], sent = [] }, index) => {
    for (const text of [...received, ...args.map(({ value }) => value)]) {
      const receivers = receiversOfLatest.get(compact(text));
      if (receivers && receivers.at(-1) !== index && receivers.length < receiversMax)
        receivers.push(index);
    }
    for (const message of sent) {
      const receivers: number[] = [];
      sends.push({ message, from: index, receivers });
      receiversOfLatest.set(compact(message), receivers);
    }
  });
  return sends.flatMap(({ message, from, receivers }) =>
    receivers.length === 0 ? [{ message, from }] : receivers.map((to) => ({ message, from, to })),
  );
}
