/**
 * The keys of a simulated region in a table that has groups for itself, which split and move, and clients that know
 * them by the same names as in a region without tables.
 */
import { severalText } from '../../src/item/change.ts';
import { TableRecords } from '../../src/services/metadata/tableRecords.ts';
import type { PlacedRecord } from '../../src/services/metadata/tableRecords.ts';
import { Metadata } from '../../src/services/metadata/metadata.ts';
import { ItemClient } from '../../src/services/requests/itemClient.ts';
import { partitionPrefix } from '../../src/services/requests/keyLayout.ts';
import type { Client } from '../../src/services/requests/client.ts';
import type { SeededRandom } from './seededRandom.ts';
import { SimulatedEndpoint } from './simulatedEndpoint.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';
import type { KeyClient } from './workload.ts';

export const keysTable = 'keys';
const retryUs = 200_000;
const forgetShare = 0.7;
/** No item is an empty text. */
const kept = (value: string | null): string | null => (value === null ? null : `=${value}`);

export class PlacedKeys {
  readonly #region: SimulatedRegion;
  readonly #forgetting: SeededRandom | undefined;
  #record: PlacedRecord | undefined;

  /** With `forgetting`, clients often lose their routes, as a new endpoint has none, and follow moved keys again. */
  constructor(region: SimulatedRegion, forgetting?: SeededRandom) {
    this.#forgetting = forgetting;
    this.#region = region;
  }

  get isThere(): boolean {
    return this.#record !== undefined;
  }

  /** Has the table made, by an endpoint that ends then. */
  async begin(host: string): Promise<void> {
    const region = this.#region;
    for (const control of region.controls) control.place();
    const endpoint = new SimulatedEndpoint(region, host, true);
    endpoint.start();
    const { client } = region.clientOn(host, 5_000);
    const items = new ItemClient(client, region.config.groups.length);
    const request = {
      ...{ TableName: keysTable, BillingMode: 'PAY_PER_REQUEST' },
      AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
      KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
    };
    while (!this.isThere) {
      await endpoint.ask('CreateTable', request);
      await endpoint.ask('DescribeTable', { TableName: keysTable });
      // Whoever does not reach the region yet asks again.
      const found = await (async () =>
        (await new Metadata(items).find())
          ? new TableRecords(items).find(keysTable)
          : undefined)().catch(() => undefined);
      if (found?.status === 'ACTIVE') this.#record = found;
      else await new Promise<void>((done) => region.events.in(retryUs, done));
    }
    endpoint.kill();
  }

  /** Each client learns by itself who has which key. */
  clientOf(client: Client): KeyClient {
    let items: ItemClient | undefined;
    const placed = (): ItemClient => {
      if (items !== undefined && this.#forgetting?.chance(forgetShare) !== true) return items;
      const { id, parts = [], owners } = this.#record!;
      items = new ItemClient(client, this.#region.config.groups.length);
      items.place([id], parts, owners);
      return items;
    };
    const keyOf = (key: string): string => partitionPrefix(this.#record!.id, key);
    const put = async (key: string, value: string | null, expected?: string | null) => {
      const own = expected === undefined ? {} : { expected: kept(expected) };
      const change = severalText({ value: kept(value), also: [], ...own });
      return (await placed().change(keyOf(key), change)).isDone;
    };
    const get = async (key: string, isEventual: boolean): Promise<string | null> =>
      (await placed().get(keyOf(key), isEventual))?.slice(1) ?? null;
    const must = async (key: string, value: string | null): Promise<void> => {
      if (!(await put(key, value))) throw new Error(`a write of ${key} was refused`);
    };
    return {
      get: (key) => get(key, false),
      eventualGet: (key) => get(key, true),
      put: (key, value) => must(key, value as string),
      putIf: (key, value, expected) => put(key, value as string | null, expected as string | null),
      delete: (key) => must(key, null),
    };
  }
}
