/**
 * Logs the state of every node and replica of a simulated region, to help diagnose a failing seed.
 */
import type { Machine } from './machine.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

function modeOf({ runs, life, node }: Machine): string {
  if (!runs) return 'off';
  if (life!.stopped) return 'stopped';
  return node?.mode ?? 'starting';
}

export function sayStates(region: SimulatedRegion): void {
  for (const machine of region.machines.values()) {
    const { id, runs, node } = machine;
    region.say(`${id} is ${modeOf(machine)}`);
    if (!runs) continue;
    const doubtful = region.groups.filter((group) => node?.hosting?.doubts.replicaOf(group));
    region.say(`  in doubt: ${doubtful.join()}`);
    for (const [group, { state, serving }] of node?.replicas ?? []) {
      const { phase, ballot, promised, logBallot, log, commit, acked, epoch } = state;
      const about = { phase, serving, epoch, ballot, promised, logBallot, commit, acked };
      region.say(`  group ${group}: ${log.base} to ${log.length} ${JSON.stringify(about)}`);
    }
  }
}
