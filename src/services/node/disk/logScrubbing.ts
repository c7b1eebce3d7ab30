/**
 * The pace at which a running node reads its log again. A damaged file is mended by leaving the log as any
 * other does, only as soon as it may: the node has in memory what its records said. What must hold: one
 * piece is read at a time; between two passes, and after a start, which has read it all, the disk rests.
 */
import type { LogFile } from '../../../storage/log/logFile.ts';
import type { Clock } from '../../../world/clock.ts';

/** What operators are told. */
export interface LogFindings {
  /** The names of the log's files that are damaged now. */
  readonly rotten: readonly string[];
  /** How many were found since the start, those too that are mended. */
  readonly found: number;
  /** Since the last pass ended, or the node began. */
  readonly ageMs: number;
  /** Why the last pass was given up. */
  readonly failure: Error | undefined;
}

interface LogScrubbingOptions {
  readonly log: Pick<LogFile, 'mode' | 'scrub' | 'leaveSegment'>;
  readonly clock: Pick<Clock, 'nowMs'>;
  readonly restMs: number;
  /** The log takes nothing more. */
  readonly stopped: (error: Error) => void;
}

export class LogScrubbing {
  readonly #o: LogScrubbingOptions;
  #pass: AsyncGenerator<void, void> | undefined;
  #isReading = false;
  #passedMs: number;
  #dueMs: number;
  #failure: Error | undefined;

  constructor(o: LogScrubbingOptions) {
    this.#o = o;
    this.#passedMs = o.clock.nowMs();
    this.#dueMs = this.#passedMs + o.restMs;
  }

  get findings(): LogFindings {
    const { rotten, found } = this.#o.log.scrub;
    return { rotten, found, ageMs: this.#o.clock.nowMs() - this.#passedMs, failure: this.#failure };
  }

  /** Reads the next piece, if one is due. */
  tick(): void {
    const { log, clock, stopped } = this.#o;
    if (log.mode === 'down') return;
    if (log.scrub.wantsNewSegment) log.leaveSegment().catch(stopped);
    if (this.#isReading || clock.nowMs() < this.#dueMs) return;
    this.#pass ??= log.scrub.pass();
    this.#read(this.#pass).catch(stopped);
  }

  async #read(pass: AsyncGenerator<void, void>): Promise<void> {
    const { clock, restMs } = this.#o;
    this.#isReading = true;
    try {
      if ((await pass.next()).done !== true) return;
      this.#passedMs = clock.nowMs();
      this.#failure = undefined;
    } catch (error) {
      this.#failure = error as Error;
    } finally {
      this.#isReading = false;
    }
    this.#pass = undefined;
    this.#dueMs = clock.nowMs() + restMs;
  }
}
