/**
 * A simulated region. It runs triad's unmodified storage nodes, log host and control plane, each as
 * a process on its own simulated machine. Tests and faults kill, pause and restart these processes.
 */
import { statePages } from '../../src/services/node/status/nodePages.ts';
import { nodeStatuses, placedIn } from '../../src/services/node/status/nodeStatus.ts';
import { Rejoining } from '../../src/services/node/status/rejoining.ts';
import { StorageNode } from '../../src/services/node/storageNode.ts';
import { regionSchema } from '../../src/services/region/regionConfig.ts';
import type { RegionConfig } from '../../src/services/region/regionConfig.ts';
import type { Limits } from '../../src/services/replica/limits.ts';
import { Client } from '../../src/services/requests/client.ts';
import { Archive } from '../../src/storage/archive/archive.ts';
import { watchedStore } from '../../src/storage/archive/watchedStore.ts';
import { LogInUse } from '../../src/storage/log/log.ts';
import { drawFrom } from '../../src/world/random.ts';
import { ControlPlane } from './controlPlane.ts';
import type { Said } from './diagram.ts';
import { Events } from './events.ts';
import { falseRecord, lostRecord, unquarantinedGroup } from './logWatch.ts';
import { Machine } from './machine.ts';
import { Network } from './network.ts';
import type { NetworkTimes } from './network.ts';
import { Objects } from './objects.ts';
import type { ObjectTimes } from './objects.ts';
import { whenOpen } from './openLogs.ts';
import { Pages } from './pages.ts';
import { diskOf, DiskState } from './processDisk.ts';
import type { DiskTimes } from './processDisk.ts';
import { ProcessLife } from './processLife.ts';
import type { MachineClocks } from './processLife.ts';
import { SeededRandom } from './seededRandom.ts';
import type { SimulatedClient } from './workload.ts';

/** The latencies, sizes and limits of a simulated region. */
export interface RegionTimes {
  readonly network: NetworkTimes;
  readonly disk: DiskTimes;
  readonly objects: ObjectTimes;
  readonly groups: number;
  readonly leaseMs: number;
  /** The maximum drift between two clocks, as a fraction of a lease. */
  readonly driftShare: number;
  readonly limits: Limits;
  /**
   * One entry for each control plane, with the time after which it considers a silent node failed.
   * Undefined selects the default.
   */
  readonly healers: readonly { readonly failedMs: number | undefined }[];
  /** The clock rate of each node. */
  readonly rates: readonly number[];
  /** Decommissioned nodes, which are listed in the config but have no machine. */
  readonly left?: readonly string[];
  /** The zone of the log host. By default it has its own. */
  readonly logZone?: string;
  /** The zone of the spare node. Default: that of the first storage node. */
  readonly spareZone?: string;
}

export const storageNodes = ['n1', 'n2', 'n3'] as const;
export const hosts = [...storageNodes, 'l1'] as const;

/** A storage node to which replicas may move. No fault targets it. */
export const spareNode = 'n4';

export function configOf(
  { groups, leaseMs, driftShare, left = [], logZone = 'z4', spareZone }: RegionTimes,
  all: readonly string[],
): RegionConfig {
  const zones: Record<string, string | undefined> = { l1: logZone, [spareNode]: spareZone };
  return regionSchema.parse({
    region: 'sim',
    control: { host: 'control', port: 80 },
    nodes: [...all, ...left].map((id, i) => ({
      id,
      ...(left.includes(id) && { leaving: true }),
      zone: zones[id] ?? `z${(i % storageNodes.length) + 1}`,
      role: id === 'l1' ? 'log' : 'storage',
      address: { host: id, port: 7 },
      http: { host: id, port: 80 },
    })),
    groups: Array.from({ length: groups }, (_, i) => ({
      number: i + 1,
      members: storageNodes.map((node) => ({ replica: `${node}-1`, node, role: 'storage' })),
    })),
    archive: { kind: 'directory', path: 'archive' },
    leaseMs,
    driftMs: leaseMs * driftShare,
  });
}

/** The delay before a crashed process is restarted. */
const restartUs = 1_000_000;
/** A graceful shutdown must complete within this time. */
const closedUs = 30_000_000;
const lookUs = 1_000_000;

export class SimulatedRegion {
  readonly config: RegionConfig;
  readonly times: RegionTimes;
  readonly hosts: readonly string[];
  readonly events: Events;
  readonly network: Network;
  readonly objects: Objects;
  readonly machines: ReadonlyMap<string, Machine>;
  /** The control planes, which replace failed members. */
  readonly controls: ControlPlane[] = [];
  /** The event log, for diagnosing failures. */
  readonly said: Said[] = [];
  /** The first failure found, such as a node that crashed although its disk was intact. */
  wrong: string | undefined;
  readonly pages: Pages;
  readonly #random: SeededRandom;
  readonly #lives: ProcessLife[] = [];
  readonly #restore: () => void;
  #startsOfAll = 0;

  /**
   * If `isWide` is set, the region has a spare storage node. Several regions can share one `events`
   * queue.
   */
  constructor(seed: number, times: RegionTimes, isWide = false, events = new Events()) {
    this.events = events;
    const names = new SeededRandom(seed, 1);
    this.#restore = drawFrom((length) => names.bytes(length));
    this.#random = new SeededRandom(seed, 2);
    this.hosts = isWide ? [...hosts, spareNode] : hosts;
    this.config = configOf(times, this.hosts);
    this.times = times;
    this.network = new Network(this.events, new SeededRandom(seed, 3), times.network);
    this.network.traps.nodes = new Set(this.hosts);
    this.objects = new Objects(new SeededRandom(seed, 4), times.objects);
    this.pages = new Pages(this.network);
    this.machines = new Map(
      this.hosts.map((id, i) => {
        const state = new DiskState(times.disk, new SeededRandom(seed, 10 + i));
        return [id, new Machine(id, times.rates[i] ?? 1, state)];
      }),
    );
  }

  machine(id: string): Machine {
    return this.machines.get(id)!;
  }

  /**
   * The node that leads the first group in the highest round, or the first storage node if there is
   * no leader.
   */
  get leader(): string {
    const running = [...this.machines.values()].filter(({ runs }) => runs);
    const states = running.flatMap(({ id, node }) => {
      const state = node?.replicas.get(1)?.state;
      return state?.phase === 'leader' ? [{ id, round: state.ballot.round }] : [];
    });
    const [last] = states.sort((a, b) => b.round - a.round);
    return last?.id ?? storageNodes[0];
  }

  lifeOn(
    host: string,
    clocks: MachineClocks = { rate: 1, stoodStillUs: 0, setUs: 0 },
  ): ProcessLife {
    const life = new ProcessLife(host, this.events, this.#random, clocks);
    this.#lives.push(life);
    return life;
  }

  /** Starts the node's process, without waiting for it to become ready. */
  start(id: string): void {
    const machine = this.machine(id);
    if (machine.closing) machine.life!.atEnd(() => this.events.in(1, () => this.start(id)));
    if (machine.runs || machine.isAway) return;
    this.network.off.delete(id);
    const life = this.lifeOn(id, machine.clocks);
    machine.life = life;
    machine.node = undefined;
    this.#run(machine, life).catch((error: unknown) => this.#failed(machine, life, error));
  }

  /**
   * Starts a node after a delay. `startAll` cancels this, because a node that is down after that
   * call was stopped on purpose.
   */
  startIn(inUs: number, id: string): void {
    const starts = this.#startsOfAll;
    this.events.in(inUs, () => {
      if (this.#startsOfAll === starts) this.start(id);
    });
  }

  startAll(): void {
    this.#startsOfAll += 1;
    for (const host of this.hosts) this.start(host);
  }

  async #run(machine: Machine, life: ProcessLife): Promise<void> {
    const node = await this.#open(machine, life, !machine.hasBegun);
    machine.hasBegun = true;
    const region = machine.config ?? this.config;
    const [wire, { clock }] = [this.network.wireOf(life), life];
    const about = { region, node: machine.id, replicas: node.replicas, wire, clock };
    const connected = () => node.answeringPeers;
    const ask = this.pages.fetcherOf(life);
    const placed = async () =>
      this.controls.some(({ isPlacing }) => isPlacing)
        ? placedIn(region, await nodeStatuses(region, undefined, ask))
        : [];
    const rejoining = new Rejoining({ ...about, connected, placed });
    machine.node = node;
    machine.around = {
      others: region.nodes.length - 1,
      get lacking() {
        return rejoining.lacking;
      },
    };
    this.pages.open(life, node.entry.http, statePages(node, machine.around));
  }

  #open(
    machine: Machine,
    life: ProcessLife,
    fresh: boolean,
    state = machine.state,
  ): Promise<StorageNode> {
    const { id, disk, tables } = machine;
    const wire = this.network.wireOf(life);
    const { clock, wallMs } = life;
    const region = machine.config ?? this.config;
    const store = watchedStore(this.objects.storeOf(life), clock);
    const random = this.#random;
    const own = diskOf(life, disk, state, random);
    whenOpen(own, (log) => {
      machine.log = log;
      const lost = lostRecord(machine, log);
      const groups = region.groups.map(({ number }) => number);
      this.wrong ??= lost ?? unquarantinedGroup(machine, log, groups);
    });
    return StorageNode.start({
      ...{ region, node: id, fresh, wire, clock, wallMs },
      disk: own,
      itemsFolder: undefined,
      limits: this.times.limits,
      engine: () => tables.open(life, state, random),
      stopped: (error) => this.#failed(machine, life, error),
      restart: (why) => {
        if (machine.life !== life) return;
        this.say(`${id} restarts: ${why}`);
        if (this.close(id)) this.start(id);
      },
      refused: (why) => this.say(`${id} rejects another node: ${why}`),
      damaged: (group, error) => {
        this.say(`${id}: group ${group} is damaged: ${error.message}`);
        machine.damaged.add(group);
      },
      archive: { to: new Archive(store), failing: () => undefined, stalled: () => store.stalled },
    });
  }

  /**
   * Starts a second process on a node's folder. It must fail to start, and must not write anything.
   */
  startTwice(id: string): boolean {
    const machine = this.machine(id);
    if (!machine.runs || machine.node === undefined) return false;
    const life = this.lifeOn(id, machine.clocks);
    const first = machine.life;
    const state = new DiskState(machine.state.calm, this.#random);
    state.written = () => {
      if (first?.ended === false) this.wrong ??= `a second process writes to the folder of ${id}`;
    };
    machine.intruders.add(life);
    life.atEnd(() => {
      machine.intruders.delete(life);
      machine.takenUs = this.events.nowUs;
    });
    const end = (): void => life.end(true);
    this.#open(machine, life, false, state).then(() => {
      if (first?.ended === false) this.wrong ??= `${id} runs twice`;
      end();
    }, end);
    return true;
  }

  say(what: string): void {
    this.said.push({ atUs: this.events.nowUs, what });
  }

  /** Handles a fatal error: the process exits and is restarted, as an init system would do. */
  #failed(machine: Machine, life: ProcessLife, error: unknown): void {
    if (life.ended) return;
    this.say(`${machine.id} cannot continue: ${String(error)}`);
    this.kill(machine.id);
    const wasTaken = machine.intruders.size > 0 || machine.takenUs >= life.beganUs;
    const isTaken = error instanceof LogInUse && wasTaken;
    const { failing, full, failsSync } = machine.state;
    const isPassing =
      failing > 0 || full || failsSync !== undefined || isTaken || machine.isFlipped;
    machine.isFlipped = false;
    if (!isPassing && machine.harmed) {
      this.say(`${machine.id} is wiped`);
      machine.wipe();
    } else if (!isPassing) {
      this.wrong ??= `${machine.id} cannot continue: ${error instanceof Error ? error.stack : String(error)}`;
    }
    this.events.in(restartUs, () => {
      if (machine.life === life) this.start(machine.id);
    });
  }

  /** Stops, wipes and restarts a node, as an operator would. */
  replaceDisk(id: string): void {
    this.say(`${id} is wiped`);
    this.kill(id);
    this.machine(id).wipe();
    this.start(id);
  }

  /**
   * Returns whether this machine's disk may lose synced data now, and if so marks it as the damaged
   * one. As when an operator wipes a disk, all nodes must be ready, so no other disk can be damaged
   * until they are ready again.
   */
  mayHarm(id: string): boolean {
    const all = [...this.machines.values()];
    if (!all.every(({ ready, harmsLater }) => ready && !harmsLater)) return false;
    for (const machine of all) machine.harmed = machine.id === id;
    return true;
  }

  /**
   * Shuts a node down gracefully, as on SIGTERM. Returns false if it is not running or is already
   * shutting down.
   */
  close(id: string): boolean {
    const machine = this.machine(id);
    const { node, life } = machine;
    if (node === undefined || life === undefined || life.ended || machine.closing) return false;
    machine.closing = true;
    let leftUs = closedUs;
    const look = (): void => {
      if (life.ended) return;
      // Time during which the process is paused does not count.
      if (!life.stopped) leftUs -= lookUs;
      if (leftUs <= 0) this.wrong ??= `${id} does not shut down in ${closedUs / 1e6} s`;
      else this.events.in(lookUs, look);
    };
    this.events.in(lookUs, look);
    const closed = (): void => {
      if (machine.life === life) this.kill(id);
    };
    life.atEnd(() => (machine.closing = false));
    // An error during shutdown repeats one that has already been reported.
    node.close().then(closed, closed);
    return true;
  }

  /** Kills the process. Its machine stays up and keeps its page cache. */
  kill(id: string): void {
    const machine = this.machine(id);
    machine.life?.end(true);
  }

  /** Cuts the machine's power. Unsynced data may or may not survive. */
  powerOff(id: string, survives = (): boolean => this.#random.chance(0.5)): void {
    const machine = this.machine(id);
    for (const life of [machine.life, ...machine.intruders]) life?.end(false);
    this.network.off.add(id);
    this.wrong ??= falseRecord(machine);
    machine.disk = machine.disk.crashed(survives);
    machine.tables.stopped(this.#random);
  }

  /** Starts the control planes. */
  startHealers(): void {
    for (const { failedMs } of this.times.healers) this.#startHealer(failedMs);
  }

  #startHealer(failedMs: number | undefined): void {
    const life = this.lifeOn('control');
    const [wire, pages] = [this.network.wireOf(life), this.pages];
    const log = (what: string): void => this.say(what);
    const about = { region: this.config, wire, pages, failedMs, log };
    this.controls.push(new ControlPlane(life, about));
  }

  /**
   * Asks a control plane, on behalf of the process `by`, to reconcile the dedicated groups of
   * tables.
   */
  wakePlacing(by: ProcessLife): void {
    const ask = this.pages.fetcherOf(by);
    ask(this.config.control, '/placing').catch(() => undefined);
  }

  /** The numbers of all existing groups. */
  get groups(): readonly number[] {
    const numbers = new Set(this.config.groups.map(({ number }) => number));
    for (const { node } of this.machines.values())
      for (const number of node?.replicas.keys() ?? []) numbers.add(number);
    return [...numbers];
  }

  /** Creates a client in a new process. `config` is the client's view of the region. */
  clientOn(host: string, timeoutMs: number, config = this.config): SimulatedClient {
    const life = this.lifeOn(host);
    const { nodes, groups, region } = config;
    const wire = this.network.wireOf(life);
    const options = { region, timeoutMs, wire, clock: life.clock };
    return { client: new Client(nodes, groups.length, options), life, timeoutMs };
  }

  /** Terminates all processes, and restores the real source of randomness. */
  end(): void {
    for (const life of this.#lives) life.end(false);
    this.#restore();
  }
}
