/**
 * Maps records of OTLP to events by the names of the spec. If that has an action `Acquire(client)`,
 * a span "Acquire" with the attribute `lock.client = "c1"` becomes the event `Acquire("c1")`.
 */
import type { MappedEvent } from './logMapping.ts';
import type { OtlpRecord } from './otlp.ts';
import type { ParametersOf, UnreadFields } from './unreadFields.ts';

const notesMax = 20;

export class NameMapping {
  /** What the mapped records contain besides their arguments. */
  readonly unread: UnreadFields;
  readonly #parametersOf: ParametersOf | undefined;
  readonly #notes: Set<string>;

  /** Adds a remark to `notes` wherever it has to guess. */
  constructor(parametersOf: ParametersOf | undefined, notes: Set<string>, unread: UnreadFields) {
    this.unread = unread;
    this.#parametersOf = parametersOf;
    this.#notes = notes;
  }

  /** Undefined if the record is not named after an action. */
  map(record: OtlpRecord): MappedEvent | undefined {
    const { name, attributes, body } = record;
    const parameters = this.#parametersOf?.(name);
    if (parameters === undefined) return undefined;
    if (body !== undefined && body !== name)
      this.#notes.add('only a mapping reads the bodies of named events');

    const keyByParameter = new Map<string, string>();
    for (const parameter of parameters) {
      const key = attributeFor(parameter, Object.keys(attributes));
      if (key === undefined) continue;
      keyByParameter.set(parameter, key);
      if (key !== parameter && this.#notes.size < notesMax)
        this.#notes.add(
          `the attribute ${key} is read as ${parameter}; a mapping can choose another`,
        );
    }
    const lacking = parameters.filter((parameter) => !keyByParameter.has(parameter));
    this.#noteUnread(record, ['event.name', ...keyByParameter.values()], lacking);
    const args = [...keyByParameter].map(
      ([parameter, key]) => [parameter, attributes[key]!] as const,
    );
    return { action: name, args: Object.fromEntries(args) };
  }

  #noteUnread(
    { name, attributes, events, isError }: OtlpRecord,
    readKeys: readonly string[],
    lacking: readonly string[],
  ): void {
    this.unread.add(attributes, readKeys, ' (attribute)', lacking);
    for (const event of events) this.unread.add({ [event.name]: 0 }, [], ' (span event)');
    // A call that failed may not have taken its step, which only a mapping can tell.
    if (isError) this.unread.addSignificant('status', ` (an error, in a span ${name})`);
  }
}

/** By convention, an attribute's name starts with a namespace. Undefined if none fits, or several. */
function attributeFor(parameter: string, keys: readonly string[]): string | undefined {
  if (keys.includes(parameter)) return parameter;
  const candidates = keys.filter((key) => key.endsWith(`.${parameter}`));
  return candidates.length === 1 ? candidates[0] : undefined;
}
