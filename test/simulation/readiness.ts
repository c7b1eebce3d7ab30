/**
 * Checks that, after the faults have ended, all nodes repair the damage that they have detected and
 * report that they are ready.
 */
import { nodeHealth } from '../../src/services/node/status/nodeHealth.ts';
import type { Until } from './events.ts';
import type { Machine } from './machine.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

export const readyUs = 30_000_000;
/** Readiness is polled, because no event announces it. */
const lookUs = 250_000;
const none = { reasons: ['it does not run'], notes: [] };

/** Waits for all nodes to become ready. Returns the reason if one does not. */
export async function whyUnready(
  region: SimulatedRegion,
  until: Until,
): Promise<string | undefined> {
  const unready = (): Machine[] => [...region.machines.values()].filter(({ ready }) => !ready);
  const wait = async (): Promise<void> => {
    for (let leftUs = readyUs; leftUs > 0 && unready().length > 0; leftUs -= lookUs)
      await until(lookUs);
  };
  await wait();
  for (const { id, harmed, node } of unready()) {
    if (!harmed || (node?.damagedGroups.length ?? 0) > 0) continue;
    // A node cannot repair data loss that it has not detected, so an operator must wipe its disk.
    region.replaceDisk(id);
    await wait();
  }
  const [one] = unready();
  if (one === undefined) return undefined;
  const { reasons, notes } = one.node && one.around ? nodeHealth(one.node, one.around) : none;
  return `not ready in ${readyUs / 1e6} s: ${one.id}: ${[...reasons, ...notes].join('; ')}`;
}
