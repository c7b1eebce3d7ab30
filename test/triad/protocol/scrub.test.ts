/**
 * Unit tests of src/protocol/scrub.ts, one describe per action. A scrub verifies the replicas of a
 * group against the archive. The `marker` is the log position at which all replicas are compared,
 * and `length` the number of chosen entries. `copy` is the checksum of a replica's data, and
 * `reference` that of a copy rebuilt from the archive.
 */
import { describe, expect, it } from 'vitest';
import {
  apply,
  compare,
  init,
  invariants,
  mark,
  rebuild,
  report,
} from '../../../src/protocol/scrub.ts';
import type { Replica, Scrubber } from '../../../src/protocol/scrub.ts';

const replica = init('replica');
const replicaAt = (applied: number, marker?: number): Replica => ({ ...replica, applied, marker });
const readyToCompare: Scrubber = {
  ...init('scrubber'),
  marker: 3,
  reports: { a: { at: 3, copy: 'x' }, b: { at: 3, copy: 'x' } },
  reference: { at: 3, copy: 'x' },
};
const replicas = ['a', 'b'];

describe('Mark', () => {
  it('marks the end of the log, unless a scrub is in progress', () => {
    const step = mark(init('scrubber'), { length: 7 });
    expect(step?.state.marker).toBe(7);
    expect(step?.outputs).toEqual([{ kind: 'mark', at: 7 }]);
    expect(mark(readyToCompare, { length: 7 })).toBeUndefined();
  });
});

describe('Apply', () => {
  it('applies entries up to the marker, and beyond it only after reporting', () => {
    expect(apply(replicaAt(2, 3), { length: 9 })?.state.applied).toBe(3);
    expect(apply(replicaAt(3, 3), { length: 9 })).toBeUndefined();
    expect(apply(replicaAt(3), { length: 9 })?.outputs).toEqual([{ kind: 'apply', position: 4 }]);
  });
  it('applies nothing that is not chosen', () => {
    expect(apply(replicaAt(9), { length: 9 })).toBeUndefined();
  });
});

describe('Report', () => {
  it('reports the checksum at the marker, once', () => {
    const step = report(replicaAt(3, 3), { copy: 'x' });
    expect(step?.outputs).toEqual([{ kind: 'send', report: { at: 3, copy: 'x' } }]);
    expect(step && report(step.state, { copy: 'x' })).toBeUndefined();
  });
  it('is disabled at any other position', () => {
    expect(report(replicaAt(2, 3), { copy: 'x' })).toBeUndefined();
    expect(report(replicaAt(3), { copy: 'x' })).toBeUndefined();
  });
});

describe('Rebuild', () => {
  const scrubberWithMarker: Scrubber = { ...init('scrubber'), marker: 3 };
  it('waits until the archive has reached the marker', () => {
    expect(rebuild(scrubberWithMarker, { archived: 2, copy: 'x' })).toBeUndefined();
    expect(rebuild(scrubberWithMarker, { archived: 3, copy: 'x' })?.state.reference).toEqual({
      at: 3,
      copy: 'x',
    });
    expect(rebuild(init('scrubber'), { archived: 3, copy: 'x' })).toBeUndefined();
  });
});

describe('Compare', () => {
  it('ends the scrub without an alarm if all copies match the reference', () => {
    const step = compare(readyToCompare, { replicas });
    expect(step?.outputs).toEqual([]);
    expect(step?.state).toEqual(init('scrubber'));
  });
  it('raises an alarm for the copy that differs', () => {
    const reports = { ...readyToCompare.reports, b: { at: 3, copy: 'y' } };
    const step = compare({ ...readyToCompare, reports, alarm: ['a'] }, { replicas });
    expect(step?.outputs).toEqual([{ kind: 'alarm', replicas: ['b'] }]);
    expect(step?.state.alarm).toEqual(['a', 'b']);
  });
  it('raises an alarm for all copies if they agree with each other but not with the archive', () => {
    const step = compare({ ...readyToCompare, reference: { at: 3, copy: 'z' } }, { replicas });
    expect(step?.state.alarm).toEqual(['a', 'b']);
  });
  it('waits for every report and for the reference', () => {
    expect(compare({ ...readyToCompare, reference: undefined }, { replicas })).toBeUndefined();
    expect(compare(readyToCompare, { replicas: ['a', 'b', 'c'] })).toBeUndefined();
  });
});

describe('invariants', () => {
  it('require all compared reports to be for the same position', () => {
    expect(invariants.OnePositionInv(readyToCompare)).toBe(true);
    expect(invariants.OnePositionInv({ ...readyToCompare, marker: 4 })).toBe(false);
  });
});
