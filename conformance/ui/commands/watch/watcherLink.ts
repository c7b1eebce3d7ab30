/** The connection of a `RunProcess` to the watcher that has started it. */
import { once } from 'node:events';
import type { FileUse } from '../../../base/userCode/observedReads.ts';

export const runVariable = 'BISIM_WATCHED_RUN';

export interface RunOrder {
  /** Runs of one series differ only in specs and imported sources, so a pass may stand for later ones. */
  readonly series: string;
  /** The paths that have changed since the previous run. */
  readonly edits: readonly string[];
}

export type RunMessage =
  | { readonly paths: readonly string[] }
  | { readonly imports: readonly string[] }
  | { readonly fileUse: FileUse }
  | { readonly output: string };

class WatcherLink {
  /** Stands for the watcher's stdout. The watcher prints the text unless an edit has outdated it. */
  readonly output: { readonly isTTY: boolean; write(text: string): void };
  readonly order: Promise<RunOrder>;
  readonly #send = process.send!.bind(process);

  constructor() {
    this.output = { isTTY: process.stdout.isTTY, write: (output) => this.send({ output }) };
    // The user's code must find the process as it would without --watch.
    Reflect.deleteProperty(process.env, runVariable);
    delete process.send;
    const stop = (): void => void process.kill(process.pid, 'SIGTERM');
    if (process.connected) process.once('disconnect', stop);
    else stop();
    this.order = once(process, 'message').then(([order]) => {
      process.channel?.unref();
      return order as RunOrder;
    });
  }

  send(message: RunMessage): void {
    // The callback takes the error of a watcher that has gone.
    this.#send(message, () => undefined);
  }
}

/** Undefined in a process that the user has started. */
export const watcherLink: WatcherLink | undefined =
  process.env[runVariable] !== undefined && process.send ? new WatcherLink() : undefined;
