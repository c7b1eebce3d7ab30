/**
 * Maps OTLP one record at a time: by the mapping's export `otlp` or, if the user gives no mapping,
 * by the names of the spec.
 */
import { isObject } from '../../base/collections/isObject.ts';
import { gap, type Gap, type GapDetails } from '../../base/verdict/findings.ts';
import type { MappedLine, MappingModule, OtlpMapping } from './logMapping.ts';
import { NoEventsError } from './noEventsError.ts';
import type { LocatedRecord, OtlpRecord } from './otlp.ts';
import type { OtlpBatch } from './otlpBatches.ts';
import { NameMapping } from './otlpNames.ts';
import { OtlpReader, type OtlpReaderOptions } from './otlpReader.ts';
import { UnreadFields } from './unreadFields.ts';

const namesShownMax = 5;
const nameLengthMax = 60;
const mappingAdvice =
  'Pass --map FILE, with `export const otlp = ({ name, attributes }) => ({ action: …, args: … })`, which returns null for a record that is not a step. See docs/bisim/reference/traces.md.';

/** Records that gave no event. */
class OmittedRecords {
  count = 0;
  firstLine: number | undefined;
  readonly #names = new Set<string>();

  add({ record, line }: LocatedRecord): void {
    this.count += 1;
    this.firstLine ??= line;
    if (this.#names.size < namesShownMax) this.#names.add(record.name.slice(0, nameLengthMax));
  }

  get someNames(): string {
    return [...this.#names].map((name) => JSON.stringify(name)).join(', ');
  }
}

export class OtlpRecordReader extends OtlpReader {
  readonly #userMapping: OtlpMapping | undefined;
  /** Used only if there is no `#userMapping`. */
  readonly #nameMapping: NameMapping;
  /** The records for which the mapping returned undefined, as it does if it overlooks them. */
  readonly #unmapped = new OmittedRecords();
  /** The records that it skipped on purpose. */
  readonly #skipped = new OmittedRecords();

  constructor(mapping: MappingModule | undefined, options: OtlpReaderOptions) {
    super(mapping ?? { path: '' }, options, { canSplitBatches: true });
    this.#userMapping = mapping?.otlp;
    const unread = new UnreadFields(options.variables);
    this.#nameMapping = new NameMapping(options.parametersOf, this.notes, unread);
  }

  protected override isOtherOutput(): boolean {
    return false;
  }

  protected override mapBatch({ records }: OtlpBatch): void {
    for (const located of records) this.#mapRecord(located);
  }

  #mapRecord(located: LocatedRecord): void {
    const { record, line, part } = located;
    this.part = part;
    this.currentRecord = record;
    let result: MappedLine;
    const items = this.mapAt(line, () => {
      result = this.#userMapping
        ? this.#userMapping(record, { file: this.options.name, line })
        : this.#nameMapping.map(record);
      return result;
    });
    if (result === undefined) this.#unmapped.add(located);
    else if (items.length === 0) this.#skipped.add(located);
    for (const item of items) this.addItem(withDefaults(item, record));
  }

  override end(): void {
    super.end();
    const hasOnlyOmittedRecords = this.count === 0 && this.recordCounts.kept > 0;
    if (this.#userMapping === undefined && hasOnlyOmittedRecords) {
      const message = `${this.options.name}: no span or log record is named after an action of the spec; it has ${this.#unmapped.someNames}`;
      throw new NoEventsError('mapping', message, mappingAdvice, this.recording());
    }
  }

  protected override mappingGaps(): Gap[] {
    const next = this.#userMapping
      ? 'Map them, or return null if they do not matter.'
      : mappingAdvice;
    const unread = this.#nameMapping.unread.gaps(this.options.name);
    return [
      ...this.#gapsFor(this.#unmapped, 'unmapped-lines', { next }),
      ...this.#gapsFor(this.#skipped, 'skipped-lines', { accepted: 'skipped by the mapping' }),
      ...unread.map((each) => ({ ...each, next: mappingAdvice })),
    ];
  }

  #gapsFor(omitted: OmittedRecords, id: Gap['id'], details: GapDetails): Gap[] {
    if (omitted.firstLine === undefined) return [];
    const file = this.options.name;
    const text = `${file}: ${omitted.count} of ${this.recordCounts.kept} spans and log records gave no event, with names such as ${omitted.someNames}`;
    return [gap(id, text, { location: { file, line: omitted.firstLine }, ...details })];
  }
}

/** An event has the times and the process of its record, unless the mapping gives others. */
function withDefaults(item: unknown, record: OtlpRecord): unknown {
  if (!isObject(item) || item instanceof Promise || 'header' in item) return item;
  const event = { ...item };
  for (const field of ['begin', 'end', 'process'] as const) {
    if (item[field] === undefined && record[field] !== undefined) event[field] = record[field];
  }
  return event;
}
