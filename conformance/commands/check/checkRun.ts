/** Runs the checks of `bisim check`, and converts each result to the plain data of its report. */
import { relative } from 'node:path';
import { type CheckOptions, type ModelResult, checkModel } from '../../check/checkModel.ts';
import type { SpecFiles } from '../../model/specFiles.ts';
import type { TlcTraceStep } from '../../tlc/result.ts';
import type { CheckRun } from '../../report/schemas/checkReport.ts';
import type { ChecksProgress } from './checkProgress.ts';
import { exitCodeOf } from './oneModel.ts';

export interface RunFacts {
  readonly cwd: string;
  readonly mode: CheckRun['mode'];
  /** Whether the report includes per-expression coverage, which is large. */
  readonly expressions: boolean;
}

export function checkRun(result: ModelResult, o: CheckOptions, facts: RunFacts): CheckRun {
  const { tlc, jar, verdict, kind } = result;
  const { named = result.model.files } = o;
  const steps = tlc.coverage.filter(({ initial }) => initial === undefined);
  return {
    verdict,
    kind,
    property: result.property,
    message: tlc.message ?? null,
    location: tlc.location ?? null,
    distinct: atLeastZero(tlc.distinct),
    generated: atLeastZero(tlc.generated),
    initial: tlc.initial,
    depth: atLeastZero(tlc.depth),
    queue: atLeastZero(tlc.queue),
    trace: result.trace.map(stepOf),
    lasso: tlc.lasso ?? null,
    back: backOf(result),
    further: tlc.further.map(({ property, trace, ...rest }) => ({
      ...rest,
      property: property ?? null,
      trace: trace.map(stepOf),
    })),
    actions: steps.map(({ action, location, distinct, generated }) => ({
      action,
      location,
      distinct,
      generated,
    })),
    neverTaken: steps.filter(({ generated }) => generated === 0).map(({ action }) => action),
    expressions: facts.expressions ? [...tlc.expressions] : [],
    prints: [...tlc.prints],
    warnings: [...tlc.warnings],
    notes: [...jar.notes, ...result.notes],
    jar: jar.path,
    tlc: { version: tlc.version, sha256: jar.sha256, source: jar.source },
    spec: relative(facts.cwd, named.module),
    cfg: relative(facts.cwd, named.cfg),
    workers: tlc.workers ?? o.workers ?? 1,
    mode: facts.mode,
    exhaustive: verdict === 'ok' && tlc.queue <= 0 && searchesAll(result, facts),
    ...(result.secondOpinion && { secondOpinion: result.secondOpinion }),
    decidedBy: result.decidedBy,
    cached: result.cached,
    seconds: result.seconds,
    exitCode: exitCodeOf(verdict, kind),
  };
}

function searchesAll({ model: { cfg } }: ModelResult, { mode }: RunFacts): boolean {
  const bounds = [...cfg.constraints, ...cfg.actionConstraints];
  return mode !== 'simulate' && mode !== 'dfid' && bounds.length === 0;
}

function stepOf({ action = 'Init', args, state }: TlcTraceStep): CheckRun['trace'][number] {
  return { action, ...(args === undefined ? {} : { args: [...args] }), state };
}

function backOf({ tlc: { back } }: ModelResult): CheckRun['back'] {
  if (back?.action === undefined) return null;
  const { action, args } = back;
  return { action, ...(args === undefined ? {} : { args: [...args] }) };
}

const atLeastZero = (count: number): number => Math.max(0, count);

export interface Checked {
  readonly run: CheckRun;
  readonly result: ModelResult;
}

/**
 * Checks one spec under several cfgs in parallel. An error is thrown only after all runs have
 * finished.
 */
export async function runChecks(
  all: readonly (CheckOptions & { readonly files: SpecFiles })[],
  facts: RunFacts,
  o: { sideBySide: number; progress: ChecksProgress },
): Promise<readonly Checked[]> {
  const answers: Checked[] = [];
  const errors: unknown[] = [];
  let next = 0;
  const lane = async (): Promise<void> => {
    for (let at = next++; at < all.length; at = next++) {
      const options = all[at]!;
      const progress = o.progress.start(options.files.name);
      let said = 'error';
      try {
        const result = await checkModel(options.files, {
          ...options,
          onProgress: (p) => progress.report(p),
        });
        answers[at] = { result, run: checkRun(result, options, facts) };
        said = result.verdict;
      } catch (error) {
        errors.push(error);
      }
      progress.end(said);
    }
  };
  await Promise.all(Array.from({ length: Math.min(o.sideBySide, all.length) }, lane));
  if (errors.length > 0) throw errors[0];
  return answers;
}

const badness: readonly CheckRun['verdict'][] = ['ok', 'unknown', 'error', 'violation'];

/**
 * Returns the run with the most severe verdict. A violation ranks highest, because it is certain
 * whatever the other runs found.
 */
export function worst(runs: readonly Checked[]): Checked {
  return runs.reduce((bad, run) =>
    badness.indexOf(run.run.verdict) > badness.indexOf(bad.run.verdict) ? run : bad,
  );
}
