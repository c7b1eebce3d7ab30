// API docs: with `ttlAutopurge`, "stale items will be deleted almost as soon as they expire".
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

const { LRUCache } = await import(process.argv[2] ?? 'lru-cache-11.2.6');

const cache = new LRUCache({ max: 2, ttl: 300, ttlAutopurge: true, updateAgeOnGet: true });
cache.set('key', 'value');
await sleep(100);
cache.get('key');
await sleep(900);

assert.ok(cache.size === 0, 'the entry is still stored three TTLs after its last use');
