/** Tests when a child's replica is created, and which source it asks for its items. */
import { describe, expect, it } from 'vitest';
import {
  giveUp,
  invariants,
  nextSource,
  startFromLog,
  startFromPeer,
} from '../../../src/protocol/childStart.ts';

const phases = ['absent', 'rebuilding', 'installing', 'ready', 'ended'] as const;

describe('StartFromLog', () => {
  it('creates the replica without items, and only once', () => {
    expect(startFromLog('absent')).toBe('rebuilding');
    const starts = phases.filter((phase) => startFromLog(phase) !== undefined).length;
    expect(invariants.OnceInv({ starts })).toBe(true);
  });
});

describe('StartFromPeer', () => {
  it('creates an absent replica, unless the log may have lost its promises', () => {
    const startable = (hasForgotten: boolean) =>
      phases.filter((phase) => startFromPeer(phase, { hasForgotten }) !== undefined);
    expect([startable(false), startable(true)]).toEqual([['absent'], []]);
  });
});

describe('GiveUp', () => {
  it('gives every source its turn, again and again', () => {
    const sources = ['leader', 'archive', 'follower'];
    let failed: readonly string[] = [];
    for (const source of [...sources, ...sources]) {
      expect(nextSource(sources, failed)).toBe(source);
      failed = giveUp(failed, source);
    }
  });
});
