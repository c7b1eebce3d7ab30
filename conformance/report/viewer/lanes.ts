/**
 * The layout of a space-time diagram: a lane (vertical line) per process, and an arrow per
 * delivered message.
 */
import type { StepView } from '../views/reportPage.ts';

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
  readonly messageArrows: readonly MessageArrow[];
}

const receiversMax = 20;
const naturalOrder = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true });
const unquoted = (text: string): string => /^"([^"\\]+)"$/.exec(text)?.[1] ?? text;
const withoutWhitespace = (text: string): string => text.replace(/\s+/g, '');

export function laneLayout(steps: readonly TraceStep[]): LaneLayout {
  const processNames = [...new Set(steps.map(({ process }) => process))]
    .filter((name) => name !== undefined)
    .sort(naturalOrder);
  const indexes = new Map<string | undefined, number>(
    processNames.map((name, index) => [name, index]),
  );
  const laneOfStep = steps.map(({ action, process }, index) =>
    index === 0 && action === undefined ? undefined : (indexes.get(process) ?? processNames.length),
  );
  const lanes = processNames.map(unquoted);
  if (processNames.length === 0) lanes.push('');
  else if (laneOfStep.includes(processNames.length)) lanes.push('other');
  return { lanes, laneOfStep, messageArrows: findMessageArrows(steps) };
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
  let keys = keyCache.get(step);
  if (keys === undefined) {
    const { args, received = [], sent = [] } = step;
    const candidates = [...received, ...args.map(({ value }) => value)];
    keys = {
      sent: sent.map(withoutWhitespace),
      received: [...new Set(candidates.map(withoutWhitespace))],
    };
    keyCache.set(step, keys);
  }
  return keys;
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
      const { message, from } = messageArrows[lastSend.index]!;
      messageArrows[lastSend.receivers === 0 ? lastSend.index : messageArrows.length] = {
        message,
        from,
        to: stepIndex,
      };
      lastSend.receivers += 1;
    }
    step.sent?.forEach((message, index) => {
      lastSendByMessage.set(sent[index]!, { index: messageArrows.length, receivers: 0 });
      messageArrows.push({ message, from: stepIndex });
    });
  });
  return messageArrows;
}
