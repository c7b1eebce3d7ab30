/**
 * Checks src/protocol/streams.ts, which divides a table's change stream into shards, against
 * specs/streams/Streams.tla. Simulated groups take writes and split, and a simulated reader follows
 * the shards that the code reports.
 *
 * A shard is identified by its group and the slot `after` which it starts. `cursors` holds the
 * reader's position in each shard, `closed` the shards that it has finished, and `seen` the writes
 * that it has read for each key hash (a "place" in the spec).
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import { init } from '../../../src/protocol/streams.ts';
import { contentKey } from './contentKey.ts';
import { read, split, write } from './streams/environment.ts';
import type { World } from './streams/environment.ts';

export const streamsBinding = defineBinding<World>({
  name: 'streams',
  spec: 'specs/streams/Streams.tla',
  key: contentKey,
  init: ({ PlacesMax, WritesMax }) => ({
    writesMax: WritesMax as number,
    groups: [{ ...init(1), slot: 0 }],
    records: [],
    cursors: [],
    closed: [],
    seen: Array.from({ length: PlacesMax as number }, () => []),
  }),
  view: ({ groups, records, cursors, closed, seen }) => ({
    groups: new Set(groups.map(({ group, base, slot }) => ({ from: group, base, slot }))),
    records: new Set(records),
    cursors: new Set(cursors.map(({ group, after, slot }) => ({ shard: [group, after], slot }))),
    closed: new Set(closed.map(({ group, after }) => [group, after])),
    seen,
  }),
  actions: { Write: write, Split: split, Read: read },
});
