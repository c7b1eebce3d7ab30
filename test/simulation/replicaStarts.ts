/**
 * Tells the oracles when a replica starts, and with which settings. The simulator sees a node only
 * once all of it has started, so this module wraps the methods that register a new replica.
 */
import { DoubtTracker } from '../../src/services/node/hosting/doubtTracker.ts';
import { Replicas } from '../../src/services/node/hosting/replicas.ts';
import type { RegionConfig } from '../../src/services/region/regionConfig.ts';
import { nodeOf } from '../../src/services/region/replicaNames.ts';
import type { Replica } from '../../src/services/replica/replica.ts';
import { EventQueue } from './events.ts';
import type { Machine } from './machine.ts';
import type { SimulatedProcess } from './simulatedProcess.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

/** What the simulator knows of the process that runs a replica. */
export interface Host extends Pick<RegionConfig, 'leaseMs' | 'driftMs'> {
  readonly machine: Machine;
  readonly proc: SimulatedProcess;
}

const hosts = new WeakMap<SimulatedProcess, Host>();

/** The current or last process of the node that the replica is named after. */
export function hostOf(region: SimulatedRegion, replicaId: string): Host {
  const machine = region.machine(nodeOf(undefined, replicaId));
  const proc = machine.proc!;
  const { leaseMs, driftMs } = machine.config ?? region.config;
  if (!hosts.has(proc)) hosts.set(proc, { machine, proc, leaseMs, driftMs });
  return hosts.get(proc)!;
}

const listeners = new WeakMap<EventQueue, ((replica: Replica) => void)[]>();
/** A replica that leaves doubt is registered a second time. */
const started = new WeakSet<Replica>();

function announce(replica: Replica): void {
  if (started.has(replica) || EventQueue.running === undefined) return;
  started.add(replica);
  for (const listener of listeners.get(EventQueue.running) ?? []) listener(replica);
}

const { set } = Replicas.prototype;
Replicas.prototype.set = function (this: Replicas, group, replica) {
  announce(replica);
  return set.call(this, group, replica);
};

const { add } = DoubtTracker.prototype;
DoubtTracker.prototype.add = function (this: DoubtTracker, group, replica) {
  announce(replica);
  add.call(this, group, replica);
};

/** The region must not share its event queue with another. */
export function onReplicaStarted(
  region: SimulatedRegion,
  listener: (replica: Replica, host: Host) => void,
): void {
  listeners.set(region.events, [
    ...(listeners.get(region.events) ?? []),
    (replica) => listener(replica, hostOf(region, replica.stateWithoutLeases.group.id)),
  ]);
}
