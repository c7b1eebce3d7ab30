/** `configs/` uses every key that release 8e5fea97 accepted in the JSON files that users write. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readModels, readMutants } from '../../conformance/project/config/manifests.ts';
import { watchRegionsFile } from '../../src/services/global/regionsFile.ts';
import { readRegion } from '../../src/services/region/regionConfig.ts';

const readers: Readonly<Record<string, (path: string) => unknown>> = {
  'models.json': readModels,
  'mutants.json': readMutants,
  'region.json': readRegion,
  'regions.json': (path) => watchRegionsFile(path, 'shop').current,
};

it.each(Object.entries(readers))('reads every key of %s', async (name, read) => {
  const path = join(import.meta.dirname, 'configs', name);
  expect(await read(path)).toMatchObject(JSON.parse(readFileSync(path, 'utf8')) as object);
});
