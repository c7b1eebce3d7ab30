/**
 * The child's side of an `OwnProcess`. It runs jobs, and ends when its parent disconnects. If that
 * happens early, it first stops them, so that it leaves no JVM behind. An error that
 * nothing has caught fails the next job that ends.
 */
import { Worker } from 'node:worker_threads';
import { onTerminationSignal } from '../../base/io/signals.ts';
import { realTimers } from '../../base/runtime/realTimers.ts';
import { StrayErrors } from '../../base/userCode/strayErrors.ts';
import { stopGraceMs, type JobMessage, type JobRequest, type Jobs } from './ownProcess.ts';
import { toSentError } from './sentError.ts';

/** The user's code may block the main thread, which then never learns that its parent has gone. */
const orphanWatchSource = `
const { workerData: { parent, graceMs } } = require('node:worker_threads');
setInterval(() => {
  if (process.ppid !== parent) setTimeout(() => process.kill(process.pid, 'SIGKILL'), graceMs);
}, 500);`;

function leaveTestRunner(): void {
  // The user's code must not take this process for a worker of its own, nor write to our channel.
  delete process.send;
  // nyc forces these on every child process. They would make it instrument the code in our workers.
  for (const name of Object.keys(process.env))
    if (name.startsWith('NODE_PRELOAD_')) delete process.env[name];
  // These lead to the parent, which may be killed.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  const workerData = { parent: process.ppid, graceMs: stopGraceMs };
  new Worker(orphanWatchSource, { eval: true, execArgv: [], env: {}, workerData }).unref();
}

export function serveJobs(jobs: Jobs): void {
  const sendToParent = process.send!.bind(process);
  const exit = process.exit.bind(process);
  // The callback takes the error of a parent that has gone.
  const send = (message: JobMessage): void => void sendToParent(message, () => undefined);
  const running = new Map<number, { controller: AbortController; done: Promise<void> }>();
  const strayErrors = new StrayErrors();

  async function run(request: JobRequest, signal: AbortSignal): Promise<void> {
    const { id, name, input } = request;
    const options: Record<string, unknown> = { ...request.options, signal };
    for (const callback of request.callbacks)
      options[callback] = (...args: unknown[]): void =>
        send({ id, type: 'callback', callback, args });
    try {
      const result = await jobs[name]!(input as never, options as never);
      const uncaught = await strayErrors.take();
      if (uncaught !== undefined) throw uncaught;
      send({ id, type: 'result', result });
    } catch (error) {
      send({ id, type: 'error', error: toSentError(error) });
    }
  }

  const abortAll = (): void => running.forEach(({ controller }) => controller.abort());
  const end = (): void => {
    abortAll();
    // The user's modules may have left timers or sockets open.
    const flushThenExit = (): void =>
      void process.stdout.write('', () => process.stderr.write('', () => exit()));
    void Promise.all([...running.values()].map(({ done }) => done)).then(flushThenExit);
    realTimers.setTimeout(() => exit(), stopGraceMs / 2);
  };

  leaveTestRunner();
  onTerminationSignal(abortAll);
  process.on('disconnect', end);
  process.on('message', (message: JobRequest | { readonly abort: number }) => {
    if ('abort' in message) return running.get(message.abort)?.controller.abort();
    const controller = new AbortController();
    if (message.isAborted) controller.abort();
    const done = run(message, controller.signal).finally(() => running.delete(message.id));
    running.set(message.id, { controller, done });
  });
  if (!process.connected) end();
}
