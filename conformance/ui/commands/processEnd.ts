/** Decides how the command's process ends, whatever the user's modules have left running in it. */
import { once } from 'node:events';
import { realTimers } from '../../base/runtime/realTimers.ts';
import { StrayErrors } from '../../base/userCode/strayErrors.ts';
import { exitCodes } from '../../base/verdict/exitCodes.ts';

/** Works after `refuseExits` too. */
export const exitProcess: (code?: number) => never = process.exit.bind(process);

/** An exit of the user's code would end the command without a report, and with any exit code. */
export function refuseExits(): void {
  process.exit = (code): never => {
    throw new Error(`process.exit(${code ?? ''}) was called`);
  };
}

/** How long a pass waits for the timers that the user's modules have left in this thread. */
const timersWaitMs = 2_000;

/** One of these timers may still throw. */
export async function pendingTimers(signal: AbortSignal): Promise<void> {
  if (signal.aborted || !process.getActiveResourcesInfo().includes('Timeout')) return;
  const limit = new AbortController();
  const timer = realTimers.setTimeout(() => limit.abort(), timersWaitMs);
  timer.unref();
  const options = { signal: AbortSignal.any([signal, limit.signal]) };
  await once(process, 'beforeExit', options).catch(() => undefined);
  realTimers.clearTimeout(timer);
}

/** How long a binding's `close` gets, once the command has ended. */
const closeGraceMs = 1_000;

/** The user's modules may keep the process alive after the report, but only briefly, and until their first error. */
export function endProcess(
  earlierError: Error | undefined,
  stderr: { write(text: string): unknown },
): void {
  realTimers.setTimeout(flushThenExit, closeGraceMs).unref();
  let { exitCode } = process;
  // They may also set an exit code of their own, as in a handler of `beforeExit`.
  process.on('exit', () => (process.exitCode = exitCode));
  let hasFailed = false;
  const fail = ({ message }: Error): void => {
    if (hasFailed) return;
    hasFailed = true;
    if (!exitCode) {
      exitCode = exitCodes.inconclusive;
      stderr.write(`bisim: the result above does not stand, because ${message}\n`);
    }
    flushThenExit();
  };
  void new StrayErrors(fail);
  if (earlierError !== undefined) fail(earlierError);
}

function flushThenExit(): void {
  process.stdout.write('', () => process.stderr.write('', () => exitProcess()));
}
