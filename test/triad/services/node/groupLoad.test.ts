/**
 * Tests which groups should split because of their request load. `places` are the key hashes of
 * sampled requests, `hot` is the split point that is proposed for a busy group, and `middle` the
 * one that halves its data.
 */
import { expect, it } from 'vitest';
import { SimulatedClock } from '../../../../bench/lessons/simulatedClock.ts';
import { loadOf } from '../../../../src/services/node/serving/groupLoad.ts';
import { NodeAdmission } from '../../../../src/services/node/serving/nodeAdmission.ts';
import type { Replica } from '../../../../src/services/replica/replica.ts';
import { keyHashOfKey, partitionPrefix } from '../../../../src/storage/placement.ts';

const size = { bytes: 1_000, middle: 'V' };
const keyHashesOf = (keys: number): string[] =>
  Array.from({ length: 256 }, (_, i) =>
    keyHashOfKey(partitionPrefix('a'.repeat(16), `${i % keys}`)),
  );
const load = { read: 0, write: 900, throttled: 0, places: keyHashesOf(100) };

it('reports the median key hash of a group that is close to its throughput limit', () => {
  const { hot: splitPoint = '' } = loadOf(size, load);
  const countBelowSplit = load.places.filter((keyHash) => keyHash < splitPoint).length;
  expect(Math.abs(countBelowSplit / 256 - 1 / 2)).toBeLessThan(0.05);
});

it.each([
  ['that is far below its limit', { ...load, write: 100 }],
  ['with one hot item', { ...load, places: keyHashesOf(1) }],
  ['that is scanned sequentially', { ...load, places: keyHashesOf(256).sort() }],
  ['that receives no requests', undefined],
])('does not split a group %s', (_, otherLoad) => {
  expect(loadOf(size, otherLoad)).toEqual(size);
});

it('ignores key hashes that the group has since split off', () => {
  const { hot: splitPoint = '' } = loadOf(size, load, { from: '', until: 'F' });
  expect([splitPoint > '', splitPoint < 'F']).toEqual([true, true]);
});

it.each([
  [true, 600, true],
  [true, 400, false],
  [false, 600, false],
])(
  'counts a leader’s eventual reads for all three replicas: eventual %s, %i units per second',
  async (isEventual, units, isHot) => {
    const clock = new SimulatedClock();
    const admission = new NodeAdmission({
      node: 'n1',
      servers: [],
      leaving: [],
      isFresh: true,
      clock,
      wallMs: clock.nowMs,
      send: () => undefined,
      nodeOf: () => '',
    });
    const members = ['a', 'b', 'c'];
    const state = { phase: 'leader', group: { id: 'a', members, storage: members } };
    const replica = { group: 1, stateWithoutLeases: state } as unknown as Replica;
    // The cost is in thousandths of a unit, for a tenth of a second.
    const charge = { cost: units * 100, share: 0, isEnforced: false };
    for (let i = 0; i < 110; i += 1) {
      const key = partitionPrefix('a'.repeat(16), `${i}`);
      admission.admits({ id: i, group: 1, key, op: { kind: 'item', isEventual }, charge }, replica);
      await clock.advance(100);
    }
    expect('hot' in loadOf(size, admission.consumption.loadOf(1))).toBe(isHot);
    expect(admission.consumption.all).toMatchObject([{ now: { read: units } }]);
  },
);
