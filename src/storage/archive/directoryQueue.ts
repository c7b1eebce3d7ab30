/**
 * Limits the requests to an archive's directory, which may be a network folder that hangs. A system
 * call cannot be cancelled, and blocks one of the four threads that also write the node's log.
 *
 * Invariants:
 * - A directory occupies at most `runningMax` threads of a process.
 * - No caller waits longer than `timeoutMs` for a directory that does not respond.
 * - No request starts while one that timed out is running, so a late write never overwrites its retry.
 */
import { realClock } from '../../platform/clock.ts';
import type { Clock, Timer } from '../../platform/clock.ts';

const runningMax = 2;
/** The same as for an object in S3. */
const timeoutMs = 180_000;
/** How long a closed store waits for its requests, so that a healthy directory is left at rest. */
const closeGraceMs = 5_000;

interface Request {
  readonly operation: string;
  readonly work: () => Promise<void>;
  readonly reject: (error: unknown) => void;
}

export class DirectoryQueue {
  readonly #clock: Pick<Clock, 'after'>;
  /** Its length is bounded by the callers' concurrency. */
  readonly #waiting: Request[] = [];
  readonly #timedOut = new Map<Request, Error>();
  #running = 0;

  constructor(clock: Pick<Clock, 'after'>) {
    this.#clock = clock;
  }

  run<T>(operation: string, work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ operation, work: async () => resolve(await work()), reject });
      this.#advance();
    });
  }

  #advance(): void {
    const [error] = this.#timedOut.values();
    if (error !== undefined) for (const { reject } of this.#waiting.splice(0)) reject(error);
    while (this.#running < runningMax && this.#waiting.length > 0) {
      const request = this.#waiting.shift()!;
      this.#start(request).catch(request.reject);
    }
  }

  async #start(request: Request): Promise<void> {
    const { operation, work, reject } = request;
    this.#running++;
    const timer = this.#clock.after(timeoutMs, () => {
      const error = new Error(
        `${operation} in the archive's directory has had no answer for ${timeoutMs / 1_000} s`,
      );
      this.#timedOut.set(request, error);
      reject(error);
      this.#advance();
    });
    await work().catch(reject);
    timer.cancel();
    this.#timedOut.delete(request);
    this.#running--;
    this.#advance();
  }
}

/** The requests of one store, which it can abandon without affecting the queue's other users. */
export class StoreRequests {
  readonly #queue: DirectoryQueue;
  readonly #clock: Pick<Clock, 'after'>;
  readonly #pending = new Set<(error: Error) => void>();
  #graceTimer: Timer | undefined;
  #abandoned: Error | undefined;

  constructor(queue: DirectoryQueue, clock: Pick<Clock, 'after'> = realClock) {
    this.#queue = queue;
    this.#clock = clock;
  }

  run<T>(operation: string, work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#abandoned !== undefined) return reject(this.#abandoned);
      this.#pending.add(reject);
      this.#queue
        .run(operation, () => (this.#abandoned ? Promise.reject(this.#abandoned) : work()))
        .finally(() => {
          this.#pending.delete(reject);
          if (this.#pending.size === 0) this.#graceTimer?.cancel();
        })
        .then(resolve, reject);
    });
  }

  /** Unless the pending requests end within `closeGraceMs`, they and all later ones fail. */
  close(): void {
    if (this.#pending.size === 0) return;
    this.#graceTimer?.cancel();
    this.#graceTimer = this.#clock.after(closeGraceMs, () => {
      this.#abandoned = new Error("the archive's directory was closed without an answer");
      for (const reject of this.#pending) reject(this.#abandoned);
    });
  }
}

/** A process uses only the few directories of its config and its command line. */
const queuesByDirectory = new Map<string, DirectoryQueue>();

/** The threads belong to the process, so all users of a directory share one queue. */
export function directoryQueue(directory: string): DirectoryQueue {
  const queue = queuesByDirectory.get(directory) ?? new DirectoryQueue(realClock);
  queuesByDirectory.set(directory, queue);
  return queue;
}
