import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import { defineRunningBinding } from 'bisim';
import { scratchTables } from 'bisim/dynamodb';
import { Shop, shopTable, usersTable } from './shop.ts';

export const tables = scratchTables({
  tables: [usersTable, shopTable],
  items: { shop: [{ pk: 'stock', sk: 'tea', units: 2 }] },
  without: ['short-pages-under-limit'], // Ten users always fit in a page.
});
const names = { name: ['ann', 'bob'] };

export const races = defineRunningBinding<Shop>({
  name: 'shop',
  async start(_constants, _initial, runtime) {
    const client = await tables.client(runtime);
    return new Shop(DynamoDBDocument.from(client));
  },
  actions: {
    Register: (shop, { name }: { name: string }) => shop.register(name),
    MayLogIn: (shop, { name }: { name: string }) => shop.mayLogIn(name),
    Staff: (shop) => shop.staff(),
    Buy: (shop, { name }: { name: string }) => shop.buy(name),
    CountOrders: (shop, { name }: { name: string }) => shop.countOrders(name),
    Restock: (shop) => shop.restock(),
    Like: (shop) => shop.like(),
    Tag: (shop) => shop.tag(['green', 'loose']),
  },
  args: { Register: names, MayLogIn: names, Buy: names, CountOrders: names },
  overlap: { stale: ['Staff'], refusals: ['conflict'] },
});
