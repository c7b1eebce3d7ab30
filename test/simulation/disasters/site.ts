/** A simulated region with its endpoints. A restore replaces the whole site. */
import type { ArchiveMarker } from '../../../src/services/control/archive/archiveMarker.ts';
import { nodeHealth } from '../../../src/services/node/status/nodeHealth.ts';
import { Endpoints } from '../endpoints.ts';
import type { EventQueue } from '../events.ts';
import { clientHosts } from '../faults.ts';
import type { SimulatedProcess } from '../simulatedProcess.ts';
import { SeededRandom } from '../seededRandom.ts';
import { SimulatedRegion } from '../simulatedRegion.ts';
import type { RegionTimes } from '../simulatedRegion.ts';

export interface SiteOptions {
  readonly seed: number;
  readonly times: RegionTimes;
  readonly events: EventQueue;
  /** Whether each table gets Paxos groups of its own. */
  readonly hasDedicatedGroups: boolean;
}

export class Site {
  readonly options: SiteOptions;
  readonly region: SimulatedRegion;
  readonly endpoints: Endpoints;
  /** The process in which the operator's commands run. */
  readonly operator: SimulatedProcess;
  readonly #destroyed = new Set<string>();
  #marker: ArchiveMarker | undefined;

  constructor(options: SiteOptions) {
    const { seed, times, events, hasDedicatedGroups } = options;
    this.options = options;
    this.region = new SimulatedRegion(seed, times, false, events);
    const random = new SeededRandom(seed, 7);
    const hosts = clientHosts.slice(-2);
    this.endpoints = new Endpoints({ region: this.region, random, hosts, hasDedicatedGroups });
    this.operator = this.region.spawnProcess('control');
  }

  get nowMs(): number {
    return this.operator.wallMs();
  }

  get archivedThroughMs(): number {
    return this.#marker?.throughMs ?? 0;
  }

  /** Describes a node that is not ready, or is undefined if all are. */
  get readinessProblem(): string | undefined {
    const machine = [...this.region.machines.values()].find(({ ready }) => !ready);
    if (machine === undefined) return undefined;
    const { id, node, healthContext } = machine;
    const health = node && healthContext && nodeHealth(node, healthContext);
    return `a node is not ready: ${id}: ${JSON.stringify(health ?? 'it is not running')}`;
  }

  get failure(): string | undefined {
    return this.region.failure ?? this.endpoints.failure;
  }

  start(): void {
    this.region.startAll();
    this.region.startControlPlanes();
    this.endpoints.start();
    const control = this.region.controls[0]!;
    this.#marker = control.startPublishingCheckpoints(this.region.objects.storeOf(control.proc));
  }

  /** The nodes stay down until `startNodes`. */
  stopNodes(ids: readonly string[]): void {
    for (const id of ids) {
      this.region.machine(id).isKeptDown = true;
      this.region.powerOff(id);
    }
  }

  startNodes(ids: readonly string[]): void {
    for (const id of ids) {
      this.region.machine(id).isKeptDown = false;
      this.region.start(id);
    }
  }

  /**
   * Stops every process except the operator's. Returns a function that restarts them on their old
   * disks.
   */
  blackOut(): () => void {
    const { region, endpoints } = this;
    this.stopNodes(region.hosts);
    for (const endpoint of endpoints.all) endpoint.kill();
    for (const { proc } of region.controls) proc.pause();
    return () => {
      this.startNodes(region.hosts.filter((id) => !this.#destroyed.has(id)));
      for (const endpoint of endpoints.all) endpoint.start();
      for (const { proc } of region.controls) proc.resume();
    };
  }

  /** Destroys the machines and their disks. Returns a function that starts empty replacements. */
  destroy(ids: readonly string[]): () => void {
    this.region.log(`${ids.join(', ')}: destroyed`);
    this.stopNodes(ids);
    for (const id of ids) {
      this.#destroyed.add(id);
      this.region.machine(id).wipe();
    }
    return () => {
      this.region.log(`${ids.join(', ')}: replaced by empty machines`);
      for (const id of ids) this.#destroyed.delete(id);
      this.startNodes(ids);
    };
  }
}
