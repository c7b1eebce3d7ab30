/** Tests how index feeders track groups that do not respond. */
import { expect, it, vi } from 'vitest';
import { AwayGroups } from '../../src/api/indexes/awayGroups.ts';
import { Unavailable } from '../../src/services/requests/client.ts';

it('fails fast for an unavailable group, and ends only the outage of the group that recovered', async () => {
  const away = new AwayGroups({ groupOf: Number });
  const silent = vi.fn(() => Promise.reject(new Unavailable('no leader')));
  for (const key of ['1', '2', '1'])
    await expect(away.ask(key, silent)).rejects.toThrow(Unavailable);
  expect(silent).toHaveBeenCalledTimes(2);
  const absences = [away.absenceAt('1'), away.absenceAt('2')];
  away.delete(2);
  expect(absences).toEqual([{ isOver: false }, { isOver: true }]);
  expect(await away.ask('2', () => Promise.resolve('back'))).toBe('back');
});
