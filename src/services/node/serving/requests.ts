/**
 * Handles the requests that clients and the control plane send to a node.
 *
 * Invariants:
 * - A write that arrives after its client's deadline is rejected.
 * - Only the control plane can change membership.
 */
import { ItemsDamaged } from '../../../storage/items/itemCodec.ts';
import { ByteReader, Malformed } from '../../../world/bytes.ts';
import type { Clock } from '../../../world/clock.ts';
import type { Link } from '../../../world/wire.ts';
import type { NodeAdmission } from './nodeAdmission.ts';
import type { Archiver } from '../archiving/archiver.ts';
import type { ClockJumps } from '../clockJumps.ts';
import type { Hosting } from '../hosting/hosting.ts';
import type { Answers } from '../links/answers.ts';
import type { NodeStorage } from '../disk/nodeStorage.ts';
import type { Configuration } from '../../../protocol/membership/state.ts';
import type { Range } from '../../../protocol/split.ts';
import { groupOf, isFence, itemGroupOf, placedAfter } from '../../../storage/placement.ts';
import { nodeOf } from '../../region/replicaNames.ts';
import type { CallResult } from '../../replica/calls.ts';
import type { Replica } from '../../replica/replica.ts';
import { droppedLine } from '../../requests/knownNodes.ts';
import { isItemOp } from '../../requests/itemRequests.ts';
import type { ItemOp, RangeOp } from '../../requests/itemRequests.ts';
import { readRequest, timeGroup } from '../../requests/requestCodec.ts';
import type {
  Change,
  Force,
  Request,
  Response,
  ScrubAsk,
  Split,
  Without,
} from '../../requests/requestCodec.ts';
import { writeAddsData } from './growth.ts';
import { hasKey, hasKeys } from './owned.ts';
import { placeRead, Ranges } from './ranges.ts';
import { isCall, RequestTimes } from './requestTimes.ts';
import { answerScrub } from './scrubAnswers.ts';
import { isForked, splitGroup } from './splitting.ts';
import { stepsOrder } from './stepsOrder.ts';
import { elsewhere, writeOrder } from './writeOrders.ts';
import type { Answered, Write } from './writeOrders.ts';
import { formatOfChange } from './changeFormats.ts';
import type { FormatName } from '../../region/formats.ts';
import { areSteps } from '../../transactions/steps.ts';

/** The most writes of one group that may be in flight. With more, all of them would be late. */
export const callsMax = 1_024;
/**
 * A busy response is delayed, the more so the more are pending, which keeps clients from retrying
 * sooner.
 */
const busyMs = 50;
const busyMsMax = 700;
const busyOfMs = 20;

const throttled = { status: 'throttled', value: null } as const;

type Done = (result: Answered) => void;

export interface RequestsOptions {
  /** The number of groups in the region's config. */
  readonly groups: number;
  readonly clock: Clock;
  readonly time: ClockJumps;
  readonly replicas: ReadonlyMap<number, Replica>;
  readonly answers: Answers;
  readonly admission: Pick<
    NodeAdmission,
    'admits' | 'charge' | 'answerTokenRequest' | 'consumption' | 'forget'
  >;
  /** Checks for a clock jump. Call it before relying on a lease. */
  readonly trustClock: () => void;
  /** Runs a forced recovery: see src/services/node/hosting/forcing.ts. */
  readonly force: (group: number, op: Force | Without) => Promise<CallResult>;
  /** A node's address, as HOST:PORT. */
  readonly addressOf: (node: string) => string | undefined;
  /** The region's nodes, encoded for clients: see src/services/requests/knownNodes.ts. */
  readonly nodes: string;
  /** Why a format may not be written yet: see src/services/node/links/formatGate.ts. */
  readonly whyNotWritten: (format: FormatName) => string | undefined;
  /** Whether too many writes are already waiting for the disk. */
  readonly isBusy: () => boolean;
  /**
   * Why a replica's group accepts no writes, as far as this node knows: see
   * src/services/node/disk/fullDisks.ts.
   */
  readonly whyNoWrites: (replica: Replica, next?: Configuration) => string | undefined;
  /** Why the group accepts only writes that add no data. */
  readonly whyNoGrowth: (replica: Replica) => string | undefined;
  /** Whether this node's disk has no space beyond its reserve. */
  readonly isLow: () => boolean;
  /** Called when a response is queued, so that it is sent at the end of the event loop turn. */
  readonly answered: () => void;
  /**
   * The node's components. They exist once the node has started, and no request arrives before
   * that.
   */
  readonly parts: () => {
    readonly hosting: Hosting;
    readonly storage: NodeStorage;
    readonly archiver: Archiver | undefined;
  };
}

const changes: readonly string[] = [
  'build',
  'retire',
  'resume',
  'handOver',
  'reconfigure',
  'force',
  'without',
  'bear',
  'drop',
  'split',
];
const isChange = (op: Request['op']): op is Change => changes.includes(op.kind);

/** The group that a request's key belongs to, given the number of groups in the config. */
function placeOf({ key, group, op }: Request, groups: number): number {
  if (op.kind === 'range' || isFence(key) || (group > placedAfter && isItemOp(op))) return group;
  return op.kind === 'item' || op.kind === 'change'
    ? itemGroupOf(key, groups)
    : groupOf(key, groups);
}

const isOwn = (range: Range | undefined, key: string, op: ItemOp): boolean =>
  op.kind === 'range' ? hasKeys(range, key, op.until) : hasKey(range, key);

const isScrub = (op: Request['op']): op is ScrubAsk => !isCall(op.kind) && !isChange(op);

export class Requests {
  readonly times = new RequestTimes();
  readonly #ranges = new Ranges();
  readonly #o: RequestsOptions;
  /** The number of requests whose busy response is being delayed. */
  #turnedAway = 0;
  #closed = false;

  constructor(o: RequestsOptions) {
    this.#o = o;
  }

  /** Returns the frame handler for a connection from a client or the control plane. */
  frameHandlerFor(link: Link, isControl: boolean): (content: Buffer) => void {
    return (content) => {
      if (this.#closed) return;
      this.#o.trustClock();
      const from = new ByteReader(content);
      while (from.left > 0) this.#take(readRequest(from), link, isControl);
    };
  }

  /** Stops accepting requests. */
  close(): void {
    this.#closed = true;
  }

  #take(request: Request, link: Link, isControl: boolean): void {
    const { id, group, op } = request;
    const beganMs = this.#o.clock.nowMs();
    const done: Done = ({ status, value }) => {
      const isElsewhere = status === 'notLeader';
      const leader = isElsewhere ? this.#leaderNode(group) : this.#childLeader(status, group);
      const more = isElsewhere ? this.#more(group, leader) : undefined;
      if (isCall(op.kind) && group !== timeGroup)
        this.times.note(op.kind, status, this.#o.clock.nowMs() - beganMs);
      this.#o.answered();
      this.#o.answers.add(link, { id, status, value: more ?? value, leader });
    };
    if (isChange(op)) {
      if (!isControl) throw new Malformed('only the control plane may change membership');
      this.#change(group, op).then(done, () => undefined);
    } else if (isScrub(op)) {
      if (!isControl) throw new Malformed('only the control plane may request copies');
      this.#scrub(group, op).then(done, () => undefined);
    } else this.#callOrDamaged(request, done);
  }

  #callOrDamaged(request: Request, done: Done): void {
    try {
      this.#call(request, done);
    } catch (error) {
      const replica = this.#o.replicas.get(request.group);
      if (!(error instanceof ItemsDamaged) || replica === undefined) throw error;
      // Another replica may have the item intact. If this is the only storage replica, the request
      // gets no response.
      const isElsewhere = this.#o.parts().hosting.damaged(replica, error);
      if (isElsewhere) done({ status: 'notLeader', value: null });
    }
  }

  #call(request: Request, done: Done): void {
    const { group, key, op, valid } = request;
    const { groups, replicas, time, isBusy, admission } = this.#o;
    if (group === timeGroup)
      return done({ status: 'noGroup', value: admission.answerTokenRequest(key) ?? `${time.passedMs}` });
    // A client with the wrong group count would read and write in the wrong groups.
    if (placeOf(request, groups) !== group)
      return done({ status: 'refused', value: String(groups) });
    const replica = replicas.get(group);
    if (replica === undefined) {
      const { hosting, storage } = this.#o.parts();
      // A replica that is merely delayed must not answer `noGroup`: if all nodes do, the client
      // concludes that the table was deleted.
      const isLate = hosting.births.isAwaited(group) || storage.modeOf(group) === 'quarantined';
      if (isLate) return done({ status: 'notLeader', value: null });
      const dropped = hosting.hasDropped(group) ? droppedLine : '';
      return done({ status: 'noGroup', value: this.#o.nodes + dropped });
    }
    const { calls, state } = replica;
    if (op.kind === 'get' || op.kind === 'eventualGet')
      return calls.read(key, op.kind === 'eventualGet', done);
    if (isItemOp(op) && !isOwn(calls.range, key, op)) return done(elsewhere(calls.range));
    if (!('token' in op) && !admission.admits(request, replica)) return done(throttled);
    if (op.kind === 'item') return calls.read(key, op.isEventual, done);
    if (op.kind === 'range') return this.#range(replica, key, op, done);
    if (!('token' in op)) return;
    const why = state.phase === 'leader' ? this.#whyNotTaken(replica, op, key) : undefined;
    if (why !== undefined || isBusy() || state.waiting.length >= callsMax)
      return this.#turnAway(done, why);
    if (valid !== undefined && valid.untilMs < time.passedMs)
      return done({ status: 'expired', value: null });
    if (!admission.admits(request, replica)) return done(throttled);
    const bornMs = valid && valid.bornMs - time.skippedMs;
    const { call, answerOf } =
      op.kind === 'change' && areSteps(op.change)
        ? stepsOrder(op, { bornMs, replica, admission, whyNoGrowth: this.#o.whyNoGrowth(replica) })
        : writeOrder(op, { key, bornMs, calls, isPaid: request.toll !== undefined });
    calls.put(call, (result) => done(answerOf(result)));
  }

  #whyNotTaken(replica: Replica, op: Write, key: string): string | undefined {
    const format = op.kind === 'change' ? formatOfChange(op.change) : undefined;
    const why = (format && this.#o.whyNotWritten(format)) ?? this.#o.whyNoWrites(replica);
    if (why !== undefined) return why;
    const whyNoGrowth = this.#o.whyNoGrowth(replica);
    return whyNoGrowth !== undefined && writeAddsData(op, key) ? whyNoGrowth : undefined;
  }

  #range(replica: Replica, key: string, op: RangeOp, done: Done): void {
    if (this.#ranges.isBusy) return this.#turnAway(done);
    const snapshot = replica.calls.snapshot(op.isEventual, placeRead(key, op));
    if (snapshot === undefined) return done({ status: 'notLeader', value: null });
    this.#ranges.read(snapshot, key, op).then(
      (value) => done({ status: 'ok', value }),
      (error: Error) => {
        if (error instanceof ItemsDamaged) this.#o.parts().hosting.damaged(replica, error);
        done({ status: 'notLeader', value: null });
      },
    );
  }

  /**
   * The value of a `notLeader` response: the leader's address, for clients that do not know its
   * node, or why there may be no leader.
   */
  #more(group: number, leader: string): string | undefined {
    return leader === '' ? this.#whyNoWrites(group) : this.#o.addressOf(leader);
  }

  #whyNoWrites(group: number): string | undefined {
    const replica = this.#o.replicas.get(group);
    return replica && this.#o.whyNoWrites(replica);
  }

  #turnAway(done: Done, why?: string): void {
    this.#turnedAway += 1;
    const laterMs = Math.min(busyMsMax, busyMs + this.#turnedAway / busyOfMs);
    this.#o.clock.after(laterMs, () => {
      this.#turnedAway -= 1;
      if (!this.#closed) done({ status: 'busy', value: why ?? null });
    });
  }

  #scrub(group: number, ask: ScrubAsk): Promise<CallResult> {
    const { replicas, clock, admission } = this.#o;
    const { storage, archiver, hosting } = this.#o.parts();
    const heat = admission.consumption.of(group);
    const [items, replica] = [storage.itemsOf(group), replicas.get(group)];
    const damaged = (why: string): void => {
      if (replica !== undefined) hosting.damaged(replica, new ItemsDamaged(why));
    };
    return answerScrub(ask, { group, replica, items, archiver, clock, damaged, heat });
  }

  /**
   * Handles a control plane request that changes the group's replicas or members. No response is
   * sent if the log has stopped.
   */
  async #change(group: number, op: Change): Promise<CallResult> {
    const { hosting, archiver } = this.#o.parts();
    if (op.kind === 'force' || op.kind === 'without') return this.#o.force(group, op);
    if (op.kind === 'build') {
      if (this.#o.isLow()) return { status: 'failed', value: 'its disk is almost full' };
      const value = await hosting.build(group, op.source);
      return value === undefined ? { status: 'failed', value: null } : { status: 'ok', value };
    }
    if (op.kind === 'split') return this.#split(group, op);
    const done = await this.#changed(hosting, group, op);
    archiver?.changed(group);
    return { status: done ? 'ok' : 'failed', value: null };
  }

  #changed(
    hosting: Hosting,
    group: number,
    op: Exclude<Change, { readonly kind: 'force' | 'without' | 'build' | 'split' }>,
  ): Promise<boolean> | boolean {
    switch (op.kind) {
      case 'retire':
        return this.#gone(group, hosting.retire(group, op.replica, op.epoch));
      case 'resume':
        return this.#gone(group, hosting.resume(group, op));
      case 'handOver':
        return this.#o.replicas.get(group)?.handOver(op.from, op.to) ?? false;
      case 'bear':
        return hosting.bear(group, op.members);
      case 'drop':
        return this.#gone(group, hosting.drop(group));
      case 'reconfigure':
        return this.#reconfigure(group, op);
    }
  }

  /** Drops a group's admission state once its replica has been removed. */
  async #gone(group: number, ended: Promise<boolean>): Promise<boolean> {
    const isGone = await ended;
    if (isGone) this.#o.admission.forget(group);
    return isGone;
  }

  #reconfigure(group: number, op: Configuration): boolean {
    const { replicas, parts } = this.#o;
    const { storage, hosting } = parts();
    const replica = replicas.get(group);
    if (replica === undefined) return false;
    // A group serves nothing until the change is chosen and the next epoch has a leader, and both need disk writes.
    if ((this.#o.whyNoWrites(replica) ?? this.#o.whyNoWrites(replica, op)) !== undefined)
      return false;
    const items = storage.itemsOf(group);
    const forked = isForked(replica, { items, hosting, staying: op.members });
    return forked && replica.reconfigure(op);
  }

  async #split(group: number, op: Split): Promise<CallResult> {
    const replica = this.#o.replicas.get(group);
    if (replica === undefined) return { status: 'failed', value: 'the group is not on this node' };
    // The caller retries, and all nodes will have pinned the format within a moment.
    const why = this.#o.whyNotWritten('splits');
    if (why !== undefined) return { status: 'unknown', value: why };
    return splitGroup(op, replica, this.#o.parts().storage.itemsOf(group));
  }

  /**
   * The node to try next for a key that has moved to the group's child, or '' if the request was
   * not refused for that reason.
   */
  #childLeader(status: Response['status'], group: number): string {
    const replica = status === 'refused' ? this.#o.replicas.get(group) : undefined;
    const child = replica?.calls.range?.child;
    if (child === undefined || child === null) return '';
    // A new child may have no known leader yet, in which case its first member is about to lead.
    return this.#leaderNode(child.group) || nodeOf(undefined, child.members[0] ?? '');
  }

  #leaderNode(group: number): string {
    const leader = this.#o.replicas.get(group)?.leader ?? '';
    return this.#o.parts().hosting.nodeOf(group, leader) ?? '';
  }
}
