/**
 * A streaming parser that turns the output of TLC's `-dump dot,actionlabels` into a `StateGraph`.
 *
 * Invariants:
 * - No string is allocated for a line whose values and label were seen before, because both are
 *   cached by their printed bytes.
 * - Any input that differs from what TLC writes causes a `GraphError`.
 * - A dump without its final closing brace is rejected.
 */
import { doubleCapacity } from '../../base/collections/int32List.ts';
import { LineBlockSplitter } from '../../base/io/lineRuns.ts';
import { ByteMemo, finishHash, hashSeed } from '../../base/collections/byteMemo.ts';
import { ValueTable } from '../value/table.ts';
import { ValueError } from '../value/valueError.ts';
import { assertComplete, type EdgeLabel, type GraphCounts, type StateGraph } from './graph.ts';
import { GraphBuilder } from './graphBuilder.ts';
import { GraphError, type GraphErrorCode } from './graphError.ts';

const valueCacheBytesMax = 48 << 20;
const labelCacheBytesMax = 1 << 24;
const rerunAdvice = 'run TLC again with a new dump file, and do not modify that file';

// The ASCII codes of the characters that the parser looks for.
const NEWLINE = 10;
const SPACE = 32;
const QUOTE = 34;
const COMMA = 44;
const MINUS = 45;
const SLASH = 47;
const DIGIT_0 = 48;
const DIGIT_9 = 57;
const SEMICOLON = 59;
const EQUALS = 61;
const GREATER = 62;
const BACKSLASH = 92;
const CLOSE_BRACKET = 93;
const LETTER_N = 110;
const OPEN_BRACE = 123;

const labelOpen = bytesOf(' [label="');
const stutterSuffix = bytesOf(' [style="dashed"];');
const initialStateSuffix = bytesOf(',style = filled]');

export interface DotReaderOptions {
  /** The order of the variables in the graph. Default: the order in which TLC prints them. */
  readonly variables?: readonly string[] | undefined;
  /** Parses an edge label as TLC printed it. May throw a `GraphError`. */
  readonly label: (text: string) => EdgeLabel;
  /**
   * If true, a graph without edges is accepted, such as that of a mutant that never takes a step.
   */
  readonly mayStandStill?: boolean | undefined;
}

export class DotReader {
  readonly #options: DotReaderOptions;
  /**
   * Splits the chunks into complete lines. It does not buffer TLC's layout lines, which start with
   * `{` and can be megabytes long.
   */
  readonly #lines = new LineBlockSplitter('{'.charCodeAt(0));
  #isEmpty = true;
  readonly #values = new ValueTable();
  readonly #nodes = new Fingerprints();
  readonly #valueCache = new ByteMemo(valueCacheBytesMax);
  readonly #labelCache = new ByteMemo(labelCacheBytesMax);
  #builder: GraphBuilder | undefined;
  /**
   * For each variable, in TLC's order: the bytes that precede its value, and its index in a row.
   */
  #prefixes: readonly Uint8Array[] = [];
  #columns: Int32Array = new Int32Array(0);
  #row: Int32Array = new Int32Array(0);
  #scratch: Uint8Array = new Uint8Array(4096);
  #hasHeader = false;
  #braceDepth = 0;
  #linesRead = 0;

  constructor(options: DotReaderOptions) {
    this.#options = options;
  }

  push(chunk: Uint8Array): void {
    this.#isEmpty &&= chunk.length === 0;
    for (const completeLines of this.#lines.split(chunk)) this.#parseLines(completeLines);
  }

  /** Returns the graph. Call this after pushing the last chunk. */
  finish(): StateGraph {
    const rest = this.#lines.rest.toString('utf8');
    if (rest.trim() === '}') this.#braceDepth--;
    else if (rest.trim() !== '')
      this.#fail('cut-short', `the dump ends inside a line: ${excerpt(rest)}`);
    if (this.#isEmpty) this.#fail('no-states', 'the dump is empty');
    if (!this.#hasHeader || this.#braceDepth !== 0) {
      this.#fail('cut-short', 'the dump ends before its closing brace');
    }
    if (this.#builder === undefined) this.#fail('no-states', 'the dump holds no states');
    return this.#builder.finish(this.#options.mayStandStill);
  }

  #parseLines(bytes: Uint8Array): void {
    let at = 0;
    while (at < bytes.length) {
      this.#linesRead++;
      const c = bytes[at]!;
      at =
        c === MINUS || (c >= DIGIT_0 && c <= DIGIT_9)
          ? this.#parseNodeOrEdge(bytes, at)
          : this.#parseStructuralLine(bytes, at);
    }
  }

  /**
   * Reads a line that is neither a node nor an edge, of which only the braces matter. Returns the
   * start of the next line.
   */
  #parseStructuralLine(bytes: Uint8Array, at: number): number {
    const end = bytes.indexOf(NEWLINE, at);
    if (bytes[at] === OPEN_BRACE) return end + 1;
    const line = Buffer.from(bytes.buffer, bytes.byteOffset + at, Math.min(end - at, 4096));
    const text = line.toString('latin1').trim();
    if (!this.#hasHeader) {
      if (!text.startsWith('strict digraph ')) {
        this.#fail(
          'not-a-dump',
          `the dump begins with ${excerpt(text)}, not with "strict digraph"`,
        );
      }
      this.#hasHeader = true;
    }
    if (text.endsWith('{')) this.#braceDepth++;
    else if (text === '}') this.#braceDepth--;
    return end + 1;
  }

  #parseNodeOrEdge(bytes: Uint8Array, start: number): number {
    if (this.#braceDepth <= 0) this.#fail('not-a-dump', 'a state appears outside the graph');
    const at = this.#nodes.read(bytes, start);
    if (at < 0) this.#failLine(bytes, start);
    const node = this.#nodes.nodeIndex();
    if (
      bytes[at] === SPACE &&
      bytes[at + 1] === MINUS &&
      bytes[at + 2] === GREATER &&
      bytes[at + 3] === SPACE
    ) {
      return this.#parseEdge(bytes, start, node, at + 4);
    }
    return this.#parseNode(bytes, start, node, at);
  }

  #parseEdge(bytes: Uint8Array, start: number, source: number, targetAt: number): number {
    let at = this.#nodes.read(bytes, targetAt);
    if (at < 0) this.#failLine(bytes, start);
    const target = this.#nodes.nodeIndex();
    if (!startsWith(bytes, at, labelOpen)) {
      // TLC's liveness checker draws stuttering as a dashed self-loop, which belongs to no action.
      const isStutter = source === target && startsWith(bytes, at, stutterSuffix);
      if (!isStutter) this.#failLine(bytes, start);
      return at + stutterSuffix.length + 1;
    }
    const labelStart = at + labelOpen.length;
    let hash = hashSeed;
    for (at = labelStart; ; at++) {
      const c = bytes[at]!;
      if (c === QUOTE) break;
      if (c === NEWLINE) this.#failLine(bytes, start);
      hash = Math.imul(hash ^ c, 0x01000193);
      if (c !== BACKSLASH) continue;
      if (bytes[++at] === NEWLINE) this.#failLine(bytes, start);
      hash = Math.imul(hash ^ bytes[at]!, 0x01000193);
    }
    hash = finishHash(hash);
    let label = this.#labelCache.get(bytes, labelStart, at, hash);
    if (label < 0) {
      label = this.#parseLabel(bytes, start, labelStart, at);
      this.#labelCache.set(bytes, labelStart, at, hash, label);
    }
    while (bytes[at] !== NEWLINE) at++;
    if (bytes[at - 1] !== SEMICOLON) this.#failLine(bytes, start);
    this.#builder!.addEdge(source, label, target);
    return at + 1;
  }

  #parseLabel(bytes: Uint8Array, lineStart: number, start: number, end: number): number {
    if (this.#builder === undefined)
      this.#fail('not-a-dump', 'an edge appears before the first state');
    const length = this.#unescape(bytes, lineStart, start, end);
    const text = Buffer.from(this.#scratch.subarray(0, length)).toString('utf8');
    return this.#builder.label(this.#options.label(text));
  }

  #parseNode(bytes: Uint8Array, start: number, node: number, labelAt: number): number {
    if (!startsWith(bytes, labelAt, labelOpen)) this.#failLine(bytes, start);
    let at = labelAt + labelOpen.length;
    if (this.#builder === undefined) this.#readVariables(bytes, start, at);
    const prefixes = this.#prefixes;
    const columns = this.#columns;
    const row = this.#row;
    for (let i = 0; i < prefixes.length; i++) {
      const prefix = prefixes[i]!;
      if (!startsWith(bytes, at, prefix)) this.#failVariables(bytes, start);
      const from = at + prefix.length;
      at = this.#scanValue(bytes, start, from);
      row[columns[i]!] = this.#internValue(bytes, start, from, at);
    }
    if (bytes[at] !== QUOTE) this.#failVariables(bytes, start);
    at++;
    const isInitial = startsWith(bytes, at, initialStateSuffix);
    if (!isInitial && bytes[at] !== CLOSE_BRACKET && bytes[at] !== COMMA)
      this.#failLine(bytes, start);
    this.#builder!.addState(node, row, isInitial);
    while (bytes[at] !== NEWLINE) at++;
    if (bytes[at - 1] !== SEMICOLON && bytes[at - 1] !== CLOSE_BRACKET)
      this.#failLine(bytes, start);
    return at + 1;
  }

  #valueHash = 0;

  /**
   * Returns the end of the value that starts at `from`, which is the label's closing quote or the
   * start of the next conjunct. Also stores the value's hash in `valueHash`.
   */
  #scanValue(bytes: Uint8Array, lineStart: number, from: number): number {
    let hash = hashSeed;
    let at = from;
    for (; ; at++) {
      const c = bytes[at]!;
      if (c === QUOTE) break;
      if (c === NEWLINE) this.#failLine(bytes, lineStart);
      if (c === BACKSLASH) {
        const escaped = bytes[at + 1]!;
        // No line of a value starts with a slash, so this is the next conjunct.
        if (escaped === LETTER_N && bytes[at + 2] === SLASH) break;
        if (escaped === NEWLINE) this.#failLine(bytes, lineStart);
        hash = Math.imul(hash ^ escaped, 0x01000193);
        at++;
      }
      hash = Math.imul(hash ^ c, 0x01000193);
    }
    this.#valueHash = finishHash(hash);
    return at;
  }

  #internValue(bytes: Uint8Array, lineStart: number, start: number, end: number): number {
    const hash = this.#valueHash;
    const cached = this.#valueCache.get(bytes, start, end, hash);
    if (cached >= 0) return cached;
    const length = this.#unescape(bytes, lineStart, start, end);
    try {
      const id = this.#values.parseBytes(this.#scratch, 0, length);
      this.#valueCache.set(bytes, start, end, hash, id);
      return id;
    } catch (error) {
      if (!(error instanceof ValueError)) throw error;
      const message = `line ${this.#linesRead} of the dump: ${error.message}`;
      throw new GraphError('bad-value', message, error.next, error);
    }
  }

  /** Decodes dot's escapes into the scratch buffer, and returns the decoded length. */
  #unescape(bytes: Uint8Array, lineStart: number, start: number, end: number): number {
    if (end - start > this.#scratch.length) this.#scratch = new Uint8Array((end - start) * 2);
    const scratch = this.#scratch;
    let length = 0;
    for (let at = start; at < end; at++) {
      let c = bytes[at]!;
      if (c === BACKSLASH) {
        c = bytes[++at]!;
        if (c === LETTER_N) c = NEWLINE;
        else if (c !== BACKSLASH && c !== QUOTE) this.#failLine(bytes, lineStart);
      }
      scratch[length++] = c;
    }
    return length;
  }

  /** Reads the variable names from the first state's label, and creates the graph builder. */
  #readVariables(bytes: Uint8Array, lineStart: number, labelStart: number): void {
    const printedNames: string[] = [];
    const prefixes: Uint8Array[] = [];
    for (let at = labelStart; ;) {
      const from = at;
      while (bytes[at] !== EQUALS && bytes[at] !== NEWLINE && bytes[at] !== QUOTE) at++;
      const text = Buffer.from(bytes.subarray(from, at + 2)).toString('latin1');
      const match = /^(?:(?:\\n)?\/\\\\ )?([A-Za-z0-9_!]+) = $/.exec(text);
      if (match === null) this.#failLine(bytes, lineStart);
      printedNames.push(match[1]!);
      prefixes.push(Uint8Array.from(bytes.subarray(from, at + 2)));
      at = this.#scanValue(bytes, lineStart, at + 2);
      if (bytes[at] === QUOTE) break;
    }
    const order = this.#options.variables ?? printedNames;
    const columns = printedNames.map((name) => order.indexOf(name));
    if (order.length !== printedNames.length || columns.includes(-1)) {
      this.#fail(
        'variables',
        `the dump's states have the variables ${printedNames.join(', ')}; expected ${order.join(', ')}`,
        'dump the module that declares the expected variables',
      );
    }
    this.#prefixes = prefixes;
    this.#columns = Int32Array.from(columns);
    this.#row = new Int32Array(columns.length);
    this.#builder = new GraphBuilder(order, this.#values);
  }

  #failVariables(bytes: Uint8Array, lineStart: number): never {
    const names = this.#options.variables?.join(', ');
    return this.#fail(
      'variables',
      `line ${this.#linesRead} of the dump has other variables than the first state` +
        `${names === undefined ? '' : ` (${names})`}: ${lineText(bytes, lineStart)}`,
    );
  }

  #failLine(bytes: Uint8Array, lineStart: number): never {
    return this.#fail(
      'bad-line',
      `line ${this.#linesRead} of the dump is not as TLC writes it: ${lineText(bytes, lineStart)}`,
    );
  }

  #fail(code: GraphErrorCode, message: string, advice = rerunAdvice): never {
    throw new GraphError(code, message, advice);
  }
}

function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

function startsWith(bytes: Uint8Array, at: number, prefix: Uint8Array): boolean {
  for (let i = 0; i < prefix.length; i++) if (bytes[at + i] !== prefix[i]) return false;
  return true;
}

function lineText(bytes: Uint8Array, start: number): string {
  const end = bytes.indexOf(NEWLINE, start);
  return excerpt(Buffer.from(bytes.subarray(start, end < 0 ? start + 200 : end)).toString('utf8'));
}

function excerpt(text: string): string {
  return JSON.stringify(text.length > 120 ? `${text.slice(0, 120)}…` : text);
}

/**
 * Numbers the nodes of a dump in order of first appearance. A node's name is its fingerprint, a
 * signed 64-bit decimal, which is stored as three 32-bit integers to avoid allocating strings and
 * bigints.
 */
class Fingerprints {
  /**
   * The last fingerprint read: its first seven digits, the next six, and the remaining digits
   * combined with the digit count and the sign.
   */
  #head = 0;
  #middle = 0;
  #tail = 0;
  #heads: Int32Array = new Int32Array(1024);
  #middles: Int32Array = new Int32Array(1024);
  #tails: Int32Array = new Int32Array(1024);
  #slots: Int32Array = new Int32Array(2048);
  count = 0;

  /** Reads a decimal at `at`; returns the position after it, or -1 if there is none. */
  read(bytes: Uint8Array, at: number): number {
    let sign = 0;
    if (bytes[at] === MINUS) {
      sign = 1;
      at++;
    }
    const start = at;
    let head = 0;
    let middle = 0;
    let tail = 0;
    let digit = bytes[at]! - DIGIT_0;
    for (
      const end = start + 7;
      digit >= 0 && digit <= 9 && at < end;
      digit = bytes[++at]! - DIGIT_0
    ) {
      head = head * 10 + digit;
    }
    for (
      const end = start + 13;
      digit >= 0 && digit <= 9 && at < end;
      digit = bytes[++at]! - DIGIT_0
    ) {
      middle = middle * 10 + digit;
    }
    for (
      const end = start + 19;
      digit >= 0 && digit <= 9 && at < end;
      digit = bytes[++at]! - DIGIT_0
    ) {
      tail = tail * 10 + digit;
    }
    if (at === start || (digit >= 0 && digit <= 9)) return -1;
    this.#head = head;
    this.#middle = middle;
    this.#tail = tail | ((at - start) << 20) | (sign << 26);
    return at;
  }

  /**
   * Returns the node index of the last fingerprint read, and assigns the next index if it is new.
   */
  nodeIndex(): number {
    const head = this.#head;
    const middle = this.#middle;
    const tail = this.#tail;
    const mask = this.#slots.length - 1;
    let hash =
      Math.imul(head, 0x9e3779b1) ^ Math.imul(middle, 0x85ebca6b) ^ Math.imul(tail, 0xc2b2ae35);
    hash ^= hash >>> 15;
    let slot = hash & mask;
    for (let n = this.#slots[slot]!; n !== 0; n = this.#slots[slot]!) {
      if (
        this.#tails[n - 1] === tail &&
        this.#heads[n - 1] === head &&
        this.#middles[n - 1] === middle
      ) {
        return n - 1;
      }
      slot = (slot + 1) & mask;
    }
    const nodeIndex = this.count++;
    if (nodeIndex === this.#heads.length) this.#grow();
    this.#heads[nodeIndex] = head;
    this.#middles[nodeIndex] = middle;
    this.#tails[nodeIndex] = tail;
    this.#slots[slot] = nodeIndex + 1;
    if (this.count * 2 > this.#slots.length) this.#rehash();
    return nodeIndex;
  }

  #grow(): void {
    this.#heads = doubleCapacity(this.#heads);
    this.#middles = doubleCapacity(this.#middles);
    this.#tails = doubleCapacity(this.#tails);
  }

  #rehash(): void {
    const slots = new Int32Array(this.#slots.length * 2);
    const mask = slots.length - 1;
    for (let n = 0; n < this.count; n++) {
      let hash =
        Math.imul(this.#heads[n]!, 0x9e3779b1) ^
        Math.imul(this.#middles[n]!, 0x85ebca6b) ^
        Math.imul(this.#tails[n]!, 0xc2b2ae35);
      hash ^= hash >>> 15;
      let slot = hash & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = n + 1;
    }
    this.#slots = slots;
  }
}

export interface ReadDotOptions extends DotReaderOptions {
  /**
   * TLC's statistics, to check the graph against, if the run has already finished. Otherwise, call
   * `assertComplete` when it finishes.
   */
  readonly expect?: GraphCounts | undefined;
}

/**
 * Reads a graph from a dump that TLC may still be writing. Throws `GraphError`, and never returns a
 * partial graph.
 */
export async function readDot(
  source: AsyncIterable<Uint8Array>,
  options: ReadDotOptions,
): Promise<StateGraph> {
  const reader = new DotReader(options);
  for await (const chunk of source) reader.push(chunk);
  const graph = reader.finish();
  if (options.expect !== undefined) assertComplete(graph, options.expect);
  return graph;
}
