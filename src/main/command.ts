/** Helpers that all commands share: argument parsers, shutdown signals and exit codes. */
import { roleVariable } from '../services/local/roleVariable.ts';
import {
  DiskFailed,
  diskFailedCode,
  FilesShort,
  isFilesShort,
} from '../services/node/disk/diskFailed.ts';
import { BadConfig } from '../services/region/regionConfig.ts';

export const portMax = 65_535;

/** The values of TRIAD_LOG. */
export const levels = ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'];

export const heldBrief =
  'Check a sample of live protocol steps against Membership.tla and ' +
  'Replication.tla, and log violations (requires Java)';

/**
 * npx forwards a Ctrl-C that the terminal also sends directly, so a repeat within this time is
 * ignored.
 */
const echoMs = 200;

/** Calls the handler on the first Ctrl-C. A second Ctrl-C exits the process immediately. */
function atFirstCtrlC(work: () => void): void {
  const heard = (): void => {
    setTimeout(() => process.off('SIGINT', heard), echoMs).unref();
    work();
  };
  process.on('SIGINT', heard);
}

/**
 * Resolves on the first Ctrl-C or SIGTERM, or when the parent process exits. A process that `triad
 * dev` started ignores the first Ctrl-C, because its parent stops the processes in order.
 */
export function asked(): Promise<void> {
  return new Promise<void>((done) => {
    const isRole = process.env[roleVariable] !== undefined && process.send !== undefined;
    atFirstCtrlC(isRole ? () => undefined : done);
    process.once('SIGTERM', () => done());
    if (process.send === undefined) return;
    process.once('disconnect', () => done());
    // The parent may have exited while this process was starting, and that event is not repeated.
    if (!process.connected) done();
  }).then(() => {
    // An open IPC channel with a listener would keep the process alive.
    if (process.connected) process.disconnect();
  });
}

export const text = (input: string): string => input;
export const whole = (input: string): number => {
  if (!/^\d{1,9}$/.test(input)) throw new SyntaxError(`${input} is not a whole number`);
  return Number(input);
};
export const within =
  (least: number, most: number) =>
  (input: string): number => {
    const number = whole(input);
    if (number >= least && number <= most) return number;
    throw new RangeError(`${input} is not between ${least} and ${most}`);
  };

/** Runs a command. If it throws, prints the error and sets the exit code. */
export async function until(name: string, work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (thrown) {
    const isShort = isFilesShort(thrown) && !(thrown instanceof FilesShort);
    const error = isShort ? new FilesShort(thrown as Error) : thrown;
    const { message, code } = error as NodeJS.ErrnoException;
    const next =
      code === 'EADDRINUSE' ? ' Stop the process that uses the port, or change the config.' : '';
    process.stderr.write(`triad ${name}: ${message}${next}\n`);
    const failed = error instanceof DiskFailed ? diskFailedCode : 1;
    process.exitCode = error instanceof BadConfig ? 2 : failed;
    if (process.connected) process.disconnect();
  }
}
