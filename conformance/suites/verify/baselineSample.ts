/**
 * Keeps a sample of mutants comparable with the baseline. An edit can move any old mutant into the
 * sample, and its survival would then look like that edit's fault. The baseline therefore records
 * which mutants were not drawn, and later samples take only the others, and those of new code.
 *
 * A survivor costs the most to judge, because it runs every replay to its end. A listed one is
 * therefore judged only if the baseline is being updated, or its function has changed. Until then it
 * counts as surviving, which claims less than a kill would.
 */
import { relative } from 'node:path';
import type { Baseline, BaselineSample } from '../../base/verdict/baseline.ts';
import type { RunContext } from '../../project/tasks/runContext.ts';
import type { MutantRow } from '../../results/schemas/mutateReport.ts';
import type { Mutant } from '../mutate/edit.ts';
import type { SampleTask } from './task.ts';

/** All that a sample takes from the baseline. It is part of the sample's cache key. */
export interface SampleRules {
  readonly size: number;
  /** The key and the syntax of each survivor that the baseline lists. */
  readonly listed: readonly string[];
  /** The `recallKey` or the key of each listed survivor that need not be judged again. */
  readonly recalled: readonly string[];
  readonly undrawn: readonly string[];
  /** Whether undrawn mutants may replace those of deleted code, because the baseline is being written. */
  readonly refills: boolean;
}

interface DrawnMutant {
  readonly mutant: Mutant;
  /** Whether the baseline lists it as a survivor. */
  readonly isListed: boolean;
  /** Whether it still counts as one, without being judged. */
  readonly isRecalled: boolean;
  /** The size of the whole sample, if some replay runs each mutant. */
  readonly total: number;
}

const pathIn = (root: string, path: string): string => relative(root, path).replaceAll('\\', '/');
const recallKey = (syntax = '', functionSyntax = ''): string => `${syntax} ${functionSyntax}`;
/** The part after the name of its function. */
const syntaxHashOf = ({ site }: Mutant): string => site!.syntax.replace(/^.*#/, '');

export function sampleRules({ model, size }: SampleTask, context: RunContext): SampleRules {
  const baseline = context.gapPolicy?.baseline ?? { gaps: [], samples: [] };
  const binding = pathIn(context.root, model.binding!.path);
  const sample = baseline.samples.find((each) => each.binding === binding);
  // Another seed or a larger size asks for other mutants.
  const recorded = sample?.seed === context.seed && sample.size >= size ? sample : undefined;
  return {
    size,
    listed: listedSurvivors(baseline),
    recalled: sample && !context.baselineUpdate ? survivorsOf(sample, baseline) : [],
    undrawn: Object.values(recorded?.undrawn ?? {}).flatMap((list) => list.split(' ')),
    refills: recorded !== undefined && context.baselineUpdate === 'write',
  };
}

const listedSurvivors = ({ gaps }: Baseline): string[] =>
  gaps
    .filter(({ id }) => id === 'surviving-mutant')
    .flatMap(({ name, site }) => [name ?? [], site?.syntax ?? []].flat());

/** An entry does not name its binding, and another binding may kill the same mutant. */
function survivorsOf({ survivors }: BaselineSample, baseline: Baseline): string[] {
  if (survivors !== undefined) return Object.entries(survivors).map((pair) => recallKey(...pair));
  return baseline.samples.length === 1 ? listedSurvivors(baseline) : [];
}

/** Yields candidates until the sample is complete. `rows` are those that the caller has so far. */
export function* drawMutants(
  candidates: readonly Mutant[],
  { size, refills, ...rules }: SampleRules,
  rows: readonly unknown[],
): Generator<DrawnMutant> {
  const undrawn = new Set(rules.undrawn);
  const groups = Map.groupBy(candidates, (mutant) => {
    if (undrawn.has(mutant.fingerprint) || undrawn.has(syntaxHashOf(mutant))) return 'undrawn';
    const isListed = [mutant.key, mutant.site!.syntax].some((key) => rules.listed.includes(key));
    return isListed ? 'listed' : 'other';
  });
  const listed = groups.get('listed') ?? [];
  const others = groups.get('other') ?? [];
  const refilledCount = refills ? Math.min(size, candidates.length) : 0;
  const total = Math.max(listed.length + Math.min(size, others.length), refilledCount);
  for (const mutant of listed) {
    const keys = [mutant.key, recallKey(mutant.site!.syntax, mutant.syntax!.ofFunction)];
    const isRecalled = keys.some((key) => rules.recalled.includes(key));
    yield { mutant, isListed: true, isRecalled, total };
  }
  const unlisted = { isListed: false, isRecalled: false, total };
  // Listed survivors take no place in the sample, or they could keep new code out of it.
  const rowsMax = rows.length + size;
  for (const mutant of others) if (rows.length < rowsMax) yield { mutant, ...unlisted };
  if (!refills) return;
  for (const mutant of groups.get('undrawn') ?? [])
    if (rows.length < size) yield { mutant, ...unlisted };
}

/** `mutants` are all that a later sample could take for those of new code. */
export function recordSample(
  { model, size }: SampleTask,
  { root, seed }: RunContext,
  mutants: readonly Mutant[],
  rows: readonly MutantRow[],
): BaselineSample {
  const verdicts = new Map(rows.map(({ key, verdict }) => [key, verdict]));
  const byFile = Map.groupBy(
    mutants.filter(({ key }) => !verdicts.has(key)),
    ({ file }) => pathIn(root, file),
  );
  const undrawn: Record<string, string> = {};
  for (const file of [...byFile.keys()].sort())
    undrawn[file] = byFile.get(file)!.map(syntaxHashOf).sort().join(' ');
  const survivors = mutants
    .filter(({ key }) => verdicts.get(key) === 'hole')
    .map(({ site, syntax }) => [site!.syntax, syntax!.ofFunction] as const)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  const binding = pathIn(root, model.binding!.path);
  return { binding, size, seed, undrawn, survivors: Object.fromEntries(survivors) };
}
