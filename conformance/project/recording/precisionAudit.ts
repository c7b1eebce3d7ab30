/**
 * Notices when an order of events relies on a precision that the user has not declared. Such an order
 * contradicts the times as they are written, so it hides a fault if they are exact after all.
 */
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { citation, writtenSpanOf, type RecordedEvent } from './recording.ts';
import { compareTimes, endsBefore } from './times.ts';

export class PrecisionAudit {
  #lastToBegin: RecordedEvent | undefined;
  #gap: Gap | undefined;

  /** Call it with the events in the order in which they were matched. */
  add(event: RecordedEvent): void {
    const span = writtenSpanOf(event);
    if (span === undefined) return;
    const last = this.#lastToBegin ?? event;
    const lastSpan = writtenSpanOf(last)!;
    if (compareTimes(span, 'begin', lastSpan, 'begin') >= 0) this.#lastToBegin = event;
    const { precision } = span;
    if (precision === undefined || precision.isDeclared || !endsBefore(span, lastSpan)) return;
    const text = `${citation(event)}: this event was placed after ${citation(last)}, which begins after its end, because its times seem rounded down to ${precision.tickNs / 1e6} ms`;
    const next =
      "Pass the clock's resolution, as in --precision 1ms. If the times are exact, pass --precision 1ns.";
    const location = { file: event.file, line: event.line };
    this.#gap ??= gap('coarse-times', text, { next, location });
  }

  get gaps(): Gap[] {
    return this.#gap === undefined ? [] : [this.#gap];
  }
}

export function assumedPrecisionGaps(order: readonly RecordedEvent[]): Gap[] {
  const audit = new PrecisionAudit();
  for (const event of order) audit.add(event);
  return audit.gaps;
}
