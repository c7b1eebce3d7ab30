/**
 * Tests which groups the control plane decides to split, given the load that their leaders report.
 * A leader proposes two split points: `middle` halves the group's data, and `hot`, which is set
 * only for a busy group, halves its requests. Every split raises a group's `generation`.
 */
import { expect, it } from 'vitest';
import { Consumption, loadWindowMs } from '../../../../../src/services/admission/consumption.ts';
import { DueSplits } from '../../../../../src/services/control/splits/dueSplits.ts';
import type { MeasuredGroup } from '../../../../../src/services/control/splits/splitter.ts';
import { loadOf } from '../../../../../src/services/node/serving/groupLoad.ts';
import { partitionPrefix } from '../../../../../src/services/requests/keyLayout.ts';
import { table, fullRange } from '../../metadata/metadataCluster.ts';

const hotGroup = (group: number, generation = 1): MeasuredGroup => {
  return {
    range: { ...fullRange, group, generation },
    bytes: 0,
    middle: undefined,
    hot: `at${group}`,
  };
};

it('returns every split that is due, and ignores traffic from before a group’s last split', () => {
  // A group is due to split by size once it holds 100 bytes.
  const dueSplits = new DueSplits(100);
  const splitPoints = (loads: readonly MeasuredGroup[], nowMs: number): string[] =>
    dueSplits.find(table, loads, nowMs).map(({ at }) => at);
  expect(
    splitPoints([hotGroup(1), hotGroup(2), { ...hotGroup(3), bytes: 100, middle: 'm' }], 0),
  ).toEqual(['m']);
  dueSplits.retainOnly([table]);
  expect(splitPoints([hotGroup(1), hotGroup(2)], loadWindowMs)).toEqual(['at1', 'at2']);
  expect(splitPoints([hotGroup(1, 2), hotGroup(2)], 2 * loadWindowMs)).toEqual(['at2']);
  expect(splitPoints([hotGroup(1, 2)], 3 * loadWindowMs)).toEqual(['at1']);
});

it('recognizes a single hot item, regardless of earlier requests to an index', () => {
  let nowMs = 0;
  const consumption = new Consumption(() => nowMs);
  const splitPointAfter = (keyOf: (i: number) => string): string | undefined => {
    for (let i = 0; i < 300; i += 1)
      consumption.recordAdmitted({ group: 1, key: keyOf(i), kind: 'write', cost: 30_000 });
    nowMs += 1_000;
    return loadOf({ bytes: 0, middle: undefined }, consumption.loadOf(1)).hot;
  };
  expect(splitPointAfter((i) => partitionPrefix('1'.repeat(16), `${i}`))).toBeDefined();
  expect(splitPointAfter(() => partitionPrefix(table, 'one'))).toBeUndefined();
});
