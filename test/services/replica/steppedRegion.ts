/** Storage nodes on a clock, a network and disks of the test's own: time passes as the test says. */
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

/** Clocks that the test moves, one a machine; each timer runs as time passes it. */
class MovedTime {
  readonly #clocks = new Map<string, { nowMs: number; readonly step: () => void }>();
  /** Machines whose clocks stand still. */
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

  /** One step, and all that it brings about. */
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
 * Links between the nodes, and from a client to them; what goes to or comes from one that is cut off
 * is lost, and what is held up arrives later.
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

  /** Its process has ended, and its links with it. */
  end(node: string): void {
    for (const link of this.#links) if (link.nodes.includes(node)) link.end();
  }

  /** Nothing comes over its links any more, and nobody is told: as after a cut, for long. */
  deafen(node: string): void {
    for (const link of this.#links) if (link.nodes.includes(node)) link.deafen();
  }

  /** From now on these frames wait, and no others. */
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

/** A disk in memory that takes no more while it is full. */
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
  /** Nodes whose disks are full. */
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

  /** A node ends, and starts again on its log with another `leaseMs`. */
  async restart(node: string, leaseMs: number): Promise<void> {
    const closed = this.nodes.get(node)!.close();
    this.nodes.delete(node);
    await this.#until(closed);
    this.#cuts.end(node);
    await this.#start(node, leaseMs, false);
  }

  /** All nodes end, something befalls their disks, and they start again. */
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

  /** How often a replica was looked at since this was asked last. */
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

  /** What this node sends comes nowhere, and nothing comes to it. */
  cut(node: string): void {
    this.#cuts.off.add(node);
  }

  /** Its machine is suspended: it takes no step, its clock stands still, and what comes waits. */
  suspend(node: string): void {
    this.#time.asleep.add(node);
    this.#cuts.hold(({ to }) => to === node);
  }

  /** Its links have ended, as after a long time. */
  hangUp(node: string): void {
    this.#cuts.end(node);
  }

  wake(node: string): void {
    this.#time.asleep.delete(node);
    this.release();
  }

  /** What a client sends to this node is on its way until it is released. */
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

  /** Its links carry nothing from now on, also once the cut is mended: new ones do. */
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

  /** Time goes on meanwhile: what is packed for the archive comes from threads of its own. */
  async #until(closed: Promise<void>): Promise<void> {
    let isOpen = true;
    const settle = (): void => void (isOpen = false);
    closed.then(settle, settle);
    while (isOpen) await this.#time.step();
    await closed;
  }
}
