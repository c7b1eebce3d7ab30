/**
 * A simulated region. It runs triad's unmodified storage nodes, log host (`l1`, which holds only
 * logs) and control plane, each as a process on its own simulated machine. Tests and faults kill,
 * pause and restart these processes.
 */
import { statePages } from '../../src/services/node/status/nodePages.ts';
import { fetchNodeStatuses, runtimeGroupsOf } from '../../src/services/node/status/nodeStatus.ts';
import { RejoinMonitor } from '../../src/services/node/status/rejoinMonitor.ts';
import { StorageNode } from '../../src/services/node/storageNode.ts';
import { regionSchema } from '../../src/services/region/regionConfig.ts';
import type { RegionConfig } from '../../src/services/region/regionConfig.ts';
import type { Limits } from '../../src/services/replica/limits.ts';
import { Client } from '../../src/services/requests/client.ts';
import { Archive } from '../../src/storage/archive/archive.ts';
import { watchedStore } from '../../src/storage/archive/watchedStore.ts';
import { ItemsDamaged } from '../../src/storage/items/itemCodec.ts';
import { StoreDamaged } from '../../src/storage/items/storeFailure.ts';
import { LogInUse } from '../../src/storage/log/log.ts';
import { setRandomSource } from '../../src/platform/random.ts';
import { ControlPlane } from './controlPlane.ts';
import type { LogLine } from './diagram.ts';
import { EventQueue } from './events.ts';
import { leftAfterShutdown } from './heldResources.ts';
import { versionedWire } from './lastRelease.ts';
import { checkDurabilityClaims, checkDurableRecords, checkQuarantine } from './logWatch.ts';
import { Machine } from './machine.ts';
import { MetadataService } from './metadataService.ts';
import { Network } from './network.ts';
import type { NetworkTimes } from './network.ts';
import { SimulatedObjectStore } from './objectStore.ts';
import type { ObjectTimes } from './objectStore.ts';
import { onLogOpened } from './openLogs.ts';
import { SimulatedHttp } from './simulatedHttp.ts';
import { createProcessDisk, DiskState } from './processDisk.ts';
import type { DiskTimes } from './processDisk.ts';
import { SimulatedProcess } from './simulatedProcess.ts';
import type { MachineClocks } from './simulatedProcess.ts';
import { SeededRandom } from './seededRandom.ts';
import type { SimulatedClient } from './workload.ts';

/** The latencies, sizes and limits of a simulated region. */
export interface RegionTimes {
  readonly network: NetworkTimes;
  readonly disk: DiskTimes;
  readonly objects: ObjectTimes;
  readonly groups: number;
  /** The size of each group. Default: three. */
  readonly members?: number;
  /** The number of log hosts. Default: one. */
  readonly logHosts?: number;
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
  /**
   * Decommissioned nodes, which have left the region. They are listed in the config but have no
   * machine.
   */
  readonly left?: readonly string[];
  /** Each timer of a node is late by up to this long. Default: 0. */
  readonly timerDelayUs?: number;
  readonly hasMetadataService?: boolean;
  /** The zone of the first two log hosts. By default the first has its own. */
  readonly logZone?: string;
  /** The zone of the spare node. Default: that of the first storage node. */
  readonly spareZone?: string;
}

export const storageNodes = ['n1', 'n2', 'n3'] as const;
export const hosts = [...storageNodes, 'l1'] as const;

/** A storage node to which replicas may move. No fault targets it. */
export const spareNode = 'n4';

/** The storage nodes that groups of more than three members need besides `storageNodes`. */
const extraNodesOf = (members: number = storageNodes.length): readonly string[] =>
  Array.from(
    { length: members - storageNodes.length },
    (_, i) => `m${storageNodes.length + i + 1}`,
  );

export function configOf(
  { groups, members, leaseMs, driftShare, left = [], logZone, spareZone }: RegionTimes,
  nodeIds: readonly string[],
): RegionConfig {
  const zones: Record<string, string | undefined> = {
    l1: logZone ?? 'z4',
    l2: logZone,
    [spareNode]: spareZone,
  };
  return regionSchema.parse({
    region: 'sim',
    control: { host: 'control', port: 80 },
    nodes: [...nodeIds, ...left].map((id, i) => ({
      id,
      ...(left.includes(id) && { leaving: true }),
      zone: zones[id] ?? `z${(i % storageNodes.length) + 1}`,
      role: /^l\d+$/.test(id) ? 'log' : 'storage',
      address: { host: id, port: 7 },
      http: { host: id, port: 80 },
    })),
    groups: Array.from({ length: groups }, (_, i) => ({
      number: i + 1,
      members: [...storageNodes, ...extraNodesOf(members)].map((node) => ({
        replica: `${node}-1`,
        node,
        role: 'storage',
      })),
    })),
    archive: { kind: 'directory', path: 'archive' },
    leaseMs,
    driftMs: leaseMs * driftShare,
  });
}

/** The delay before a crashed process is restarted. */
const restartDelayUs = 1_000_000;
/** A graceful shutdown must complete within this time. */
const shutdownLimitUs = 30_000_000;
const pollUs = 1_000_000;

export class SimulatedRegion {
  readonly config: RegionConfig;
  readonly times: RegionTimes;
  readonly hosts: readonly string[];
  /** The hosts that faults target, which are all but the spare node. */
  readonly faultHosts: readonly string[];
  /** The nodes of the groups' initial members. */
  readonly memberNodes: readonly string[];
  readonly events: EventQueue;
  readonly network: Network;
  readonly objects: SimulatedObjectStore;
  readonly machines: ReadonlyMap<string, Machine>;
  /** The control planes, which replace failed members. */
  readonly controls: ControlPlane[] = [];
  /** The event log, for diagnosing failures. */
  readonly logLines: LogLine[] = [];
  /** How often the nodes and the operator have done each thing that only the region sees. */
  readonly counts: Record<string, number> = {};
  /** The first failure found, such as a node that crashed although its disk was intact. */
  failure: string | undefined;
  readonly pages: SimulatedHttp;
  readonly metadata: MetadataService | undefined;
  /** Each returns what is still wrong, until it must hold once the region is at rest. */
  readonly pendingChecks: (() => string | undefined)[] = [];
  /** If a run creates and deletes tables, the groups that existed before. */
  keptGroups: readonly number[] | undefined;
  readonly #random: SeededRandom;
  readonly #processes: SimulatedProcess[] = [];
  readonly #restoreRandomness: () => void;
  #startAllCount = 0;

  /**
   * If `hasSpareNode` is set, the region has a spare storage node. Several regions can share one `events`
   * queue.
   */
  constructor(seed: number, times: RegionTimes, hasSpareNode = false, events = new EventQueue()) {
    this.events = events;
    const idRandom = new SeededRandom(seed, 1);
    this.#restoreRandomness = setRandomSource((length) => idRandom.bytes(length));
    this.#random = new SeededRandom(seed, 2);
    const extraNodes = extraNodesOf(times.members);
    this.memberNodes = [...storageNodes, ...extraNodes];
    const logHosts = Array.from({ length: times.logHosts ?? 1 }, (_, i) => `l${i + 1}`);
    // The order determines the zones, and the first log host has one of its own.
    this.faultHosts = [
      ...storageNodes,
      ...logHosts.slice(0, 1),
      ...extraNodes,
      ...logHosts.slice(1),
    ];
    this.hosts = hasSpareNode ? [...this.faultHosts, spareNode] : this.faultHosts;
    this.config = configOf(times, this.hosts);
    this.times = times;
    this.network = new Network(this.events, new SeededRandom(seed, 3), times.network);
    this.network.traps.nodes = new Set(this.hosts);
    this.objects = new SimulatedObjectStore(new SeededRandom(seed, 4), times.objects);
    this.pages = new SimulatedHttp(this.network);
    this.metadata = times.hasMetadataService === true ? new MetadataService(this) : undefined;
    this.metadata?.restart();
    this.machines = new Map(
      this.hosts.map((id, i) => {
        const state = new DiskState(times.disk, new SeededRandom(seed, 10 + i));
        const machine = new Machine(id, times.rates[i] ?? 1, state);
        machine.clocks.timerDelayUs = times.timerDelayUs;
        return [id, machine];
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
    const running = [...this.machines.values()].filter(({ isRunning }) => isRunning);
    const states = running.flatMap(({ id, node }) => {
      const state = node?.replicas.get(1)?.state;
      return state?.phase === 'leader' ? [{ id, round: state.ballot.round }] : [];
    });
    const [newestLeader] = states.sort((a, b) => b.round - a.round);
    return newestLeader?.id ?? storageNodes[0];
  }

  spawnProcess(
    host: string,
    clocks: MachineClocks = { rate: 1, monotonicLagUs: 0, wallOffsetUs: 0 },
  ): SimulatedProcess {
    const proc = new SimulatedProcess(host, this.events, this.#random, clocks);
    this.#processes.push(proc);
    return proc;
  }

  /** Starts the node's process, without waiting for it to become ready. */
  start(id: string): void {
    const machine = this.machine(id);
    if (machine.isClosing)
      machine.proc!.onExit(() => this.events.schedule(1, () => this.start(id)));
    if (machine.isRunning || machine.isKeptDown || machine.isAway) return;
    this.network.poweredOffHosts.delete(id);
    const proc = this.spawnProcess(id, machine.clocks);
    machine.proc = proc;
    machine.node = undefined;
    this.#run(machine, proc).catch((error: unknown) =>
      this.#handleFatalError(machine, proc, error),
    );
  }

  /**
   * Starts a node after a delay. `startAll` cancels this, because a node that is down after that
   * call was stopped on purpose.
   */
  startIn(delayUs: number, id: string): void {
    const startAllCountBefore = this.#startAllCount;
    this.events.schedule(delayUs, () => {
      if (this.#startAllCount === startAllCountBefore) this.start(id);
    });
  }

  startAll(): void {
    this.#startAllCount += 1;
    for (const host of this.hosts) this.start(host);
  }

  async #run(machine: Machine, proc: SimulatedProcess): Promise<void> {
    const node = await this.#open(machine, proc, !machine.hasStarted);
    machine.hasStarted = true;
    const region = machine.config ?? this.config;
    const [wire, { clock }] = [this.network.wireOf(proc), proc];
    const rejoinOptions = { region, node: machine.id, replicas: node.replicas, wire, clock };
    const connected = () => node.responsivePeers;
    const fetchJson = this.pages.fetcherOf(proc);
    const fetchRuntimeGroups = async () =>
      this.controls.some(({ hasStartedPlacement: isPlacing }) => isPlacing)
        ? runtimeGroupsOf(region, await fetchNodeStatuses(region, undefined, fetchJson))
        : [];
    const rejoinMonitor = new RejoinMonitor({
      ...rejoinOptions,
      connectedPeers: connected,
      fetchRuntimeGroups,
    });
    machine.node = node;
    machine.services = [rejoinMonitor, this.metadata?.publish(proc, node)];
    machine.initialTimerCount = proc.periodicTimerCount;
    machine.healthContext = {
      peerCount: region.nodes.length - 1,
      get lacking() {
        return rejoinMonitor.rejoinBlockers;
      },
    };
    this.pages.open(proc, node.entry.http, statePages(node, machine.healthContext));
  }

  #open(
    machine: Machine,
    proc: SimulatedProcess,
    fresh: boolean,
    state = machine.state,
  ): Promise<StorageNode> {
    const { id, disk, itemEngine } = machine;
    const wire = versionedWire(this.network.wireOf(proc), machine);
    const { clock, wallMs } = proc;
    const region = machine.config ?? this.config;
    const store = watchedStore(this.objects.storeOf(proc), clock);
    const random = this.#random;
    const processDisk = createProcessDisk(proc, disk, state, random);
    onLogOpened(processDisk, (log, recovered) => {
      machine.log = log;
      machine.onLogRecovered(recovered);
      const lostRecordProblem = checkDurableRecords(machine, log);
      const groups = region.groups.map(({ number }) => number);
      this.failure ??= lostRecordProblem ?? checkQuarantine(machine, log, groups);
    });
    return StorageNode.start({
      region,
      node: id,
      fresh,
      wire,
      clock,
      wallMs,
      fetchHealth: (http) => this.pages.fetcherOf(proc)(http, '/health'),
      disk: processDisk,
      itemsFolder: undefined,
      limits: this.times.limits,
      engine: () => itemEngine.open(proc, state, random),
      onFatalError: (error) => this.#handleFatalError(machine, proc, error),
      restart: (why) => {
        if (machine.proc !== proc) return;
        this.log(`${id} restarts: ${why}`);
        this.count(`restarts because ${why.split(':')[0]}`);
        if (this.close(id)) this.start(id);
      },
      onPeerRejected: (why) => this.log(`${id} rejects another node: ${why}`),
      onDamaged: (group, error) => {
        this.log(`${id}: group ${group} is damaged: ${error.message}`);
        machine.damagedGroups.add(group);
      },
      archive: {
        destination: new Archive(store),
        onHealthChange: () => undefined,
        stalled: () => store.stalled,
      },
    });
  }

  /**
   * Starts a second process on a node's folder. It must fail to start, and must not write anything.
   */
  startTwice(id: string): boolean {
    const machine = this.machine(id);
    if (!machine.isRunning || machine.node === undefined) return false;
    const proc = this.spawnProcess(id, machine.clocks);
    const firstProcess = machine.proc;
    const state = new DiskState(machine.state.baseTimes, this.#random);
    state.onWrite = () => {
      if (firstProcess?.hasExited === false)
        this.failure ??= `a second process writes to the folder of ${id}`;
    };
    machine.duplicateProcesses.add(proc);
    proc.onExit(() => {
      machine.duplicateProcesses.delete(proc);
      machine.lastDuplicateExitUs = this.events.nowUs;
    });
    const dispose = (): void => proc.exit(true);
    this.#open(machine, proc, false, state).then(() => {
      if (firstProcess?.hasExited === false) this.failure ??= `${id} runs twice`;
      dispose();
    }, dispose);
    return true;
  }

  count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }

  log(message: string): void {
    this.logLines.push({ atUs: this.events.nowUs, message });
  }

  /** Handles a fatal error: the process exits and is restarted, as an init system would do. */
  #handleFatalError(machine: Machine, proc: SimulatedProcess, error: unknown): void {
    if (proc.hasExited) return;
    this.log(`${machine.id} cannot continue: ${String(error)}`);
    this.count(`exits with ${(error as Error).constructor.name}`);
    this.kill(machine.id);
    const hadDuplicate =
      machine.duplicateProcesses.size > 0 || machine.lastDuplicateExitUs >= proc.startedUs;
    const isLockedByDuplicate = error instanceof LogInUse && hadDuplicate;
    const { failureRate, isFull, failsSync } = machine.state;
    const isTransient =
      failureRate > 0 ||
      isFull ||
      failsSync !== undefined ||
      isLockedByDuplicate ||
      machine.hasFlippedBit;
    machine.hasFlippedBit = false;
    if (machine.isDiskDamaged && (error instanceof ItemsDamaged || error instanceof StoreDamaged)) {
      this.log(`${machine.id} sets its item store aside`);
      machine.setItemsAside();
    } else if (!isTransient && machine.isDiskDamaged) {
      this.log(`${machine.id} is wiped`);
      machine.wipe();
    } else if (!isTransient) {
      this.failure ??= `${machine.id} cannot continue: ${error instanceof Error ? error.stack : String(error)}`;
    }
    this.events.schedule(restartDelayUs, () => {
      if (machine.proc === proc) this.start(machine.id);
    });
  }

  /** Stops, wipes and restarts a node, as an operator would. */
  replaceDisk(id: string): void {
    this.log(`${id} is wiped`);
    this.kill(id);
    this.machine(id).wipe();
    this.start(id);
  }

  get areAllReady(): boolean {
    return [...this.machines.values()].every(
      ({ ready, isSilentlyLosingWrites }) => ready && !isSilentlyLosingWrites,
    );
  }

  /**
   * Returns whether this machine's disk may lose synced data now, and if so marks it as the damaged
   * one. As when an operator wipes a disk, all nodes must be ready, so no other disk can be damaged
   * until they are ready again.
   */
  tryAllowDiskDamage(id: string, part: 'anything' | 'items' = 'anything'): boolean {
    const all = [...this.machines.values()];
    if (!this.areAllReady) return false;
    for (const machine of all) {
      machine.isDiskDamaged = machine.id === id;
      machine.isLogDamaged = machine.isDiskDamaged && part !== 'items';
    }
    const replicas = [...(this.machine(id).node?.replicas.values() ?? [])];
    this.machine(id).replicasAtDamage = new Set(
      replicas.map((each) => each.stateWithoutLeases.group.id),
    );
    return true;
  }

  /**
   * Shuts a node down gracefully, as on SIGTERM. Returns false if it is not running or is already
   * shutting down.
   */
  close(id: string): boolean {
    const machine = this.machine(id);
    const { node, proc } = machine;
    if (node === undefined || proc === undefined || proc.hasExited || machine.isClosing)
      return false;
    machine.isClosing = true;
    let remainingUs = shutdownLimitUs;
    const checkDeadline = (): void => {
      if (proc.hasExited) return;
      // Time during which the process is paused does not count.
      if (!proc.isPaused) remainingUs -= pollUs;
      if (remainingUs <= 0)
        this.failure ??= `${id} does not shut down in ${shutdownLimitUs / 1e6} s`;
      else this.events.schedule(pollUs, checkDeadline);
    };
    this.events.schedule(pollUs, checkDeadline);
    const onClosed = (): void => {
      if (machine.proc === proc) this.kill(id);
    };
    proc.onExit(() => (machine.isClosing = false));
    // An error during shutdown repeats one that has already been reported.
    for (const service of machine.services) service?.close();
    const onCleanClose = (): void => {
      this.failure ??= leftAfterShutdown(machine, proc, this.network);
      onClosed();
    };
    node.close().then(onCleanClose, onClosed);
    return true;
  }

  /** Kills the process. Its machine stays up and keeps its page cache. */
  kill(id: string): void {
    const machine = this.machine(id);
    machine.proc?.exit(true);
    machine.noteUnsyncedWrites();
  }

  /** Cuts the machine's power. Unsynced data may or may not survive. */
  powerOff(id: string, survives = (): boolean => this.#random.chance(0.5)): void {
    const machine = this.machine(id);
    for (const proc of [machine.proc, ...machine.duplicateProcesses]) proc?.exit(false);
    this.network.poweredOffHosts.add(id);
    this.failure ??= checkDurabilityClaims(machine);
    machine.noteUnsyncedWrites();
    machine.disk = machine.disk.afterCrash(survives);
    machine.itemEngine.losePower(this.#random);
  }

  /** Starts the control planes. */
  startControlPlanes(): void {
    for (const { failedMs } of this.times.healers) this.#startControlPlane(failedMs);
  }

  /** A control plane persists nothing, so it forgets its probations and its attempts. */
  restartControlPlanes(): void {
    const earlier = this.controls.splice(0);
    for (const { proc } of earlier) proc.exit(true);
    this.startControlPlanes();
    for (const [i, control] of this.controls.entries()) {
      control.splits = earlier[i]!.splits;
      if (earlier[i]!.hasStartedPlacement) control.startPlacement();
    }
  }

  #startControlPlane(failedMs: number | undefined): void {
    const proc = this.spawnProcess('control');
    const [wire, pages] = [this.network.wireOf(proc), this.pages];
    const log = (message: string): void => this.log(message);
    const controlOptions = { region: this.config, wire, pages, failedMs, log };
    this.controls.push(new ControlPlane(proc, controlOptions));
  }

  /**
   * Asks a control plane, on behalf of the process `caller`, to reconcile the dedicated groups of
   * tables.
   */
  requestPlacement(caller: SimulatedProcess): void {
    const fetchJson = this.pages.fetcherOf(caller);
    fetchJson(this.config.control, '/placing').catch(() => undefined);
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
    const proc = this.spawnProcess(host);
    const { nodes, groups, region } = config;
    const wire = this.network.wireOf(proc);
    const options = { region, timeoutMs, wire, clock: proc.clock };
    return { client: new Client(nodes, groups.length, options), proc, timeoutMs };
  }

  /** Terminates all processes, and restores the real source of randomness. */
  dispose(): void {
    for (const proc of this.#processes) proc.exit(false);
    this.#restoreRandomness();
  }
}
