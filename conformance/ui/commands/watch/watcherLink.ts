/** The connection of a `RunProcess` to the watcher that has started it. */
import { once } from 'node:events';

export const runVariable = 'BISIM_WATCHED_RUN';

export interface RunOrder {
  /** The paths that have changed since the previous run. */
  readonly edits: readonly string[];
}

class WatcherLink {
  /** Stands for the watcher's stdout. The watcher prints the text unless an edit has outdated it. */
  readonly output: { readonly isTTY: boolean; write(text: string): void };
  readonly order: Promise<RunOrder>;

  constructor() {
    const send = process.send!.bind(process);
    // The callback takes the error of a watcher that has gone.
    this.output = { isTTY: process.stdout.isTTY, write: (text) => send(text, () => undefined) };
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
}

/** Undefined in a process that the user has started. */
export const watcherLink: WatcherLink | undefined =
  process.env[runVariable] !== undefined && process.send ? new WatcherLink() : undefined;
