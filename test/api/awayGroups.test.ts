/** What feeders know of groups that do not answer. */
import { expect, it, vi } from 'vitest';
import { AwayGroups } from '../../src/api/indexes/awayGroups.ts';
import { Unavailable } from '../../src/services/requests/client.ts';

it('asks no group again that is away, and ends the absence of the one that is back alone', async () => {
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
