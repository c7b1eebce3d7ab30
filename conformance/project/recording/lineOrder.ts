/**
 * Tracks, in constant memory, whether the order of a log's lines agrees with the begin and end
 * times (`span`) of its events, and whether the times allow any other order.
 */
import type { RecordedEvent } from './recording.ts';
import { compareTimes, endsBefore, type Span } from './times.ts';

export class LineOrder {
  #lastToBegin: Span | undefined;
  #lastToEnd: Span | undefined;
  #lastProcess: string | undefined;
  #isOnlyOrder = true;

  /** False if the times also allow another order of the events added so far. */
  get isOnlyOrder(): boolean {
    return this.#isOnlyOrder;
  }

  /**
   * Whether the event ended before an earlier line's event began, which contradicts the line order.
   */
  mustPrecede({ span }: RecordedEvent): boolean {
    return (
      span !== undefined && this.#lastToBegin !== undefined && endsBefore(span, this.#lastToBegin)
    );
  }

  /** Whether the event could have taken effect before an earlier line's event. */
  mayPrecede({ span, process }: RecordedEvent): boolean {
    if (span === undefined || this.#lastToEnd === undefined) return false;
    const order = compareTimes(span, 'begin', this.#lastToEnd, 'end');
    return order === 0 ? process !== this.#lastProcess : order < 0;
  }

  add(event: RecordedEvent): void {
    const { span } = event;
    if (span === undefined) return;
    if (this.mayPrecede(event)) this.#isOnlyOrder = false;
    if (compareTimes(span, 'begin', this.#lastToBegin ?? span, 'begin') >= 0)
      this.#lastToBegin = span;
    if (compareTimes(span, 'end', this.#lastToEnd ?? span, 'end') >= 0) this.#lastToEnd = span;
    this.#lastProcess = event.process;
  }
}
