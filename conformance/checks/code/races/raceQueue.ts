/**
 * Orders the work of the deeper races, of which there is always more than the budget allows.
 *
 * A rank estimates in bits how unlikely a task is to find a bug. It grows as similar tasks are taken,
 * and as the task's action uses the budget. Actions take turns instead of groups, because one
 * shared call can join all features into a single group.
 */

export interface RankedTask {
  /** The account that pays for it: an action has one for each kind of task. */
  readonly owner: string;
  readonly rank: number;
  /** Each doubling of the taken tasks that have one of these keys adds its weight to the rank. */
  readonly likenesses: readonly (readonly [key: string, weight: number])[];
}

interface Account<T> {
  calls: number;
  /** Indexed by the rank that the tasks had when they were filed. It only grows. */
  readonly buckets: Set<T>[];
}

const bucketsPerRank = 2;
/** An action that has used this many calls ranks one lower than one that has used none. */
const callsPerRank = 300;

export class RaceQueue<T extends RankedTask> {
  readonly pending: Set<T> = new Set();
  readonly #accounts = new Map<string, Account<T>>();
  readonly #takenByKey = new Map<string, number>();

  add(task: T): void {
    const account = this.#accounts.get(task.owner) ?? { calls: 0, buckets: [] };
    this.#accounts.set(task.owner, account);
    this.pending.add(task);
    this.#file(account, task);
  }

  /** The task stays pending until it is finished. */
  likeliest(): T | undefined {
    let best: { task: T; rank: number } | undefined;
    for (const account of this.#accounts.values()) {
      const task = this.#firstOf(account);
      if (task === undefined) continue;
      const rank = this.#rankOf(task) + Math.log2(1 + account.calls / callsPerRank);
      if (best === undefined || rank < best.rank) best = { task, rank };
    }
    return best?.task;
  }

  finish(task: T, calls: number): void {
    this.pending.delete(task);
    this.#accounts.get(task.owner)!.calls += calls;
    for (const [key] of task.likenesses) this.#takenByKey.set(key, this.#takenOf(key) + 1);
  }

  #takenOf(key: string): number {
    return this.#takenByKey.get(key) ?? 0;
  }

  #rankOf(task: T): number {
    let { rank } = task;
    for (const [key, weight] of task.likenesses) rank += weight * Math.log2(1 + this.#takenOf(key));
    return rank;
  }

  #bucketOf(task: T): number {
    return Math.floor(this.#rankOf(task) * bucketsPerRank);
  }

  #file({ buckets }: Account<T>, task: T): void {
    (buckets[this.#bucketOf(task)] ??= new Set()).add(task);
  }

  #firstOf(account: Account<T>): T | undefined {
    for (const [index, bucket] of account.buckets.entries()) {
      for (const task of bucket ?? []) {
        const isPending = this.pending.has(task);
        if (isPending && this.#bucketOf(task) <= index) return task;
        bucket.delete(task);
        if (isPending) this.#file(account, task);
      }
    }
    return undefined;
  }
}
