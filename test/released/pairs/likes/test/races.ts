import { defineRunningBinding } from 'bisim';
import { scratchTables } from 'bisim/dynamodb';
import { countLikes, like } from '../src/posts';

const tables = scratchTables({
  tables: [
    {
      TableName: 'posts',
      KeySchema: [{ AttributeName: 'slug', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'slug', AttributeType: 'S' }],
    },
  ],
  items: { posts: [{ slug: 'hello', likes: 0 }] },
});

export const races = defineRunningBinding({
  name: 'likes',
  stepMs: 60_000,
  overlap: { caller: [], faults: 1, recovers: true, stale: ['Count'] },
  async start(_constants, _initial, runtime) {
    await tables.client(runtime);
    return {};
  },
  actions: { Like: () => like('hello'), Count: () => countLikes('hello') },
});
