/** The rules by which a copy gives way to a member, named after specs/repair/EmptyCopy.tla. */
import { describe, expect, it } from 'vitest';
import { build, giveWay, hear, historyOf } from '../../../src/protocol/emptyCopy.ts';

describe('Restart', () => {
  it.each([
    ['blank', { count: 0, startsWithName: false }],
    ['named', {}],
    ['copied', { count: 3, copiedCount: 2 }],
    ['used', { count: 3, copiedCount: 1 }],
    ['used', { startsWithName: false }],
    ['used', { showsDamage: true }],
  ])('finds the history %s in %o', (history, records) => {
    const loneName = { count: 1, startsWithName: true, copiedCount: 0, showsDamage: false };
    expect(historyOf({ ...loneName, ...records })).toBe(history);
  });
});

describe('Build', () => {
  it('writes nothing while a member may still start', () => {
    expect([build('blank'), build('named'), build('used')]).toEqual(['empty', 'empty', 'copy']);
  });
});

describe('Hear', () => {
  it('starts a listed member, unless the log may have lost its votes', () => {
    expect(hear({ isListed: true, hasForgotten: false })).toBe('member');
    expect(hear({ isListed: true, hasForgotten: true })).toBe('copy');
    expect(hear({ isListed: false, hasForgotten: false })).toBe('copy');
  });
});

describe('GiveWay', () => {
  it('needs a stalled group, and a log that has lost nothing', () => {
    expect(giveWay({ isStalled: true, hasForgotten: false })).toBe('member');
    expect(giveWay({ isStalled: true, hasForgotten: true })).toBeUndefined();
    expect(giveWay({ isStalled: false, hasForgotten: false })).toBeUndefined();
  });
});
