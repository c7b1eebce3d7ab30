/**
 * Parses a recording line by line. A recording is the NDJSON log of one process: a header, then one
 * event per step, and another header whenever the process restarts. Validation is hand-written,
 * because the format is small and a schema library would report less precisely where a value is
 * wrong.
 */
import { UsageError } from '../../base/errors/usageError.ts';
import {
  isJson,
  repeatedKeys,
  repeatedKeyText,
  withExactValues,
} from '../../base/text/exactJson.ts';
import { isObject } from '../../base/collections/isObject.ts';
import { ValueTable } from '../../tla/value/table.ts';
import type { TlaValue } from '../../tla/value/value.ts';
import { gap, type Gap, type GapDetails } from '../../base/verdict/findings.ts';
import type { GapId } from '../../base/verdict/gapKinds.ts';
import type { ChangeKind, PartChange } from './change.ts';
import { BadValueError, decodeValue, type DecodeOptions } from './decodeValue.ts';
import { emptyRecording, NoEventsError } from './noEventsError.ts';
import { assignLanes } from './processOrder.ts';
import {
  citation,
  placeOfState,
  type RecordedChange,
  type RecordedEvent,
  type RecordedPlace,
  type RecordedStart,
  type Recording,
  type Values,
} from './recording.ts';
import { joinRemarks, type Remarks } from './remarks.ts';
import {
  mixedZonesText,
  precisionText,
  TimestampParser,
  type Precision,
  type Span,
} from './times.ts';
import { lackingParameters, UnreadFields, type ParametersOf } from './unreadFields.ts';

type Json = Record<string, unknown>;

const changeKinds: readonly ChangeKind[] = ['put', 'add', 'remove', 'append', 'drop'];
const supportedVersion = 1;
const formatHint =
  'A recording starts with {"bisim":"trace","version":1,"process":"NAME"}, followed by one line per action. `bisim validate --map` reads other formats. See docs/bisim/reference/traces.md.';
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
export const headerFields: readonly string[] = [
  'process',
  'run',
  'state',
  'snapshot',
  'constants',
  'sequential',
];
const headerLineFields = [...headerFields, 'bisim', 'version', 'clock'];
const partFields = ['at', ...changeKinds];
/** The maximum number of events that are held in memory at once. */
export const eventsMax = 200_000;
/**
 * The limit on notes (remarks for the user). A log that is followed live can restart any number of
 * times, and each restart adds a note.
 */
const notesMax = 1000;
/** Recorders up to 0.4.0 write no field `full`, and give this reason instead. */
const releasedFullReason = /^the recording reached its limit of \d+ bytes$/;

function parseExactly(text: string): unknown {
  try {
    return JSON.parse(withExactValues(text));
  } catch (error) {
    // This throws the same error, with its position in the text as it was written.
    JSON.parse(text);
    throw error;
  }
}

/** Formats JSON from `parseExactly` as it was written. */
const jsonText = (json: unknown): string | undefined =>
  JSON.stringify(json)?.replace(/\{"#(?:bigint|decimal)":"([^"]*)"\}/g, '$1');

export const isCompleteJsonObject = (text: string): boolean => /^\s*\{/.test(text) && isJson(text);

export interface ReaderOptions extends DecodeOptions {
  /** The file's name in errors and reports. */
  readonly name: string;
  /** The names of the spec's variables. */
  readonly variables?: readonly string[];
  readonly parametersOf?: ParametersOf | undefined;
  /** Whether the lines of a process keep their order if their times overlap, unless the header says. */
  readonly sequential?: boolean | undefined;
  /** The tick of the clocks that wrote dates or OTLP, if the user declares it. */
  readonly precisionNs?: number | undefined;
  /** Set if the lines stand for the states of a trace, and are numbered by their indexes. */
  readonly citesStates?: boolean;
}

export class EventReader {
  /** Which part of the current line is being read, if a line holds several records. */
  protected part: string | undefined;
  /** The next step after a line that cannot be read. */
  protected readonly formatHint: string = formatHint;
  isSequential: boolean | undefined;
  readonly #options: ReaderOptions;
  readonly #times = new TimestampParser();
  readonly #declaredPrecision: Precision | undefined;
  /** The precisions of the events so far. */
  readonly #precisions = new Set<Precision>();
  #events: RecordedEvent[] = [];
  #previousEvent: RecordedEvent | undefined;
  /** Whether the previous event gave its clock, which is otherwise its position. */
  #hasWrittenClock = false;
  #count = 0;
  protected readonly unreadFields: UnreadFields;
  readonly #notes: (string | Gap)[] = [];
  readonly #gapIds = new Set<GapId>();
  readonly #notedTopics = new Set<string>();
  #failure: string | undefined;
  #line = 0;
  #isBlank = true;
  #header: { process: string; run: string | undefined } | undefined;
  #start: RecordedStart | undefined;
  #constants: Values = new Map();
  /** The clock value at which the process started recording, if the header gives it. */
  #startClock: number | undefined;
  /**
   * A line that is not valid JSON. It is tolerated only if the next line is the header of a
   * restart.
   */
  #malformedLine: { line: number; reason: string } | undefined;

  constructor(options: ReaderOptions) {
    this.#options = options;
    this.unreadFields = new UnreadFields(options.variables);
    this.isSequential = options.sequential;
    const { precisionNs: tickNs } = options;
    this.#declaredPrecision = tickNs === undefined ? undefined : { tickNs, isDeclared: true };
  }

  get count(): number {
    return this.#count;
  }

  get remarks(): Required<Remarks> {
    const { name } = this.#options;
    const malformedLineNotes = this.#malformedLine
      ? [`${name}:${this.#malformedLine.line}: ${this.#malformedLine.reason}`]
      : [];
    return joinRemarks([...this.#notes, ...malformedLineNotes, ...this.unreadFields.gaps(name)]);
  }

  lines(texts: Iterable<string>): void {
    for (const text of texts) this.line(text);
  }

  /** Reads one line. */
  line(text: string): void {
    this.#line += 1;
    if (text.trim() === '') return;
    this.#isBlank = false;
    if (this.#header === undefined) this.#refuseJsonArray(text);
    const json = this.#parse(text);
    if (json !== undefined) this.addParsedLine(json, this.#line);
  }

  /** Adds a parsed header or event. */
  protected addParsedLine(json: Json, line: number): void {
    this.#line = line;
    // Some languages write null for an absent field.
    for (const [name, value] of Object.entries(json)) if (value === null) delete json[name];
    if (this.#malformedLine && !('bisim' in json)) this.#failOnMalformedLine();
    if (this.#malformedLine) this.noteTruncated(this.#malformedLine.line);
    this.#malformedLine = undefined;
    if ('bisim' in json) this.#readHeader(json);
    // Events are missing after a recorder failed, so those of a restart need not be steps.
    else if (this.#failure === undefined) this.#readEvent(json);
  }

  /**
   * Reads a final line that has no newline. A truncated JSON object never parses, so a line that
   * parses is complete.
   */
  readLastLine(text: string): void {
    if (isCompleteJsonObject(text) || text.trim() === '') return this.line(text);
    this.#line += 1;
    this.#isBlank = false;
    if (this.#header === undefined) this.#refuseJsonArray(text);
    if (this.#header === undefined) this.#failWithoutHeader();
    if (this.#malformedLine) this.#failOnMalformedLine();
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
    if (this.#header === undefined) this.#failWithoutHeader();
    if (this.#malformedLine) this.#failOnMalformedLine();
  }

  recording(): Recording {
    if (this.#header === undefined) this.#failWithoutHeader();
    const { process, run } = this.#header;
    const { events, notes, rejectionNotes } = assignLanes(this.#events, this.isSequential);
    return {
      file: this.#options.name,
      process,
      run,
      constants: this.#constants,
      start: this.#start,
      ...(this.#startClock !== undefined && { hasStartClock: true }),
      events,
      ...joinRemarks([this.remarks, ...notes, ...this.#precisionNotes()]),
      ...(rejectionNotes.length > 0 && { rejectionNotes }),
      // The reasons why validation is inconclusive even if every event conforms.
      doubts: this.#failure === undefined ? [] : [this.#failure],
    };
  }

  #precisionNotes(): string[] {
    const { name } = this.#options;
    if (this.#declaredPrecision !== undefined) {
      const isUnused = this.#count > 0 && this.#precisions.size === 0;
      return isUnused ? [`${name}: it has no times, so --precision is ignored`] : [];
    }
    const ticksNs = new Set([...this.#precisions].map(({ tickNs }) => tickNs));
    return [...ticksNs]
      .filter((tickNs) => tickNs > 1)
      .map(
        (tickNs) =>
          `${name}: ${precisionText(tickNs)}; --precision declares the clock's resolution`,
      );
  }

  protected placeOf(line: number): RecordedPlace {
    const { name: file, citesStates } = this.#options;
    if (citesStates) return placeOfState(file, line);
    return this.part === undefined ? { file, line } : { file, line, part: this.part };
  }

  fail(message: string, line = this.#line, next = this.formatHint): never {
    throw new UsageError('bad-trace', `${citation(this.placeOf(line))}: ${message}`, next);
  }

  /** The fields of this line whose values are used. */
  protected fieldsReadIn(json: Json): readonly string[] {
    return 'bisim' in json ? headerLineFields : eventFields;
  }

  /** The file has text, but nothing in it starts a run. */
  protected failWithoutStart(): never {
    const next = `${formatHint} If each line is a state, pass --format states.`;
    return this.fail('there is no header line: not a recording', 1, next);
  }

  #failWithoutHeader(): never {
    if (!this.#isBlank) this.failWithoutStart();
    const { name } = this.#options;
    const message = `${name}:1: the file is empty: not a recording`;
    throw new NoEventsError('bad-trace', message, this.formatHint, emptyRecording(name));
  }

  /** `text` is the first line. Read by itself, it would only seem to be broken JSON. */
  #refuseJsonArray(text: string): void {
    if (!/^\s*\[\s*([{\]]|$)/.test(text)) return;
    const { name } = this.#options;
    throw new UsageError(
      'bad-trace',
      `${name}:${this.#line}: the file is one JSON array, but a recording has one object on each line`,
      `Convert it with \`jq -c '.[]' ${name}\`. ${this.formatHint}`,
    );
  }

  addNote(text: string): void {
    if (this.#notes.length < notesMax) this.#notes.push(text);
  }

  /** The first gap of each kind is kept even beyond the limit on notes. */
  #addGap(id: GapId, line: number, text: string, details: GapDetails = {}): void {
    if (this.#notes.length >= notesMax && this.#gapIds.has(id)) return;
    this.#gapIds.add(id);
    const { name: file, citesStates } = this.#options;
    const place = citation(citesStates ? placeOfState(file, line) : { file, line });
    this.#notes.push(gap(id, `${place}: ${text}`, { ...details, location: { file, line } }));
  }

  /** Adds a gap for only the first line with this topic. */
  protected addGapOnce(
    id: GapId,
    topic: string,
    line: number,
    text: string,
    details?: GapDetails,
  ): void {
    if (this.#notedTopics.has(topic)) return;
    this.#notedTopics.add(topic);
    this.#addGap(id, line, text, details);
  }

  protected noteTruncated(line: number): void {
    this.#addGap('truncated-recording', line, 'skipped a truncated line, probably left by a crash');
  }

  #failOnMalformedLine(): never {
    const { line, reason } = this.#malformedLine!;
    this.fail(reason, line);
  }

  #parse(text: string): Json | undefined {
    let json: unknown;
    try {
      json = parseExactly(text);
    } catch (error) {
      const reason = `not one JSON value: ${(error as Error).message.slice(0, 200)}`;
      if (this.#header === undefined && text.trim() === '{')
        this.fail('this object spans several lines; put each on one line, as `jq -c .` does');
      if (this.#header === undefined || this.#malformedLine) this.fail(reason);
      this.#malformedLine = { line: this.#line, reason };
      return undefined;
    }
    if (!isObject(json)) this.fail('not a JSON object');
    for (const repeated of repeatedKeys(text)) {
      const [problem, place] = [repeatedKeyText(repeated), `${this.#options.name}:${this.#line}`];
      if (this.fieldsReadIn(json).includes(repeated.field!))
        throw new UsageError('bad-trace', `${place}: ${problem}`, 'Give each key one value.');
      this.addGapOnce('suspect-input', 'repeated', this.#line, `${problem}, which is not read`);
    }
    return json;
  }

  #readHeader(json: Json): void {
    if (json['bisim'] === 'stopped') {
      const reason = String(json['reason']).slice(0, 300);
      this.#addGap('stopped-recorder', this.#line, `the recorder stopped here: ${reason}`);
      // Reaching `maxBytes` is the only intentional early stop.
      const isFull = json['full'] ?? releasedFullReason.test(reason);
      if (isFull !== true)
        this.#failure ??= `${this.#options.name}:${this.#line}: later events were not recorded`;
      return;
    }
    if (json['bisim'] !== 'trace') this.fail('not the header of a recording');
    if (json['version'] !== supportedVersion) {
      this.fail(`unsupported recording version ${jsonText(json['version'])}; expected version 1`);
    }
    const { bisim: _bisim, version: _version, clock, ...fields } = json;
    const { process, run, state, constants, sequential } = fields;
    this.unreadFields.add(fields, headerFields, ' (header)');
    if (typeof clock === 'number') this.#startClock = clock;
    if (typeof process !== 'string') this.fail('the header names no process');
    if (run !== undefined && typeof run !== 'string') this.fail('the header’s run is not a string');
    if (this.#header === undefined) {
      if (sequential !== undefined && typeof sequential !== 'boolean')
        this.fail('the header’s sequential is not true or false');
      this.isSequential = sequential ?? this.isSequential;
      this.#header = { process, run };
      if (state !== undefined) this.#readStartState(state, json['snapshot'] === true);
      if (constants !== undefined) this.#constants = this.#parseValues(constants, 'constants');
      return;
    }
    const { process: firstProcess, run: firstRun } = this.#header;
    if (process !== firstProcess || run !== firstRun)
      this.fail(`the header belongs to another process or run`);
    if (constants !== undefined) this.#mergeRestartConstants(constants);
    // A crash changes variables, and the event that records it may come after this header, so the
    // header's state cannot be checked.
    const text = 'the process restarted its recording here';
    if (state === undefined) return this.addNote(`${this.#options.name}:${this.#line}: ${text}`);
    this.#addGap('ignored-field', this.#line, `${text}; the state in this header is not checked`, {
      next: 'Omit `state` after a restart. Record the restart as an event, with the variables that it changed.',
    });
  }

  #mergeRestartConstants(constants: unknown): void {
    const table = new ValueTable();
    const restartConstants = this.#parseValues(constants, 'constants');
    for (const [name, value] of restartConstants) {
      if (table.intern(this.#constants.get(name) ?? value) !== table.intern(value))
        this.#addGap(
          'ignored-field',
          this.#line,
          `the constant ${name} differs; using the value from the first header`,
          { next: 'Start a new recording when the constants change.' },
        );
    }
    this.#constants = new Map([...restartConstants, ...this.#constants]);
  }

  #readStartState(state: unknown, isSnapshot: boolean): void {
    const values = this.#parseValues(state, 'state');
    this.#start = {
      ...this.placeOf(this.#line),
      values,
      ...(isSnapshot && { isSnapshot }),
    };
  }

  #checkSpelling(json: Json, actions: readonly string[]): void {
    if (Object.keys(json).every((name) => eventFields.includes(name))) return;
    const { name, intendedField } = findMisspeltField(json) ?? {};
    const lacking = lackingParameters(actions, json['args'], this.#options.parametersOf);
    this.unreadFields.add(json, eventFields.concat(name ?? []), '', lacking);
    if (name === undefined) return;
    if (!ambiguousAliases.includes(name.toLowerCase()))
      this.fail(`unknown field \`${name}\`: did you mean \`${intendedField}\`?`);
    const message = `${this.#options.name}: \`${name}\` is ignored; did you mean \`${intendedField}\`?`;
    if (this.#notedTopics.has(message)) return;
    this.#notedTopics.add(message);
    const next = `Write \`${intendedField}\` in its place, or give it another name if it does not matter.`;
    this.#notes.push(gap('ignored-field', message, { next }));
  }

  #readEvent(json: Json): void {
    if (this.#header === undefined) this.#failWithoutHeader();
    const { clock = this.#count + 1, process = this.#header.process } = json;
    const lastClock = this.#previousEvent?.clock ?? -1;
    if (typeof clock !== 'number' || !Number.isSafeInteger(clock) || clock < 0) {
      this.fail(`the clock is ${jsonText(clock)}, not an integer from 0 to 2^53`);
    }
    if (clock <= lastClock)
      this.fail(
        'clock' in json && this.#hasWrittenClock
          ? `the clock goes from ${lastClock} to ${clock}: it must increase`
          : 'the clock must increase, but only some events have one: give `clock` to all or none',
      );
    this.#hasWrittenClock = 'clock' in json;
    if (typeof process !== 'string') this.fail('the process is not a string');
    const actions = this.#parseActions(json);
    this.#checkSpelling(json, actions);
    const span = this.#parseSpan(json, process);
    if (this.#times.hasMixedZones)
      this.addGapOnce('mixed-clocks', 'zones', this.#line, mixedZonesText, {
        next: 'Give every date its zone.',
      });
    const receivedClocks = this.#parseReceivedClocks(json, clock);
    // Bisim's recorders increment the clock by one, starting from the header's value. In files
    // without that value, a jump of the clock means nothing.
    const clockBeforeJump =
      this.#startClock === undefined ? Infinity : Math.max(lastClock, 0, this.#startClock);
    this.#previousEvent = {
      ...this.placeOf(this.#line),
      clock,
      ...receivedClocks,
      ...(Object.keys(receivedClocks).length === 0 &&
        clock > clockBeforeJump + 1 && { jumped: true }),
      ...(span && { span }),
      process,
      actions,
      args: this.#parseArgs(json['args'], actions),
      changed: this.#parseChanged(json['changed']),
      partial: json['partial'] === true,
    };
    this.#events.push(this.#previousEvent);
    this.#count += 1;
  }

  /**
   * Parses the clock values of received messages: `heard` for unknown senders and `heardFrom` by
   * sender. They must be lower than the event's own clock.
   */
  #parseReceivedClocks(json: Json, clock: number): Pick<RecordedEvent, 'heard' | 'heardFrom'> {
    const { heard = [], heardFrom = {} } = json;
    const isEarlier = (each: unknown): boolean =>
      Number.isSafeInteger(each) && (each as number) < clock;
    const bound =
      'clock' in json ? clock : 'the event’s own, which is its position unless it has a `clock`';
    if (!Array.isArray(heard) || !heard.every(isEarlier)) {
      this.fail(`heard is ${jsonText(heard)}; expected a list of clocks before ${bound}`);
    }
    if (!isObject(heardFrom) || !Object.values(heardFrom).every(isEarlier)) {
      this.fail(
        `heardFrom is ${jsonText(heardFrom)}; expected clocks before ${bound}, keyed by process`,
      );
    }
    return {
      ...('heard' in json && { heard: heard as number[] }),
      ...('heardFrom' in json && { heardFrom: heardFrom as Record<string, number> }),
    };
  }

  /** Parses `begin` and `end`, which either all events of a file or none of them must have. */
  #parseSpan(json: Json, process: string): Span | undefined {
    const { begin, end } = json;
    const isTimed = begin !== undefined || end !== undefined;
    const earlierAreTimed = this.#previousEvent?.span !== undefined;
    if (this.#count > 0 && earlierAreTimed !== isTimed) {
      const [own, earlier] = isTimed ? ['times', 'none'] : ['no times', 'some'];
      this.fail(
        `this event has ${own} and those before it have ${earlier}: give \`begin\` and \`end\` to all or none`,
      );
    }
    if (!isTimed) return undefined;
    const span =
      this.#times.span(begin, end, process) ??
      this.fail(
        `begin is ${jsonText(begin)} and end ${jsonText(end)}; expected numbers or ISO dates with begin <= end`,
      );
    return this.#withPrecision(span);
  }

  #withPrecision(span: Span): Span {
    const inferred = this.inferPrecision(span);
    if (inferred === undefined) {
      if (this.#declaredPrecision === undefined) return span;
      throw new UsageError(
        'bad-trace',
        `${this.#options.name}:${this.#line}: --precision is declared, but the times are plain numbers, whose unit is unknown`,
        'Omit --precision, and add one tick of the clock to each `end`.',
      );
    }
    const precision = this.#declaredPrecision ?? inferred;
    this.#precisions.add(precision);
    return { ...span, precision };
  }

  /** Undefined unless the times are known to be nanoseconds. */
  protected inferPrecision(span: Span): Precision | undefined {
    return span.precision;
  }

  #parseActions(json: Json): string[] {
    const { action } = json;
    if (action === undefined) {
      const unknownField = Object.keys(json).find((name) => !eventFields.includes(name));
      // An event without an action matches any step, so a line in another format would pass
      // unchecked.
      if (unknownField !== undefined)
        this.fail(`the event name belongs in \`action\`, not in \`${unknownField}\``);
      return [];
    }
    const entries = Array.isArray(action) ? (action as unknown[]) : [action];
    const names = entries.filter((each): each is string => typeof each === 'string' && each !== '');
    if (names.length !== entries.length || entries.length === 0) {
      this.fail(`the action is ${jsonText(action)}, not a name or a list of names`);
    }
    return names;
  }

  #parseArgs(args: unknown, actions: readonly string[]): ReadonlyMap<string, TlaValue>[] {
    if (args === undefined) return [];
    if (!Array.isArray(args)) return [this.#parseValues(args, 'args')];
    if (args.length !== actions.length) this.fail('expected one set of arguments per action');
    return args.map((each) => this.#parseValues(each, 'args'));
  }

  #parseChanged(changed: unknown): ReadonlyMap<string, RecordedChange> | undefined {
    if (changed === undefined) return undefined;
    if (!isObject(changed)) this.fail('changed must be an object keyed by variable');
    const entries = Object.entries(changed);
    return new Map(entries.map(([name, json]) => [name, this.#parseChange(json, name)]));
  }

  #parseChange(json: unknown, name: string): RecordedChange {
    if (!isObject(json) || !('#change' in json)) {
      return { kind: 'is', value: this.#parseValue(json, name) };
    }
    const parts = json['#change'];
    if (Object.keys(json).length > 1) this.fail(`${name}: #change must be the only key`);
    if (!Array.isArray(parts)) this.fail(`${name}: #change must be a list`);
    return { kind: 'parts', parts: parts.map((part) => this.#parsePart(part, name)) };
  }

  #parsePart(json: unknown, name: string): PartChange {
    const presentKinds = isObject(json) ? changeKinds.filter((each) => each in json) : [];
    const path = isObject(json) ? (json['at'] ?? []) : undefined;
    if (!isObject(json) || presentKinds.length !== 1 || !Array.isArray(path)) {
      this.fail(
        `${name}: a partial change needs a path \`at\` and one of ${changeKinds.join(', ')}`,
      );
    }
    for (const field of Object.keys(json))
      if (!partFields.includes(field)) this.unreadFields.addSignificant(field, ' (#change)');
    const [changeKind] = presentKinds as [ChangeKind];
    const takesSet = changeKind === 'add' || changeKind === 'remove';
    const operand = json[changeKind];
    const value = this.#parseValue(
      takesSet && Array.isArray(operand) ? { '#set': operand } : operand,
      name,
    );
    if (takesSet && !(value instanceof Set)) {
      this.fail(`${name}: add and remove take a set`);
    }
    if (changeKind === 'append' && !Array.isArray(value)) {
      this.fail(`${name}: append takes a list`);
    }
    if (changeKind === 'drop' && !(typeof value === 'number' && value >= 0)) {
      this.fail(`${name}: drop takes a count`);
    }
    return {
      kind: changeKind,
      path: path.map((key) => this.#parseValue(key, `a key of ${name}`)),
      value,
    };
  }

  #parseValues(json: unknown, what: string): ReadonlyMap<string, TlaValue> {
    if (!isObject(json)) this.fail(`${what} must be an object keyed by name`);
    const values = new Map<string, TlaValue>();
    for (const [name, each] of Object.entries(json)) values.set(name, this.#parseValue(each, name));
    return values;
  }

  #parseValue(json: unknown, at: string): TlaValue {
    return this.decoding(() => decodeValue(json, at, this.#options));
  }

  protected decoding<T>(decode: () => T): T {
    try {
      return decode();
    } catch (error) {
      if (error instanceof BadValueError) this.fail(error.message);
      throw error;
    }
  }
}

const fieldAliases = {
  args: ['args', 'arg', 'argument', 'arguments', 'params', 'parameters'],
  changed: ['changed', 'change', 'changes', 'state'],
  heardFrom: ['heardFrom'],
};

/** Programs also use these names for their own fields. */
const ambiguousAliases: readonly string[] = ['params', 'parameters', 'state'];

/**
 * Normalizes a field name for fuzzy matching, by ignoring case, separators and the order of
 * letters.
 */
const lettersOf = (name: string): string =>
  [...name.toLowerCase().replace(/[-_ ]/g, '')].sort().join('');

const fieldByLetters = new Map(
  Object.entries(fieldAliases).flatMap(([intendedField, names]) =>
    names.map((name) => [lettersOf(name), intendedField] as const),
  ),
);

/**
 * Finds a field that is probably a misspelling of one of the format's fields. Programs may add
 * their own fields, so a field is suspect only if its name and shape match one that the event
 * lacks.
 */
function findMisspeltField(
  event: Readonly<Record<string, unknown>>,
): { readonly name: string; readonly intendedField: string } | undefined {
  for (const [name, value] of Object.entries(event)) {
    if (name in fieldAliases || ![value].flat().some(isObject)) continue;
    const intendedField = fieldByLetters.get(lettersOf(name));
    if (intendedField !== undefined && !(intendedField in event)) return { name, intendedField };
  }
  return undefined;
}
