/** One machine of a simulated region: its clocks, its disk, and the process that runs on it. */
import { nodeHealth } from '../../src/services/node/status/nodeHealth.ts';
import type { HealthContext } from '../../src/services/node/status/nodeHealth.ts';
import type { StorageNode } from '../../src/services/node/storageNode.ts';
import type { RegionConfig } from '../../src/services/region/regionConfig.ts';
import type { Replica } from '../../src/services/replica/replica.ts';
import type { Log, LogEntry } from '../../src/storage/log/log.ts';
import { isScratchFile } from '../../src/storage/scratchFiles.ts';
import { SimulatedDisk } from './disk.ts';
import type { DiskState } from './processDisk.ts';
import type { MachineClocks, SimulatedProcess } from './simulatedProcess.ts';
import { SimulatedItemEngine } from './itemEngine.ts';

/** A node's persistent data: its log files and its item store. */
export interface NodeData {
  readonly disk: SimulatedDisk;
  readonly itemEngine: SimulatedItemEngine;
}

export class Machine {
  readonly id: string;
  readonly clocks: MachineClocks;
  /** A rate of the clocks that is within the region's drift. */
  readonly initialRate: number;
  readonly state: DiskState;
  disk = new SimulatedDisk();
  itemEngine = new SimulatedItemEngine();
  /**
   * The config that the machine's next process reads. Undefined means the region's initial config.
   */
  config: RegionConfig | undefined;
  proc: SimulatedProcess | undefined;
  node: StorageNode | undefined;
  /** What the process runs beside its node, and closes before it. */
  services: readonly ({ close(): void } | undefined)[] = [];
  /** The number of periodic timers that the process had once its node had started. */
  initialTimerCount = 0;
  /** The log that the current process has open. */
  log: Log | undefined;
  /** Called when a process has opened the log, with the records that it has read. */
  onLogRecovered: (records: readonly LogEntry[]) => void = () => undefined;
  /** What the health check needs to know about the rest of the region. */
  healthContext: HealthContext | undefined;
  /** The disk has lost durable data or is going to, so the node may refuse to start. */
  isDiskDamaged = false;
  /** The damage may include the log. Damage to the items alone excuses no invariant of a replica. */
  isLogDamaged = false;
  /** The names of the replicas that were on the disk when it was last damaged. */
  replicasAtDamage: ReadonlySet<string> = new Set();
  /** A process has ended during a write to the log, at some time in the run. */
  mayHaveTornLog = false;
  /** A fault has removed synced items, at some time in the run. */
  hasLostItems = false;
  /**
   * The log positions of injected damage. It stays in the log long after the replicas have been
   * rebuilt.
   */
  readonly damagedPositions = new Set<number>();
  /**
   * The log positions at which a torn tail was found. The groups may have recovered from it since.
   */
  readonly tornTails = new Set<number>();
  /**
   * Other processes that were started on this node's folder. `lastDuplicateExitUs` is when the last of them
   * exited, and the folder may have been locked until then.
   */
  readonly duplicateProcesses = new Set<SimulatedProcess>();
  lastDuplicateExitUs = 0;
  /** A bit has flipped in memory, so the process is allowed to crash. */
  hasFlippedBit = false;
  /** The groups that the node has reported as damaged. */
  readonly damagedGroups = new Set<number>();
  /** The node has started successfully before. Until then, every start is marked as a fresh one. */
  hasStarted = false;
  /** Like the last release, the node sends no version in its handshakes. */
  isLastRelease = false;
  /** While this is set, attempts to start the node are ignored. */
  isKeptDown = false;
  /** The same for a brief fault, whose end must not end a lasting one. */
  isAway = false;
  /** The process is shutting down gracefully. */
  isClosing = false;
  /**
   * False during and just after a suspension, when the node's view of its leases cannot be trusted.
   */
  isTrusted = true;
  /** The disk has been replaced by an empty one, at some time in the run. */
  wasWiped = false;
  /** A fault has set or stopped one of the clocks, at some time in the run. */
  haveClocksJumped = false;
  /** The disk is silently losing writes, which will show only at the next start. */
  isSilentlyLosingWrites = false;
  /** The disk may once have gone back to an earlier, valid state, which no checksum reveals. */
  mayHaveRolledBack = false;

  constructor(id: string, rate: number, state: DiskState) {
    this.id = id;
    this.clocks = { rate, monotonicLagUs: 0, wallOffsetUs: 0 };
    this.initialRate = rate;
    this.state = state;
  }

  get isRunning(): boolean {
    return this.proc !== undefined && !this.proc.hasExited;
  }

  /** Includes a replica that is in doubt (it may have lost durable state, and so does not vote). */
  replica(group: number): Replica | undefined {
    return this.node?.replicas.get(group) ?? this.node?.hosting?.doubts.replicaOf(group);
  }

  /** Whether the health check tells an operator that it is safe to stop or wipe the next node. */
  get ready(): boolean {
    const { node, healthContext } = this;
    if (!this.isRunning || this.proc!.isPaused || node === undefined || healthContext === undefined)
      return false;
    const { ready, notes } = nodeHealth(node, healthContext);
    return ready && notes.length === 0;
  }

  /** Call when the process ends abruptly. */
  noteUnsyncedWrites(): void {
    this.mayHaveTornLog ||=
      this.state.failsSync === 'failed' ||
      [...this.disk.files].some(
        ([name, { pending }]) => pending.length > 0 && !isScratchFile(name),
      );
  }

  /** Changes the rates of both clocks without making them jump. */
  setClockRates(nowUs: number, rates: { readonly rate: number; readonly wallRate: number }): void {
    const { clocks } = this;
    clocks.monotonicLagUs += nowUs * (rates.rate - clocks.rate);
    clocks.wallOffsetUs -= nowUs * (rates.wallRate - (clocks.wallRate ?? clocks.rate));
    Object.assign(clocks, rates);
  }

  /** Copies the node's data as the file system currently shows it. */
  copy(): NodeData {
    return { disk: this.disk.copy(), itemEngine: this.itemEngine.copy() };
  }

  restoreData({ disk, itemEngine }: NodeData): void {
    this.disk = disk;
    this.itemEngine = itemEngine;
    this.hasStarted = true;
    this.mayHaveRolledBack = true;
  }

  /** Replaces the item store with an empty one, as a node does that finds it damaged at startup. */
  setItemsAside(): void {
    this.hasLostItems = true;
    this.itemEngine = new SimulatedItemEngine();
  }

  /** Replaces the disk with an empty one. */
  wipe(): void {
    this.wasWiped = true;
    this.disk = new SimulatedDisk();
    this.itemEngine = new SimulatedItemEngine();
    this.damagedPositions.clear();
  }
}
