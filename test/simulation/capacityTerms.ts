/**
 * Overloads the admission control of four nodes while terms, leaders, members and shares change.
 * The simulator plays the replicas, so no item is stored. Ideal buckets pay for what each node
 * serves of each partition, and no new term refills them. The checks are those of
 * specs/admission/PartitionAdmission.tla:
 *
 * - A request is admitted only within `ShareWindowInv`, `CapWindowInv` and `NodeDebtInv`.
 * - It is throttled only if neither its share (`ProvisionedServedInv`) nor a burst
 *   (`WorkConservingInv`) covers it.
 * - Followers are charged for their leaders' writes, and report what they have left.
 */
import type { Clock } from '../../src/platform/clock.ts';
import type { Kind, ReportMessage } from '../../src/protocol/admission/partitionAdmission.ts';
import { NodeAdmission } from '../../src/services/node/serving/nodeAdmission.ts';
import type { GroupMessage } from '../../src/services/replica/messageCodec.ts';
import type { Replica } from '../../src/services/replica/replica.ts';
import type { Request } from '../../src/services/requests/requestCodec.ts';
import type { StepOf } from '../../src/services/transactions/steps.ts';
import * as limits from './capacityLimits.ts';
import { IdealBucket, nodeHeadroomUnits, partitionUnits } from './capacityLimits.ts';
import type { SeededRandom } from './seededRandom.ts';

const nodes = ['n1', 'n2', 'n3', 'n4'];
const replicasPerGroup = 3;
/** A higher share stays in force this long after a request last carried it. */
const shareGraceTicks = 20;
const loggedToken = 'logged';

interface Load {
  readonly kinds: readonly Kind[];
  /** In units per second. A group changes from one of these to another. */
  readonly shares: readonly number[];
  readonly costs: readonly number[];
  /**
   * If set, the first node leads this many groups without a pause, which exhausts its own bucket.
   * Otherwise there is one group, whose leader moves.
   */
  readonly crowd?: number;
  readonly steps: number;
  /** The possible times between two steps. */
  readonly gapsTicks?: readonly number[];
}

export const nodeLoads: readonly Load[] = [
  { kinds: ['read', 'write'], shares: [3], costs: [1, 3, 40], steps: 150 },
  { kinds: ['read', 'write'], shares: [3_000], costs: [1, 256, 400], steps: 600 },
  { kinds: ['write'], shares: [1, 1_000], costs: [1, 200], steps: 600, gapsTicks: [3, 9] },
  { kinds: ['read', 'write'], shares: [3, 30, 3_000], costs: [1, 30, 100], steps: 150 },
  { kinds: ['read'], shares: [256], costs: [256], crowd: 40, steps: 12, gapsTicks: [1, 2] },
  { kinds: ['write'], shares: [100], costs: [100], crowd: 40, steps: 12, gapsTicks: [1, 2] },
];

interface Group {
  readonly number: number;
  ballot: { readonly epoch: number; readonly round: number };
  /** The leader is the first. */
  members: readonly string[];
  share: number;
  /** The followers' write tokens in units, as their leader can know them in this term. */
  readonly reported: Map<string, number>;
  /** The units written since the followers were last charged. */
  unreported: number;
}

/** The ideal buckets for one kind of request to one group, on one node, as leader or follower. */
interface Buckets {
  share: number;
  shareSeenTick: number;
  /** A lower share discards the allocated tokens above it, which `withBurst` may still hold. */
  discardedMax: number;
  readonly provisioned: IdealBucket;
  readonly withBurst: IdealBucket;
  readonly ceiling: IdealBucket;
}

export interface TermsResult {
  readonly failure: string | undefined;
  readonly terms: number;
  readonly throttled: number;
}

class TermsRun {
  readonly #load: Load;
  readonly #random: SeededRandom;
  readonly #groups: readonly Group[];
  readonly #nodes = new Map<string, NodeAdmission>();
  readonly #buckets = new Map<string, Buckets>();
  /** By node, for the one kind of request of a crowd. */
  readonly #nodeBuckets = new Map<string, IdealBucket>();
  readonly #counts = { terms: 0, throttled: 0 };
  #tick = 0;
  #failure: string | undefined;

  constructor(load: Load, random: SeededRandom) {
    [this.#load, this.#random] = [load, random];
    this.#groups = Array.from({ length: load.crowd ?? 1 }, (_, number) => ({
      number,
      ballot: { epoch: 1, round: 1 },
      members: nodes.slice(0, replicasPerGroup),
      share: load.shares[0]!,
      reported: new Map(),
      unreported: 0,
    }));
    const nowMs = (): number => Math.round(this.#tick * limits.tickSeconds * 1_000);
    for (const node of nodes) {
      const admission = new NodeAdmission({
        node,
        servers: [],
        leaving: [],
        isFresh: true,
        clock: { nowMs } as Clock,
        wallMs: nowMs,
        send: (to, _group, message) => this.#deliver(node, to, message),
        nodeOf: (_group, replica) => replica.replace('replica on ', ''),
      });
      this.#nodes.set(node, admission);
      if (load.crowd === undefined) continue;
      const headroom = nodeHeadroomUnits[load.kinds[0]!];
      const rate = headroom + (node === nodes[0] ? load.crowd * load.shares[0]! : 0);
      this.#nodeBuckets.set(node, this.#newBucket(headroom, 1));
      this.#nodeBuckets.get(node)!.resize(rate, rate);
    }
  }

  #newBucket(rate: number, seconds: number): IdealBucket {
    return new IdealBucket(rate, rate * seconds, () => this.#tick * limits.tickSeconds);
  }

  #fail(reason: string): void {
    this.#failure ??= `${reason}, in tick ${this.#tick} of ${JSON.stringify(this.#load)}`;
  }

  run(): TermsResult {
    const [{ steps, kinds, crowd }, random] = [this.#load, this.#random];
    for (let step = 0; step < steps && this.#failure === undefined; step += 1) {
      for (const group of this.#groups) {
        if (random.chance(0.15)) this.#newTerm(group);
        if (random.chance(0.15)) group.share = random.pick(this.#load.shares);
        const kind = random.pick(kinds);
        const isAtFollower = crowd === undefined && kind === 'read' && random.chance(0.3);
        const node = group.members[isAtFollower ? 1 : 0]!;
        if (crowd === undefined) this.#sendFreeRequests(group);
        let left = random.pick([1, 4, 30]);
        while (left > 0 && this.#send(group, node, kind)) left -= 1;
      }
      for (const admission of this.#nodes.values()) admission.tick();
      for (const group of this.#groups) {
        if (group.unreported > 0 && group.reported.size < replicasPerGroup - 1)
          this.#fail(`a follower of group ${group.number} was not charged for its writes`);
        group.unreported = 0;
      }
      this.#tick += random.pick(this.#load.gapsTicks ?? [0, 1, 1, 3, 9, 25]);
    }
    return { failure: this.#failure, ...this.#counts };
  }

  /** An election, which any member may win, or the replacement of a follower. */
  #newTerm(group: Group): void {
    const [{ members, ballot }, random] = [group, this.#random];
    this.#counts.terms += 1;
    group.reported.clear();
    if (random.chance(0.5)) {
      const leader = this.#load.crowd === undefined ? random.pick(members) : members[0]!;
      group.ballot = { epoch: ballot.epoch, round: ballot.round + 1 };
      group.members = [leader, ...members.filter((each) => each !== leader)];
    } else {
      group.ballot = { epoch: ballot.epoch + 1, round: 0 };
      group.members = members.with(
        -1,
        nodes.find((each) => !members.includes(each))!,
      );
    }
  }

  #deliver(from: string, to: string, message: GroupMessage): void {
    const messages = message.type === 'question' ? (JSON.parse(message.from) as unknown[]) : [];
    for (const { type, partition, tokens } of messages as ReportMessage[]) {
      if (type !== 'Report') continue;
      const [group, bucket] = [this.#groups[Number(partition)]!, this.#nodeBuckets.get(from)];
      // A former leader may still be repaying a debt.
      if (to !== group.members[0]) continue;
      if (group.members.includes(from, 1) && group.unreported > 0)
        group.reported.set(from, bucket === undefined ? Infinity : tokens / 1_000);
      bucket?.take(group.unreported);
      if (bucket !== undefined && tokens !== Math.round(bucket.level * 1_000))
        this.#fail(`${from} reports ${tokens / 1_000} write units, but has ${bucket.level}`);
    }
    this.#nodes.get(to)!.receive(message, from);
  }

  /** Neither a retry of a logged write nor a request that will be redirected may cost anything. */
  #sendFreeRequests(group: Group): void {
    for (const [i, token] of [loggedToken, 'new'].entries()) {
      const node = group.members[i]!;
      const request = requestOf({ token }, Math.max(...this.#load.costs), group.share);
      if (!this.#nodes.get(node)!.admits(request, replicaOf(group, node)))
        this.#fail(`${node} throttles a write that it need not execute`);
    }
  }

  /** Returns whether the request was admitted. */
  #send(group: Group, node: string, kind: Kind): boolean {
    const [admission, replica] = [this.#nodes.get(node)!, replicaOf(group, node)];
    const cost = this.#random.pick(this.#load.costs);
    // A crowd runs up no debts, so that the time of each charge to a node is known.
    const least = this.#load.crowd === undefined ? this.#random.pick([1, cost]) : cost;
    const op = kind === 'write' ? { token: 'new' } : { isEventual: true };
    const request = requestOf(op, least, Math.min(group.share, partitionUnits[kind]));
    let isAdmitted: boolean;
    if (kind === 'read' && least < cost) {
      const step = { kind, key: request.key, charge: request.charge } as StepOf<'read'>;
      const settle = admission.chargeStep(replica, step);
      settle?.(() => cost);
      isAdmitted = settle !== undefined;
    } else {
      isAdmitted = admission.admits(request, replica);
      if (isAdmitted && kind === 'write') admission.settleWrite(request, replica, cost, undefined);
    }
    const buckets = this.#bucketsOf(group, node, kind);
    // A cost beyond one second's share becomes debt.
    const upfront = Math.min(least, buckets.share);
    const violated = isAdmitted
      ? this.#violatedByAdmitting(buckets, node, upfront)
      : this.#violatedByThrottling(buckets, node, upfront, kind === 'write' ? group : undefined);
    if (violated !== undefined)
      this.#fail(
        `${violated} does not hold: ${node} ${isAdmitted ? 'admits' : 'throttles'} a ${kind} of ${least} units with ${buckets.withBurst.level} left of its share and ${buckets.ceiling.level} of its ceiling`,
      );
    if (!isAdmitted) {
      this.#counts.throttled += 1;
      return false;
    }
    const { provisioned, withBurst, ceiling } = buckets;
    for (const each of [provisioned, withBurst, ceiling, this.#nodeBuckets.get(node)])
      each?.take(cost);
    if (kind === 'write') group.unreported += cost;
    return true;
  }

  #bucketsOf(group: Group, node: string, kind: Kind): Buckets {
    const isLeader = node === group.members[0];
    const share = Math.min(group.share, partitionUnits[kind]) / (isLeader ? 1 : replicasPerGroup);
    const name = `${group.number} ${node} ${kind} ${isLeader}`;
    const buckets = this.#buckets.get(name) ?? {
      share,
      shareSeenTick: this.#tick,
      provisioned: this.#newBucket(share, 1),
      discardedMax: 0,
      withBurst: this.#newBucket(share, 1 + limits.burstSeconds),
      ceiling: this.#newBucket(partitionUnits[kind], 1),
    };
    this.#buckets.set(name, buckets);
    if (share >= buckets.share || this.#tick - buckets.shareSeenTick > shareGraceTicks) {
      // A lower share caps the tokens, but not the debt of the last request.
      const debtMax = share < buckets.share ? Math.max(...this.#load.costs) : 0;
      buckets.discardedMax += Math.max(0, buckets.share - share);
      Object.assign(buckets, { share, shareSeenTick: this.#tick });
      buckets.provisioned.resize(share, share);
      buckets.provisioned.take(debtMax);
      buckets.withBurst.resize(share, share * (1 + limits.burstSeconds));
    }
    return buckets;
  }

  #violatedByAdmitting(buckets: Buckets, node: string, units: number): string | undefined {
    if (!buckets.withBurst.holds(units)) return 'ShareWindowInv';
    if (!buckets.ceiling.holds(units)) return 'CapWindowInv';
    const debtMax = this.#groups.length * buckets.share;
    return this.#nodeBuckets.get(node)?.holds(units - debtMax) === false
      ? 'NodeDebtInv'
      : undefined;
  }

  #violatedByThrottling(
    { provisioned, withBurst, ceiling, share, discardedMax }: Buckets,
    node: string,
    units: number,
    written: Group | undefined,
  ): string | undefined {
    if (provisioned.holds(units)) return 'ProvisionedServedInv';
    // A burst cannot use the allocated tokens, and the last request's debt may be repaid late.
    const needed = units + share + Math.max(...this.#load.costs);
    const haveFollowersTokens = (written?.members.slice(1) ?? []).every(
      (each) => (written!.reported.get(each) ?? 0) - written!.unreported >= units,
    );
    const hasNodeTokens = this.#nodeBuckets.get(node)?.holds(units) ?? true;
    const hasTokens = withBurst.holds(needed + discardedMax) && ceiling.holds(needed);
    return hasTokens && hasNodeTokens && haveFollowersTokens ? 'WorkConservingInv' : undefined;
  }
}

/** The fields of a request that admission control reads. */
function requestOf(op: object, units: number, share: number): Request {
  const charge = { cost: units * 1_000, share: share * 1_000, isEnforced: true };
  return { key: 'key', op, charge } as Request;
}

/** The fields of a replica that admission control reads. */
function replicaOf({ number, ballot, members: hosts }: Group, node: string): Replica {
  const members = hosts.map((each) => `replica on ${each}`);
  const group = { id: `replica on ${node}`, members, storage: members };
  return {
    group: number,
    stateWithoutLeases: { phase: node === hosts[0] ? 'leader' : 'follower', ballot, group },
    calls: { tokens: { slotOf: (token: string) => (token === loggedToken ? 1 : undefined) } },
  } as unknown as Replica;
}

export const changeTerms = (load: Load, random: SeededRandom): TermsResult =>
  new TermsRun(load, random).run();
