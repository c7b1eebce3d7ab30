/**
 * What `triad recover` does for groups that wait for a member whose disk is lost, in a simulated world.
 * It never has a group go on from fewer than most of its members, so nothing may be lost by it.
 */
import { deedsOf, lostMembers } from '../../src/services/control/lostMembers.ts';
import { NodeAsks } from '../../src/services/control/nodeAsks.ts';
import { nodeStatus, withPlaced } from '../../src/services/node/status/nodeStatus.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

const healthy = { ready: true, reasons: [], notes: [] };

/** Tells whether any group was waiting for one of these nodes. */
export function proceedWithout(
  region: SimulatedRegion,
  isLost: (node: string) => boolean,
): boolean {
  const seen = [...region.machines.values()].map(({ runs, node }) => {
    return runs && node !== undefined ? nodeStatus(node, healthy) : undefined;
  });
  const plans = lostMembers(withPlaced(region.config, seen), seen).filter(({ lost }) =>
    lost.every(isLost),
  );
  if (plans.length === 0) return false;
  const life = region.lifeOn('control');
  const wire = region.network.wireOf(life);
  const nodes = new NodeAsks({ region: region.config, wire, clock: life.clock });
  region.say(`an operator gives up ${JSON.stringify(plans)}`);
  const asked = plans.flatMap(deedsOf).map(({ node, group, op }) => nodes.ask(node, group, op));
  void Promise.all(asked).then(() => nodes.close());
  return true;
}
