/**
 * Combines the results of all tasks into the `verify` report: totals, problem descriptions, the
 * verdict and the exit code.
 */
import { basename } from 'node:path';
import { exitCodes } from '../verdict/exitCodes.ts';
import { fuzzProblems } from '../report/fuzzText.ts';
import { failureParagraphs, proofWarnings, separationAdvice } from '../report/proofText.ts';
import type { CombinationsReport } from '../report/schemas/combinationsReport.ts';
import type { HarnessReport } from '../report/schemas/harnessReport.ts';
import type {
  ModelReport,
  MutantReport,
  OmittedTier,
  VerifiedCluster,
  VerifiedProof,
  VerifyReport,
} from '../report/schemas/verifyReport.ts';
import type { Project } from '../model/project.ts';
import type { TierSelection } from '../runtime/tiers.ts';
import { applyControlVerdicts } from '../mutate/judge/verdict.ts';
import type { TaskResult } from './task.ts';
import type { TaskError } from '../model/runContext.ts';
import { neverEnabledMessage } from '../replay/coverage.ts';

const nothingVerifiedMessage =
  'nothing was verified: there is no Java, and no recorded graph fits the specs';
const nothingVerifiedAdvice =
  'Install Java 11 or newer, or take specs/**/recorded/ from a machine that has it (bisim verify --record).';

export interface SummaryInput {
  readonly project: Project;
  /** Keyed by spec directory. */
  readonly titles: ReadonlyMap<string, string>;
  readonly results: readonly TaskResult[];
  readonly skipped: VerifyReport['skipped'];
  readonly tier: TierSelection;
  readonly omitted: OmittedTier[];
  readonly environment: VerifyReport['environment'];
  /** True if every model of the tier was selected, because --only was not given. */
  readonly complete: boolean;
  readonly interrupted: boolean;
  readonly seconds: number;
}

export function summarize(input: SummaryInput): VerifyReport {
  const { project, results } = input;
  const models = sortByNames(
    results.flatMap((result) => result.models),
    project.models.map(({ name }) => name),
  )
    .map(withPremiseWarnings)
    .map((model) => (input.complete ? model : withNeverEnabledWarnings(model)));
  const proofs = sortByNames(
    results.flatMap((result) => result.proofs ?? []),
    project.proofs.map(({ name }) => name),
  );
  const combinations = sortByNames(
    results.flatMap((result) => result.combinations ?? []),
    project.combinations.map(({ name }) => name),
  );
  const harnesses = sortByNames(
    results.flatMap((result) => result.harnesses ?? []),
    project.harnesses.map(({ name }) => name),
  );
  const clusters = sortByNames(
    results
      .flatMap((result) => result.clusters ?? [])
      .sort((a, b) => parseInt(a.shard ?? '1', 10) - parseInt(b.shard ?? '1', 10)),
    project.clusters.map(({ name }) => name),
  );
  const allMutants = results.flatMap((result) => result.mutants);
  const proofMutants = proofs.flatMap(({ name }) =>
    allMutants.filter(({ model }) => model === name),
  );
  const modelMutants = allMutants.filter((mutant) => !proofMutants.includes(mutant));
  // A killed mutant counts only if its control, the unmutated model, passed.
  const mutants = [...applyControlVerdicts(modelMutants, project, models), ...proofMutants];
  const checks = [...models, ...proofs, ...combinations, ...harnesses, ...clusters];
  const errors = results.flatMap((result) => result.errors);
  const negativeControls = results.flatMap((result) => result.knownBad);
  const problems = [
    ...[...models, ...combinations, ...harnesses].flatMap(({ name, problems: list }) =>
      list.map((text) => `${name}: ${text}`),
    ),
    ...clusters.flatMap((each) => fuzzProblems(each).map((text) => `${each.name}: ${text}`)),
    ...proofs.filter(({ verdict }) => verdict !== 'ok').map(proofProblem),
    ...mutants.filter(isProblem).filter(notReportedIn(errors)).map(mutantProblem),
    ...negativeControls
      .filter(({ rejected }) => !rejected)
      .map(({ check, what }) => `${check} did not reject a known-bad case: ${what}`),
    ...(negativeControls.length === 0 && models.some(hasPassed) ? [noControlsMessage] : []),
    ...errors.map(errorText),
    ...(input.complete ? unreachedActionProblems(models, input) : []),
    ...(checks.length === 0 && errors.length === 0 ? ['no model was checked'] : []),
    ...(nothingRan(checks) ? [`${nothingVerifiedMessage}\nnext: ${nothingVerifiedAdvice}`] : []),
  ];
  const diagnostics = errors.flatMap(({ diagnostic }) => diagnostic ?? []);
  const exit = chooseExit(input, { checks, mutants, errors, problems });
  return {
    schema: 'bisim.verify.1',
    verdict: verdictOf(exit),
    exitCode: exitCodes[exit],
    tier: input.tier,
    omitted: input.omitted,
    ...(diagnostics.length > 0 && { diagnostics }),
    models,
    ...(project.proofs.length > 0 && { proofs }),
    ...(project.combinations.length > 0 && { combinations }),
    ...(project.harnesses.length > 0 && { harnesses }),
    ...(project.clusters.length > 0 && { clusters }),
    ...(input.titles.size > 0 && { titles: Object.fromEntries(input.titles) }),
    edges: sum(models, (result) => result.replayed),
    edgesTotal: sum(models, (result) => result.edges),
    behaviours: sum(models, (result) => result.behaviours),
    histories: sum(models, (result) => result.histories),
    mutants: {
      killed: mutants.filter(({ verdict }) => verdict === 'killed').length,
      total: mutants.length,
      list: mutants,
    },
    knownBad: {
      rejected: negativeControls.filter(({ rejected }) => rejected).length,
      total: negativeControls.length,
    },
    skipped: [...input.skipped, ...results.flatMap((result) => result.skipped)],
    problems,
    cached:
      checks.length > 0 && [...checks, ...mutants].every((each) => 'cached' in each && each.cached),
    environment: input.environment,
    seed: project.seed,
    seconds: input.seconds,
  };
}

/**
 * Without a negative control (a "known-bad case", which a checker must reject), a passing check
 * proves nothing, because it might be unable to fail.
 */
const noControlsMessage = 'no known-bad case was run, so nothing shows that the checks can fail';
const hasPassed = ({ verdict }: ModelReport): boolean => verdict === 'ok';

type Exit = keyof typeof exitCodes;

type Check = ModelReport | VerifiedProof | CombinationsReport | HarnessReport | VerifiedCluster;

interface Findings {
  readonly checks: readonly Check[];
  readonly mutants: readonly MutantReport[];
  readonly errors: readonly TaskError[];
  readonly problems: readonly string[];
}

// Chooses the exit code. A violation takes precedence over errors, because it is certain. An
// environment error takes precedence over a usage error, because it can cause one: a full disk
// truncates files, which looks like a mistake in a spec.
function chooseExit(input: SummaryInput, { checks, mutants, errors, problems }: Findings): Exit {
  if (input.interrupted) return 'interrupted';
  const kinds = new Set<Exit>(errors.map(({ exit }) => exit));
  // Only the report of a `combinations` entry has the field `narrowest`.
  if (checks.some((check) => 'narrowest' in check && check.verdict === 'error')) kinds.add('usage');
  const hasViolation =
    checks.some(({ verdict }) => verdict === 'violation') ||
    mutants.some(({ verdict }) => verdict === 'survived');
  if (hasViolation || kinds.has('violation')) return 'violation';
  for (const kind of ['environment', 'usage', 'inconclusive'] as const) {
    if (kinds.has(kind)) return kind;
  }
  if (nothingRan(checks)) return 'environment';
  if (checks.some(({ verdict }) => verdict === 'unknown')) return 'inconclusive';
  return problems.length > 0 ? 'violation' : 'ok';
}

function verdictOf(exit: Exit): VerifyReport['verdict'] {
  if (exit === 'usage' || exit === 'environment') return 'error';
  return exit === 'inconclusive' ? 'unknown' : exit;
}

function sum<T>(list: readonly T[], valueOf: (item: T) => number): number {
  return list.reduce((total, item) => total + valueOf(item), 0);
}

function sortByNames<T extends Check>(checks: readonly T[], names: readonly string[]): T[] {
  return [...checks].sort((a, b) => names.indexOf(a.name) - names.indexOf(b.name));
}

function isProblem({ verdict }: MutantReport): boolean {
  return verdict === 'survived' || verdict === 'error';
}

/**
 * Reports the actions that no replayed model of their spec directory reaches. A model that is too
 * small to reach an action does not test it, so some other model must.
 *
 * The first tier must reach every action of each spec that it replays, even if another spec of the
 * directory has an action of the same name. `rest` therefore need not reach those actions again.
 */
function unreachedActionProblems(
  models: readonly ModelReport[],
  { project, tier }: SummaryInput,
): string[] {
  const isIncomplete = models.some(
    ({ verdict, mode }) =>
      verdict === 'error' || verdict === 'unknown' || (verdict === 'skipped' && mode === 'check'),
  );
  if (isIncomplete) return [];
  const edgesByMessage = new Map<string, number>();
  const firstTierModels = project.models.filter(
    ({ row }) => row.tier === 'first' && row.mode === 'check' && row.replay,
  );
  for (const { name, room, actions } of models) {
    const { binding, exec, module } = project.models.find((model) => model.name === name)!;
    const scope =
      tier === 'first'
        ? `the first tier of ${basename(binding?.spec ?? module, '.tla')}`
        : 'any of them';
    for (const { action, edges } of actions) {
      // An adapter's actions are unknown until it starts, but the same for the same module.
      const isLeftToFirstTier =
        tier === 'rest' &&
        firstTierModels.some(
          (first) =>
            first.room === room &&
            (first.bound?.includes(action) ?? (first.exec === exec && first.module === module)),
        );
      if (isLeftToFirstTier) continue;
      const key = `${room}: no model that was replayed reaches ${neverEnabledMessage(action, scope)}`;
      edgesByMessage.set(key, (edgesByMessage.get(key) ?? 0) + edges);
    }
  }
  return [...edgesByMessage].filter(([, edges]) => edges === 0).map(([text]) => text);
}

/** Warns, on the first such model, of each premise that holds in no model that checks it. */
function withPremiseWarnings(
  model: ModelReport,
  _index: number,
  all: readonly ModelReport[],
): ModelReport {
  const added = (model.falsePremises ?? []).flatMap(({ place, models, warning }) => {
    const listing = all.filter(
      ({ room, falsePremises }) =>
        room === model.room && falsePremises?.some((each) => each.place === place),
    );
    return listing.length >= models && listing[0] === model ? [warning] : [];
  });
  return added.length === 0 ? model : { ...model, warnings: [...(model.warnings ?? []), ...added] };
}

/** A run of some models cannot tell whether another model enables an action, so it only warns. */
function withNeverEnabledWarnings(model: ModelReport): ModelReport {
  const neverEnabled =
    model.verdict === 'ok' ? model.actions.filter(({ edges }) => edges === 0) : [];
  if (neverEnabled.length === 0) return model;
  const added = neverEnabled.map(({ action }) => neverEnabledMessage(action));
  return { ...model, warnings: [...(model.warnings ?? []), ...added] };
}

/** Returns a filter that drops the mutants whose error is already reported as a task error. */
function notReportedIn(errors: readonly TaskError[]): (mutant: MutantReport) => boolean {
  const reported = new Set(errors.map(({ what }) => what));
  return ({ id, file }) => !reported.has(`mutant ${id} (${file})`);
}

/** Whether every check was skipped, which must not count as a pass. */
function nothingRan(checks: readonly Check[]): boolean {
  return checks.length > 0 && checks.every(({ verdict }) => verdict === 'skipped');
}

function proofProblem(proof: VerifiedProof): string {
  return `${proof.name}: ${[...failureParagraphs(proof), ...separationAdvice(proof), ...proofWarnings(proof)].join('\n')}`;
}

function mutantProblem({ id, title, file, model, verdict, reason }: MutantReport): string {
  return `mutant ${id} (${title}; ${file}) ${verdict === 'error' ? 'could not be judged' : verdict} in ${model}: ${reason}`;
}

function errorText({ what, message, next }: TaskError): string {
  return [`${what}: ${message}`, ...(next === undefined ? [] : [`next: ${next}`])].join('\n');
}
