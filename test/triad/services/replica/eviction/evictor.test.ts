/** Eviction beside the real truncation floor of a follower. */
import { expect, it } from 'vitest';
import { init } from '../../../../../src/protocol/paxos/membership/state.ts';
import { CommandLog, noop } from '../../../../../src/protocol/paxos/replication/commandLog.ts';
import type { EvictedLog } from '../../../../../src/services/replica/eviction/evictedLog.ts';
import { Evictor, residentSlotsMin } from '../../../../../src/services/replica/eviction/evictor.ts';
import { TruncationFloor } from '../../../../../src/services/replica/truncationFloor.ts';

const length = 100;
const members = ['a', 'b', 'c'];

it.each([
  { retained: 'nothing', retainAfter: Infinity, written: undefined },
  { retained: 'truncatable slots', retainAfter: 0, written: length - residentSlotsMin },
])('evicts what truncation cannot drop, if a copy retains $retained', (row) => {
  const log = CommandLog.of(Array.from({ length }, () => noop));
  const identity = { id: 'a', leaseMs: 100, driftMs: 1 };
  const state = { ...init(identity, { epoch: 1, members, storage: members }), log, commit: length };
  let retainAfter = Infinity;
  const floor = new TruncationFloor({
    state: () => state,
    nowMs: () => 0,
    leader: () => 'b',
    send: () => undefined,
    items: () => undefined,
    archived: undefined,
    retainAfter: () => retainAfter,
    write: () => Promise.resolve(),
    truncate: () => true,
    onDurableCommitAdvanced: () => undefined,
    kept: length,
  });
  floor.receive({ type: 'floor', epoch: 1, floor: length });
  expect(floor.truncatableThrough).toBe(length);
  retainAfter = row.retainAfter;

  let written: number | undefined;
  const evictedLog = {
    discardThrough: () => undefined,
    write: (_: CommandLog, through: number) => new Promise(() => (written = through)),
  };
  const evictor = new Evictor({
    state: () => state,
    floor,
    evictedLog: evictedLog as unknown as EvictedLog,
    mayEvict: () => true,
    evict: () => undefined,
    limits: undefined,
  });
  for (let nowMs = 0; nowMs < 60_000; nowMs += 1_000) evictor.tick(nowMs);
  expect(written).toBe(row.written);
});
