import { existsSync } from 'node:fs';
import { baselinePathOf, nearestConfig } from '../../base/io/configNames.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';

/**
 * Returns the policy of the project that the first of these folders belongs to, or else the second,
 * and so on. Call it before a run, so that a mistake in the config is reported at once.
 */
export async function readGapPolicy(...folders: readonly string[]): Promise<GapPolicy> {
  const path = folders.map((folder) => nearestConfig(folder)).find((each) => each !== undefined);
  if (path === undefined) return {};
  // Loaded late, because `bisim linearize` outside a project needs none of it.
  const { readProjectSettings } = await import('./projectSettings.ts');
  const { gaps = {} } = await readProjectSettings(path);
  if (!existsSync(baselinePathOf(path))) return gaps;
  const { readBaseline } = await import('./baselineFile.ts');
  return { ...gaps, baseline: readBaseline(baselinePathOf(path)) };
}
