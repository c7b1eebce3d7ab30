/**
 * Parses a recording line by line. Validation is hand-written, because the format is small and a
 * schema library would report less precisely where a value is wrong.
 */
import { UsageError } from '../sources/usageError.ts';
import { ValueTable } from '../value/table.ts';
import type { TlaValue } from '../value/value.ts';
import type { ChangeKind, PartChange } from './change.ts';
import { BadValueError, decodeValue, type Decoding } from './decodeValue.ts';
import { withLanes } from './lanes.ts';
import type {
  RecordedChange,
  RecordedEvent,
  RecordedStart,
  Recording,
  Values,
} from './recording.ts';
import { UnreadFields } from './unreadFields.ts';

type Json = Record<string, unknown>;

const kinds: readonly ChangeKind[] = ['put', 'add', 'remove', 'append', 'drop'];
const versionRead = 1;
const next =
  'A recording starts with {"bisim":"trace","version":1,"process":"NAME"}, followed by one line per action; for other formats use --map. See docs/bisim/recordings.md.';
export const eventFields: readonly string[] = [
  'action',
  'args',
  'changed',
  'partial',
  'process',
  'clock',
  'heard',
  'heardFrom',
  'begin',
  'end',
];
export const headerFields: readonly string[] = ['process', 'run', 'state', 'snapshot', 'constants'];
const headerLineFields = [...headerFields, 'bisim', 'version', 'clock'];
const partFields = ['at', ...kinds];
/** The maximum number of events that are held in memory at once. */
export const eventsMax = 200_000;
/** Bounds the notes, because a followed log can restart any number of times. */
const notesMax = 1000;
/**
 * The reason that a recorder gives on reaching `maxBytes`, which is the only intentional early
 * stop.
 */
const atItsLimit = /^the recording reached its limit of \d+ bytes$/;

function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function isWhole(text: string): boolean {
  try {
    return isObject(JSON.parse(text));
  } catch {
    return false;
  }
}

export interface ReaderOptions extends Decoding {
  /** The file's name in errors and reports. */
  readonly name: string;
}

export class EventReader {
  readonly #o: ReaderOptions;
  #events: RecordedEvent[] = [];
  #previous: RecordedEvent | undefined;
  #count = 0;
  readonly #unread = new UnreadFields();
  readonly #notes: string[] = [];
  readonly #doubts: string[] = [];
  #line = 0;
  #header: { process: string; run: string | undefined } | undefined;
  #start: RecordedStart | undefined;
  #constants: Values = new Map();
  /** The clock value at which the process started recording, if the header gives it. */
  #began: number | undefined;
  /**
   * A line that is not valid JSON. It is tolerated only if the next line is the header of a
   * restart.
   */
  #broken: { line: number; why: string } | undefined;

  constructor(o: ReaderOptions) {
    this.#o = o;
  }

  get count(): number {
    return this.#count;
  }

  get notes(): string[] {
    const { name } = this.#o;
    const broken = this.#broken ? [`${name}:${this.#broken.line}: ${this.#broken.why}`] : [];
    return [...this.#notes, ...broken, ...this.#unread.notes(name)];
  }

  lines(texts: Iterable<string>): void {
    for (const text of texts) this.line(text);
  }

  line(text: string): void {
    this.#line += 1;
    if (text.trim() === '') return;
    const json = this.#parse(text);
    if (json !== undefined) this.object(json, this.#line);
  }

  /** Adds a parsed header or event. */
  protected object(json: Json, line: number): void {
    this.#line = line;
    // Some languages write null for an absent field.
    for (const [name, value] of Object.entries(json)) if (value === null) delete json[name];
    if (this.#broken && !('bisim' in json)) this.#failBroken();
    if (this.#broken) this.noteTruncated(this.#broken.line);
    this.#broken = undefined;
    if ('bisim' in json) this.#takeHeader(json);
    else this.#takeEvent(json);
  }

  /**
   * Reads a final line that has no newline. A truncated JSON object never parses, so a line that
   * parses is complete.
   */
  last(text: string): void {
    if (isWhole(text) || text.trim() === '') return this.line(text);
    this.#line += 1;
    if (this.#header === undefined) this.#noHeader();
    if (this.#broken) this.#failBroken();
    this.noteTruncated(this.#line);
  }

  /** Removes and returns the events read so far, so that a followed log needs bounded memory. */
  drain(): RecordedEvent[] {
    const events = this.#events;
    this.#events = [];
    return events;
  }

  /** Gives the next line the number `first`. */
  restartLineNumbers(first: number): void {
    this.#line = first - 1;
  }

  /** Call once, after the last line. */
  end(): void {
    if (this.#header === undefined) this.#noHeader();
    if (this.#broken) this.#failBroken();
  }

  recording(): Recording {
    if (this.#header === undefined) this.#noHeader();
    const { process, run } = this.#header;
    return {
      file: this.#o.name,
      process,
      run,
      constants: this.#constants,
      start: this.#start,
      events: withLanes(this.#events),
      notes: this.notes,
      doubts: this.#doubts,
    };
  }

  fail(message: string, line = this.#line): never {
    throw new UsageError('bad-trace', `${this.#o.name}:${line}: ${message}`, next);
  }

  #noHeader(): never {
    const what = this.#line === 0 ? 'the file is empty' : 'there is no header line';
    this.fail(`${what}: not a recording`, 1);
  }

  note(text: string): void {
    if (this.#notes.length < notesMax) this.#notes.push(text);
  }

  protected noteTruncated(line: number): void {
    this.note(`${this.#o.name}:${line}: skipped a truncated line, probably left by a crash`);
  }

  #failBroken(): never {
    const { line, why } = this.#broken!;
    this.fail(why, line);
  }

  #parse(text: string): Json | undefined {
    let json: unknown;
    try {
      json = JSON.parse(text) as unknown;
    } catch (error) {
      const why = `not one JSON value: ${(error as Error).message.slice(0, 200)}`;
      if (this.#header === undefined || this.#broken) this.fail(why);
      this.#broken = { line: this.#line, why };
      return undefined;
    }
    if (!isObject(json)) this.fail('not a JSON object');
    return json;
  }

  #takeHeader(json: Json): void {
    if (json['bisim'] === 'stopped') {
      const reason = String(json['reason']).slice(0, 300);
      this.note(`${this.#o.name}:${this.#line}: the recorder stopped here: ${reason}`);
      if (!atItsLimit.test(reason) && this.#doubts.length < notesMax)
        this.#doubts.push(`${this.#o.name}:${this.#line}: later events were not recorded`);
      return;
    }
    if (json['bisim'] !== 'trace') this.fail('not the header of a recording');
    if (json['version'] !== versionRead) {
      this.fail(
        `unsupported recording version ${JSON.stringify(json['version'])}; expected version 1`,
      );
    }
    const { process, run, state, constants, clock } = json;
    this.#unread.add(json, headerLineFields, ' (header)');
    if (typeof clock === 'number') this.#began = clock;
    if (typeof process !== 'string') this.fail('the header names no process');
    if (run !== undefined && typeof run !== 'string') this.fail('the header’s run is not a string');
    if (this.#header === undefined) {
      this.#header = { process, run };
      if (state !== undefined) this.#takeStart(state, json['snapshot'] === true);
      if (constants !== undefined) this.#constants = this.#values(constants, 'constants');
      return;
    }
    const { process: was, run: ran } = this.#header;
    if (process !== was || run !== ran) this.fail(`the header belongs to another process or run`);
    if (constants !== undefined) this.#takeConstantsAgain(constants);
    // A crash changes variables, and the event that records it may come after this header, so the
    // header's state cannot be checked.
    const unread = state === undefined ? '' : '; the state in this header is not checked';
    this.note(`${this.#o.name}:${this.#line}: the process restarted its recording here${unread}`);
  }

  #takeConstantsAgain(constants: unknown): void {
    const table = new ValueTable();
    const again = this.#values(constants, 'constants');
    for (const [name, value] of again) {
      if (table.intern(this.#constants.get(name) ?? value) !== table.intern(value))
        this.note(
          `${this.#o.name}:${this.#line}: the constant ${name} differs; using the value from the first header`,
        );
    }
    this.#constants = new Map([...again, ...this.#constants]);
  }

  #takeStart(state: unknown, isSnapshot: boolean): void {
    const values = this.#values(state, 'state');
    this.#start = {
      file: this.#o.name,
      line: this.#line,
      values,
      ...(isSnapshot && { isSnapshot }),
    };
  }

  #checkSpelling(json: Json): void {
    if (Object.keys(json).every((name) => eventFields.includes(name))) return;
    const { name, meant } = misspeltIn(json) ?? {};
    this.#unread.add(json, name === undefined ? eventFields : [...eventFields, name]);
    if (name === undefined) return;
    if (!mayBeOwn.includes(name.toLowerCase()))
      this.fail(`unknown field \`${name}\`: did you mean \`${meant}\`?`);
    const note = `${this.#o.name}: \`${name}\` is ignored; did you mean \`${meant}\`?`;
    if (!this.#notes.includes(note)) this.note(note);
  }

  #takeEvent(json: Json): void {
    if (this.#header === undefined) this.#noHeader();
    const { clock = this.#count + 1, process = this.#header.process } = json;
    const last = this.#previous?.clock;
    const before = last ?? -1;
    if (typeof clock !== 'number' || !Number.isSafeInteger(clock) || clock < 0) {
      this.fail(`the clock is ${JSON.stringify(clock)}, not an integer`);
    }
    if (clock <= before) this.fail(`the clock goes from ${before} to ${clock}: it must increase`);
    if (typeof process !== 'string') this.fail('the process is not a string');
    const actions = this.#actions(json);
    this.#checkSpelling(json);
    const span = this.#span(json);
    const heard = this.#heard(json, clock);
    // Bisim's recorders increment the clock by one, starting from the header's value. In files
    // without that value, a jump of the clock means nothing.
    const stood = this.#began === undefined ? Infinity : Math.max(last ?? 0, this.#began);
    this.#previous = {
      file: this.#o.name,
      line: this.#line,
      clock,
      ...heard,
      ...(Object.keys(heard).length === 0 && clock > stood + 1 && { jumped: true }),
      ...(span && { span }),
      process,
      actions,
      args: this.#args(json['args'], actions),
      changed: this.#changed(json['changed']),
      partial: json['partial'] === true,
    };
    this.#events.push(this.#previous);
    this.#count += 1;
  }

  /**
   * Parses the clock values of received messages, which must be lower than the event's own clock.
   */
  #heard(json: Json, clock: number): Pick<RecordedEvent, 'heard' | 'heardFrom'> {
    const { heard = [], heardFrom = {} } = json;
    const isEarlier = (each: unknown): boolean =>
      Number.isSafeInteger(each) && (each as number) < clock;
    if (!Array.isArray(heard) || !heard.every(isEarlier)) {
      this.fail(`heard is ${JSON.stringify(heard)}; expected a list of clocks before ${clock}`);
    }
    if (!isObject(heardFrom) || !Object.values(heardFrom).every(isEarlier)) {
      this.fail(
        `heardFrom is ${JSON.stringify(heardFrom)}; expected clocks before ${clock}, keyed by process`,
      );
    }
    return {
      ...('heard' in json && { heard: heard as number[] }),
      ...('heardFrom' in json && { heardFrom: heardFrom as Record<string, number> }),
    };
  }

  /** Parses `begin` and `end`, which either all events of a file or none of them must have. */
  #span(json: Json): RecordedEvent['span'] {
    const { begin, end } = json;
    const isTimed = begin !== undefined || end !== undefined;
    const others = this.#previous?.span !== undefined;
    if (this.#count > 0 && others !== isTimed) {
      const is = isTimed
        ? 'has times and those before it have'
        : 'has no times and those before it have';
      this.fail(
        `this event ${is} ${isTimed ? 'none' : 'some'}: give \`begin\` and \`end\` to all or none`,
      );
    }
    if (!isTimed) return undefined;
    if (!Number.isFinite(begin) || !Number.isFinite(end) || (begin as number) > (end as number)) {
      this.fail(
        `begin is ${JSON.stringify(begin)} and end ${JSON.stringify(end)}; expected numbers with begin <= end`,
      );
    }
    return { begin: begin as number, end: end as number };
  }

  #actions(json: Json): string[] {
    const { action } = json;
    if (action === undefined) {
      const strange = Object.keys(json).find((name) => !eventFields.includes(name));
      // An event without an action matches any step, so a line in another format would pass
      // unchecked.
      if (strange !== undefined)
        this.fail(`the event name belongs in \`action\`, not in \`${strange}\``);
      return [];
    }
    const all = Array.isArray(action) ? (action as unknown[]) : [action];
    const named = all.filter((each): each is string => typeof each === 'string' && each !== '');
    if (named.length !== all.length || all.length === 0) {
      this.fail(`the action is ${JSON.stringify(action)}, not a name or a list of names`);
    }
    return named;
  }

  #args(args: unknown, actions: readonly string[]): ReadonlyMap<string, TlaValue>[] {
    if (args === undefined) return [];
    if (!Array.isArray(args)) return [this.#values(args, 'args')];
    if (args.length !== actions.length) this.fail('expected one set of arguments per action');
    return args.map((each) => this.#values(each, 'args'));
  }

  #changed(changed: unknown): ReadonlyMap<string, RecordedChange> | undefined {
    if (changed === undefined) return undefined;
    if (!isObject(changed)) this.fail('changed must be an object keyed by variable');
    const all = new Map<string, RecordedChange>();
    for (const [name, json] of Object.entries(changed)) all.set(name, this.#change(json, name));
    return all;
  }

  #change(json: unknown, name: string): RecordedChange {
    if (!isObject(json) || !('#change' in json)) {
      return { kind: 'is', value: this.#value(json, name) };
    }
    const parts = json['#change'];
    if (!Array.isArray(parts)) this.fail(`${name}: #change must be a list`);
    return { kind: 'parts', parts: parts.map((part) => this.#part(part, name)) };
  }

  #part(json: unknown, name: string): PartChange {
    const kind = isObject(json) ? kinds.filter((each) => each in json) : [];
    const path = isObject(json) ? (json['at'] ?? []) : undefined;
    if (!isObject(json) || kind.length !== 1 || !Array.isArray(path)) {
      this.fail(`${name}: a partial change needs a path \`at\` and one of ${kinds.join(', ')}`);
    }
    this.#unread.add(json, partFields, ' (#change)');
    const [one] = kind as [ChangeKind];
    const value = this.#value(json[one], name);
    if ((one === 'add' || one === 'remove') && !(value instanceof Set)) {
      this.fail(`${name}: add and remove take a set`);
    }
    if (one === 'append' && !Array.isArray(value)) {
      this.fail(`${name}: append takes a list`);
    }
    if (one === 'drop' && !(typeof value === 'number' && value >= 0)) {
      this.fail(`${name}: drop takes a count`);
    }
    return { kind: one, path: path.map((key) => this.#value(key, `a key of ${name}`)), value };
  }

  #values(json: unknown, what: string): ReadonlyMap<string, TlaValue> {
    if (!isObject(json)) this.fail(`${what} must be an object keyed by name`);
    const all = new Map<string, TlaValue>();
    for (const [name, each] of Object.entries(json)) all.set(name, this.#value(each, name));
    return all;
  }

  #value(json: unknown, at: string): TlaValue {
    try {
      return decodeValue(json, at, this.#o);
    } catch (error) {
      if (error instanceof BadValueError) this.fail(error.message);
      throw error;
    }
  }
}

const otherNames = {
  args: ['args', 'arg', 'argument', 'arguments', 'params', 'parameters'],
  changed: ['changed', 'change', 'changes', 'state'],
  heardFrom: ['heardFrom'],
};

/** Programs also use these names for their own fields. */
const mayBeOwn: readonly string[] = ['params', 'parameters', 'state'];

/** Ignores case, separators and the order of letters. */
const lettersOf = (name: string): string =>
  [...name.toLowerCase().replace(/[-_ ]/g, '')].sort().join('');

const meantBy = new Map(
  Object.entries(otherNames).flatMap(([meant, names]) =>
    names.map((name) => [lettersOf(name), meant] as const),
  ),
);

const isByName = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/**
 * Finds a field that is probably a misspelling of one of the format's fields. Programs may add
 * their own fields, so a field is suspect only if its name and shape match one that the event
 * lacks.
 */
function misspeltIn(
  event: Readonly<Record<string, unknown>>,
): { readonly name: string; readonly meant: string } | undefined {
  for (const [name, value] of Object.entries(event)) {
    if (name in otherNames || ![value].flat().some(isByName)) continue;
    const meant = meantBy.get(lettersOf(name));
    if (meant !== undefined && !(meant in event)) return { name, meant };
  }
  return undefined;
}
