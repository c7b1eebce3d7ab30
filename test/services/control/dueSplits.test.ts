/**
 * Tests which groups the control plane decides to split, given the load that their leaders report.
 */
import { expect, it } from 'vitest';
import { Consumption, heatMs } from '../../../src/services/admission/consumption.ts';
import { DueSplits } from '../../../src/services/control/dueSplits.ts';
import type { Loaded } from '../../../src/services/control/splitter.ts';
import { loadOf } from '../../../src/services/node/serving/groupLoad.ts';
import { partitionPrefix } from '../../../src/services/requests/keyLayout.ts';
import { table, whole } from '../metadata/metadataWorld.ts';

const hot = (group: number, generation = 1): Loaded => {
  return { range: { ...whole, group, generation }, bytes: 0, middle: undefined, hot: `at${group}` };
};

it('returns every split that is due, and ignores traffic from before a group’s last split', () => {
  const due = new DueSplits(100);
  const places = (loads: readonly Loaded[], nowMs: number): string[] =>
    due.of(table, loads, nowMs).map(({ at }) => at);
  expect(places([hot(1), hot(2), { ...hot(3), bytes: 100, middle: 'm' }], 0)).toEqual(['m']);
  due.keep([table]);
  expect(places([hot(1), hot(2)], heatMs)).toEqual(['at1', 'at2']);
  expect(places([hot(1, 2), hot(2)], 2 * heatMs)).toEqual(['at2']);
  expect(places([hot(1, 2)], 3 * heatMs)).toEqual(['at1']);
});

it('recognizes a single hot item, regardless of earlier requests to an index', () => {
  let nowMs = 0;
  const consumption = new Consumption(() => nowMs);
  const placeAfter = (keyOf: (i: number) => string): string | undefined => {
    for (let i = 0; i < 300; i += 1)
      consumption.admitted({ group: 1, key: keyOf(i), kind: 'write', cost: 30_000 });
    nowMs += 1_000;
    return loadOf({ bytes: 0, middle: undefined }, consumption.of(1)).hot;
  };
  expect(placeAfter((i) => partitionPrefix('1'.repeat(16), `${i}`))).toBeDefined();
  expect(placeAfter(() => partitionPrefix(table, 'one'))).toBeUndefined();
});
