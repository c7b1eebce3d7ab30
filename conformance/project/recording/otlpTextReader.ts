/**
 * Maps OTLP by the mapping's default export, which receives the text of a whole batch as if that
 * were one line. The mapping does not say which record an event came from, so the reader looks for
 * the record with the same times.
 */
import { isObject } from '../../base/collections/isObject.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { MappingModule } from './logMapping.ts';
import { startsAsOtlp, type LocatedRecord } from './otlp.ts';
import type { OtlpBatch } from './otlpBatches.ts';
import { OtlpReader, type OtlpReaderOptions } from './otlpReader.ts';

/** A record has its times as `bigint`s, and an event has them as JSON. */
const digitsOf = (time: unknown): string => String(isObject(time) ? time['#bigint'] : time);
const timesKey = (begin: unknown, end: unknown): string => `${digitsOf(begin)} ${digitsOf(end)}`;

export class OtlpTextReader extends OtlpReader {
  /** The records of the batch that the mapping is reading. Empty at any other time. */
  #recordsByTimes: ReadonlyMap<string, readonly LocatedRecord[]> = new Map();
  /** The number of events that the mapping has given for that batch. */
  #batchEventCount = 0;

  constructor(mapping: MappingModule, options: OtlpReaderOptions) {
    super(mapping, options, { canSplitBatches: false });
  }

  protected override isOtherOutput(text: string): boolean {
    const mayStartIndentedBatch = /^[\s[{]*$/.test(text);
    return !startsAsOtlp(text) && !mayStartIndentedBatch;
  }

  protected override mapBatch({ text, line, records }: OtlpBatch): void {
    this.#recordsByTimes = Map.groupBy(records, ({ record }) => timesKey(record.begin, record.end));
    this.#batchEventCount = 0;
    this.part = undefined;
    // An event whose record is not found probably has the clock of another in its batch.
    this.currentRecord = records[0]?.record;
    this.mapText(text, line);
    this.#recordsByTimes = new Map();
  }

  protected override locate(event: Record<string, unknown>, line: number): number {
    if (this.#recordsByTimes.size === 0) return line;
    this.#batchEventCount += 1;
    const [match, otherMatch] =
      this.#recordsByTimes.get(timesKey(event['begin'], event['end'])) ?? [];
    if (match !== undefined) this.currentRecord = match.record;
    if (match === undefined || otherMatch !== undefined) {
      this.part = `event ${this.#batchEventCount} that the mapping gave for this batch`;
      return line;
    }
    this.part = match.part;
    return match.line;
  }

  protected override mappingGaps(): Gap[] {
    const { kept } = this.recordCounts;
    if (this.count >= kept) return [];
    const text = `${this.options.name}: the mapping gave only ${this.count} events for ${kept} spans and log records`;
    return [gap('skipped-lines', text, { accepted: 'skipped by the mapping' })];
  }
}
