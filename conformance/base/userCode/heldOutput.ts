/**
 * A search runs the user's code thousands of times, and its logging would bury the result. A thread
 * that runs such code therefore keeps only the last lines, to show them after a failure.
 */
import fs from 'node:fs';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { counted } from '../text/quantities.ts';

const showsAllKey = 'bisim.showsAllOutput';
const shownLinesMax = 40;
const heldCharactersMax = 8_000;

const { writeSync } = fs;

let held: { tail: string; lineCount: number } | undefined;

/** Lets the threads that start from now on print everything. */
export const showAllOutput = (): void => setEnvironmentData(showsAllKey, true);

/** Writes Bisim's own text to standard error, in a thread that may hold its output. */
export function writeOwnOutput(text: string): void {
  if (held === undefined) return void process.stderr.write(text);
  try {
    // A thread's stream would lose its last writes when the thread is terminated.
    writeSync(2, text);
  } catch {
    // A closed or full pipe must not change the verdict.
  }
}

/** Holds back what this thread writes to its standard streams from now on. */
export function holdOutput(): void {
  if (held !== undefined || getEnvironmentData(showsAllKey) === true) return;
  const output = (held = { tail: '', lineCount: 0 });
  const write = (chunk: string | Uint8Array, ...rest: unknown[]): true => {
    const text = typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString();
    output.tail = (output.tail + text).slice(-heldCharactersMax);
    output.lineCount += text.split('\n').length - 1;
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
export function releaseOutput(hasFailed: boolean): void {
  if (held === undefined || held.tail === '') return;
  const { tail, lineCount } = held;
  Object.assign(held, { tail: '', lineCount: 0 });
  const printed = `the code printed ${counted(Math.max(1, lineCount), 'line')}`;
  const lines = tail.trimEnd().split('\n').slice(-shownLinesMax);
  const note = `note: ${printed}, which the command shows with --verbose`;
  const shown = lines.map((line) => `  ${line}\n`).join('');
  writeOwnOutput(hasFailed ? `${note}; it ended with:\n${shown}` : `${note}\n`);
}
