/** Fails if a generated part of the manual is stale. `npm run docs:reference` rewrites them all. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { commandRegions } from './commandRegions.ts';
import { configRegions } from './configRegions.ts';
import { gapRegions } from './gapRegions.ts';
import { fillRegions, regionNamesOf } from './markdown.ts';

const generators = {
  'commands.md': commandRegions,
  'config.md': configRegions,
  'gap-ids.md': gapRegions,
};

it.each(Object.entries(generators))(
  '%s agrees with the code (update it with npm run docs:reference)',
  async (name, generate) => {
    const path = join(import.meta.dirname, '../../../docs/bisim/reference', name);
    const page = readFileSync(path, 'utf8');
    const regions = await generate();
    expect(regionNamesOf(page)).toEqual(Object.keys(regions));
    await expect(fillRegions(page, regions)).toMatchFileSnapshot(path);
  },
);
