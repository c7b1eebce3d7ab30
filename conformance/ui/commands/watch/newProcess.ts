/**
 * Continues a watching command in a new process. Node cannot forget a JavaScript module that it has
 * loaded, so this is the only way to run its next version.
 *
 * The first process stays as the parent of all later ones, so that the user's shell keeps waiting.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { exitCodes } from '../../../base/verdict/exitCodes.ts';
import { exitProcess } from '../processEnd.ts';

const successorVariable = 'BISIM_WATCH_SUCCESSOR';

export interface Predecessor {
  /** What it watched. A file among them may be missing now, so the next run may not name it. */
  readonly paths: readonly string[];
  /** Aborted when the first process is stopped, in whatever way. */
  readonly signal: AbortSignal;
}

/** Undefined in the process that the user has started. */
export async function findPredecessor(): Promise<Predecessor | undefined> {
  if (process.env[successorVariable] === undefined || process.send === undefined) return undefined;
  Reflect.deleteProperty(process.env, successorVariable);
  const stop = new AbortController();
  const received = once(process, 'message');
  process.once('disconnect', () => stop.abort());
  process.send('ready');
  const [paths] = (await received) as [string[]];
  process.channel?.unref();
  return { paths, signal: stop.signal };
}

/** Ends this process, once the command has ended in a later one. */
export async function continueInNewProcess(
  paths: readonly string[],
  predecessor: Predecessor | undefined,
  signal: AbortSignal,
): Promise<never> {
  if (predecessor !== undefined) {
    await new Promise((resolve) => process.send!(paths, resolve));
    exitProcess(exitCodes.ok);
  }
  for (let next = paths; ;) {
    const { exitCode, handedOver } = await runSuccessor(next, signal);
    if (handedOver === undefined) exitProcess(exitCode);
    if (signal.aborted) exitProcess(exitCodes.interrupted);
    next = handedOver;
  }
}

async function runSuccessor(
  paths: readonly string[],
  signal: AbortSignal,
): Promise<{ exitCode: number; handedOver: readonly string[] | undefined }> {
  const [, script, ...args] = process.argv;
  const child = fork(script!, args, { env: { ...process.env, [successorVariable]: '1' } });
  let handedOver: readonly string[] | undefined;
  // Ctrl-C reaches the child too, which would take a second signal for an order to exit at once.
  const stop = (): void => void (child.connected && child.disconnect());
  child.on('message', (message: string[] | 'ready') => {
    if (message !== 'ready') handedOver = message;
    else child.send(paths, () => whenAborted(signal, stop));
  });
  const [exitCode] = (await once(child, 'exit')) as [number | null];
  // A message may still be on its way.
  if (child.connected) await once(child, 'disconnect');
  signal.removeEventListener('abort', stop);
  const unnamedCode = signal.aborted ? exitCodes.interrupted : exitCodes.environment;
  return { exitCode: exitCode ?? unnamedCode, handedOver };
}

function whenAborted(signal: AbortSignal, listener: () => void): void {
  if (signal.aborted) listener();
  else signal.addEventListener('abort', listener, { once: true });
}
