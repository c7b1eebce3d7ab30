/**
 * A fuzzer for the parsers. `random(n)` returns an integer below n.
 *
 * Invariants:
 * - Every input is either parsed or rejected with the parser's own error type.
 * - Parsing an input takes less than a second of CPU time.
 * - An input does not affect how earlier or later inputs are parsed.
 */
import { DotReader } from '../../conformance/tla/graph/readDot.ts';
import { GraphError } from '../../conformance/tla/graph/graphError.ts';
import { readItf, writeItf } from '../../conformance/tla/graph/traces/itf.ts';
import { readNdjsonTraces } from '../../conformance/tla/graph/traces/ndjsonTrace.ts';
import { SimulationReader } from '../../conformance/tla/graph/traces/simulation.ts';
import {
  HistoryFileError,
  LineReader,
} from '../../conformance/checks/linearize/file/lineReader.ts';
import { EventReader } from '../../conformance/project/recording/eventReader.ts';
import { UsageError } from '../../conformance/base/errors/usageError.ts';
import { FrameReader } from '../../conformance/tla/tlc/frames.ts';
import { TlcReader } from '../../conformance/tla/tlc/outputParser.ts';
import { ValueTable } from '../../conformance/tla/value/table.ts';
import { ValueError } from '../../conformance/tla/value/valueError.ts';
import { blankComments } from '../../conformance/tla/modules/specText.ts';
import { withDefinitions } from '../../conformance/tla/modules/withDefinitions.ts';
import { ModuleText } from '../../conformance/tla/spec/mistakes/moduleText.ts';
import { moduleTokens } from '../../conformance/tla/tlc/stringOrder/moduleTokens.ts';
import { highlightLines } from '../../conformance/ui/explore/page/sourceText.ts';
import { sourceLines } from '../../conformance/ui/explore/spanText.ts';
import { randomFrom, type Random } from './checks/linearize/generator.ts';
import * as inputs from './parserFuzzInputs.ts';

export interface FuzzTarget {
  readonly generateValid: (random: Random) => string;
  /** Parses the input. `random` may decide how it is split into chunks. */
  readonly read: (bytes: Uint8Array, random: Random) => void;
  readonly isRefusal: (error: unknown) => boolean;
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('utf8');
const isGraphError = (error: unknown): boolean => error instanceof GraphError;

function inChunks(bytes: Uint8Array, random: Random, push: (chunk: Uint8Array) => void): void {
  for (let offset = 0; offset < bytes.length;) {
    const end = offset + 1 + (random(4) === 0 ? random(16) : random(bytes.length));
    push(bytes.slice(offset, end));
    offset = end;
  }
}

/**
 * Shares one value table among many inputs, to check that a rejected value leaves nothing behind
 * that harms the next.
 */
class SharedTable {
  #table = new ValueTable();
  #useCount = 0;
  next(): ValueTable {
    if (this.#useCount++ % 200 === 0 || this.#table.size > 200_000) this.#table = new ValueTable();
    return this.#table;
  }
}
const valueTables = new SharedTable();
const traceTables = new SharedTable();

function readValue(bytes: Uint8Array): void {
  const table = valueTables.next();
  try {
    const id = table.parseBytes(bytes, 0, bytes.length);
    const freshTable = new ValueTable();
    const canonical = table.format(id);
    if (
      table.parse(canonical) !== id ||
      freshTable.format(freshTable.parse(canonical)) !== canonical
    ) {
      throw new Error(`${canonical} reads back as another value`);
    }
  } finally {
    const known = '[a |-> {1, <<2>>}, b |-> (x :> "y")]';
    // oxlint-disable-next-line no-unsafe-finally -- this must replace an expected syntax error
    if (table.format(table.parse(known)) !== known) throw new Error('the value table is corrupted');
  }
}

function readItfFile(bytes: Uint8Array): void {
  const trace = readItf(text(bytes), { values: traceTables.next(), modelValues: ['Null'] });
  const written = writeItf(trace);
  if (writeItf(readItf(written)) !== written)
    throw new Error(`the trace does not round-trip: ${written}`);
}

function readDump(bytes: Uint8Array, random: Random): void {
  const reader = new DotReader({ label: (action) => ({ action, args: [] }) });
  inChunks(bytes, random, (chunk) => reader.push(chunk));
  reader.finish();
}

function readOutput(bytes: Uint8Array, random: Random): void {
  const reader = new TlcReader();
  const frames = new FrameReader((event) => reader.handleEvent(event));
  inChunks(bytes, random, (chunk) => frames.push(chunk));
  frames.end();
  const { verdict } = reader.finish(random(2) === 0 ? 0 : 12);
  // These are the codes of the messages for success, the end of a run, and simulation statistics.
  if (verdict === 'ok' && !/2193|2210|2209|2186/.test(text(bytes)))
    throw new Error('the verdict is ok without a completion message');
}

function readHistoryLines(bytes: Uint8Array): void {
  const reader = new LineReader({});
  const lines = text(bytes).split('\n');
  const last = lines.pop() ?? '';
  for (const line of lines) reader.line(line);
  if (last !== '') reader.addLastLine(last);
  reader.columns();
}

function readRecordingLines(bytes: Uint8Array): void {
  const reader = new EventReader({ name: 'recording', modelValues: new Set<string>() });
  const lines = text(bytes).split('\n');
  const last = lines.pop() ?? '';
  for (const line of lines) reader.line(line);
  if (last !== '') reader.readLastLine(last);
  reader.end();
  reader.recording();
}

/** Runs every user of the tokenizer. None may lose, add or move any text. */
export function readModuleText(source: string): void {
  const lines = sourceLines(source);
  const highlighted = highlightLines(lines).map((row) => row.map((each) => each.text).join(''));
  if (highlighted.join('\n') !== lines.join('\n')) throw new Error('highlighting changes the text');
  if (blankComments(source).length !== source.length) throw new Error('blanking moves the text');
  for (const { text: token, line, column } of new ModuleText('M.tla', source).tokens)
    if (!lines[line - 1]!.startsWith(token, column - 1)) throw new Error(`${token} is misplaced`);
  let offset = 0;
  for (const token of moduleTokens(source)) {
    const found = source.indexOf(token, offset);
    if (found < 0) throw new Error(`${token} is not in the text`);
    offset = found + token.length;
  }
  withDefinitions(source, 'Added == TRUE');
}

export const targets: Readonly<Record<string, FuzzTarget>> = {
  'TLA+ modules': {
    generateValid: inputs.moduleText,
    read: (bytes) => readModuleText(text(bytes)),
    isRefusal: (error) => (error as Error).message === 'the module has no end',
  },
  'TLA+ values': {
    generateValid: (random) => inputs.valueText(random, 4),
    read: readValue,
    isRefusal: (error) => error instanceof ValueError,
  },
  'TLC output': { generateValid: inputs.tlcText, read: readOutput, isRefusal: () => false },
  'dot dumps': { generateValid: inputs.dotText, read: readDump, isRefusal: isGraphError },
  'simulation files': {
    generateValid: inputs.simulationText,
    read: (bytes) => void new SimulationReader({ actionVariable: 'act' }).read(bytes),
    isRefusal: isGraphError,
  },
  'ITF traces': { generateValid: inputs.itfFile, read: readItfFile, isRefusal: isGraphError },
  'NDJSON traces': {
    generateValid: inputs.ndjsonText,
    read: (bytes) => void readNdjsonTraces(text(bytes), { values: traceTables.next() }),
    isRefusal: isGraphError,
  },
  'NDJSON histories': {
    generateValid: inputs.historyText,
    read: readHistoryLines,
    isRefusal: (error) => error instanceof HistoryFileError,
  },
  'NDJSON recordings': {
    generateValid: inputs.recordingText,
    read: readRecordingLines,
    isRefusal: (error) => error instanceof UsageError,
  },
};

export interface FuzzResult {
  readonly inputCount: number;
  readonly rejectedCount: number;
  /** The slowest input, with its CPU time in milliseconds. */
  readonly slowest: { readonly ms: number; readonly seed: number };
  /** Describes the first few inputs that violated an invariant. */
  readonly failures: readonly string[];
}

const cpuLimitMs = 1_000;

export function fuzzParser(target: FuzzTarget, runs: number, seed: number): FuzzResult {
  let rejectedCount = 0;
  let slowest = { ms: 0, seed };
  const failures: string[] = [];
  for (let i = 0; i < runs && failures.length < 5; i++) {
    const inputSeed = (Math.imul(seed, 1_000_003) + i) | 0;
    const { bytes, random, isDamaged } = inputOf(target, inputSeed);
    const before = process.cpuUsage();
    try {
      target.read(bytes, random);
    } catch (error) {
      rejectedCount++;
      const isUnexpected = !target.isRefusal(error) || !isDamaged;
      if (isUnexpected)
        failures.push(`input ${inputSeed}: ${String((error as Error).stack).slice(0, 1_500)}`);
    }
    const { user } = process.cpuUsage(before);
    if (user / 1_000 > slowest.ms) slowest = { ms: user / 1_000, seed: inputSeed };
    if (user / 1_000 > cpuLimitMs) failures.push(`input ${inputSeed} took ${user / 1_000} ms`);
  }
  return { inputCount: runs, rejectedCount, slowest, failures };
}

/** Generates the input for a seed. It is deterministic, so that a finding can be reproduced. */
export function inputOf(
  target: FuzzTarget,
  seed: number,
): { bytes: Uint8Array; random: Random; isDamaged: boolean } {
  const random = randomFrom(seed);
  const valid = target.generateValid(random);
  const isDamaged = random(20) > 0;
  const input = isDamaged ? inputs.corrupt(random, valid, target.generateValid(random)) : valid;
  const bytes = new Uint8Array(Buffer.from(input, 'utf8'));
  // Sometimes also overwrite a raw byte, which may make the input invalid UTF-8.
  if (isDamaged && random(8) === 0 && bytes.length > 0) bytes[random(bytes.length)] = random(256);
  return { bytes, random, isDamaged };
}
