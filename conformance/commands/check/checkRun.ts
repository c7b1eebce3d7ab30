/** From a result to the plain data of the report. */
import { relative } from 'node:path';
import type { CheckOptions, ModelResult, CheckStep } from '../../check/checkModel.ts';
import type { CheckRun } from '../../report/schemas/checkReport.ts';
import { exitCodeOf } from './oneModel.ts';

export interface RunFacts {
  readonly cwd: string;
  readonly mode: CheckRun['mode'];
  /** Keep the expressions, which are many. */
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
      trace: trace.map((step) => stepOf({ ...step, action: step.action ?? 'Init' })),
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

type Step = CheckRun['trace'][number];

function stepOf({ action, args, state }: CheckStep): Step {
  return { action, ...(args === undefined ? {} : { args: [...args] }), state };
}

function backOf({ tlc: { back } }: ModelResult): CheckRun['back'] {
  if (back?.action === undefined) return null;
  const { action, args } = back;
  return { action, ...(args === undefined ? {} : { args: [...args] }) };
}

const atLeastZero = (count: number): number => Math.max(0, count);
