import { test } from '@jest/globals';
import { assertOk, defineRunningBinding, replayBinding } from 'bisim';
import { createProfiles } from '../profiles.js';

const races = defineRunningBinding({
  name: 'profiles',
  start(_constants, _initial, runtime) {
    const rows = { u1: 'Ann' };
    const store = runtime.interleave({
      get: async (user) => rows[user],
      async set(user, name) {
        rows[user] = name;
      },
    });
    return { rows, profiles: createProfiles(store) };
  },
  actions: {
    Read: ({ profiles }) => profiles.name('u1'),
    Rename: ({ profiles }, { name }) => profiles.rename('u1', name),
  },
  args: { Rename: { name: ['Anna'] } },
  observe: ({ rows }) => ({ ...rows }),
});

test('the cache is never stale', async () => {
  assertOk(await replayBinding(races, { steps: 500 }));
});
