/**
 * Logs the state of every node and replica of a simulated region, to help diagnose a failing seed.
 */
import type { Machine } from './machine.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

function modeOf({ isRunning: runs, proc, node }: Machine): string {
  if (!runs) return 'off';
  if (proc!.isPaused) return 'stopped';
  return node?.mode ?? 'starting';
}

export function logStates(region: SimulatedRegion): void {
  for (const machine of region.machines.values()) {
    const { id, isRunning: runs, node } = machine;
    region.log(`${id} is ${modeOf(machine)}`);
    if (!runs) continue;
    const groupsInDoubt = region.groups.filter((group) => node?.hosting?.doubts.replicaOf(group));
    region.log(`  in doubt: ${groupsInDoubt.join()}`);
    for (const [group, { state, serving }] of node?.replicas ?? []) {
      const { phase, ballot, promised, logBallot, log, commit, acked, epoch } = state;
      const details = { phase, serving, epoch, ballot, promised, logBallot, commit, acked };
      region.log(`  group ${group}: ${log.base} to ${log.length} ${JSON.stringify(details)}`);
    }
  }
}
