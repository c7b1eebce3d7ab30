/**
 * Decodes the reply lines of an adapter. Replay visits the same states many times, so the result of
 * each distinct line is cached.
 */
import type { CodeView } from '../../project/binding/binding.ts';
import { BadValueError } from '../../project/recording/decodeValue.ts';
import { ValueTable } from '../../tla/value/table.ts';
import type { TlaValue } from '../../tla/value/value.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import { invalidText, parseReply, type Reply } from './protocol.ts';
import type { StateShape } from './stateShape.ts';

export interface DecodedReply extends Omit<Reply, 'state'> {
  /** The reported state, as TLA+ values. Equal states are the same object. */
  readonly view?: CodeView;
  /** Why the reply breaks the protocol. */
  readonly invalid?: string;
}

const cachedCharsMax = 64 << 20;
const internedValuesMax = 1_000_000;

export class ReplyDecoder {
  #values = new ValueTable();
  readonly #cache = new Map<string, DecodedReply>();
  #cachedChars = 0;
  readonly #shape: StateShape;
  readonly #variables: readonly string[];
  readonly #hasHistory: boolean;

  /**
   * @param variables The variables that every state must have: all of the spec's except hidden
   * ones.
   */
  constructor(shape: StateShape, variables: readonly string[], hasHistory = false) {
    this.#shape = shape;
    this.#variables = variables;
    this.#hasHistory = hasHistory;
  }

  get variablesWithRepeats(): ReadonlySet<string> {
    return this.#shape.variablesWithRepeats;
  }

  read(line: string): DecodedReply {
    const cached = this.#cache.get(line);
    if (cached !== undefined) return cached;
    const result = this.#decode(line);
    this.#cachedChars += line.length;
    // Copied, because a substring would retain the whole chunk that it was cut from.
    if (this.#cachedChars <= cachedCharsMax) this.#cache.set(Buffer.from(line).toString(), result);
    return result;
  }

  /** Registers a newly found value of a variable of the model, which invalidates the cache. */
  addModelValue(variable: string, value: TlaValue): void {
    this.#shape.addEntry(variable, value);
    this.#clearCache();
  }

  /**
   * Frees the decoded states if there are many. Call it only between paths, because equal states
   * from before and after the call are different objects.
   */
  trim(): void {
    if (this.#values.size <= internedValuesMax) return;
    this.#values = new ValueTable();
    this.#clearCache();
  }

  #clearCache(): void {
    this.#cache.clear();
    this.#cachedChars = 0;
  }

  #decode(line: string): DecodedReply {
    try {
      const { state, ...rest } = parseReply(line);
      if (rest.events?.length && !this.#hasHistory)
        throw new BadValueError('it has "events", but the greeting names no "historyModel"');
      return state === undefined || rest.error !== undefined
        ? rest
        : { ...rest, view: this.#viewOf(state) };
    } catch (error) {
      if (!(error instanceof BadValueError || error instanceof ValueError)) throw error;
      return { invalid: invalidText('reply', error.message, line) };
    }
  }

  #viewOf(state: Readonly<Record<string, unknown>>): CodeView {
    const shape = this.#shape;
    const values = this.#values;
    const variables = this.#variables;
    const view: Record<string, TlaValue> = {};
    for (const name of variables) {
      if (!Object.hasOwn(state, name)) {
        const advice = 'report it, or list it under "hidden" in the greeting';
        throw new BadValueError(`the state lacks the variable ${name} (${advice})`);
      }
      view[name] = shape.shapeAt(name).decode(state[name], name);
    }
    const extra = Object.keys(state).find((name) => !variables.includes(name));
    if (extra !== undefined) {
      const expected = variables.join(', ');
      throw new BadValueError(
        `the state has ${JSON.stringify(extra)}, but only ${expected} belong`,
      );
    }
    return values.value(values.intern(view)) as CodeView;
  }
}
