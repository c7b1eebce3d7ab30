/**
 * The code's own sequential runs, as a tree that grows on demand. A node is a sequence of calls, and
 * nodes are never merged, so state that nothing observes, such as a cache, cannot mislead the model.
 */
import { UsageError } from '../../../../base/errors/usageError.ts';
import type { RaceStep } from '../dependencies.ts';
import type { Likeness } from './likeness.ts';
import { dataText } from '../../drivers/running/snapshot.ts';
import { replyText, type Reply, type StoredState, type Transcript } from './transcript.ts';

export class SequenceNode {
  /** What the last call returned, and the state after it. Absent until a run has shown it. */
  reply: Reply | undefined;
  state: StoredState | undefined;
  /** It has been run again, with its own seed and with another. */
  isConfirmed = false;
  step: RaceStep | undefined;
  readonly #children = new Map<string, SequenceNode>();

  constructor(
    readonly seed: number,
    readonly parent?: SequenceNode,
    readonly labels: readonly number[] = [],
    /** The virtual time for which the last call waits, if it does. */
    readonly startMs?: number,
  ) {}

  after(...labels: readonly number[]): SequenceNode {
    return labels.reduce<SequenceNode>((node, label) => node.child(label), this);
  }

  child(label: number, startMs?: number): SequenceNode {
    const key = `${label} ${startMs}`;
    if (!this.#children.has(key))
      this.#children.set(key, new SequenceNode(this.seed, this, [...this.labels, label], startMs));
    return this.#children.get(key)!;
  }

  /** The nodes from the root to this one. */
  get lineage(): SequenceNode[] {
    return [...(this.parent?.lineage ?? []), this];
  }
}

/** Runs calls one after another. After the given numbers of them, it reads the state or waits. */
export type RunSequence = (
  labels: readonly number[],
  seed: number,
  observedAfter: ReadonlySet<number>,
  startTimesMs: ReadonlyMap<number, number>,
) => Promise<Transcript>;

export class SequentialRuns {
  count = 0;
  readonly #roots = new Map<string, SequenceNode>();
  readonly #runSequence: RunSequence;
  readonly #likeness: Likeness;
  readonly #textOf: (label: number) => string;
  readonly #placeOf: (label: number) => string;
  /** Runs on different clocks have separate trees. */
  readonly #timesRequests: () => boolean;

  constructor(
    runSequence: RunSequence,
    likeness: Likeness,
    textOf: (label: number) => string,
    placeOf: (label: number) => string,
    timesRequests: () => boolean,
  ) {
    this.#runSequence = runSequence;
    this.#likeness = likeness;
    this.#textOf = textOf;
    this.#placeOf = placeOf;
    this.#timesRequests = timesRequests;
  }

  root(seed: number): SequenceNode {
    const key = `${seed} ${this.#timesRequests()}`;
    if (!this.#roots.has(key)) this.#roots.set(key, new SequenceNode(seed));
    return this.#roots.get(key)!;
  }

  /** Makes the replies up to `last` known, and the states of the `observed` nodes on the way. */
  async learn(last: SequenceNode, observed: readonly SequenceNode[] = []): Promise<void> {
    const missing = observed.filter(({ state }) => state === undefined);
    const hasReplies = last.parent === undefined || last.reply !== undefined;
    if (!hasReplies || missing.length > 0) await this.#run(last, missing, last.seed);
  }

  /** Repeats a known run, to tell generated values from results, and to check that it repeats. */
  async confirm(last: SequenceNode): Promise<void> {
    if (last.isConfirmed) return;
    const observed = last.lineage.filter(({ state }) => state !== undefined);
    await this.#run(last, observed, last.seed);
    await this.#run(last, observed, last.seed ^ 1);
    last.isConfirmed = true;
  }

  async #run(last: SequenceNode, observed: readonly SequenceNode[], seed: number): Promise<void> {
    const lengths = new Set(observed.map(({ labels }) => labels.length));
    const startTimesMs = new Map<number, number>();
    for (const { labels, startMs } of last.lineage)
      if (startMs !== undefined) startTimesMs.set(labels.length - 1, startMs);
    const transcript = await this.#runSequence(last.labels, seed, lengths, startTimesMs);
    const hasOtherSeed = seed !== last.seed;
    this.count += 1;
    for (const [i, node] of last.lineage.entries()) {
      const segment = transcript.segments[i - 1];
      const reply = segment && transcript.replyOf(segment.calls[0]!);
      const state = i === 0 ? transcript.initial : segment!.state;
      const differs = <T extends Reply | StoredState>(place: string, a?: T, b?: T): boolean => {
        if (a === undefined || b === undefined) return false;
        if (hasOtherSeed) this.#likeness.learnConstants(place, a, b, i === 0);
        let differences = this.#likeness.compare(place, a, b);
        if (differences === undefined) {
          this.#likeness.learn(place, a, b, hasOtherSeed);
          differences = this.#likeness.compare(place, a, b);
        }
        this.#likeness.learnStructure(place, a, differences);
        return !hasOtherSeed && differences === undefined;
      };
      if (reply && differs(this.#placeOf(node.labels.at(-1)!), node.reply, reply))
        throw this.notRepeated(node, `the last call ${replyText(node.reply!)}`, replyText(reply));
      if (differs('', node.state, state))
        throw this.notRepeated(
          node,
          `the state was ${dataText(node.state!.data)}`,
          dataText(state!.data),
        );
      if (hasOtherSeed) continue;
      node.reply ??= reply;
      node.state ??= state;
    }
  }

  notRepeated({ labels }: SequenceNode, first: string, second: string): UsageError {
    const calls = ['start', ...labels.map((label) => this.#textOf(label))].join(', ');
    return new UsageError(
      'not-repeatable',
      `the code's sequential runs do not repeat: after ${calls}, ${first} in one run, and ${second} in another`,
      'Make `start` reset all state, including caches and counters in modules. Leave values that must vary, such as durations, out of the results and `observe`.',
    );
  }
}
