/**
 * Unit tests of src/protocol/deployment.ts (rolling upgrades), one describe per action. Versions
 * are data formats. `reads` is the newest one that a node's program can read. A node "pins" a
 * version by refusing to start any program that cannot read it, and `inUse` is the newest one that
 * all nodes have pinned. `Hear` receives a peer's versions, and `Write` asks whether data may be
 * written in a version.
 */
import { describe, expect, it } from 'vitest';
import {
  hear,
  init,
  invariants,
  pin,
  start,
  stop,
  write,
} from '../../../src/protocol/deployment.ts';

const justStarted = start(init, { reads: 2, others: ['b', 'c'] })!;
const versions = (reads: number, pinned = 0, inUse = 0) => ({ reads, pinned, inUse });
const withUpgradedPeers = hear(hear(justStarted, 'b', versions(2)), 'c', versions(2));

describe('Stop', () => {
  it('allows a node to stop only if all other nodes are up', () => {
    expect([stop([true, true]), stop([true, false])]).toEqual([true, false]);
  });
});

describe('Start', () => {
  it('allows a rollback to the pinned version, and no further', () => {
    const persisted = { pinned: 1, inUse: 0 };
    const startedVersions = [0, 1, 2].map(
      (reads) => start(persisted, { reads, others: [] })?.reads,
    );
    expect(startedVersions).toEqual([undefined, 1, 2]);
    expect(invariants.ReadableInv(persisted.pinned, versions(0))).toBe(false);
  });
});

describe('Hear', () => {
  it("adopts a peer's pin, unless its own program cannot read that version", () => {
    expect([2, 3].map((pinned) => hear(justStarted, 'b', versions(3, pinned)).pinned)).toEqual([
      2, 0,
    ]);
  });

  it('learns from a single peer which version all nodes have pinned', () => {
    expect(hear(justStarted, 'b', versions(3, 3, 1))).toMatchObject({ pinned: 1, inUse: 1 });
  });
});

describe('Pin', () => {
  it('pins nothing while a peer reads only older versions or has not reported', () => {
    expect(pin(hear(justStarted, 'b', versions(2)), 1)).toBeUndefined();
    expect(pin(hear(withUpgradedPeers, 'c', versions(1)), 2)).toBeUndefined();
    expect(pin(withUpgradedPeers, 2)?.pinned).toBe(2);
  });
});

describe('Write', () => {
  it('waits until every node has pinned the version', () => {
    const majorityPinned = hear(pin(withUpgradedPeers, 2)!, 'b', versions(2, 2));
    expect([write(majorityPinned, 2), write(hear(majorityPinned, 'c', versions(2, 2)), 2)]).toEqual(
      [false, true],
    );
  });
});
