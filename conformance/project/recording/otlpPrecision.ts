/**
 * Infers, from all records of a file of OTLP, how much later than written each of them may have ended.
 *
 * An end is early if it was cut to a tick, and also if its start was, because an SDK may add the exact
 * duration to the start. Most processes have one tick for their starts and one for their ends. In the
 * JavaScript SDK, it depends on what the caller passes for each span. These are the times that it
 * writes for a call from 1.3 to 2.6 ms:
 *
 * | The caller gives                 | Start | End                                |
 * | -------------------------------- | ----- | ---------------------------------- |
 * | nothing                          | 1.0   | 2.3                                |
 * | an exact start                   | 1.3   | 2.0, or the start if that is later |
 * | two times of `performance.now()` | 0.99  | 2.29                               |
 * | two exact times                  | 1.3   | 2.6                                |
 */
import type { OtlpRecord } from './otlp.ts';
import type { Precision } from './times.ts';

export const millisecondNs = 1e6;
/** A clock of microseconds reads a whole millisecond once in 1,000 times. More than this is no chance. */
const roundTimesMin = { count: 3, share: 0.01 };
/** A start from `performance.now()` is early by the time that it takes to create the span. */
const shiftedStarts = { beforeMillisecondNs: 100_000n, countMin: 4, shareMin: 0.6 };

const tickOf = (time: bigint): number =>
  [millisecondNs, 1e3].find((tickNs) => time % BigInt(tickNs) === 0n) ?? 1;

const isRound = (time: bigint): boolean => tickOf(time) === millisecondNs;

/** The starts of one source, or its ends. */
class Readings {
  count = 0;
  roundCount = 0;
  #finestTickNs = millisecondNs;

  add(time: bigint): void {
    this.count += 1;
    if (isRound(time)) this.roundCount += 1;
    this.#finestTickNs = Math.min(this.#finestTickNs, tickOf(time));
  }

  /** The tick of the finest time, because the others may be round by chance. */
  get tickNs(): number {
    return this.count === 0 ? 1 : this.#finestTickNs;
  }

  get hasManyRoundTimes(): boolean {
    return this.roundCount >= Math.max(roundTimesMin.count, roundTimesMin.share * this.count);
  }
}

/** What the times of one record show by themselves. */
interface Shape {
  readonly hasRoundStart: boolean;
  /** A span without a duration counts too, since the SDK replaces an end that precedes the start. */
  readonly hasRoundEnd: boolean;
}

/** The spans of one process, or its log records. */
class Source {
  readonly #name: string;
  readonly #sdk: 'javascript' | 'other' | 'unknown';
  readonly #starts = new Readings();
  readonly #ends = new Readings();
  #shiftedStartCount = 0;
  readonly #precisionsByShape = new Map<string, Precision>();

  constructor({ process, resource }: OtlpRecord) {
    const language = resource['telemetry.sdk.language'];
    this.#name = process ?? 'a process';
    if (language === undefined) this.#sdk = 'unknown';
    else this.#sdk = language === 'nodejs' || language === 'webjs' ? 'javascript' : 'other';
  }

  add({ kind, begin, end }: OtlpRecord): void {
    if (begin === undefined) return;
    this.#starts.add(begin);
    if (kind === 'log') return;
    // An end that equals its start may be a copy of it, which says nothing about the clock of ends.
    if (end !== undefined && end !== begin) this.#ends.add(end);
    const untilMillisecondNs = BigInt(millisecondNs) - (begin % BigInt(millisecondNs));
    if (untilMillisecondNs <= shiftedStarts.beforeMillisecondNs) this.#shiftedStartCount += 1;
  }

  precisionOf({ kind, begin = 1n, end = begin }: OtlpRecord): Precision {
    const shape: Shape = {
      hasRoundStart: isRound(begin),
      hasRoundEnd: kind === 'span' && (isRound(end) || end === begin),
    };
    const key = JSON.stringify(shape);
    const currentTickNs = (): number => this.#tickNsOf(shape);
    const precision = this.#precisionsByShape.get(key) ?? {
      get tickNs(): number {
        return currentTickNs();
      },
    };
    this.#precisionsByShape.set(key, precision);
    return precision;
  }

  #tickNsOf({ hasRoundStart, hasRoundEnd }: Shape): number {
    const isCut =
      (hasRoundStart && this.#cutsSome(this.#starts)) ||
      (hasRoundEnd && this.#cutsSome(this.#ends)) ||
      this.#shiftsStarts;
    return isCut ? millisecondNs : Math.max(this.#starts.tickNs, this.#ends.tickNs);
  }

  /** The JavaScript SDK omits its name if the program supplies the resource. */
  #cutsSome(readings: Readings): boolean {
    return this.#sdk === 'javascript' || (this.#sdk === 'unknown' && readings.hasManyRoundTimes);
  }

  get #shiftsStarts(): boolean {
    const countMin = Math.max(shiftedStarts.countMin, shiftedStarts.shareMin * this.#starts.count);
    return this.#sdk !== 'other' && this.#shiftedStartCount >= countMin;
  }

  /** Describes the round times that count as exact, although they are too many to be chance. */
  get contradictions(): string[] {
    const sides = { starts: this.#starts, ends: this.#ends };
    return Object.entries(sides).flatMap(([side, readings]) => {
      const { count, roundCount, hasManyRoundTimes } = readings;
      if (!hasManyRoundTimes || roundCount === count || this.#cutsSome(readings)) return [];
      return `${roundCount} of ${count} ${side} of ${this.#name} are whole milliseconds, but count as precise as the others; if they are cut, pass --precision 1ms`;
    });
  }
}

export class OtlpPrecision {
  readonly #sources = new Map<string, Source>();

  /** Takes the record's times as evidence. Call it once for each record. */
  add(record: OtlpRecord): void {
    this.#sourceOf(record).add(record);
  }

  /** The result changes as records are added, so it is final only at the end of the file. */
  precisionOf(record: OtlpRecord): Precision {
    return this.#sourceOf(record).precisionOf(record);
  }

  get contradictions(): string[] {
    return [...this.#sources.values()].flatMap((source) => source.contradictions);
  }

  #sourceOf(record: OtlpRecord): Source {
    const language = record.resource['telemetry.sdk.language'];
    const key = JSON.stringify([record.kind, record.process, String(language)]);
    const source = this.#sources.get(key) ?? new Source(record);
    this.#sources.set(key, source);
    return source;
  }
}
