/**
 * A region of storage nodes with a simulated clock, network and disks. Time passes only when the
 * test advances it.
 */
import { vi } from 'vitest';
import { usualLimits } from '../../../src/services/replica/limits.ts';
import type { Limits } from '../../../src/services/replica/limits.ts';
import { Replica } from '../../../src/services/replica/replica.ts';
import { StorageNode } from '../../../src/services/node/storageNode.ts';
import { Archive } from '../../../src/storage/archive/archive.ts';
import { diskStore } from '../../../src/storage/archive/objectStore.ts';
import type { Clock } from '../../../src/world/clock.ts';
import type { Disk } from '../../../src/world/disk.ts';
import { memoryDisk } from '../../../src/world/memoryDisk.ts';
import type { Link, LinkEvents, Wire } from '../../../src/world/wire.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import { Client } from '../../../src/services/requests/client.ts';
import { ids, threeNodes } from '../region/threeNodes.ts';

const stepMs = 10;

/** One manual clock per machine. A timer runs when its clock passes the due time. */
class MovedTime {
  readonly #clocks = new Map<string, { nowMs: number; readonly step: () => void }>();
  /** The machines whose clocks are stopped. */
  readonly asleep = new Set<string>();
  #wallMs = 0;

  readonly wallMs = (): number => this.#wallMs;

  clockOf(machine: string): Clock {
    const timers = new Set<{ dueMs: number; readonly run: () => void }>();
    const own = {
      nowMs: 0,
      step: (): void => {
        own.nowMs += stepMs;
        for (const timer of timers) {
          if (timer.dueMs <= own.nowMs && timers.delete(timer)) timer.run();
        }
      },
    };
    this.#clocks.set(machine, own);
    const at = (dueMs: number, run: () => void) => {
      const timer = { dueMs, run };
      timers.add(timer);
      return timer;
    };
    return {
      nowMs: () => own.nowMs,
      every(periodMs, run) {
        const timer = at(own.nowMs + periodMs, () => {
          timer.dueMs = own.nowMs + periodMs;
          timers.add(timer);
          run();
        });
        return { cancel: () => void timers.delete(timer) };
      },
      after(delayMs, run) {
        const timer = at(own.nowMs + delayMs, run);
        return { cancel: () => void timers.delete(timer) };
      },
      soon: (run) => void setImmediate(run),
    };
  }

  /** Advances the clocks by one step, and lets the resulting work run. */
  async step(): Promise<void> {
    this.#wallMs += stepMs;
    for (const [machine, { step }] of this.#clocks) if (!this.asleep.has(machine)) step();
    for (let turn = 0; turn < 4; turn += 1) await new Promise((done) => setImmediate(done));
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
class Cuts {
  readonly off = new Set<string>();
  #isHeld: (frame: Frame) => boolean = () => false;
  #held: Frame[] = [];
  readonly #listening = new Map<number, { readonly node: string; readonly events: LinkEvents }>();
  readonly #links = new Set<{
    readonly nodes: readonly string[];
    readonly end: () => void;
    readonly deafen: () => void;
  }>();

  /** Closes all links of a host, as if its process had exited. */
  end(node: string): void {
    for (const link of this.#links) if (link.nodes.includes(node)) link.end();
  }

  /**
   * Makes a host's existing links drop all frames without closing, as they do for a long time after
   * a network partition.
   */
  deafen(node: string): void {
    for (const link of this.#links) if (link.nodes.includes(node)) link.deafen();
  }

  /** Holds the frames that match from now on, and releases all others. */
  hold(isHeld: (frame: Frame) => boolean): void {
    this.#isHeld = isHeld;
    const waiting = this.#held;
    this.#held = [];
    for (const frame of waiting) this.#carry(frame);
  }

  #carry(frame: Frame): void {
    if (this.#isHeld(frame)) this.#held.push(frame);
    else setImmediate(frame.arrive);
  }

  wireOf(node: string): Wire {
    return {
      listen: (address, events) => {
        this.#listening.set(address.port, { node, events });
        return Promise.resolve({ address, close: () => Promise.resolve() });
      },
      connect: ({ port }, events) => {
        const there = this.#listening.get(port);
        if (there === undefined) return Promise.reject(new Error('nobody listens there'));
        if (this.off.has(node) || this.off.has(there.node))
          return Promise.reject(new Error('it is cut off'));
        let isOpen = true;
        const heard = new Map<Link, (content: Buffer) => void>();
        const link = (from: string, to: string, far: () => Link, into: LinkEvents): Link => ({
          send: (content) => {
            const bytes = Buffer.from(content);
            const isLost = !isOpen || this.off.has(from) || this.off.has(to);
            const arrive = (): void => {
              const own = heard.get(far());
              if (!isOpen) return;
              if (own === undefined) into.frame(bytes, far());
              else own(bytes);
            };
            if (!isLost) this.#carry({ from, to, arrive });
            return true;
          },
          heardBy(this: Link, frame) {
            heard.set(this, frame);
          },
          close: () => setImmediate(made.end),
          remote: node,
        });
        const near: Link = link(node, there.node, () => far, there.events);
        const far: Link = link(there.node, node, () => near, events);
        const made = {
          nodes: [node, there.node],
          deafen: () => void (isOpen = false),
          end: () => {
            isOpen = false;
            if (!this.#links.delete(made)) return;
            there.events.closed(far);
            events.closed(near);
          },
        };
        this.#links.add(made);
        return Promise.resolve(near);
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
  readonly full = new Set<string>();
  readonly nodes = new Map<string, StorageNode>();
  readonly #time = new MovedTime();
  readonly #cuts = new Cuts();
  readonly #disks = new Map(ids.map((node) => [node, fillingDisk(() => this.full.has(node))]));
  readonly #store = diskStore(memoryDisk());
  readonly #region: RegionConfig;
  readonly #limits: Limits;
  readonly #tick = vi.spyOn(Replica.prototype, 'tick');

  private constructor(region: RegionConfig, limits: Limits) {
    this.#region = region;
    this.#limits = limits;
  }

  static async start(
    groups: number,
    leaseMs: number,
    limits = usualLimits,
  ): Promise<SteppedRegion> {
    const region = threeNodes({ leaseMs, driftMs: 10, inMemory: false }, groups);
    const made = new SteppedRegion(region, limits);
    for (const node of ids) await made.#start(node, leaseMs, true);
    return made;
  }

  async #start(node: string, leaseMs: number, fresh: boolean): Promise<void> {
    const started = await StorageNode.start({
      region: { ...this.#region, leaseMs },
      node,
      disk: this.#disks.get(node)!,
      fresh,
      limits: this.#limits,
      itemsFolder: undefined,
      wire: this.#cuts.wireOf(node),
      clock: this.#time.clockOf(node),
      wallMs: this.#time.wallMs,
      stopped: (error) => {
        throw error;
      },
      archive: { to: new Archive(this.#store), failing: () => undefined },
    });
    this.nodes.set(node, started);
  }

  /** Stops a node, and restarts it on the same log with the given `leaseMs`. */
  async restart(node: string, leaseMs: number): Promise<void> {
    const closed = this.nodes.get(node)!.close();
    this.nodes.delete(node);
    await this.#until(closed);
    this.#cuts.end(node);
    await this.#start(node, leaseMs, false);
  }

  /** Stops all nodes, lets `alterDisk` change each disk, and restarts them. */
  async restartAll(leaseMs: number, befalls: (disk: Disk, node: string) => Promise<void>) {
    const all = [...this.nodes];
    this.nodes.clear();
    await this.#until(Promise.all(all.map(([, node]) => node.close())).then(() => undefined));
    for (const node of ids) this.#cuts.end(node);
    for (const node of ids) {
      await befalls(this.#disks.get(node)!, node);
      await this.#start(node, leaseMs, false);
    }
  }

  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += stepMs) await this.#time.step();
  }

  /** Returns the number of replica ticks since the last call. */
  looks(): number {
    const { length } = this.#tick.mock.calls;
    this.#tick.mockClear();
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
    this.#cuts.off.add(node);
  }

  /** Suspends a machine: it takes no steps, its clock stops, and incoming frames are held. */
  suspend(node: string): void {
    this.#time.asleep.add(node);
    this.#cuts.hold(({ to }) => to === node);
  }

  /** Closes a host's links, as a long timeout would. */
  hangUp(node: string): void {
    this.#cuts.end(node);
  }

  wake(node: string): void {
    this.#time.asleep.delete(node);
    this.release();
  }

  /** Holds the frames from a client to a node until `release` is called. */
  delay(client: string, node: string): void {
    this.#cuts.hold(({ from, to }) => from === client && to === node);
  }

  release(): void {
    this.#cuts.hold(() => false);
  }

  client(name: string, timeoutMs: number): Client {
    const { nodes, groups } = this.#region;
    const [wire, clock] = [this.#cuts.wireOf(name), this.#time.clockOf(name)];
    return new Client(nodes, groups.length, { wire, clock, wallMs: this.#time.wallMs, timeoutMs });
  }

  /**
   * Makes a host's existing links drop all frames, even after the partition heals. New links work.
   */
  deafen(node: string): void {
    this.#cuts.deafen(node);
  }

  mend(): void {
    this.#cuts.off.clear();
  }

  async close(): Promise<void> {
    this.#tick.mockRestore();
    for (const node of this.nodes.values()) await this.#until(node.close());
  }

  /**
   * Keeps advancing time while it waits, because archive segments are compressed in other threads.
   */
  async #until(closed: Promise<void>): Promise<void> {
    let isOpen = true;
    const settle = (): void => void (isOpen = false);
    closed.then(settle, settle);
    while (isOpen) await this.#time.step();
    await closed;
  }
}
