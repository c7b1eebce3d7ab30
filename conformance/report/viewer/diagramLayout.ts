/**
 * The layout of a space-time diagram: time runs downwards with a row per event, each process or call
 * has a lane (a vertical line), and each message an arrow. Pages and the terminal draw it.
 */
import type { ScheduleReport } from '../../results/schemas/schedule.ts';
import type { StepView } from '../views/reportPage.ts';

export type TraceStep = Omit<StepView, 'state'>;

export interface DiagramLayout {
  /** An event of all lanes has no `lane`. Its `kind` is a schedule's, or `initial` or `step`. */
  readonly events: readonly { readonly lane: number | undefined; readonly kind: string }[];
  /** By lane. */
  readonly spans: ReadonlyMap<number, LaneSpan>;
  readonly arrows: readonly MessageArrow[];
}

export interface LaneSpan {
  readonly column: number;
  /** Indexes of events. `last` is Infinity for a lane that neither returns nor crashes. */
  readonly first: number;
  readonly last: number;
}

export interface MessageArrow {
  readonly message?: string;
  /** Indexes of events. `to` is absent if no event receives the message. */
  readonly from: number;
  readonly to?: number;
}

export const columnCount = (spans: DiagramLayout['spans']): number =>
  [...spans.values()].reduce((count, { column }) => Math.max(count, column + 1), 0);

/** A lane is a call, or a node of a cluster. It takes the first column that is free. */
export function scheduleLayout(events: ScheduleReport['events']): DiagramLayout {
  const lastEvents = new Map<number, number>();
  for (const [i, { lane, kind }] of events.entries())
    if (kind === 'return' || kind === 'crash' || lastEvents.has(lane)) lastEvents.set(lane, i);
  const spans = new Map<number, LaneSpan>();
  const busyUntil: number[] = [];
  for (const [first, { lane }] of events.entries()) {
    if (spans.has(lane)) continue;
    const free = busyUntil.findIndex((last) => last < first);
    const column = free < 0 ? busyUntil.length : free;
    busyUntil[column] = lastEvents.get(lane) ?? Infinity;
    spans.set(lane, { column, first, last: busyUntil[column] });
  }
  // The work of a call can outlast its return, and its lane must not seem to end before that work.
  const drawnKind = (kind: string, isLast: boolean): string => {
    if (kind !== 'return' && kind !== 'callbacks') return kind;
    return isLast ? 'return' : 'step';
  };
  return {
    events: events.map(({ lane, kind, shared }, i) => ({
      lane: shared ? undefined : lane,
      kind: drawnKind(kind, i === lastEvents.get(lane)),
    })),
    spans,
    arrows: events.flatMap(({ from }, to) => (from === undefined ? [] : [{ from, to }])),
  };
}

/**
 * Numbers a schedule of calls for display, so that it continues a trace whose initial state is step
 * 1. The JSON report counts only actions.
 */
export const afterInitialState = (schedule: ScheduleReport): ScheduleReport => ({
  ...schedule,
  events: schedule.events.map((event) => ({ ...event, step: event.step + 1 })),
});

const receiversMax = 20;
const naturalOrder = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true });
const unquoted = (text: string): string => /^"([^"\\]+)"$/.exec(text)?.[1] ?? text;
const withoutWhitespace = (text: string): string => text.replace(/\s+/g, '');

/** A lane is a process, and `lanes` has their names. */
export function traceLayout(
  steps: readonly TraceStep[],
): DiagramLayout & { readonly lanes: readonly string[] } {
  const processNames = [...new Set(steps.map(({ process }) => process))]
    .filter((name) => name !== undefined)
    .sort(naturalOrder);
  const indexes = new Map<string | undefined, number>(
    processNames.map((name, index) => [name, index]),
  );
  const events = steps.map(({ action, process }, index) =>
    index === 0 && action === undefined
      ? { lane: undefined, kind: 'initial' }
      : { lane: indexes.get(process) ?? processNames.length, kind: 'step' },
  );
  const lanes = processNames.map(unquoted);
  if (processNames.length === 0) lanes.push('');
  else if (events.some(({ lane }) => lane === processNames.length)) lanes.push('other');
  const spans = new Map(lanes.map((_, column) => [column, { column, first: 0, last: Infinity }]));
  return { lanes, events, spans, arrows: findMessageArrows(steps) };
}

interface MessageKeys {
  readonly sent: readonly string[];
  readonly received: readonly string[];
}

/** A cache, because a growing trace is laid out again after each step. */
const keyCache = new WeakMap<TraceStep, MessageKeys>();

/**
 * The messages that a step sends and receives, without whitespace. Its arguments count as received,
 * because a spec that never removes messages from the network passes them as arguments.
 */
function messageKeys(step: TraceStep): MessageKeys {
  return keyCache.getOrInsertComputed(step, () => {
    const { args, received = [], sent = [] } = step;
    const candidates = [...received, ...args.map(({ value }) => value)];
    return {
      sent: sent.map(withoutWhitespace),
      received: [...new Set(candidates.map(withoutWhitespace))],
    };
  });
}

function findMessageArrows(steps: readonly TraceStep[]): MessageArrow[] {
  const messageArrows: MessageArrow[] = [];
  /** The latest send of each message: its index in `messageArrows`, and how often it was received. */
  const lastSendByMessage = new Map<string, { readonly index: number; receivers: number }>();
  steps.forEach((step, stepIndex) => {
    const { sent, received } = messageKeys(step);
    for (const key of received) {
      const lastSend = lastSendByMessage.get(key);
      if (lastSend === undefined || lastSend.receivers === receiversMax) continue;
      const arrow = { ...messageArrows[lastSend.index]!, to: stepIndex };
      messageArrows[lastSend.receivers === 0 ? lastSend.index : messageArrows.length] = arrow;
      lastSend.receivers += 1;
    }
    step.sent?.forEach((message, index) => {
      lastSendByMessage.set(sent[index]!, { index: messageArrows.length, receivers: 0 });
      messageArrows.push({ message, from: stepIndex });
    });
  });
  return messageArrows;
}
