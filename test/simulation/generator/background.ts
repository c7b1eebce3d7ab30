/** The background activities of a generated run. None of them is a fault. */
import { defaultSplitBytes } from '../../../src/services/control/splits/autoSplitter.ts';
import type { Replica } from '../../../src/services/replica/replica.ts';
import { configuredGroupsMax } from '../../../src/storage/placement.ts';
import { SimulatedEndpoint } from '../simulatedEndpoint.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import { plainTable } from '../tableBackedKeys.ts';
import type { Background } from './plan.ts';

type Start = (region: SimulatedRegion, isOver: () => boolean) => void;

const TableName = 'temporary';
const retryUs = 200_000;

/** An upgrade is half done. */
const lastRelease: Start = (region) => {
  for (const [index, host] of region.hosts.entries()) {
    region.machine(host).isLastRelease = index % 2 === 0;
    region.network.reset(host);
  }
};

async function churnTables(endpoint: SimulatedEndpoint, isOver: () => boolean): Promise<void> {
  const askUntil = async (operation: string, request: object, end?: string): Promise<void> => {
    while ((await endpoint.ask(operation, request)).error !== end)
      await endpoint.proc.wait(retryUs);
  };
  const Item = { k: { S: 'k' } };
  do {
    await askUntil('CreateTable', plainTable(TableName), 'ResourceInUse');
    await askUntil('PutItem', { TableName, Item });
    await askUntil('DeleteTable', { TableName }, 'ResourceNotFound');
  } while (!isOver());
}

const dedicatedReplicas = ({ machines }: SimulatedRegion): Replica[] =>
  [...machines.values()]
    .flatMap(({ node }) => [...node!.replicas.values()])
    .filter(({ group, hasItems }) => group > configuredGroupsMax && hasItems);

/**
 * A table with groups of its own is created, written and deleted. Its groups need not make progress
 * during an outage, but nothing of them may remain afterwards.
 */
const tableChurn: Start = (region, isOver) => {
  const keptTables = new Set(dedicatedReplicas(region).map(({ calls }) => calls.range?.table));
  region.keptGroups = region.groups;
  const endpoint = new SimulatedEndpoint(region, 'c1', true);
  endpoint.start();
  let isDeleted = false;
  void churnTables(endpoint, isOver).then(() => {
    isDeleted = true;
    region.failure ??= endpoint.failure;
    region.count('tables deleted');
    endpoint.kill();
  });
  region.pendingChecks.push(() => {
    if (!isDeleted) return `the table ${TableName} is never deleted`;
    const remaining = dedicatedReplicas(region).find(
      ({ isLeader, calls }) => isLeader && !keptTables.has(calls.range?.table),
    );
    return remaining && `group ${remaining.group} outlives its table`;
  });
};

/** The control plane measures the size and the load of the groups, as it does to decide on splits. */
const autoSplits: Start = ({ controls }) => void controls[0]!.startSplitting(defaultSplitBytes);

export const backgrounds: Readonly<Record<Background, Start>> = {
  lastRelease,
  tableChurn,
  autoSplits,
};
