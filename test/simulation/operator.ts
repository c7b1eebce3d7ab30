/** The operator's command `triad recover`, for simulated regions. */
import { deedsOf, lostMembers } from '../../src/services/control/lostMembers.ts';
import { NodeAsks } from '../../src/services/control/nodeAsks.ts';
import * as recovery from '../../src/services/control/recover.ts';
import { toRecover } from '../../src/services/control/toRecover.ts';
import { nodeStatus, nodeStatuses, withPlaced } from '../../src/services/node/status/nodeStatus.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

const healthy = { ready: true, reasons: [], notes: [] };

/**
 * Unblocks groups that are in doubt and wait for a member whose disk is lost. They keep a majority,
 * so no write may be lost. Returns whether any group was waiting for such a node.
 */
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

/**
 * Does the whole of `triad recover --lost`, which may lose writes. Returns the outcome for each
 * group that needed recovery. Like the command, it does nothing and returns only a refusal if a
 * group has lost a node that is not listed.
 */
export async function forceRecovery(
  region: SimulatedRegion,
  lost: readonly string[],
): Promise<readonly recovery.Recovered[]> {
  const life = region.lifeOn('control');
  const fetchPage = region.pages.fetcherOf(life);
  const world = { wire: region.network.wireOf(life), clock: life.clock, fetchPage };
  const seen = await nodeStatuses(region.config, undefined, fetchPage);
  const { plans, waiting, stuck } = toRecover(region.config, seen);
  for (const { group, lost: needed } of [...plans, ...waiting]) {
    const unnamed = needed.find((node) => !lost.includes(node));
    if (unnamed !== undefined) return [{ group, why: `--lost must also name ${unnamed}` }];
  }
  region.say(`an operator forces recovery without ${lost.join(', ')}`);
  const config = withPlaced(region.config, seen);
  return [
    ...(await recovery.recover(config, plans, world)),
    ...(await recovery.proceedWithout(config, waiting, world)),
    ...stuck,
  ];
}
