/**
 * Request helpers for the tests of global tables, which are replicated between regions. A `Site` is
 * one simulated region with its endpoints.
 */
import { expect } from 'vitest';
import { parseCall } from '../../src/api/global/callCodec.ts';
import type { Call } from '../../src/api/global/calls.ts';
import type { MultiRegionSimulation, Site } from './multiRegion.ts';

type Json = Readonly<Record<string, unknown>>;

export const TableName = 'shared';
export const keyOf = (k: string) => ({ TableName, Key: { k: { S: k } } });
export const itemOf = (k: string, v: string) => ({ TableName, Item: { k: { S: k }, v: { S: v } } });

export const ask = ({ endpoints }: Site, operation: string, request: object): Promise<Json> =>
  endpoints.askUntilDone(operation, request);

export const updatesOf = (kind: string, ...sites: readonly Pick<Site, 'name'>[]): readonly Json[] =>
  sites.map(({ name }) => ({ [kind]: { RegionName: name } }));

export const create = (site: Site, overrides: object = {}): Promise<Json> =>
  ask(site, 'CreateTable', {
    TableName,
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
    ...overrides,
  });

/** Returns the table's description, or undefined if the table does not exist. */
export async function describeSharedTable({ endpoints }: Site): Promise<Json | undefined> {
  const json = await endpoints.askUntilDone(
    'DescribeTable',
    { TableName },
    { alreadyDoneError: 'ResourceNotFound' },
  );
  return json['Table'] as Json | undefined;
}

export async function untilActive(
  simulation: MultiRegionSimulation,
  sites: readonly Site[],
): Promise<void> {
  for (const site of sites)
    await simulation.until(
      async () => (await describeSharedTable(site))?.['TableStatus'] === 'ACTIVE',
    );
}

export async function replicate(
  simulation: MultiRegionSimulation,
  from: Site,
  to: readonly Site[],
  overrides: object = {},
): Promise<void> {
  await ask(from, 'UpdateTable', {
    TableName,
    ReplicaUpdates: updatesOf('Create', ...to),
    ...overrides,
  });
  await untilActive(simulation, [from, ...to]);
}

/** Scans the table, and returns the value of each item by its key. */
export async function itemsOf(
  site: Site,
  overrides: object = {},
): Promise<Readonly<Record<string, string>>> {
  type Item = Record<'k' | 'v', { readonly S: string }>;
  const items: Item[] = [];
  let ExclusiveStartKey: unknown;
  do {
    const page = await ask(site, 'Scan', {
      TableName,
      ConsistentRead: true,
      ExclusiveStartKey,
      ...overrides,
    });
    items.push(...(page['Items'] as Item[]));
    ExclusiveStartKey = page['LastEvaluatedKey'];
  } while (ExclusiveStartKey !== undefined);
  return Object.fromEntries(items.map(({ k, v }) => [k.S, v.S]));
}

/**
 * Waits until the endpoints of all regions have found equal checksums since this call, and returns
 * the items.
 */
export async function untilEqual(
  simulation: MultiRegionSimulation,
  sites: readonly Site[],
): Promise<Readonly<Record<string, string>>> {
  const isEqual = ({ context }: Site['endpoints']['all'][number], sinceMs: number): boolean => {
    const links = [...context.regions.links.values()];
    const matchingLinks = links.filter(({ lastComparison: comparison }) => {
      return (
        comparison && comparison.atMs > sinceMs && comparison.checksum === comparison.otherChecksum
      );
    });
    return matchingLinks.length >= sites.length - 1;
  };
  const startTimes = sites
    .flatMap(({ endpoints }) => endpoints.all)
    .map((each) => [each, each.context.nowMs()] as const);
  await simulation.until(() =>
    startTimes.every(([endpoint, sinceMs]) => isEqual(endpoint, sinceMs)),
  );
  const [first, ...others] = await Promise.all(sites.map((site) => itemsOf(site)));
  for (const other of others) expect(other).toEqual(first);
  return first!;
}

/** Sends a request that is expected to fail, and returns the error's name and message. */
export async function requestError(
  { endpoints }: Site,
  operation: string,
  request: object,
): Promise<string> {
  const { error, json } = await endpoints.ask(operation, request);
  return `${error}: ${String(json['message'])}`;
}

/** Repeats `work` in the background until the returned function is called. */
export function repeatInBackground(
  simulation: MultiRegionSimulation,
  pauseSeconds: number,
  work: (i: number) => Promise<unknown>,
): () => Promise<void> {
  let isStopped = false;
  const run = async (): Promise<void> => {
    for (let i = 0; !isStopped; i += 1) await work(i).then(() => simulation.seconds(pauseSeconds));
  };
  const loop = run();
  return () => {
    isStopped = true;
    return loop;
  };
}

/**
 * Cuts off `site` once `count` cross-region calls of this kind have been executed. The response to
 * the last of them is lost.
 */
export function cutOffAfterCalls(
  simulation: MultiRegionSimulation,
  site: Site,
  kind: Call['kind'],
  count = 1,
): void {
  let remaining = count;
  simulation.beforeResponse = (text) => {
    if (parseCall(text).kind === kind && (remaining -= 1) === 0) simulation.cutOff(site);
  };
}
