/** Splits a partition of a running region on request, without involving the control plane's process. */
import { realClock } from '../../../platform/clock.ts';
import type { KeyRing } from '../../../platform/keys.ts';
import { securedWire } from '../../../platform/wire.ts';
import { fetchNodeStatuses, withoutDepartedNodes } from '../../node/status/nodeStatus.ts';
import { BadConfig } from '../../region/regionConfig.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import { connect, isUnanswered } from '../../requests/client.ts';
import { ItemClient } from '../../requests/itemClient.ts';
import { NodeControlClient } from '../nodeControlClient.ts';
import { Splitter, SplitRefused } from './splitter.ts';
import type { SplitResult } from './splitter.ts';

/**
 * With two storage nodes down, most groups have no leader, so requests use this shorter timeout.
 */
const degradedTimeoutMs = 2_000;

/**
 * Converts an error to one that the operator can act on. The second argument lists the storage
 * nodes that do not respond.
 */
function explainError(error: unknown, downNodes: readonly string[]): unknown {
  if (error instanceof SplitRefused) return new BadConfig(error.message, { cause: error });
  if (!isUnanswered(error) || downNodes.length === 0) return error;
  const why = `a required group has no leader while these nodes are down: ${downNodes.join(', ')}`;
  return new Error(`${why}. Start them; a split in progress will then resume.`, { cause: error });
}

/**
 * Splits a table at the key hash `at`, which defaults to the middle of the largest partition.
 * Throws BadConfig if the split is refused.
 */
export async function splitTable(
  { region, keys }: { readonly region: RegionConfig; readonly keys: KeyRing | undefined },
  table: string,
  at: string | undefined,
): Promise<SplitResult> {
  const connection = { region, wire: securedWire(keys), clock: realClock };
  const groups = region.groups.length;
  const fetchStatuses = async () =>
    withoutDepartedNodes(region, await fetchNodeStatuses(region, keys));
  const initialStatuses = await fetchStatuses();
  const downNodes = region.nodes
    .filter(({ role, leaving }) => role !== 'log' && leaving !== true)
    .flatMap(({ id }) => (initialStatuses.some((status) => status?.node === id) ? [] : id));
  const timeoutOption = downNodes.length > 1 && { timeoutMs: degradedTimeoutMs };
  const client = connect(region.nodes, groups, {
    ...connection,
    ...timeoutOption,
    region: region.region,
  });
  const nodes = new NodeControlClient(connection);
  try {
    const items = new ItemClient(client, groups);
    const splitter = new Splitter({ items, nodes, statuses: fetchStatuses, clock: realClock });
    return await splitter.split(table, at, initialStatuses);
  } catch (error) {
    throw explainError(error, downNodes);
  } finally {
    client.close();
    nodes.close();
  }
}
