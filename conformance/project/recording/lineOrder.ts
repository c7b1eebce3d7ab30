/**
 * Tracks, in constant memory, whether the order of a log's lines agrees with the begin and end
 * times (`span`) of its events, and whether the times allow any other order.
 */
import type { RecordedEvent } from './recording.ts';
import { compareTimes, endsBefore, widened, type Span } from './times.ts';

export class LineOrder {
  #lastToBegin: Span | undefined;
  /** The last end of the two processes that ended last, so one is always of another process. */
  #lastToEnd: { readonly span: Span; readonly process: string }[] = [];
  #isOnlyOrder = true;

  /** False if the times also allow another order of the events added so far. */
  get isOnlyOrder(): boolean {
    return this.#isOnlyOrder;
  }

  /**
   * Whether the event ended before an earlier line's event began, which contradicts the line order.
   */
  mustPrecede({ span }: RecordedEvent): boolean {
    if (span === undefined || this.#lastToBegin === undefined) return false;
    return endsBefore(widened(span), this.#lastToBegin);
  }

  /** Whether the event could have taken effect before an earlier line's event. */
  mayPrecede({ span, process }: RecordedEvent, isSequential: boolean | undefined): boolean {
    if (span === undefined) return false;
    return this.#lastToEnd.some((last) => {
      if (last.process !== process) return !endsBefore(widened(last.span), span);
      const own = isSequential === false ? widened(last.span) : last.span;
      return !isSequential && compareTimes(span, 'begin', own, 'end') < 0;
    });
  }

  add(event: RecordedEvent, isSequential: boolean | undefined): void {
    const { span, process } = event;
    if (span === undefined) return;
    if (this.mayPrecede(event, isSequential)) this.#isOnlyOrder = false;
    if (compareTimes(span, 'begin', this.#lastToBegin ?? span, 'begin') >= 0)
      this.#lastToBegin = span;
    const ends = [{ span, process }, ...this.#lastToEnd];
    ends.sort((a, b) => compareTimes(widened(b.span), 'end', widened(a.span), 'end'));
    this.#lastToEnd = ends
      .filter((end, i) => i === 0 || end.process !== ends[0]!.process)
      .slice(0, 2);
  }
}
