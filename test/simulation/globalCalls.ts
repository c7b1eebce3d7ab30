/** What the tests of global tables ask of a region. */
import { expect } from 'vitest';
import type { Call } from '../../src/api/global/calls.ts';
import type { SeveralRegions, Site } from './severalRegions.ts';

type Json = Readonly<Record<string, unknown>>;

export const TableName = 'shared';
export const keyOf = (k: string) => ({ TableName, Key: { k: { S: k } } });
export const itemOf = (k: string, v: string) => ({ TableName, Item: { k: { S: k }, v: { S: v } } });

export const ask = ({ endpoints }: Site, operation: string, request: object): Promise<Json> =>
  endpoints.insist(operation, request);

export const updatesOf = (kind: string, ...sites: readonly Pick<Site, 'name'>[]): readonly Json[] =>
  sites.map(({ name }) => ({ [kind]: { RegionName: name } }));

export const create = (site: Site, more: object = {}): Promise<Json> =>
  ask(site, 'CreateTable', {
    TableName,
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
    ...more,
  });

/** Undefined: there is none. */
export async function described({ endpoints }: Site): Promise<Json | undefined> {
  const json = await endpoints.insist(
    'DescribeTable',
    { TableName },
    { already: 'ResourceNotFound' },
  );
  return json['Table'] as Json | undefined;
}

export async function untilActive(world: SeveralRegions, sites: readonly Site[]): Promise<void> {
  for (const site of sites)
    await world.until(async () => (await described(site))?.['TableStatus'] === 'ACTIVE');
}

export async function replicate(
  world: SeveralRegions,
  from: Site,
  to: readonly Site[],
  more: object = {},
): Promise<void> {
  await ask(from, 'UpdateTable', {
    TableName,
    ReplicaUpdates: updatesOf('Create', ...to),
    ...more,
  });
  await untilActive(world, [from, ...to]);
}

/** By their keys. */
export async function itemsOf(
  site: Site,
  more: object = {},
): Promise<Readonly<Record<string, string>>> {
  type Item = Record<'k' | 'v', { readonly S: string }>;
  const items: Item[] = [];
  let ExclusiveStartKey: unknown;
  do {
    const page = await ask(site, 'Scan', {
      TableName,
      ConsistentRead: true,
      ExclusiveStartKey,
      ...more,
    });
    items.push(...(page['Items'] as Item[]));
    ExclusiveStartKey = page['LastEvaluatedKey'];
  } while (ExclusiveStartKey !== undefined);
  return Object.fromEntries(items.map(({ k, v }) => [k.S, v.S]));
}

/** Gives the items, once the endpoints of all regions have found equal checksums since this was called. */
export async function untilEqual(
  world: SeveralRegions,
  sites: readonly Site[],
): Promise<Readonly<Record<string, string>>> {
  const isEqual = ({ context }: Site['endpoints']['all'][number], sinceMs: number): boolean => {
    const links = [...context.regions.links.values()];
    const equal = links.filter(({ compared }) => {
      return compared && compared.atMs > sinceMs && compared.checksum === compared.otherChecksum;
    });
    return equal.length >= sites.length - 1;
  };
  const since = sites
    .flatMap(({ endpoints }) => endpoints.all)
    .map((each) => [each, each.context.nowMs()] as const);
  await world.until(() => since.every(([endpoint, sinceMs]) => isEqual(endpoint, sinceMs)));
  const [first, ...others] = await Promise.all(sites.map((site) => itemsOf(site)));
  for (const other of others) expect(other).toEqual(first);
  return first!;
}

/** The name of the error, and its message. */
export async function refusal(
  { endpoints }: Site,
  operation: string,
  request: object,
): Promise<string> {
  const { error, json } = await endpoints.ask(operation, request);
  return `${error}: ${String(json['message'])}`;
}

/** Until what it gives is called. */
export function meanwhile(
  world: SeveralRegions,
  restSeconds: number,
  work: (i: number) => Promise<unknown>,
): () => Promise<void> {
  let isOver = false;
  const run = async (): Promise<void> => {
    for (let i = 0; !isOver; i += 1) await work(i).then(() => world.seconds(restSeconds));
  };
  const done = run();
  return () => {
    isOver = true;
    return done;
  };
}

/** A region is cut off once another has done so many calls of a kind; it gets no answer to the last. */
export function loseAfter(world: SeveralRegions, site: Site, kind: Call['is'], count = 1): void {
  let left = count;
  world.answering = (text) => {
    if ((JSON.parse(text) as Call).is === kind && (left -= 1) === 0) world.cutOff(site);
  };
}
