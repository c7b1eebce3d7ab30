/** Chooses the states that an audit checks. The same search always gets the same sample. */
import { Random } from '../../../base/runtime/random.ts';
import type { StoredSearch } from '../../../tla/engine/entry/searches.ts';

/** A uniform sample of this size misses a fault that affects 1 % of the states once in 23,000 audits. */
const uniformCountMin = 1_000;
/** A state costs the audit tens of times what it costs the search, so the share must be small. */
const uniformShare = 1 / 400;
/** A state that is lost early can take a large part of the model with it. */
const firstStatesCount = 100;
const statesPerLevel = 4;

/** One random number from each of `count` equal parts of a range, or all of a smaller range. */
export function spreadOver(start: number, end: number, count: number, random: Random): number[] {
  const length = Math.min(count, end - start);
  const startOf = (part: number): number => start + Math.floor((part * (end - start)) / length);
  return Array.from(
    { length },
    (_, part) => startOf(part) + random.below(startOf(part + 1) - startOf(part)),
  );
}

/** Returns the indexes of expanded states, in ascending order. */
export function chooseSample(search: StoredSearch): number[] {
  const { expanded } = search;
  const random = new Random(1);
  const uniformCount = Math.max(uniformCountMin, Math.round(expanded * uniformShare));
  const sample = new Set([
    ...spreadOver(0, expanded, uniformCount, random),
    ...spreadOver(0, Math.min(expanded, firstStatesCount), firstStatesCount, random),
    ...sampleLevels(search, uniformCount, random),
    ...search.actionSources().flat(),
  ]);
  return [...sample].sort((a, b) => a - b);
}

/** Leaves out levels only if there are more than `levelsMax`, and most are therefore narrow. */
function sampleLevels(search: StoredSearch, levelsMax: number, random: Random): number[] {
  const { expanded } = search;
  const starts: number[] = [];
  for (let start = 0; start < expanded; start = search.firstChildOf(start)) starts.push(start);
  const count = Math.min(statesPerLevel, Math.ceil(levelsMax / starts.length));
  return spreadOver(0, starts.length, levelsMax, random).flatMap((level) =>
    spreadOver(starts[level]!, starts[level + 1] ?? expanded, count, random),
  );
}
