/** Splits a partition of a running region on request, without involving the control plane's process. */
import { realClock } from '../../world/clock.ts';
import type { KeyRing } from '../../world/keys.ts';
import { securedWire } from '../../world/wire.ts';
import { nodeStatuses, withoutLeft } from '../node/status/nodeStatus.ts';
import { BadConfig } from '../region/regionConfig.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { connect, isUnanswered } from '../requests/client.ts';
import { ItemClient } from '../requests/itemClient.ts';
import { NodeAsks } from './nodeAsks.ts';
import { Splitter, SplitRefused } from './splitter.ts';
import type { SplitDone } from './splitter.ts';

/**
 * With two storage nodes down, most groups have no leader, so requests use this shorter timeout.
 */
const hopelessMs = 2_000;

/**
 * Converts an error to one that the operator can act on. `down` lists the storage nodes that do not
 * respond.
 */
function explained(error: unknown, down: readonly string[]): unknown {
  if (error instanceof SplitRefused) return new BadConfig(error.message, { cause: error });
  if (!isUnanswered(error) || down.length === 0) return error;
  const why = `a required group has no leader while these nodes are down: ${down.join(', ')}`;
  return new Error(`${why}. Start them; a split in progress will then resume.`, { cause: error });
}

/** `at` defaults to the middle of the largest partition. Throws BadConfig if the split is refused. */
export async function splitTable(
  { region, keys }: { readonly region: RegionConfig; readonly keys: KeyRing | undefined },
  table: string,
  at: string | undefined,
): Promise<SplitDone> {
  const to = { region, wire: securedWire(keys), clock: realClock };
  const groups = region.groups.length;
  const statuses = async () => withoutLeft(region, await nodeStatuses(region, keys));
  const seen = await statuses();
  const down = region.nodes
    .filter(({ role, leaving }) => role !== 'log' && leaving !== true)
    .flatMap(({ id }) => (seen.some((status) => status?.node === id) ? [] : id));
  const patience = down.length > 1 && { timeoutMs: hopelessMs };
  const client = connect(region.nodes, groups, { ...to, ...patience, region: region.region });
  const nodes = new NodeAsks(to);
  try {
    const items = new ItemClient(client, groups);
    const splitter = new Splitter({ items, nodes, statuses, clock: realClock });
    return await splitter.split(table, at, seen);
  } catch (error) {
    throw explained(error, down);
  } finally {
    client.close();
    nodes.close();
  }
}
