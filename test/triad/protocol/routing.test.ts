/**
 * Unit tests of src/protocol/routing.ts, one describe per action. A `place` is a key hash. `Hear`
 * applies a group's report of its range, `Call` routes a client request, and `Answer` applies the
 * metadata service's reply to a router's cache. Group 0 means that no route is known.
 */
import { describe, expect, it } from 'vitest';
import * as routing from '../../../src/protocol/routing.ts';
import { split } from '../../../src/protocol/split.ts';
import type { Range } from '../../../src/protocol/split.ts';

const wholeRange: Range = {
  table: 't',
  group: 1,
  from: '',
  until: null,
  generation: 0,
  child: null,
};
const splitRequest = { generation: 0, at: 'M', group: 2, members: [] };
const { parent, child } = split(wholeRange, splitRequest)!;
const staleRouter = routing.answer(routing.init, wholeRange);

describe('Hear', () => {
  it('converges on the same owners regardless of the order of updates', () => {
    const updates = [wholeRange, parent, child];
    const results = [updates, updates.toReversed(), [child, wholeRange, parent]].map((order) =>
      order.reduce(routing.hear, []).map(({ group, from }) => [group, from]),
    );
    expect(results).toEqual(
      results.map(() => [1, 2].map((group) => [group, group === 1 ? '' : 'M'])),
    );
  });
});

describe('Call', () => {
  it('queries the metadata service whether or not the route is cached', () => {
    for (const state of [routing.init, staleRouter]) {
      const callStep = routing.call(state, 'Z');
      expect(callStep.outputs).toEqual([{ kind: 'ask', place: 'Z' }]);
      expect(callStep.call.group).toBe(state === staleRouter ? 1 : 0);
      expect(routing.invariants.ConstantWorkInv(callStep.state)).toBe(true);
    }
  });
});

describe('Answer', () => {
  it('caches a newer owner, and ignores an older or empty answer', () => {
    const state = routing.answer(staleRouter, child);
    expect(routing.call(state, 'Z').call.group).toBe(2);
    expect(routing.answer(routing.answer(state, wholeRange), undefined)).toEqual(state);
  });
});

describe('LookUp', () => {
  it("learns a route from the table's record alone", () => {
    expect(routing.call(routing.lookUp(routing.init, [wholeRange]), 'Z').call.group).toBe(1);
  });
});

describe('Serve', () => {
  it('accepts a write only for a key hash that the group owns', () => {
    expect(routing.serve(parent, { place: 'A' })).toBe(true);
    expect(routing.serve(parent, { place: 'Z' })).toBe(false);
  });
});

describe('Redirect', () => {
  it('redirects to the group that starts where this one ends, and caches the route', () => {
    const sentCall = { place: 'Z', group: 1 };
    const redirectStep = routing.redirect(staleRouter, { call: sentCall, range: parent })!;
    expect(redirectStep.call.group).toBe(2);
    expect(routing.call(redirectStep.state, 'Z').call.group).toBe(2);
    expect(routing.redirect(staleRouter, { call: sentCall, range: wholeRange })).toBeUndefined();
  });

  it('names no group if the last one refuses an earlier key hash', () => {
    const refusal = { call: { place: 'A', group: 2 }, range: child };
    expect(routing.redirect(staleRouter, refusal)?.call.group).toBe(0);
  });

  it('redirects to the most recent child for a range that an earlier split gave away', () => {
    const secondSplit = { generation: 1, at: 'C', group: 3, members: [] };
    const { parent: twiceSplitParent } = split(parent, secondSplit)!;
    const redirectStep = routing.redirect(staleRouter, {
      call: { place: 'Z', group: 1 },
      range: twiceSplitParent,
    })!;
    expect(routing.call(redirectStep.state, 'Z').call.group).toBe(3);
    expect(routing.call(redirectStep.state, 'A').call.group).toBe(1);
  });
});
