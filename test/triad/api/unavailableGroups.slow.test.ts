/**
 * Tests how index feeders, the background workers that copy a table's changes to its global
 * indexes, track groups that do not respond.
 */
import { expect, it, vi } from 'vitest';
import { UnavailableGroups } from '../../../src/api/indexes/unavailableGroups.ts';
import { Unavailable } from '../../../src/services/requests/client.ts';

it('fails fast for an unavailable group, and ends only the outage of the group that recovered', async () => {
  // Each key is the number of its group.
  const unavailableGroups = new UnavailableGroups({ groupOf: Number });
  const failingRequest = vi.fn(() => Promise.reject(new Unavailable('no leader')));
  for (const key of ['1', '2', '1'])
    await expect(unavailableGroups.callIfAvailable(key, failingRequest)).rejects.toThrow(
      Unavailable,
    );
  expect(failingRequest).toHaveBeenCalledTimes(2);
  const outages = [unavailableGroups.outageFor('1'), unavailableGroups.outageFor('2')];
  unavailableGroups.markAvailable(2);
  expect(outages).toEqual([{ isOver: false }, { isOver: true }]);
  expect(await unavailableGroups.callIfAvailable('2', () => Promise.resolve('back'))).toBe('back');
});
