/**
 * A region of storage nodes with a simulated clock, network and disks. Time passes only when the
 * test advances it.
 */
import { vi } from 'vitest';
import { defaultLimits } from '../../../../src/services/replica/limits.ts';
import type { Limits } from '../../../../src/services/replica/limits.ts';
import { Replica } from '../../../../src/services/replica/replica.ts';
import { StorageNode } from '../../../../src/services/node/storageNode.ts';
import { Archive } from '../../../../src/storage/archive/archive.ts';
import { diskStore } from '../../../../src/storage/archive/objectStore.ts';
import type { Clock } from '../../../../src/platform/clock.ts';
import type { Disk } from '../../../../src/platform/disk.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';
import type { Link, LinkEvents, Wire } from '../../../../src/platform/wire.ts';
import type { RegionConfig } from '../../../../src/services/region/regionConfig.ts';
import { Client } from '../../../../src/services/requests/client.ts';
import { ids, threeNodes } from '../region/threeNodes.ts';

const stepMs = 10;

/** One manual clock per machine. A timer runs when its clock passes the due time. */
class ManualTime {
  readonly #clocks = new Map<string, { nowMs: number; readonly step: () => void }>();
  /** The machines whose clocks are stopped. */
  readonly suspended = new Set<string>();
  #wallMs = 0;

  readonly wallMs = (): number => this.#wallMs;

  clockOf(machine: string): Clock {
    const timers = new Set<{ dueMs: number; readonly run: () => void }>();
    const machineClock = {
      nowMs: 0,
      step: (): void => {
        machineClock.nowMs += stepMs;
        for (const timer of timers) {
          if (timer.dueMs <= machineClock.nowMs && timers.delete(timer)) timer.run();
        }
      },
    };
    this.#clocks.set(machine, machineClock);
    const schedule = (dueMs: number, run: () => void) => {
      const timer = { dueMs, run };
      timers.add(timer);
      return timer;
    };
    return {
      nowMs: () => machineClock.nowMs,
      every(periodMs, run) {
        const timer = schedule(machineClock.nowMs + periodMs, () => {
          timer.dueMs = machineClock.nowMs + periodMs;
          timers.add(timer);
          run();
        });
        return { cancel: () => void timers.delete(timer) };
      },
      after(delayMs, run) {
        const timer = schedule(machineClock.nowMs + delayMs, run);
        return { cancel: () => void timers.delete(timer) };
      },
      soon: (run) => void setImmediate(run),
    };
  }

  /** Advances the clocks by one step, and lets the resulting work run. */
  async step(): Promise<void> {
    this.#wallMs += stepMs;
    for (const [machine, { step }] of this.#clocks) if (!this.suspended.has(machine)) step();
    for (let turn = 0; turn < 4; turn += 1) await new Promise((resolve) => setImmediate(resolve));
  }
}

interface Frame {
  readonly from: string;
  readonly to: string;
  readonly arrive: () => void;
}

/**
 * The links between nodes, and from clients to nodes. Frames to or from an isolated host are lost,
 * and held frames arrive later.
 */
class FakeNetwork {
  readonly isolated = new Set<string>();
  #isHeld: (frame: Frame) => boolean = () => false;
  #heldFrames: Frame[] = [];
  readonly #listenersByPort = new Map<
    number,
    { readonly node: string; readonly events: LinkEvents }
  >();
  readonly #links = new Set<{
    readonly nodes: readonly string[];
    readonly closeLinks: () => void;
    readonly blackholeLinks: () => void;
  }>();

  /** Closes all links of a host, as if its process had exited. */
  closeLinks(node: string): void {
    for (const link of this.#links) if (link.nodes.includes(node)) link.closeLinks();
  }

  /**
   * Makes a host's existing links drop all frames without closing, as they do for a long time after
   * a network partition.
   */
  blackholeLinks(node: string): void {
    for (const link of this.#links) if (link.nodes.includes(node)) link.blackholeLinks();
  }

  /** Holds the frames that match from now on, and releases all others. */
  hold(isHeld: (frame: Frame) => boolean): void {
    this.#isHeld = isHeld;
    const waiting = this.#heldFrames;
    this.#heldFrames = [];
    for (const frame of waiting) this.#deliver(frame);
  }

  #deliver(frame: Frame): void {
    if (this.#isHeld(frame)) this.#heldFrames.push(frame);
    else setImmediate(frame.arrive);
  }

  wireOf(node: string): Wire {
    return {
      listen: (address, events) => {
        this.#listenersByPort.set(address.port, { node, events });
        return Promise.resolve({ address, close: () => Promise.resolve() });
      },
      connect: ({ port }, events) => {
        const listener = this.#listenersByPort.get(port);
        if (listener === undefined) return Promise.reject(new Error('connection refused'));
        if (this.isolated.has(node) || this.isolated.has(listener.node))
          return Promise.reject(new Error('the host is unreachable'));
        let isOpen = true;
        const handlers = new Map<Link, (content: Buffer) => void>();
        const createEnd = (
          from: string,
          to: string,
          remoteEnd: () => Link,
          farEvents: LinkEvents,
        ): Link => ({
          send: (content) => {
            const bytes = Buffer.from(content);
            const isLost = !isOpen || this.isolated.has(from) || this.isolated.has(to);
            const arrive = (): void => {
              const handler = handlers.get(remoteEnd());
              if (!isOpen) return;
              if (handler === undefined) farEvents.frame(bytes, remoteEnd());
              else handler(bytes);
            };
            if (!isLost) this.#deliver({ from, to, arrive });
            return true;
          },
          heardBy(this: Link, frame) {
            handlers.set(this, frame);
          },
          close: () => setImmediate(connection.closeLinks),
          remote: node,
        });
        const dialerEnd: Link = createEnd(node, listener.node, () => remoteEnd, listener.events);
        const remoteEnd: Link = createEnd(listener.node, node, () => dialerEnd, events);
        const connection = {
          nodes: [node, listener.node],
          blackholeLinks: () => void (isOpen = false),
          closeLinks: () => {
            isOpen = false;
            if (!this.#links.delete(connection)) return;
            listener.events.closed(remoteEnd);
            events.closed(dialerEnd);
          },
        };
        this.#links.add(connection);
        return Promise.resolve(dialerEnd);
      },
    };
  }
}

/** An in-memory disk whose writes fail while `isFull` returns true. */
function fillingDisk(isFull: () => boolean): Disk {
  const disk = memoryDisk();
  return {
    ...disk,
    async open(name, mode) {
      const file = await disk.open(name, mode);
      return {
        write: (bytes, position) =>
          isFull()
            ? Promise.reject(Object.assign(new Error('no space left'), { code: 'ENOSPC' }))
            : file.write(bytes, position),
        read: (position, length) => file.read(position, length),
        size: () => file.size(),
        truncate: (length) => file.truncate(length),
        sync: () => file.sync(),
        close: () => file.close(),
      };
    },
  };
}

export class SteppedRegion {
  /** The nodes whose disks are full. */
  readonly nodesWithFullDisk = new Set<string>();
  readonly nodes = new Map<string, StorageNode>();
  readonly #time = new ManualTime();
  readonly #network = new FakeNetwork();
  readonly #disks = new Map(
    ids.map((node) => [node, fillingDisk(() => this.nodesWithFullDisk.has(node))]),
  );
  readonly #store = diskStore(memoryDisk());
  readonly #region: RegionConfig;
  readonly #limits: Limits;
  readonly #tickSpy = vi.spyOn(Replica.prototype, 'tick');

  private constructor(region: RegionConfig, limits: Limits) {
    this.#region = region;
    this.#limits = limits;
  }

  static async start(
    groups: number,
    leaseMs: number,
    limits = defaultLimits,
  ): Promise<SteppedRegion> {
    const region = threeNodes({ leaseMs, driftMs: 10, inMemory: false }, groups);
    const steppedRegion = new SteppedRegion(region, limits);
    for (const node of ids) await steppedRegion.#start(node, leaseMs, true);
    return steppedRegion;
  }

  async #start(node: string, leaseMs: number, fresh: boolean): Promise<void> {
    const started = await StorageNode.start({
      region: { ...this.#region, leaseMs },
      node,
      disk: this.#disks.get(node)!,
      fresh,
      limits: this.#limits,
      itemsFolder: undefined,
      wire: this.#network.wireOf(node),
      clock: this.#time.clockOf(node),
      wallMs: this.#time.wallMs,
      fetchHealth: () => Promise.reject(new Error('every handshake has a version')),
      onFatalError: (error) => {
        throw error;
      },
      archive: { destination: new Archive(this.#store), onHealthChange: () => undefined },
    });
    this.nodes.set(node, started);
  }

  /** Stops a node, and restarts it on the same log with the given `leaseMs`. */
  async restart(node: string, leaseMs: number): Promise<void> {
    const closed = this.nodes.get(node)!.close();
    this.nodes.delete(node);
    await this.#advanceUntil(closed);
    this.#network.closeLinks(node);
    await this.#start(node, leaseMs, false);
  }

  /** Stops all nodes, lets `alterDisk` change each disk, and restarts them. */
  async restartAll(leaseMs: number, alterDisk: (disk: Disk, node: string) => Promise<void>) {
    const runningNodes = [...this.nodes];
    this.nodes.clear();
    await this.#advanceUntil(
      Promise.all(runningNodes.map(([, node]) => node.close())).then(() => undefined),
    );
    for (const node of ids) this.#network.closeLinks(node);
    for (const node of ids) {
      await alterDisk(this.#disks.get(node)!, node);
      await this.#start(node, leaseMs, false);
    }
  }

  /** Advances simulated time. */
  async advance(ms: number): Promise<void> {
    for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += stepMs) await this.#time.step();
  }

  /** Returns the number of replica ticks since the last call. */
  takeTickCount(): number {
    const { length } = this.#tickSpy.mock.calls;
    this.#tickSpy.mockClear();
    return length;
  }

  replicasOf(group: number): readonly Replica[] {
    return [...this.nodes.values()].map(({ replicas }) => replicas.get(group)!);
  }

  /** The nodes that serve a group. */
  serving(group: number): readonly string[] {
    return [...this.nodes].flatMap(([id, node]) =>
      node.replicas.get(group)?.serving === true ? [id] : [],
    );
  }

  /** Isolates a host: all frames to and from it are lost. */
  cut(node: string): void {
    this.#network.isolated.add(node);
  }

  /** Suspends a machine: it takes no steps, its clock stops, and incoming frames are held. */
  suspend(node: string): void {
    this.#time.suspended.add(node);
    this.#network.hold(({ to }) => to === node);
  }

  /** Closes a host's links, as a long timeout would. */
  closeLinks(node: string): void {
    this.#network.closeLinks(node);
  }

  /** Resumes a suspended machine, and delivers the frames that were held. */
  wake(node: string): void {
    this.#time.suspended.delete(node);
    this.release();
  }

  /** Holds the frames from a client to a node until `release` is called. */
  delay(client: string, node: string): void {
    this.#network.hold(({ from, to }) => from === client && to === node);
  }

  release(): void {
    this.#network.hold(() => false);
  }

  client(name: string, timeoutMs: number): Client {
    const { nodes, groups } = this.#region;
    const [wire, clock] = [this.#network.wireOf(name), this.#time.clockOf(name)];
    return new Client(nodes, groups.length, { wire, clock, wallMs: this.#time.wallMs, timeoutMs });
  }

  /**
   * Makes a host's existing links drop all frames, even after the partition heals. New links work.
   */
  blackholeLinks(node: string): void {
    this.#network.blackholeLinks(node);
  }

  healNetwork(): void {
    this.#network.isolated.clear();
  }

  async close(): Promise<void> {
    this.#tickSpy.mockRestore();
    for (const node of this.nodes.values()) await this.#advanceUntil(node.close());
  }

  /**
   * Keeps advancing time while it waits, because archive segments are compressed in other threads.
   */
  async #advanceUntil(closed: Promise<void>): Promise<void> {
    let isPending = true;
    const settle = (): void => void (isPending = false);
    closed.then(settle, settle);
    while (isPending) await this.#time.step();
    await closed;
  }
}
