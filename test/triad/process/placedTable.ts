/**
 * Creates a table that has replication groups of its own, which can split, in a region of real
 * processes. Its `client` lets a workload write and read the table's items as plain keys and
 * values.
 */
import { encodeMultiWrite } from '../../../src/item/change.ts';
import { Tables } from '../../../src/api/table/tables.ts';
import { NodeControlClient } from '../../../src/services/control/nodeControlClient.ts';
import { Splitter } from '../../../src/services/control/splits/splitter.ts';
import { TableGroups } from '../../../src/services/metadata/tableGroups.ts';
import { fetchNodeStatuses } from '../../../src/services/node/status/nodeStatus.ts';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import type { Client } from '../../../src/services/requests/client.ts';
import { ItemClient } from '../../../src/services/requests/itemClient.ts';
import { partitionPrefix } from '../../../src/services/requests/keyLayout.ts';
import { realClock, wallMs } from '../../../src/platform/clock.ts';
import { securedWire } from '../../../src/platform/wire.ts';
import type { ProcessRegion } from './processRegion.ts';
import type { WorkloadOptions } from './workload.ts';

const id = '0123456789abcdef';

export interface PlacedTable {
  readonly client: WorkloadOptions['client'];
  readonly splitter: Splitter;
  readonly items: ItemClient;
  close(): void;
}

/** Creates a table called `name`, which starts with one group. */
export function createPlacedTable(
  { client, dev }: ProcessRegion,
  name: string,
): Promise<PlacedTable> {
  const partition = { name: 'k', type: 'S' } as const;
  const metadata = { status: 'ACTIVE', createdMs: 0, isProtected: false } as const;
  return openPlacedTable(client, dev.region, name, (tables) =>
    tables.create({ ...metadata, name, id, partition }),
  );
}

/** Opens a table that `createPlacedTable` created earlier, or that `create` creates now. */
export async function openPlacedTable(
  client: Client,
  region: RegionConfig,
  name: string,
  create?: (tables: Tables) => Promise<unknown>,
): Promise<PlacedTable> {
  const items = new ItemClient(client, region.groups.length);
  // Fetching this page makes the control plane create new groups at once.
  const wake = (): void => void fetchPage(region.control, '/placing').catch(() => undefined);
  const groups = new TableGroups(items, { onDemandGroupCount: 1, wake });
  const tables = new Tables({ items, clock: realClock, nowMs: wallMs, groups });
  await create?.(tables);
  await tables.get(name);
  const nodes = new NodeControlClient({ region, wire: securedWire(undefined), clock: realClock });
  const statuses = () => fetchNodeStatuses(region, undefined);
  const splitter = new Splitter({ items, nodes, statuses, clock: realClock });
  const write = async (key: string, value: string | null, expected?: string | null) => {
    const change = encodeMultiWrite({
      value,
      also: [],
      ...(expected !== undefined && { expected }),
    });
    return (await items.change(partitionPrefix(id, key), change)).isDone;
  };
  return {
    items,
    splitter,
    close: () => nodes.close(),
    client: {
      get: (key) => items.get(partitionPrefix(id, key), /* eventual */ false),
      eventualGet: (key) => items.get(partitionPrefix(id, key), /* eventual */ true),
      put: async (key, value) => void (await write(key, String(value))),
      putIf: (key, value, expected) =>
        write(
          key,
          value === null ? null : String(value),
          expected === null ? null : String(expected),
        ),
    },
  };
}
