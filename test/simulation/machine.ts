/** One machine of a simulated region: its clocks, its disk, and the process that runs on it. */
import { nodeHealth } from '../../src/services/node/status/nodeHealth.ts';
import type { Around } from '../../src/services/node/status/nodeHealth.ts';
import type { StorageNode } from '../../src/services/node/storageNode.ts';
import type { RegionConfig } from '../../src/services/region/regionConfig.ts';
import type { Replica } from '../../src/services/replica/replica.ts';
import type { Log } from '../../src/storage/log/log.ts';
import { SimulatedDisk } from './disk.ts';
import type { DiskState } from './processDisk.ts';
import type { MachineClocks, ProcessLife } from './processLife.ts';
import { Tables } from './tables.ts';

/** All that a node keeps. */
export interface Folder {
  readonly disk: SimulatedDisk;
  readonly tables: Tables;
}

export class Machine {
  readonly id: string;
  readonly clocks: MachineClocks;
  readonly state: DiskState;
  disk = new SimulatedDisk();
  tables = new Tables();
  /** What its next process reads; undefined: what the region began with. */
  config: RegionConfig | undefined;
  life: ProcessLife | undefined;
  node: StorageNode | undefined;
  /** As its process has it open. */
  log: Log | undefined;
  around: Around | undefined;
  /** Its disk has lost something that was durable, or will have: it may refuse to start. */
  harmed = false;
  /** Where its log was harmed: that stays there when the replicas have long been built anew. */
  readonly scars = new Set<number>();
  /** Where its log was found torn. Groups may have recovered from that since. */
  readonly tornTails = new Set<number>();
  /** Other processes on its folder, and when the last of them ended: until then that was in use. */
  readonly intruders = new Set<ProcessLife>();
  takenUs = 0;
  /** Of its memory a bit has flipped: its process may not go on. */
  isFlipped = false;
  /** Groups of which its node has said that they are damaged. */
  readonly damaged = new Set<number>();
  /** Its node was up once: until then each start is the first, and says so. */
  hasBegun = false;
  /** Nobody starts it. */
  isAway = false;
  /** Its process is about to end by itself. */
  closing = false;
  /** It is not suspended, nor was it just now. */
  isTrusted = true;
  /** It goes on losing, and nobody knows yet. */
  harmsLater = false;

  constructor(id: string, rate: number, state: DiskState) {
    this.id = id;
    this.clocks = { rate, stoodStillUs: 0, setUs: 0 };
    this.state = state;
  }

  get runs(): boolean {
    return this.life !== undefined && !this.life.ended;
  }

  /** Includes a replica in doubt, which holds what was durable like any other. */
  replica(group: number): Replica | undefined {
    return this.node?.replicas.get(group) ?? this.node?.hosting?.doubts.replicaOf(group);
  }

  /** As an operator is told: the next node may be stopped, or wiped. */
  get ready(): boolean {
    const { node, around } = this;
    if (!this.runs || this.life!.stopped || node === undefined || around === undefined)
      return false;
    const { ready, notes } = nodeHealth(node, around);
    return ready && notes.length === 0;
  }

  /** Its clocks go on from where they stand, each at another pace. */
  pace(nowUs: number, to: { readonly rate: number; readonly wallRate: number }): void {
    const { clocks } = this;
    clocks.stoodStillUs += nowUs * (to.rate - clocks.rate);
    clocks.setUs -= nowUs * (to.wallRate - (clocks.wallRate ?? clocks.rate));
    Object.assign(clocks, to);
  }

  /** As its file system shows it now. */
  copy(): Folder {
    return { disk: this.disk.copy(), tables: this.tables.copy() };
  }

  putBack({ disk, tables }: Folder): void {
    this.disk = disk;
    this.tables = tables;
    this.hasBegun = true;
  }

  /** A disk with nothing on it takes the place of this one. */
  wipe(): void {
    this.disk = new SimulatedDisk();
    this.tables = new Tables();
    this.scars.clear();
  }
}
