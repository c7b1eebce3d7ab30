/** Checks a job queue on PGlite. BISIM_LONG=1 uses the default budget. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { isLong } from '../../tier.ts';
import { checkConforms, checkFinds, raceNames } from './study.ts';

describe('the job queue', () => {
  it('has each planted race in its table and in its README', () => {
    const files = readdirSync(join(import.meta.dirname, 'races'));
    expect(files.toSorted()).toEqual(raceNames.map((race) => `${race}.ts`).toSorted());
    const page = readFileSync(join(import.meta.dirname, 'README.md'), 'utf8');
    for (const race of raceNames) expect(page).toContain(`| \`${race}\``);
  });

  it('conforms when it has no race', async () => {
    expect(await checkConforms('correct', isLong ? {} : { steps: 200 })).toBeUndefined();
  });

  it.each(raceNames)('fails with a short schedule for %s', async (race) => {
    expect(await checkFinds(race, 1)).toBeUndefined();
  });

  it.each(raceNames)('passes sequential replay despite %s', async (race) => {
    expect(await checkConforms(race, { mode: 'tours' })).toBeUndefined();
  });
});
