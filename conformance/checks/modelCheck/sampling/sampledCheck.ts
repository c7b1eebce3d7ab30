/**
 * Searches a model of any size within a budget. The engine samples its behaviours, and TLC follows
 * the trace of a failure. A SYMMETRY or a VIEW is not needed, because no states are merged.
 *
 * Invariants:
 * - Unless the engine is the only checker, a failure that TLC does not confirm is inconclusive.
 * - A pass covers only the properties that were evaluated, and none with a temporal part.
 *
 * A total of `--steps` repeats a run only with the same workers and version of Bisim. A worker that
 * fills its memory starts afresh at a moment that depends on the machine, so only the `repeat` line
 * repeats such a run. A search that ends stuck in a step which took more than half of the budget
 * is inconclusive.
 */
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import type { Sample } from '../../../results/schemas/sample.ts';
import { counted } from '../../../base/text/quantities.ts';
import { checkCfg } from '../../../tla/engine/entry/hosted.ts';
import { loadProgram, type ModelSource } from '../../../tla/engine/entry/programs.ts';
import {
  compileSamplingModel,
  errorFailure,
  type SamplingModel,
} from '../../../tla/engine/entry/sampling.ts';
import { extractNestedSafety, type Subformula } from '../../../tla/engine/entry/terms.ts';
import {
  budgetOf,
  evaluationErrorMessage,
  withinBudget,
} from '../../../tla/engine/entry/values.ts';
import { formatCfg, withoutSearchSections } from '../../../tla/spec/cfg.ts';
import { loadSyntax } from '../../../tla/spec/loadSpec.ts';
import { skippedTemporalGaps, type PartialSearch } from '../skippedTemporal.ts';
import { SpecError } from '../../../tla/spec/specError.ts';
import type { SpecSyntax } from '../../../tla/spec/syntax.ts';
import { isStopped, type TlcCoverage } from '../../../tla/tlc/result.ts';
import type { CheckContext, SampleBudget, SearchOutcome } from '../checkTypes.ts';
import { followSampledTrace } from '../counterexample.ts';
import { withConstantArguments } from '../engineCheck.ts';
import { isModelProblem, modelSource, toCoverage, type Finding } from '../engineSearch.ts';
import { outcomeFromError } from '../hostedCheck.ts';
import { ModelTerms } from '../lint/modelTerms.ts';
import { explainFailure, tlcOptions } from '../tlcSearch.ts';
import { emptyInitMessage } from '../warnings.ts';
import { sampleInThreads, totalsOf, type ThreadReport, type ThreadsResult } from './threads.ts';
import { searchResult } from '../searchResult.ts';

const confirmationTimeoutMs = 600_000;
const adviceByKind: Readonly<Record<string, string>> = {
  unsupported:
    'Rewrite that part of the spec, or let TLC sample it: use --simulate num=1000 instead of --budget and --steps.',
  memory: 'Raise the limit (--memory MB, or memoryMb in bisim.config.ts), or use fewer workers.',
  timeout: 'Allow more time, or shrink the sets that the spec enumerates in one step.',
  empty: 'Check Init, the guards of Next and the constraints, or raise the budget.',
};

export async function sampledCheck(
  context: CheckContext,
  budget: SampleBudget,
): Promise<SearchOutcome> {
  const found = await compileAndSample(context, budget);
  const { verdict, kind = '', trace } = found.search;
  const next = adviceByKind[kind];
  const outcome = { ...(next && { next }), ...found };
  if (trace === undefined) return outcome;
  if (context.checker === 'engine') {
    const engineAloneReason = 'TLC did not run (--checker engine)';
    return withConstantArguments({ ...outcome, engineAloneReason }, context);
  }
  if (verdict === 'violation') context.options.onEngineResult?.(outcome);
  return confirm(outcome, context);
}

async function compileAndSample(
  context: CheckContext,
  budget: SampleBudget,
): Promise<SearchOutcome> {
  const { options } = context;
  const { cfg } = context.model;
  const source = { ...modelSource(context), cfgText: formatCfg(withoutSearchSections(cfg)) };
  try {
    const syntax = await loadSyntax(source);
    checkCfg(cfg, syntax);
    const model = await compileSamplingModel(source, syntax);
    const falseAssumption = await checkAssumptions(source, context);
    if (falseAssumption) return { search: searchResult('engine', falseAssumption) };
    return await sample(model, syntax, context, budget);
  } catch (error) {
    if (!options.signal?.aborted && !isModelProblem(error)) throw error;
    const failure = outcomeFromError(error, options, 'Only the engine searches within a budget');
    return {
      search: searchResult('engine', failure),
      ...(error instanceof SpecError && { next: error.next }),
    };
  }
}

async function checkAssumptions(
  source: ModelSource,
  { options }: CheckContext,
): Promise<Finding | undefined> {
  const { assumptions } = await loadProgram(source);
  try {
    const violated = withinBudget(budgetOf(options), () =>
      assumptions.find(({ holds }) => !holds()),
    );
    const message = `${`Assumption ${violated?.name}`.trim()} is violated.`;
    return violated && { verdict: 'violation', kind: 'assume', message, trace: [] };
  } catch (error) {
    const message = evaluationErrorMessage(errorFailure(error).error);
    return { verdict: 'error', kind: 'evaluation', message, trace: [] };
  }
}

async function sample(
  model: SamplingModel,
  syntax: SpecSyntax,
  context: CheckContext,
  budget: SampleBudget,
): Promise<SearchOutcome> {
  const startedAt = performance.now();
  const result = await sampleInThreads(model, budget, context);
  const seconds = (performance.now() - startedAt) / 1_000;
  const { reports, workers, restarts } = result;
  const failed = reports.filter(({ finding }) => finding).sort((a, b) => a.steps - b.steps);
  const finder = failed.find(({ finding }) => finding?.trace) ?? failed[0];
  const totals = totalsOf(reports);
  const reached: Sample = {
    seed: budget.seed,
    steps: totals.generated,
    states: totals.distinct,
    depth: totals.depth,
    actions: sumByName(reports, (each) => each.actions, 'steps'),
    properties: sumByName(reports, (each) => each.properties, 'evaluations'),
    skipped: reports.reduce((sum, { skipped }) => sum + skipped, 0),
    repeatSteps: reports.map((each) =>
      finder?.finding?.trace && each !== finder ? 0 : each.steps,
    ),
    ...(finder?.shrunkFrom !== undefined && { shrunkFrom: finder.shrunkFrom }),
  };
  const actionCounts = coverageOf(reached, syntax);
  const coverage = context.options.coverage === false ? [] : actionCounts;
  const finding = finder?.finding ?? verdictWithoutFailure(result, budget, context);
  const idle = reached.properties.filter((each) => finding.verdict === 'ok' && !each.evaluations);
  const skipped = model.temporal.flatMap((name) =>
    skippedTemporalGaps(name, { syntax, cfg: context.model.cfg }, searchWithinBudget),
  );
  const goals = context.goals?.names.map((name, i) => ({
    name,
    reached: reports.some((each) => each.goals[i]?.reached),
  }));
  return {
    search: searchResult('engine', { ...finding, ...totals, coverage, workers, seconds }),
    sample: reached,
    actionCounts,
    rarePaths: reports.flatMap(({ paths = [] }) => paths),
    ...(goals && finding.verdict === 'ok' && { goals }),
    unchecked: skipped.map(({ name }) => name!),
    exceptUpdates: reports.flatMap(({ exceptUpdates }) => exceptUpdates),
    gaps: [...skipped, ...idle.map(({ name }) => idleGap(name))],
    notes: [
      reports.some((each) => each.stalledMs) && 'a slow step was abandoned when the search stopped',
      restarts > 0 &&
        `workers ran out of memory and started afresh ${counted(restarts, 'time')}: with more memory they search deeper`,
    ].filter((note) => note !== false),
  };
}

const searchWithinBudget: PartialSearch = {
  title: 'the search within a budget',
  next: 'Check it with a full search, and give the search within a budget a cfg without it.',
};

/** A step that changes none of its variables satisfies a property without an evaluation. */
const idleGap = (name: string): Gap =>
  gap('ineffective-formula', `the search within a budget never changed the variables of ${name}`, {
    name,
    next: 'If a step can change them, raise --budget or --steps.',
    nextIn: {
      verify:
        'If a step can change them, raise "steps" under this model’s "search" in models.json.',
    },
  });

function sumByName<Key extends string, Row extends Record<Key, number> & { name: string }>(
  reports: readonly ThreadReport[],
  rowsOf: (report: ThreadReport) => readonly Row[],
  key: Key,
): Row[] {
  const sums = new Map<string, Row>();
  for (const row of reports.flatMap(rowsOf))
    sums.set(row.name, { ...row, [key]: row[key] + (sums.get(row.name)?.[key] ?? 0) });
  return [...sums.values()];
}

function coverageOf({ actions }: Sample, syntax: SpecSyntax): TlcCoverage[] {
  const start = { module: syntax.root, line: 1, column: 1, endLine: 1, endColumn: 1 };
  return toCoverage(
    actions.map(({ name, steps }) => {
      const definition =
        syntax.named(name) ?? [...syntax.definitions].find((each) => each.name === name);
      return { name, span: definition?.span ?? start, generated: steps, distinct: 0 };
    }),
  );
}

function verdictWithoutFailure(
  { reports, isOutOfTime }: ThreadsResult,
  { budgetMs }: SampleBudget,
  { options }: CheckContext,
): Finding {
  const unknown = (kind: NonNullable<Finding['kind']>, message: string) =>
    ({ verdict: 'unknown', kind, message }) as const;
  if (options.signal?.aborted) return unknown('interrupted', 'The search was interrupted.');
  if (reports.some((each) => each.hasNoInitialState))
    return { verdict: 'violation', kind: 'empty', message: emptyInitMessage };
  if (isOutOfTime && budgetMs === undefined)
    return unknown('timeout', 'The search reached its time limit before it had taken all steps.');
  if (reports.some(({ stalledMs = 0 }) => stalledMs > (budgetMs ?? Infinity) / 2))
    return unknown('timeout', 'The search was stuck in one step when its budget ended.');
  const { depth } = totalsOf(reports);
  if (depth === 0) return unknown('empty', 'No state that was drawn at random satisfied Init.');
  return depth > 1 ? { verdict: 'ok' } : unknown('empty', 'No behaviour took a single step.');
}

/** TLC checks a property such as `\A x \in S : []P` as it checks liveness. */
async function isQuantifiedSafety(
  name: string | undefined,
  context: CheckContext,
): Promise<boolean> {
  const { behaviour } = await ModelTerms.load(modelSource(context), context.model.closure);
  const hasSafety = ({ term }: Subformula): boolean =>
    [false, true].some((forSteps) => extractNestedSafety(term, forSteps).length > 0);
  return behaviour.temporal.some((part) => part.name === name && hasSafety(part));
}

async function confirm(outcome: SearchOutcome, context: CheckContext): Promise<SearchOutcome> {
  const { options, model } = context;
  const found = outcome.search;
  const { distinct, generated, depth, coverage, seconds, workers = 1 } = found;
  const timeoutMs = Math.min(options.timeoutMs, confirmationTimeoutMs);
  const tlc = options.signal?.aborted
    ? undefined
    : await followSampledTrace(found, { ...tlcOptions(context), cfg: model.cfg, timeoutMs });
  if (
    tlc?.verdict === found.verdict &&
    tlc.kind !== 'liveness' &&
    (tlc.verdict === 'violation' || tlc.kind === found.kind)
  ) {
    const explained =
      tlc.verdict === 'violation' ? await explainFailure({ tlc }, context) : { search: found };
    // TLC names a conjunct of a property by its location, and warns of the query's own constraint.
    const { property, message = '' } = found;
    const wording = { ...(property && tlc.property && { property, message }), warnings: [] };
    const counts = { distinct, generated, depth, coverage, seconds, workers, queue: 0 };
    return {
      ...outcome,
      ...explained,
      search: { ...explained.search, ...wording, ...counts, checker: 'tlc' },
      foundBy: 'engine',
    };
  }
  if (tlc?.kind === 'liveness' && (await isQuantifiedSafety(found.property, context)))
    return { ...outcome, search: { ...found, checker: 'tlc' }, foundBy: 'engine' };
  const limit = tlc && isStopped(tlc) ? tlc.kind : undefined;
  const kind = options.signal?.aborted ? 'interrupted' : (limit ?? 'disagreement');
  const reason = `TLC has not confirmed what the engine reports: ${found.message}`;
  const message = tlc?.message ? `${reason}\nTLC: ${tlc.message}` : reason;
  return {
    ...outcome,
    search: { ...found, verdict: 'unknown', kind, message },
    ...(kind === 'disagreement'
      ? { secondOpinion: { status: 'disagreed', distinct, reason } }
      : {
          next: 'Repeat the run with higher limits, or rely on the engine alone with --checker engine.',
        }),
  };
}
