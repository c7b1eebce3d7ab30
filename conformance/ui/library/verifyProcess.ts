/**
 * The process of the library's `verify`. It runs one job, and ends when its parent disconnects. If that
 * happens early, it first stops the run, so that it leaves no JVM behind.
 */
import { onTerminationSignal } from '../../base/io/signals.ts';
import { markBindingsAsIdle } from '../../base/runtime/storeScopes.ts';
import type { ProgressSink } from '../../report/text/progress.ts';
import type { VerifyRequest } from '../../suites/verify/verify.ts';
import { verifyInThisProcess } from './verifyInThisProcess.ts';
import type { VerifyResult } from './verifyResult.ts';

export interface VerifyJob {
  readonly request: Omit<VerifyRequest, 'signal'>;
  readonly terminal: Omit<ProgressSink, 'write'>;
}

export type VerifyMessage =
  | { readonly type: 'progress'; readonly text: string }
  | { readonly type: 'result'; readonly result: VerifyResult }
  | { readonly type: 'error'; readonly fields: object };

const controller = new AbortController();
let running = Promise.resolve();

// The user's code must not take this process for a worker of its own, nor write to our channel.
const sendToParent = process.send!.bind(process);
delete process.send;

function send(message: VerifyMessage): void {
  // The callback takes the error of a parent that has gone.
  sendToParent(message, () => {});
}

async function run({ request, terminal }: VerifyJob): Promise<void> {
  const sink = { ...terminal, write: (text: string) => send({ type: 'progress', text }) };
  try {
    const output = { sink, environment: process.env };
    const result = await verifyInThisProcess({ ...request, signal: controller.signal }, output);
    send({ type: 'result', result });
  } catch (error) {
    // A cloned error would lose its name and its own fields, such as `code` and `next`.
    const { name, message, stack, ...fields } = Object(error) as Error;
    send({ type: 'error', fields: { ...fields, name, message, stack } });
  }
}

// nyc forces these on every child process. They would make it instrument the code in our workers.
for (const name of Object.keys(process.env))
  if (name.startsWith('NODE_PRELOAD_')) delete process.env[name];

markBindingsAsIdle();
onTerminationSignal(() => controller.abort());
process.on('message', (message: VerifyJob | 'abort') => {
  if (message === 'abort') controller.abort();
  else running = run(message);
});
process.on('disconnect', () => {
  controller.abort();
  // The user's modules may have left timers or sockets open.
  void running.finally(() => process.exit());
});
