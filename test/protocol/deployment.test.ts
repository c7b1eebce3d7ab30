/** Unit tests of src/protocol/deployment.ts, one describe per action. */
import { describe, expect, it } from 'vitest';
import { hear, init, invariants, pin, start, stop, write } from '../../src/protocol/deployment.ts';

const alone = start(init, { reads: 2, others: ['b', 'c'] })!;
const told = (reads: number, pinned = 0, inUse = 0) => ({ reads, pinned, inUse });
const amongNew = hear(hear(alone, 'b', told(2)), 'c', told(2));

describe('Stop', () => {
  it('requires all other nodes to be up', () => {
    expect([stop([true, true]), stop([true, false])]).toEqual([true, false]);
  });
});

describe('Start', () => {
  it('allows a rollback to the pinned version, and no further', () => {
    const kept = { pinned: 1, inUse: 0 };
    const started = [0, 1, 2].map((reads) => start(kept, { reads, others: [] })?.reads);
    expect(started).toEqual([undefined, 1, 2]);
    expect(invariants.ReadableInv(kept.pinned, told(0))).toBe(false);
  });
});

describe('Hear', () => {
  it("adopts a peer's pin, unless its own program cannot read that version", () => {
    expect([2, 3].map((pinned) => hear(alone, 'b', told(3, pinned)).pinned)).toEqual([2, 0]);
  });

  it('learns from a single peer which version all nodes have pinned', () => {
    expect(hear(alone, 'b', told(3, 3, 1))).toMatchObject({ pinned: 1, inUse: 1 });
  });
});

describe('Pin', () => {
  it('pins nothing while a peer reads only older versions or has not reported', () => {
    expect(pin(hear(alone, 'b', told(2)), 1)).toBeUndefined();
    expect(pin(hear(amongNew, 'c', told(1)), 2)).toBeUndefined();
    expect(pin(amongNew, 2)?.pinned).toBe(2);
  });
});

describe('Write', () => {
  it('waits until every node has pinned the version', () => {
    const most = hear(pin(amongNew, 2)!, 'b', told(2, 2));
    expect([write(most, 2), write(hear(most, 'c', told(2, 2)), 2)]).toEqual([false, true]);
  });
});
