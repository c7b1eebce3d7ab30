/** What the commands have in common: how their arguments are read, and how they end. */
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

/** npx passes a Ctrl-C on that the terminal has sent here too: what comes so soon is the same one. */
const echoMs = 200;

/** The second one ends the process at once. */
function atFirstCtrlC(work: () => void): void {
  const heard = (): void => {
    setTimeout(() => process.off('SIGINT', heard), echoMs).unref();
    work();
  };
  process.on('SIGINT', heard);
}

/** Settled by the first Ctrl-C or SIGTERM, and when the process that started this one is gone. */
export function asked(): Promise<void> {
  return new Promise<void>((done) => {
    const isRole = process.env[roleVariable] !== undefined && process.send !== undefined;
    atFirstCtrlC(isRole ? () => undefined : done);
    process.once('SIGTERM', () => done());
    if (process.send === undefined) return;
    process.once('disconnect', () => done());
    // It may have gone while this one was still starting: nobody hears of that again.
    if (!process.connected) done();
  }).then(() => {
    // A channel to the parent that is listened to would keep the process from ending.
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

/** Runs until it is asked to end, or fails. */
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
