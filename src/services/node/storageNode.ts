/**
 * A storage node: one process that holds replicas of many groups, which share one log, one clock
 * and one connection to each peer.
 *
 * Invariants:
 * - Once its log has stopped, the node does nothing more.
 * - Any input that is not a valid message from its region closes the connection.
 */
import type { Configuration } from '../../protocol/membership/state.ts';
import type { Kept, LogMode } from '../../storage/log/log.ts';
import type { Timer } from '../../world/clock.ts';
import type { Archiver } from './archiving/archiver.ts';
import { archiverOf } from './archiving/archiving.ts';
import { ClockJumps } from './clockJumps.ts';
import { appends, needsNoDisk, waitingMax } from './disk/diskNeeds.ts';
import { DiskPace } from './disk/diskPace.ts';
import { forced } from './hosting/forcing.ts';
import { canElect, whyNoGrowth, whyNoWrites } from './disk/fullDisks.ts';
import type { FullGroup } from './disk/fullDisks.ts';
import { electionTimes } from './hosting/electionTimes.ts';
import { Heartbeats } from './hosting/heartbeats.ts';
import { Answers } from './links/answers.ts';
import type { Take } from './links/inbox.ts';
import type { Introductions } from './links/introductions.ts';
import { Links } from './links/links.ts';
import { Hosting, tickMs } from './hosting/hosting.ts';
import type { NodeEntry } from '../region/regionConfig.ts';
import type { LogFindings } from './disk/logScrubbing.ts';
import { LogRepairs } from './disk/logRepairs.ts';
import { NodeStorage } from './disk/nodeStorage.ts';
import { OtherLogs } from './disk/otherLogs.ts';
import { OwnIdentity } from './disk/ownIdentity.ts';
import { SpaceWatch } from './disk/spaceWatch.ts';
import { LeaseRounds } from '../replica/leaseShares.ts';
import { usualLimits } from '../replica/limits.ts';
import type { Replica } from '../replica/replica.ts';
import { nodesText } from '../requests/knownNodes.ts';
import { admissionGroup, NodeAdmission } from './serving/nodeAdmission.ts';
import { Replicas } from './hosting/replicas.ts';
import { Requests } from './serving/requests.ts';
import type { RequestTimes } from './serving/requestTimes.ts';
import { entryOf } from './storageNodeOptions.ts';
import type { StorageNodeOptions } from './storageNodeOptions.ts';

export class StorageNode {
  readonly entry: NodeEntry;
  readonly #o: StorageNodeOptions;
  #storage: NodeStorage | undefined;
  readonly #own: OwnIdentity;
  readonly #links: Links;
  readonly #requests: Requests;
  readonly admission: NodeAdmission;
  #others: OtherLogs | undefined;
  #repairs: LogRepairs | undefined;
  readonly #replicas = new Replicas();
  #hosting: Hosting | undefined;
  #archiver: Archiver | undefined;
  readonly #dirty = new Set<Replica>();
  readonly #answers = new Answers();
  readonly #rounds = new LeaseRounds();
  readonly #timers: Timer[] = [];
  #heartbeats: Heartbeats | undefined;
  #ended = false;
  #closing: Promise<void> = Promise.resolve();
  #settling = false;
  readonly #space: SpaceWatch;
  readonly #pace: DiskPace;
  readonly #jumps: ClockJumps;

  private constructor(o: StorageNodeOptions, own: OwnIdentity) {
    this.entry = entryOf(o);
    this.#o = o;
    this.#own = own;
    const { leaseMs, driftMs } = o.region;
    this.#pace = new DiskPace({ lookMs: tickMs, holdBackMs: leaseMs });
    this.#space = new SpaceWatch({
      clock: o.clock,
      space: () => this.#storage?.space,
      announce: (disk) => this.handshakes.announceDisk(disk),
      // Where no other leader could be elected, this one keeps serving reads.
      handOver: () => this.#handOver((replica) => canElect(this.#fullGroup(replica))),
      restart: o.restart && ((why) => this.#ended || o.restart?.(why)),
    });
    const { nowMs } = o.clock;
    this.#jumps = new ClockJumps({ nowMs, wallMs: o.wallMs ?? nowMs, leaseMs, driftMs });
    const connected = (node?: string): void => {
      if (node !== undefined) this.#others?.meet(node);
      this.#mayHaveLost();
    };
    this.admission = new NodeAdmission({
      node: o.node,
      clock: o.clock,
      wallMs: o.wallMs ?? nowMs,
      send: (node, group, message) => this.#links.peers.send(node, group, message),
      nodeOf: (group, replica) => this.#hosting?.nodeOf(group, replica) ?? '',
    });
    this.#requests = this.#makeRequests();
    this.#links = new Links({
      ...o,
      own,
      connected,
      flushSoon: () => this.#settleSoon(),
      taking: () => this.#taking(),
      hears: (node) => this.#others?.behind.includes(node) !== true,
      rounds: this.#rounds,
      requests: this.#requests,
    });
  }

  #makeRequests(): Requests {
    const addresses = new Map(
      this.#o.region.nodes.map(({ id, address: { host, port } }) => [id, `${host}:${port}`]),
    );
    return new Requests({
      addressOf: (node) => addresses.get(node),
      nodes: nodesText(this.#o.region.nodes),
      force: (group, op) =>
        forced(group, op, {
          replica: this.#replicas.get(group),
          doubts: this.#hosting?.doubts,
          clock: this.#o.clock,
          archive: this.#o.archive?.to,
          owner: this.handshakes.terms,
          others: this.#others,
        }),
      groups: this.#o.region.groups.length,
      clock: this.#o.clock,
      time: this.#jumps,
      replicas: this.#replicas,
      answers: this.#answers,
      admission: this.admission,
      trustClock: () => this.#trustClock(),
      whyNotWritten: (format) => this.handshakes.formats.whyNot(format),
      isBusy: () => this.#pace.waiting > waitingMax,
      whyNoWrites: (replica, next) => whyNoWrites(this.entry.id, this.#fullGroup(replica, next)),
      whyNoGrowth: (replica) => {
        if (this.handshakes.low.length === 0) return undefined;
        return whyNoGrowth(this.#fullGroup(replica));
      },
      isLow: () => this.#space.isLow || this.#space.isFull,
      answered: () => this.#settleSoon(),
      parts: () => ({
        hosting: this.#hosting!,
        storage: this.#storage!,
        archiver: this.#archiver,
      }),
    });
  }

  static async start(o: StorageNodeOptions): Promise<StorageNode> {
    entryOf(o);
    const { disk, itemsFolder, engine, clock, limits } = o;
    const node = new StorageNode(o, await OwnIdentity.read(o));
    try {
      await node.#begin(
        await NodeStorage.open({
          disk,
          itemsFolder,
          ...(engine !== undefined && { engine }),
          limits,
          clock,
          full: () => node.#space.full(),
          failed: (error) => node.#stop(error),
          pace: node.#pace,
        }),
      );
      await node.#listen();
    } catch (error) {
      await node.close();
      throw error;
    }
    return node;
  }

  async #begin(storage: NodeStorage): Promise<void> {
    this.#storage = storage;
    await this.#own.keep(storage);
    const { peers } = this.#links;
    this.#others = await OtherLogs.open({
      ...this.#o,
      peers,
      own: () => ({ starts: this.#own.starts, ...storage.position }),
      behind: (error) => this.#stop(error),
      mayHaveLost: () => this.#mayHaveLost(),
    });
    const { region, node, clock, trace, fresh, archive, damaged, limits } = this.#o;
    this.#repairs = new LogRepairs({
      log: storage.log,
      clock,
      peers: region.nodes.flatMap(({ id }) => (id === node ? [] : id)),
      send: peers.send.bind(peers),
      archive: archive?.to,
      restart: this.#o.restart,
    });
    const archives = archive !== undefined || region.inMemory;
    const hostingOptions = {
      region,
      node,
      storage,
      clock,
      own: this.#own,
      leases: this.#rounds,
      earlierGrantMs: this.#own.earlierGrantMs,
      send: peers.send.bind(peers),
      dirty: (replica: Replica) => this.#touch(replica),
      holdBackMs: () => this.#pace.holdBackMs,
      ...(archives && { archivedOf: (group: number) => this.archivedOf(group) }),
      canElect: (replica: Replica, but?: string) => canElect(this.#fullGroup(replica), but),
      reaches: (node: string) => this.answeringPeers.includes(node),
      ...(trace !== undefined && { trace }),
      ...(damaged !== undefined && { damaged }),
      ...(limits !== undefined && { limits }),
    };
    this.#hosting = new Hosting(hostingOptions, this.#replicas);
    await this.#hosting.begin(fresh);
  }

  /** Notifies the replicas that messages sent so far may have been lost. */
  #mayHaveLost(): void {
    for (const replica of this.#replicas.values()) replica.mayHaveLost();
  }

  #touch(replica: Replica): void {
    this.#settleSoon();
    this.#dirty.add(replica);
  }

  #settleSoon(): void {
    if (this.#settling) return;
    this.#settling = true;
    this.#o.clock.soon(() => this.#settle());
  }

  #settle(): void {
    if (this.#ended) return;
    this.#trustClock();
    this.#space.check();
    // A replica that becomes dirty again during this loop is flushed in the same turn.
    for (const replica of this.#dirty) {
      replica.settle();
      this.#dirty.delete(replica);
      this.#archiver?.changed(replica.group);
    }
    // Cleared only now, or the output that is flushed below would schedule another, empty turn.
    this.#settling = false;
    this.#answers.flush();
    this.#links.peers.flush();
  }

  /**
   * Gives up leadership after a clock jump, because other nodes may have led meanwhile. Call it
   * before relying on a lease.
   */
  #trustClock(): void {
    if (!this.#jumps.look()) return;
    this.#handOver();
    this.#o.jumped?.();
  }

  async #listen(): Promise<void> {
    const { clock, limits = usualLimits } = this.#o;
    this.#archiver = archiverOf(this.#o, this.handshakes, this.#replicas, (group) =>
      this.#storage!.itemsOf(group),
    );
    await this.#storage!.space.measure();
    await this.#links.listen(this.entry.address);
    this.#timers.push(
      clock.every(tickMs, () => {
        this.admission.tell();
        this.#space.tick();
        // Appends to a full disk wait for ever, which says nothing about its speed.
        if (this.#space.isFull) return;
        if (this.#pace.look(clock.nowMs()))
          this.#handOver(({ state }) => {
            // Leadership can be handed over only to another storage replica.
            return state.group.storage.length > 1;
          });
        this.#repairs?.tick();
        this.#lookForSilence(clock.nowMs());
        this.#hosting?.tick(clock.nowMs());
      }),
      clock.every(limits.truncateMs, () => {
        this.#storage?.scrubbing.tick();
        this.#truncate();
      }),
    );
    this.#startHeartbeats();
  }

  /**
   * Wakes all replicas if a batched lease round has stopped arriving, so that each checks its own
   * leader or lease.
   */
  #lookForSilence(nowMs: number): void {
    const { suspectMs } = electionTimes(this.#o.region.leaseMs);
    if (!this.#rounds.cease(nowMs - suspectMs + 2 * tickMs)) return;
    for (const replica of this.#replicas.values()) replica.wake();
  }

  /** Frees the disk space that no group needs any more. */
  #truncate(): void {
    const { carriedBytes } = this.#hosting!;
    // Compacting a damaged file would bring down the whole item store.
    if (this.damagedGroups.length === 0)
      this.#storage?.reclaim().catch((error: Error) => this.#stop(error));
    const keptOf = (group: number): Kept => this.#hosting!.keptOf(group);
    this.#storage?.truncate(keptOf, carriedBytes).catch((error: Error) => this.#stop(error));
  }

  #startHeartbeats(): void {
    const { clock } = this.#o;
    this.#heartbeats = new Heartbeats({
      node: this.#o.node,
      clock,
      leaseMs: () => this.handshakes.leaseMs,
      send: () => {
        // A leader that was suspended claims to lead until the clock is checked.
        this.#trustClock();
        this.#links.leases.renew(this.#replicas.values(), clock.nowMs());
      },
    });
  }

  /**
   * Returns the function that delivers peer messages. If the disk is full or far behind, it drops
   * those that need a write.
   */
  #taking(): Take {
    this.#trustClock();
    const nowMs = this.#o.clock.nowMs();
    const isFar = (): boolean => this.#pace.waiting > waitingMax;
    return (group, message, node, round) => {
      if (group === admissionGroup) return this.admission.hear(message, node);
      if (this.#others?.hears(node, group, message) === false) return;
      if (this.#repairs?.topic.takes(group, message, node) === true) return;
      if (this.#hosting?.doubts.takes(group, message, node, nowMs) === true) return;
      const replica = this.#replicas.get(group);
      if (replica === undefined) return;
      const heard = this.#space.isFull
        ? needsNoDisk(message, replica)
        : !(appends(message) && isFar());
      if (heard) replica.receive(message, node, nowMs, round);
    };
  }

  get replicas(): ReadonlyMap<number, Replica> & Pick<Replicas, 'changes'> {
    return this.#replicas;
  }

  /** The last archived slot of a group that this node leads, or 0 if unknown. */
  archivedOf(group: number): number {
    const { inMemory } = this.#o.region;
    // An in-memory region persists nothing, so truncation need not wait for an archive.
    return this.#archiver?.archivedOf(group) ?? (inMemory ? Infinity : 0);
  }

  /** Undefined until the node has started. */
  get hosting(): Hosting | undefined {
    return this.#hosting;
  }

  /**
   * The groups whose log records or items on this node are damaged and have not been rebuilt yet.
   */
  get damagedGroups(): readonly number[] {
    return this.#hosting?.damagedGroups ?? [];
  }

  /** The results of log scrubbing. */
  get logFindings(): LogFindings | undefined {
    return this.#storage?.scrubbing.findings;
  }

  get archiver(): Archiver | undefined {
    return this.#archiver;
  }

  /** The counts and latencies of client requests. */
  get times(): RequestTimes {
    return this.#requests.times;
  }

  get region(): string {
    return this.#o.region.region;
  }

  get handshakes(): Introductions {
    return this.#links.handshakes;
  }

  get connectedPeers(): readonly string[] {
    return this.#links.peers.connected;
  }

  get answeringPeers(): readonly string[] {
    return this.#links.peers.answering;
  }

  get mode(): LogMode {
    return this.#space.isFull ? 'readOnly' : (this.#storage?.mode ?? 'down');
  }

  /** Whether the disk is slow. If so, this node leads a group only when no other node does. */
  get slow(): boolean {
    return this.#pace.slow;
  }

  /** Whether only the reserve is left on the disk. */
  get lowOnSpace(): boolean {
    return this.#space.isLow;
  }

  /** The disk state of a replica's group or, if `next` is given, of that configuration. */
  #fullGroup({ group, state }: Replica, next?: Configuration): FullGroup {
    const nodeOf = (member: string): string => this.#hosting?.nodeOf(group, member) ?? '';
    const { members, storage } = next ?? state.group;
    const { full, low } = this.handshakes;
    return { members, storage, nodeOf, full, low };
  }

  #handOver(mayLeave: (replica: Replica) => boolean = () => true): void {
    for (const replica of this.#replicas.values()) if (mayLeave(replica)) replica.relinquish();
  }

  /** Shuts down after a fatal error, such as a failed disk. */
  #stop(error: Error): void {
    if (this.#ended) return;
    // Only the first error is reported. Errors during the shutdown add nothing to it.
    this.close().catch(() => undefined);
    this.#o.stopped(error);
  }

  /** Every call waits for the shutdown, but only the call that began it reports a failure. */
  close(): Promise<void> {
    if (this.#ended) return this.#closing.catch(() => undefined);
    this.#closing = this.#shutDown();
    return this.#closing;
  }

  /** Leaders hand over first, and the log is closed last. */
  async #shutDown(): Promise<void> {
    this.#handOver();
    this.#others?.tell();
    this.#settle();
    this.#ended = true;
    for (const timer of this.#timers) timer.cancel();
    this.#heartbeats?.cancel();
    await this.#links.close();
    await this.#space.close();
    await this.#others?.close();
    await this.#archiver?.close();
    await this.#hosting?.close();
    await this.#own.close();
    await this.#storage?.close(async () => this.#repairs?.write());
  }
}
