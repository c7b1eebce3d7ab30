/**
 * Reads a log with one state on each line, whose fields are named after the spec's variables:
 *
 *     {"tokens":2,"last":"nobody"}
 *     {"tokens":1,"last":"ann"}
 *
 * The first state is the start, and each further one is an event without an action. The header of a
 * recording may come first, to declare a snapshot or constants.
 *
 * Invariants:
 * - Every state gives a variable. Otherwise any step would match its line, and could hide a jump.
 * - A field that is not read, and a variable that only some lines give, each leave a gap.
 */
import { isObject } from '../../base/collections/isObject.ts';
import { spellingOf } from '../../base/text/closestName.ts';
import { EventReader, type ReaderOptions } from './eventReader.ts';
import type { Recording } from './recording.ts';

type Json = Record<string, unknown>;

export interface StateLogOptions extends ReaderOptions {
  /** The names of the spec's constants. */
  readonly constants?: readonly string[];
}

const variablesShownMax = 12;

/** ITF numbers its states like this, which says nothing about the run. */
const isIndex = (name: string, value: unknown): boolean =>
  name === '#meta' && isObject(value) && Object.keys(value).every((key) => key === 'index');

export class StateLogReader extends EventReader {
  protected override readonly formatHint: string =
    'With --format states, each line is a JSON object whose fields are variables of the spec. `bisim validate --map` reads other formats. See docs/bisim/reference/traces.md.';
  readonly #variables: readonly string[];
  /** Fields that would matter to the verdict, so they are never taken for the program's own. */
  readonly #significantFields: readonly string[];
  /** The variables that some line has given. */
  readonly #given = new Set<string>();
  #header: Json;
  /** Undefined until a state has been read. */
  #firstStateLine: number | undefined;

  constructor(options: StateLogOptions) {
    super(options);
    const { name, variables = [], constants = [] } = options;
    this.#variables = variables;
    this.#significantFields = ['action', ...constants];
    this.#header = { bisim: 'trace', version: 1, process: name };
  }

  override recording(): Recording {
    return { ...super.recording(), isOfStates: true };
  }

  protected override fieldsReadIn(json: Json): readonly string[] {
    return 'bisim' in json ? super.fieldsReadIn(json) : this.#variables;
  }

  protected override failWithoutStart(): never {
    return this.fail('the log has no complete state', 1);
  }

  protected override addParsedLine(json: Json, line: number): void {
    if ('bisim' in json) return this.#addHeader(json, line);
    const state = this.#stateIn(json, line);
    const isFirst = this.#firstStateLine === undefined;
    this.#firstStateLine ??= line;
    this.#noteOmissions(state, line);
    super.addParsedLine(
      isFirst ? { ...this.#header, state } : { changed: state, partial: true },
      line,
    );
  }

  #addHeader(json: Json, line: number): void {
    if (this.#firstStateLine !== undefined) this.fail('a header must come before the states', line);
    if ('state' in json) {
      const next =
        'If the file is a recording of events, omit --format. Otherwise give that state a line of its own.';
      this.fail('the header has a state', line, next);
    }
    this.#header = { ...this.#header, ...json };
  }

  #stateIn(json: Json, line: number): Json {
    const fields = Object.entries(json);
    const state = Object.fromEntries(fields.filter(([name]) => this.#variables.includes(name)));
    const lacking = this.#variables.filter((name) => !Object.hasOwn(state, name));
    for (const [name, value] of fields) {
      if (Object.hasOwn(state, name) || isIndex(name, value)) continue;
      const intended = lacking.find((each) => spellingOf(each) === spellingOf(name));
      if (intended !== undefined)
        this.fail(`unknown field \`${name}\`: did you mean \`${intended}\`?`, line);
      if (this.#significantFields.includes(name)) this.unreadFields.addSignificant(name);
      else this.unreadFields.add({ [name]: value }, this.#variables);
    }
    if (lacking.length < this.#variables.length) return state;
    const more = lacking.length > variablesShownMax ? ', …' : '';
    return this.fail(
      `the line gives no variable of the spec (${lacking.slice(0, variablesShownMax).join(', ')}${more})`,
      line,
      'Remove the lines that are not states. If each state is in a field, extract it, as with `jq -c .state`. If the lines are events, omit --format.',
    );
  }

  #noteOmissions(state: Json, line: number): void {
    for (const name of this.#variables) {
      const isGiven = Object.hasOwn(state, name);
      const isNew = isGiven && !this.#given.has(name);
      if (isNew) this.#given.add(name);
      if (isNew && line !== this.#firstStateLine) this.#addOmission(name, this.#firstStateLine!);
      if (!isGiven && this.#given.has(name)) this.#addOmission(name, line);
    }
  }

  #addOmission(name: string, line: number): void {
    const text = `this state lacks ${name}, which others give, so any value matches`;
    const next = 'Log every variable on every line, even if it is unchanged, empty or zero.';
    this.addGapOnce('unrecorded-value', `lacks ${name}`, line, text, { name, next });
  }
}
