/**
 * Reads the traces that TLC's `-simulate file=` writes, which consist of `STATE_k ==` blocks with
 * values as TLC prints them.
 *
 * TLC 1.7.x writes no action names there. A generated module may therefore add an auxiliary
 * variable that holds <<action, <<arguments>>>> for the last step. The reader removes that variable
 * from the states and turns it into labels. One reader can parse many files, and caches parsed
 * values by their bytes.
 */
import { ByteMemo, hashBytes } from '../../../base/collections/byteMemo.ts';
import { Int32List } from '../../../base/collections/int32List.ts';
import { ValueTable } from '../../value/table.ts';
import type { TlaValue } from '../../value/value.ts';
import { ValueError } from '../../value/valueError.ts';
import type { EdgeLabel } from '../graph.ts';
import { GraphError } from '../graphError.ts';

/** A finite behaviour: a sequence of states and the actions between them. */
export interface Trace {
  readonly variables: readonly string[];
  readonly values: ValueTable;
  /** Number of states. */
  readonly length: number;
  /** One row per state, each with one ID in `values` per variable. */
  readonly states: Int32Array;
  /** Entry k is the step from state k to state k + 1, or undefined if the file omits it. */
  readonly labels: readonly (EdgeLabel | undefined)[];
  /** For each step, and then for a final call, the choice to try first (see `choiceText`). */
  readonly choices?: readonly (string | null)[] | undefined;
}

export interface SimulationOptions {
  readonly values?: ValueTable | undefined;
  /**
   * The order of the variables in the trace, without the auxiliary variable. Default: the order in
   * the first file.
   */
  readonly variables?: readonly string[] | undefined;
  /** The variable that holds <<action, arguments>> of the last step. */
  readonly actionVariable?: string | undefined;
}

const valueCacheBytesMax = 48 << 20;
const rerunAdvice = 'run TLC again with another file= prefix, and read the files once it has ended';

// The ASCII codes of the characters that the parser looks for.
const NEWLINE = 10;
const CARRIAGE_RETURN = 13;
const SLASH = 47;
const EQUALS = 61;
const LETTER_S = 83;
const BACKSLASH = 92;

export class SimulationReader {
  readonly values: ValueTable;
  readonly #actionVariable: string | undefined;
  #variables: readonly string[] | undefined;
  readonly #valueCache = new ByteMemo(valueCacheBytesMax);
  readonly #labelCache = new Map<number, EdgeLabel>();

  constructor(options: SimulationOptions = {}) {
    this.values = options.values ?? new ValueTable();
    this.#variables = options.variables;
    this.#actionVariable = options.actionVariable;
  }

  /** Parses the trace in one file. Throws `GraphError` if the file is incomplete. */
  read(bytes: Uint8Array): Trace {
    const rows = new Int32List(256);
    const steps: (EdgeLabel | undefined)[] = [];
    let commentAction: string | undefined;
    let hasClosingLine = false;
    let at = 0;
    while (at < bytes.length) {
      const end = lineEnd(bytes, at);
      const line = Buffer.from(bytes.subarray(at, Math.min(end, at + 300))).toString('latin1');
      if (line.startsWith('====')) hasClosingLine = true;
      const actionMatch = /^\\\* <([A-Za-z0-9_!]+)/.exec(line);
      if (actionMatch !== null) commentAction = actionMatch[1];
      at = end + 1;
      if (!/^STATE_\d+ ==/.test(line)) continue;
      const name = commentAction;
      commentAction = undefined;
      at = this.#parseState(bytes, at, rows, (label) =>
        steps.push(label ?? labelWithoutArgs(name)),
      );
    }
    const width = this.#variables?.length ?? 0;
    if (!hasClosingLine || steps.length === 0) {
      const problem = steps.length === 0 ? 'holds no states' : 'ends before its closing line';
      throw new GraphError('bad-trace', `the simulation file ${problem}`, rerunAdvice);
    }
    return {
      variables: this.#variables ?? [],
      values: this.values,
      length: width === 0 ? steps.length : rows.length / width,
      states: rows.toArray(),
      labels: steps.slice(1),
    };
  }

  /**
   * Parses the conjuncts of one state, from `at` up to a blank line, and returns the position after
   * them.
   */
  #parseState(
    bytes: Uint8Array,
    at: number,
    rows: Int32List,
    onLabel: (label: EdgeLabel | undefined) => void,
  ): number {
    const names: string[] = [];
    const ids: number[] = [];
    let label: EdgeLabel | undefined;
    while (at < bytes.length && bytes[at] !== NEWLINE && bytes[at] !== CARRIAGE_RETURN) {
      const equalsAt = bytes.indexOf(EQUALS, at);
      const head = Buffer.from(bytes.subarray(at, Math.max(at, equalsAt))).toString('latin1');
      const match = /^(?:\/\\ )?([A-Za-z0-9_!]+) $/.exec(head);
      if (match === null) this.#fail(`a line begins with ${JSON.stringify(head.slice(0, 80))}`);
      const start = equalsAt + 2;
      at = valueEnd(bytes, start);
      const id = this.#internValue(bytes, start, at);
      at++;
      if (match[1] === this.#actionVariable) {
        label = this.#parseLabel(id);
        continue;
      }
      names.push(match[1]!);
      ids.push(id);
    }
    this.#appendRow(names, ids, rows);
    onLabel(label);
    return at;
  }

  #appendRow(names: readonly string[], ids: readonly number[], rows: Int32List): void {
    this.#variables ??= Object.freeze([...names]);
    const order = this.#variables;
    const hasSameLength = names.length === order.length;
    if (hasSameLength && names.every((name, i) => name === order[i])) {
      for (const id of ids) rows.push(id);
      return;
    }
    const positions = order.map((name) => names.indexOf(name));
    if (!hasSameLength || positions.includes(-1)) {
      throw new GraphError(
        'variables',
        `a state of the trace has the variables ${names.join(', ')}; expected ${order.join(', ')}`,
        'use a separate reader for each module, and pass the auxiliary variable as actionVariable',
      );
    }
    for (const position of positions) rows.push(ids[position]!);
  }

  #internValue(bytes: Uint8Array, start: number, end: number): number {
    const hash = hashBytes(bytes, start, end);
    const cached = this.#valueCache.get(bytes, start, end, hash);
    if (cached >= 0) return cached;
    try {
      const id = this.values.parseBytes(bytes, start, end);
      this.#valueCache.set(bytes, start, end, hash, id);
      return id;
    } catch (error) {
      if (!(error instanceof ValueError)) throw error;
      throw new GraphError(
        'bad-value',
        `a trace contains an invalid value: ${error.message}`,
        rerunAdvice,
        error,
      );
    }
  }

  /** Parses a label of the form <<"Action">> or <<"Action", <<arguments>>>>. */
  #parseLabel(id: number): EdgeLabel {
    const cached = this.#labelCache.get(id);
    if (cached !== undefined) return cached;
    const value = this.values.value(id);
    const [action, args = []] = Array.isArray(value) ? (value as readonly TlaValue[]) : [];
    if (typeof action !== 'string' || !Array.isArray(args)) {
      this.#fail(
        `${String(this.#actionVariable)} is ${this.values.format(id)}, not <<action, arguments>>`,
      );
    }
    const label: EdgeLabel = Object.freeze({ action, args: args as readonly TlaValue[] });
    this.#labelCache.set(id, label);
    return label;
  }

  #fail(problem: string): never {
    throw new GraphError(
      'bad-trace',
      `the simulation file is not as TLC writes it: ${problem}`,
      rerunAdvice,
    );
  }
}

/**
 * Builds a label without arguments from the action name that newer versions of TLC write in a
 * comment.
 */
function labelWithoutArgs(name: string | undefined): EdgeLabel | undefined {
  return name === undefined ? undefined : { action: name, args: [] };
}

function lineEnd(bytes: Uint8Array, at: number): number {
  const end = bytes.indexOf(NEWLINE, at);
  return end < 0 ? bytes.length : end;
}

/**
 * Returns the end of a value: a newline that is followed by the next conjunct, a blank line, the
 * next `STATE_k`, the closing `====` or the end of the file.
 */
function valueEnd(bytes: Uint8Array, start: number): number {
  let at = lineEnd(bytes, start);
  while (at < bytes.length) {
    const c = bytes[at + 1];
    if (c === undefined || c === NEWLINE || c === CARRIAGE_RETURN || c === EQUALS || c === LETTER_S)
      return at;
    if (c === SLASH && bytes[at + 2] === BACKSLASH) return at;
    at = lineEnd(bytes, at + 1);
  }
  return at;
}
