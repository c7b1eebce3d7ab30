/**
 * A search runs the user's code thousands of times, and its logging would bury the result. A thread
 * that runs such code therefore keeps only the last lines, to show them after a failure.
 */
import fs from 'node:fs';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { attempt } from '../errors/attempt.ts';
import { counted } from '../text/quantities.ts';

const showsAllKey = 'bisim.showsAllOutput';
const shownLinesMax = 40;
const heldBytesMax = 8_000;

const { writeSync } = fs;

/** It is in shared memory, so that it outlives a thread that is terminated. */
export interface HeldOutput {
  /** The latest bytes are at its end, after zeros. */
  readonly tail: Uint8Array;
  readonly lineCount: Uint32Array;
}

export const createHeldOutput = (): HeldOutput => ({
  tail: new Uint8Array(new SharedArrayBuffer(heldBytesMax)),
  lineCount: new Uint32Array(new SharedArrayBuffer(Uint32Array.BYTES_PER_ELEMENT)),
});

let held: HeldOutput | undefined;

/** If this thread holds its output, it uses `output` for that from now on. */
export const holdOutputIn = (output: HeldOutput): void => void (held &&= output);

/** Lets the threads that start from now on print everything. */
export const showAllOutput = (): void => setEnvironmentData(showsAllKey, true);

/** Writes Bisim's own text to standard error, in a thread that may hold its output. */
export function writeOwnOutput(text: string): void {
  if (held === undefined) return void process.stderr.write(text);
  // A thread's stream would lose its last writes when the thread is terminated. A closed or
  // full pipe must not change the verdict.
  attempt(() => writeSync(2, text));
}

/** Holds back what this thread writes to its standard streams from now on. */
export function holdOutput(): void {
  if (held !== undefined || getEnvironmentData(showsAllKey) === true) return;
  held = createHeldOutput();
  const write = (chunk: string | Uint8Array, ...rest: unknown[]): true => {
    const { tail, lineCount } = held!;
    const bytes = Buffer.from(chunk);
    const kept = bytes.subarray(-heldBytesMax);
    tail.copyWithin(0, kept.length).set(kept, heldBytesMax - kept.length);
    lineCount[0]! += bytes.toString().split('\n').length - 1;
    const callback = rest.at(-1);
    if (typeof callback === 'function') process.nextTick(callback);
    return true;
  };
  process.stdout.write = write;
  process.stderr.write = write;
  // A logger such as pino may write to the file descriptors instead.
  for (const name of ['write', 'writeSync'] as const) {
    const original = fs[name] as (...args: unknown[]) => unknown;
    const replacement = (descriptor: number, chunk: unknown, ...rest: unknown[]): unknown => {
      const isText = typeof chunk === 'string' && (descriptor === 1 || descriptor === 2);
      if (!isText) return original(descriptor, chunk, ...rest);
      write(chunk);
      const callback = rest.at(-1);
      if (typeof callback === 'function')
        process.nextTick(callback, null, Buffer.byteLength(chunk));
      return Buffer.byteLength(chunk);
    };
    Reflect.set(fs, name, Object.setPrototypeOf(replacement, original));
  }
}

/** Prints the last lines after a failure, and otherwise only their number. Then forgets them. */
export function releaseOutput(hasFailed: boolean, output: HeldOutput | undefined = held): void {
  const tail = Buffer.from(output?.tail ?? [])
    .toString()
    .replace(/^\0+/, '');
  if (output === undefined || tail === '') return;
  const printed = `the code printed ${counted(Math.max(1, output.lineCount[0]!), 'line')}`;
  output.tail.fill(0);
  output.lineCount.fill(0);
  const lines = tail.trimEnd().split('\n').slice(-shownLinesMax);
  const note = `note: ${printed}, which the command shows with --verbose`;
  const shown = lines.map((line) => `  ${line}\n`).join('');
  writeOwnOutput(hasFailed ? `${note}; it ended with:\n${shown}` : `${note}\n`);
}
