/**
 * Logs the state of every node and replica of a simulated region, to help diagnose a failing seed.
 * A replica is "in doubt" if it may have lost durable state, and so does not vote.
 */
import type { Machine } from './machine.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

function modeOf({ isRunning, proc, node }: Machine): string {
  if (!isRunning) return 'off';
  if (proc!.isPaused) return 'stopped';
  return node?.mode ?? 'starting';
}

export function logStates(region: SimulatedRegion): void {
  for (const machine of region.machines.values()) {
    const { id, isRunning, node } = machine;
    region.log(`${id} is ${modeOf(machine)}`);
    if (!isRunning) continue;
    const groupsInDoubt = region.groups.filter((group) => node?.hosting?.doubts.replicaOf(group));
    region.log(`  in doubt: ${groupsInDoubt.join()}`);
    for (const [group, { state, serving }] of node?.replicas ?? []) {
      const { phase, ballot, promised, logBallot, log, commit, acked, epoch } = state;
      const details = { phase, serving, epoch, ballot, promised, logBallot, commit, acked };
      region.log(`  group ${group}: ${log.base} to ${log.length} ${JSON.stringify(details)}`);
    }
  }
}
