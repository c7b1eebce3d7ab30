/**
 * `PartitionAdmission` at a storage node, driven by the requests that come. What must hold: every
 * bucket changes by an action of src/protocol/partitionAdmission.ts alone.
 *
 * An action of a partition reads and changes that partition's buckets and the node's, so each has a
 * state of its own here, and the node's bucket goes from one to the other: a request costs the same
 * however many partitions there are. A partition that rests is filled when it is asked for.
 */
import {
  admitAllocated,
  admitBurst,
  advance,
  charge,
  collect,
  init,
  refill,
  report,
  throttle,
} from '../../protocol/partitionAdmission.ts';
import type {
  ChargeMessage,
  Kind,
  ReportMessage,
  Setup,
  State,
  Tokens,
  Total,
} from '../../protocol/partitionAdmission.ts';
import { limitsOf, nodeLimits, partitionMax, tickMs, ticksASecond, unitTokens } from './limits.ts';

/** So many units of time a node may leave its buckets unfilled. */
const lagMax = 10;
/** A greater share stays in force for so long after it was last told: endpoints learn of it one by one. */
const shareTicks = 20;

export interface Asked {
  /** Of the group, and the way in which this node serves it. */
  readonly partition: string;
  /** Grows with each leader. */
  readonly term: number;
  /** The nodes that write what this one writes. */
  readonly followers: readonly string[];
  readonly kind: Kind;
  /** In tokens. */
  readonly cost: number;
  /** The partition's, in units a second. */
  readonly share: number;
}

export type Outcome = 'allocated' | 'burst' | 'throttled';

interface Partition {
  setup: Setup;
  state: State;
  tick: number;
  share: Tokens;
  readonly toldTick: Record<Kind, number>;
  /** What was admitted beyond a full bucket, in tokens. */
  readonly owed: Record<Kind, number>;
}

const none: Tokens = { read: 0, write: 0 };

export interface PartitionBucketsOptions {
  readonly node: string;
  readonly nowMs: () => number;
  /** Above what earlier runs of this node had: of the wall clock. */
  readonly startedMs: number;
}

export class PartitionBuckets {
  readonly #o: PartitionBucketsOptions;
  readonly #partitions = new Map<string, Partition>();
  /** The node's own bucket; it leads nothing by itself. */
  #node: State;
  /** What leaders elsewhere had written, by their partitions: a state with all would be copied for each. */
  readonly #heard = new Map<string, Total>();
  #nodeSetup: Setup;
  #nodeTick: number;
  readonly #changed = new Set<string>();

  constructor(o: PartitionBucketsOptions) {
    this.#o = o;
    this.#nodeSetup = this.#setupOf({});
    this.#node = init(this.#nodeSetup);
    this.#nodeTick = this.#tick;
  }

  get #tick(): number {
    return Math.floor(this.#o.nowMs() / tickMs);
  }

  #setupOf(led: Setup['led']): Setup {
    const { node: self, startedMs: firstReport } = this.#o;
    const { cap: nodeCap, rate: nodeRate } = nodeLimits(this.#allocated());
    return { self, nodeCap, nodeRate, lagMax, firstReport, led };
  }

  /** By all partitions here, in units a second. */
  #allocated(): Tokens {
    const sum = { ...none };
    for (const { share } of this.#partitions.values()) {
      sum.read += share.read;
      sum.write += share.write;
    }
    return sum;
  }

  #refillNode(tick: number): void {
    const elapsed = tick - this.#nodeTick;
    if (elapsed <= 0) return;
    this.#nodeTick = tick;
    this.#node = refilled(this.#node, elapsed, this.#nodeSetup);
  }

  /** With its time credited, and the node's bucket as it is now. */
  #fresh(partition: Partition): State {
    this.#payMeanwhile(partition);
    return this.#at(partition, this.#tick);
  }

  #at(partition: Partition, tick: number): State {
    this.#refillNode(this.#tick);
    const elapsed = tick - partition.tick;
    if (elapsed > 0) {
      partition.state = refilled(partition.state, elapsed, partition.setup);
      partition.tick = tick;
    }
    const { node } = this.#node;
    return partition.state.node === node ? partition.state : { ...partition.state, node };
  }

  #keep(partition: Partition, state: State): void {
    partition.state = state;
    if (state.node !== this.#node.node) this.#node = { ...this.#node, node: state.node };
  }

  #partitionOf(asked: Asked): Partition {
    const { partition: name, term, followers, kind, share } = asked;
    const known = this.#partitions.get(name);
    const tick = this.#tick;
    if (known !== undefined) {
      const { led } = known.setup;
      const same = led[name]!.term === term && isSame(led[name]!.followers, followers);
      const isLess = share < known.share[kind];
      if (!isLess) known.toldTick[kind] = tick;
      const isOver = isLess && tick - known.toldTick[kind] > shareTicks;
      if (same && !isOver && share <= known.share[kind]) return known;
      const shares = isLess && !isOver ? known.share : { ...known.share, [kind]: share };
      return this.#set(asked, shares, known);
    }
    return this.#set(asked, { ...none, [kind]: share }, undefined);
  }

  #set(
    { partition: name, term, followers, kind }: Asked,
    share: Tokens,
    known: Partition | undefined,
  ): Partition {
    const before = known && this.#fresh(known);
    const setup = this.#setupOf({ [name]: { limits: limitsOf(share), followers, term } });
    const state = init(setup, before);
    const tick = this.#tick;
    const partition = known ?? {
      setup,
      state,
      tick,
      share,
      toldTick: { read: 0, write: 0 },
      owed: { read: 0, write: 0 },
    };
    // A bucket that had no share yet begins as a new partition's does.
    const isFirst = known === undefined || known.share[kind] === 0;
    partition.state =
      isFirst && known !== undefined ? filled(state, init(setup), name, kind) : state;
    Object.assign(partition, { setup, share });
    partition.toldTick[kind] = tick;
    this.#partitions.set(name, partition);
    this.#nodeSetup = this.#setupOf({});
    return partition;
  }

  /** Decides on a request, and charges what is admitted. */
  admit(asked: Asked): Outcome {
    const partition = this.#partitionOf(asked);
    const { partition: name, kind } = asked;
    this.#payMeanwhile(partition);
    const tick = this.#tick;
    if (!this.#payOwed(partition, name, kind, tick)) return 'throttled';
    const full = partition.setup.led[name]!.limits.allocatedCap[kind];
    const cost = Math.min(asked.cost, full);
    const outcome = this.#charge(partition, { partition: name, kind, cost }, tick);
    if (outcome !== 'throttled') partition.owed[kind] += asked.cost - cost;
    return outcome;
  }

  #charge(
    partition: Partition,
    request: { readonly partition: string; readonly kind: Kind; readonly cost: number },
    tick: number,
  ): Outcome {
    const { setup } = partition;
    const state = this.#at(partition, tick);
    const step =
      admitAllocated(state, request, setup) ??
      admitBurst(state, request, setup) ??
      throttle(state, request, setup);
    const reply = step?.outputs.at(-1);
    if (step === undefined || reply?.kind !== 'reply')
      throw new Error('partitionBuckets: a refilled partition answers every request');
    this.#keep(partition, step.state);
    if (step.outputs.length > 1) this.#changed.add(request.partition);
    return reply.outcome;
  }

  /** Second by second: the ceiling holds one second, so that a long rest would pay no more than a short one. */
  #payMeanwhile(partition: Partition): void {
    const { owed, setup } = partition;
    while (owed.read + owed.write > 0 && partition.tick + ticksASecond < this.#tick) {
      const [before, tick] = [owed.read + owed.write, partition.tick + ticksASecond];
      for (const name of Object.keys(setup.led))
        for (const kind of ['read', 'write'] as const) this.#payOwed(partition, name, kind, tick);
      if (owed.read + owed.write === before) return;
    }
  }

  /** What one large request took in advance is paid before the next is served. */
  #payOwed(partition: Partition, name: string, kind: Kind, tick: number): boolean {
    const { owed, setup } = partition;
    const full = setup.led[name]!.limits.allocatedCap[kind];
    while (owed[kind] > 0) {
      const { allocated } = this.#at(partition, tick);
      const covered = Math.min(owed[kind], allocated[name]![kind]);
      const cost = covered > 0 ? covered : Math.min(owed[kind], full);
      if (this.#charge(partition, { partition: name, kind, cost }, tick) === 'throttled')
        return false;
      owed[kind] -= cost;
    }
    return true;
  }

  /** What a partition has kept for bursts, in tokens. */
  kept(name: string, kind: Kind): number {
    const partition = this.#partitions.get(name);
    return partition === undefined ? 0 : this.#fresh(partition).burst[name]![kind];
  }

  /** What the followers of partitions that were written to are to be told, by their nodes. */
  takeCharges(): ReadonlyMap<string, readonly ChargeMessage[]> {
    const all = new Map<string, ChargeMessage[]>();
    for (const name of this.#changed) {
      const { setup, state } = this.#partitions.get(name)!;
      const message = { type: 'Charge', partition: name, ...state.written[name]! } as const;
      for (const follower of setup.led[name]!.followers)
        all.set(follower, [...(all.get(follower) ?? []), message]);
    }
    this.#changed.clear();
    return all;
  }

  /** A leader elsewhere wrote; gives what it is told of this node. */
  charged(message: ChargeMessage): ReportMessage | undefined {
    this.#refillNode(this.#tick);
    const { partition } = message;
    const heard = this.#heard.get(partition) ?? lately(message);
    const before = { ...this.#node, charged: { [partition]: heard } };
    const state = charge(before, message)?.state ?? before;
    const told = report(state, message, this.#nodeSetup);
    this.#heard.set(partition, state.charged[partition]!);
    this.#node = { ...(told?.state ?? state), charged: {} };
    return told?.message;
  }

  reported(message: ReportMessage): void {
    const partition = this.#partitions.get(message.partition);
    const step = partition && collect(this.#fresh(partition), message);
    if (step !== undefined) this.#keep(partition!, step.state);
  }

  /** The group is not here any more. */
  forget(partition: string): void {
    this.#partitions.delete(partition);
    this.#changed.delete(partition);
    this.#heard.delete(partition);
  }
}

/** Who hears of a partition for the first time has not served what was written there long before. */
const lately = ({ term, total }: Total): Total => ({
  term,
  total: Math.max(0, total - partitionMax.write * unitTokens),
});

const isSame = (a: readonly string[], b: readonly string[]): boolean =>
  a === b || (a.length === b.length && a.every((each, i) => each === b[i]));

function refilled(state: State, elapsed: number, setup: Setup): State {
  const passed = advance(state, { elapsed }, setup);
  return refill(passed!.state, setup)!.state;
}

/** One kind of a partition's buckets as `full` has them. */
function filled(state: State, full: State, name: string, kind: Kind): State {
  const of = (bucket: 'allocated' | 'burst'): State['allocated'] => ({
    ...state[bucket],
    [name]: { ...state[bucket][name]!, [kind]: full[bucket][name]![kind] },
  });
  return { ...state, allocated: of('allocated'), burst: of('burst') };
}
