/**
 * Keeps a sample of mutants comparable with the baseline. An edit can move any old mutant into the
 * sample, and its survival would then look like that edit's fault. The baseline therefore records
 * which mutants were not drawn, and later samples take only the others, and those of new code.
 */
import { relative } from 'node:path';
import { groupBy } from '../../base/collections/groupBy.ts';
import type { BaselineSample } from '../../base/verdict/baseline.ts';
import type { RunContext } from '../../project/tasks/runContext.ts';
import type { MutantRow } from '../../results/schemas/mutateReport.ts';
import type { Mutant } from '../mutate/edit.ts';
import type { SampleTask } from './task.ts';

/** All that a sample takes from the baseline. It is part of the sample's cache key. */
export interface SampleRules {
  readonly size: number;
  /** The keys of carried survivors. Each run judges them again, to tell whether they are stale. */
  readonly survivors: readonly string[];
  readonly undrawn: readonly string[];
  /** Whether undrawn mutants may replace those of deleted code, because the baseline is being written. */
  readonly refills: boolean;
}

const pathIn = (root: string, path: string): string => relative(root, path).replaceAll('\\', '/');

export function sampleRules({ model, size }: SampleTask, context: RunContext): SampleRules {
  const { gaps = [], samples = [] } = context.gapPolicy?.baseline ?? {};
  const binding = pathIn(context.root, model.binding!.path);
  // Another seed or a larger size asks for other mutants.
  const recorded = samples.find(
    (each) => each.binding === binding && each.seed === context.seed && each.size >= size,
  );
  return {
    size,
    survivors: gaps.flatMap(({ id, name }) => (id === 'surviving-mutant' && name ? name : [])),
    undrawn: Object.values(recorded?.undrawn ?? {}).flatMap((list) => list.split(' ')),
    refills: recorded !== undefined && context.writesBaseline === true,
  };
}

/** Yields candidates until the sample is complete. `rows` are those that the caller has judged so far. */
export function* drawMutants(
  candidates: readonly Mutant[],
  rules: SampleRules,
  rows: readonly unknown[],
): Generator<Mutant> {
  const undrawn = new Set(rules.undrawn);
  const groups = groupBy(candidates, ({ key, fingerprint }) => {
    if (undrawn.has(fingerprint)) return 'undrawn';
    return rules.survivors.includes(key) ? 'carried' : 'other';
  });
  yield* groups.get('carried') ?? [];
  // Carried survivors take no place in the sample, or they could keep new code out of it.
  const rowsMax = rows.length + rules.size;
  for (const mutant of groups.get('other') ?? []) if (rows.length < rowsMax) yield mutant;
  if (!rules.refills) return;
  for (const mutant of groups.get('undrawn') ?? []) if (rows.length < rules.size) yield mutant;
}

export function recordSample(
  { model, size }: SampleTask,
  { root, seed }: RunContext,
  candidates: readonly Mutant[],
  rows: readonly MutantRow[],
): BaselineSample {
  const drawn = new Set(rows.map(({ key }) => key));
  const byFile = groupBy(
    candidates.filter(({ key }) => !drawn.has(key)),
    ({ file }) => pathIn(root, file),
  );
  const undrawn: Record<string, string> = {};
  for (const file of [...byFile.keys()].sort()) {
    const fingerprints = byFile.get(file)!.map(({ fingerprint }) => fingerprint);
    undrawn[file] = fingerprints.sort().join(' ');
  }
  return { binding: pathIn(root, model.binding!.path), size, seed, undrawn };
}
