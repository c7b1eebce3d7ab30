/**
 * Gathers the findings of a whole `verify` run: those of its tasks, and those that only the run as a
 * whole can have, about mutants, negative controls, the project and the actions that no model reaches.
 */
import { existsSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { isProjectFile } from '../../base/userCode/codeClosure.ts';
import { gapsOfAllModels } from '../../checks/modelCheck/sharedGaps.ts';
import { hasBinding } from '../../project/config/bindModels.ts';
import type { Project } from '../../project/config/project.ts';
import { repeatedKeyGaps } from '../../project/config/repeatedKeys.ts';
import { errorProblem } from '../../results/errorProblem.ts';
import type { TaskError } from '../../project/tasks/runContext.ts';
import type { NegativeControl } from '../../results/negativeControl.ts';
import { checksOf, type Check, type Checks } from '../../results/verify/protocolChecks.ts';
import type { MutantReport, OmittedTier } from '../../results/schemas/verifyReport.ts';
import type { TierSelection } from '../../base/limits/tiers.ts';
import { conclude, verdictBeforePolicy } from '../../base/verdict/conclude.ts';
import {
  advisedFor,
  gap,
  mergeFindings,
  type Claim,
  type Findings,
  type Gap,
} from '../../base/verdict/findings.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import { bailGaps } from './bail.ts';
import { directoryFindings, skipGaps } from './projectFindings.ts';
import type { UnchangedChecks } from './lastPasses.ts';
import { judgesSample } from './plan.ts';
import type { TaskResult } from './task.ts';
import { unreachedActions, type UnreachedAction } from './unreachedActions.ts';
import { newGuardGaps } from './idleGuards.ts';
import { notMeasured } from '../../base/codeCoverage/codeCoverage.ts';
import { judgeCode, type MeasuredCheck } from '../../project/config/codeScope.ts';
import type { VerifyRun, RunProblem, ModelCheck } from '../../results/verify/verifyRun.ts';
import { plainError, quoting } from '../../results/problem.ts';
import { mutantName, mutantSentence } from '../../results/verify/labels.ts';
import { javaMajorMin } from '../../base/installation/javaMajorMin.ts';

export interface Run extends Checks {
  readonly project: Project;
  readonly results: readonly TaskResult[];
  readonly skipped: VerifyRun['skipped'];
  readonly unchanged?: UnchangedChecks | undefined;
  readonly omitted: readonly OmittedTier[];
  readonly guards?: VerifyRun['guards'];
  readonly environment?: VerifyRun['environment'];
  readonly tier: TierSelection;
  /** False if `--only` or `--except` was given. */
  readonly complete: boolean;
  readonly interrupted: boolean;
  readonly bail?: VerifyRun['bail'];
  readonly policy?: GapPolicy | undefined;
  /** What a comparison of the rest of this run with the baseline has found. */
  readonly baselineGaps?: readonly Gap[];
  readonly changedFileGaps?: readonly Gap[];
}

type RunSoFar = Pick<Run, 'project' | 'results' | 'tier' | 'unchanged'>;

/** Findings, with the problem of a failure that no check's result has. */
interface Part extends Findings {
  readonly problem?: RunProblem;
}

export function judgeRun(
  run: Run,
): { findings: Findings; problems: RunProblem[] } & Pick<VerifyRun, 'code'> {
  const { project, results, complete, interrupted } = run;
  const unchanged = run.skipped
    .filter(({ cause }) => cause === 'unchanged')
    .map(({ what }) => what);
  const checkedDirectories = new Set([
    ...results.map(({ directory }) => directory),
    ...project.models.filter(({ name }) => unchanged.includes(name)).map((it) => it.specDirectory),
  ]);
  const isUnfiltered = complete || !run.skipped.some(({ cause }) => cause === 'only');
  const directories = project.directories.filter(
    ({ specDirectory }) => isUnfiltered && checkedDirectories.has(specDirectory),
  );
  const { code, gaps: codeGaps } = judgeRunCode(run);
  const parts: Part[] = [
    ...results.map(taskFindings),
    sharedFindings(run),
    ...run.mutants.map((mutant) => mutantFindings(mutant, run)),
    unsampledFindings(run),
    ...negativeControlFindings(run),
    ...results.flatMap(({ errors, directory, findings }) =>
      errors.map((each) => errorFindings(each, directory, findings)),
    ),
    ...actionFindings(run),
    { claims: [], gaps: [...newGuardGaps(project, run.guards, unchanged), ...codeGaps] },
    { claims: [], gaps: [...(run.changedFileGaps ?? []), ...(run.baselineGaps ?? [])] },
    ...directories.map((directory) => directoryFindings(directory, run)),
    { claims: [], gaps: (project.settingsFiles ?? []).flatMap(repeatedKeyGaps) },
    ...(run.bail ? [] : nothingRanFindings(checksOf(run))),
    { claims: [], gaps: bailGaps(run.bail) },
    {
      claims: [],
      gaps: skipGaps(run.skipped, run.omitted, run.environment?.java === null),
      isInterrupted: interrupted,
    },
  ];
  return {
    code,
    findings: mergeFindings(parts),
    problems: parts.flatMap(({ problem }) => problem ?? []),
  };
}

/** Merges the coverage of the checks. No branch is left to the long tier. */
export function judgeRunCode({
  project,
  results,
  tier,
  unchanged,
}: RunSoFar): ReturnType<typeof judgeCode> {
  const { root, models, races, clusters, directories } = project;
  const declared = [
    ...models.map((model) => {
      const { name, row, binding, specDirectory } = model;
      const folders = directories.find((each) => each.specDirectory === specDirectory)?.code ?? [];
      const subject = specDirectory;
      const isMeasured = hasBinding(model);
      return { name, tier: row.tier, file: binding?.path, isMeasured, folders, shards: 1, subject };
    }),
    ...races.map((each) => ({
      ...each,
      file: each.path,
      isMeasured: true,
      folders: each.code,
      shards: 1,
      subject: each.name,
    })),
    ...clusters.map((cluster) => ({
      ...cluster,
      isMeasured: cluster.file !== undefined,
      folders: [],
      subject: cluster.name,
    })),
  ];
  const missing: string[] = [];
  const checks = declared.flatMap<MeasuredCheck>(
    ({ name, file, isMeasured, folders, shards, tier: own, subject }) => {
      const runs = results.flatMap((result) => {
        const check = result.models[0] ?? result.races?.[0] ?? result.clusters?.[0];
        return check?.name === name ? { code: result.code, hasFailed: check.verdict !== 'ok' } : [];
      });
      const passed = runs.filter(({ hasFailed }) => !hasFailed);
      if (isMeasured && passed.length < shards && (own !== 'long' || tier === 'long'))
        missing.push(name);
      const isSpecFree = races.some((each) => each.name === name);
      return runs.flatMap(({ code, hasFailed }) =>
        code
          ? { entry: resolve(root, file ?? '.'), folders, code, subject, hasFailed, isSpecFree }
          : [],
      );
    },
  );
  if (results.some(({ harnesses }) => harnesses?.length))
    checks.push({ entry: root, folders: [], code: notMeasured('the code runs in a harness') });
  const judged = judgeCode(checks, root, missing.length > 0);
  if (unchanged === undefined || !missing.every((name) => unchanged.names.has(name))) return judged;
  // A check that `--changed` has skipped can reach only the files that it imports.
  const isOnlyRunHere = ({ id, name = '', location }: Gap): boolean => {
    const file = resolve(realpathSync(root), name);
    const isSource = location !== undefined && isProjectFile(file) && existsSync(file);
    return id === 'unrun-code' && isSource && !unchanged.files.has(file);
  };
  const reopened = ({ accepted: _, ...open }: Gap): Gap => open;
  return {
    ...judged,
    gaps: judged.gaps.map((each) => (isOnlyRunHere(each) ? reopened(each) : each)),
  };
}

const noFindings: Findings = { claims: [], gaps: [] };

function sharedFindings({ project, models, results, policy }: Run): Findings {
  const unsearched = new Set(project.models.map(({ name }) => name));
  for (const { name, mode, verdict } of models)
    if (verdict === 'ok' && (mode === 'check' || mode === 'liveness')) unsearched.delete(name);
  const shared = results.flatMap(({ sharedGaps = [] }) => sharedGaps);
  return { claims: [], gaps: gapsOfAllModels(shared, unsearched, policy) };
}

function violated(kind: Claim['kind'], name: string, subject: string, text: string): Findings {
  const violation = quoting(text).summary;
  return { claims: [{ kind, name, subject, evidence: 1, scope: 'sampled', violation }], gaps: [] };
}

/**
 * Each check is a claim of its own: whatever its report says, it passes only if its findings do,
 * and the evidence of other checks cannot make up for that.
 */
export function taskFindings(result: TaskResult): Findings {
  const { models, errors } = result;
  const found = advisedFor('verify', result.findings ?? noFindings);
  const findings = withoutUnreachedActions(found, models);
  const [check] = checksOf(result);
  if (check === undefined || check.verdict === 'skipped' || errors.length > 0) return findings;
  const { name, verdict } = check;
  const own = { ...conclude(findings), verdict: verdictBeforePolicy(findings) };
  if (verdict === 'violation' && own.verdict !== 'violation')
    return mergeFindings([findings, violated('property', name, name, `${name} failed`)]);
  if (verdict !== 'ok' && own.verdict === 'ok')
    return {
      ...findings,
      gaps: [...own.gaps, gap('undecided', 'it has no verdict', { subject: name })],
    };
  return {
    ...findings,
    gaps: own.gaps.map((each) => ({ ...each, subject: each.subject ?? name })),
  };
}

/** `actionFindings` judges these, across all models of the spec directory. */
function withoutUnreachedActions(findings: Findings, models: readonly ModelCheck[]): Findings {
  const actions = models.flatMap((model) => model.actions);
  const unreached = new Set(actions.filter(({ edges }) => edges === 0).map(({ action }) => action));
  return {
    ...findings,
    claims: findings.claims.filter(
      ({ kind, name, violation }) =>
        kind !== 'action' || violation !== undefined || !unreached.has(name),
    ),
    gaps: findings.gaps.filter(
      ({ id, name = '' }) => id !== 'unchecked-action' || !unreached.has(name),
    ),
  };
}

function actionFindings(run: Run): Part[] {
  // The model that reaches an action may not have started.
  if (run.interrupted) return [];
  const { models, project, tier, skipped } = run;
  const unfinished = models.filter(
    ({ verdict, mode }) =>
      verdict === 'error' || verdict === 'unknown' || (verdict === 'skipped' && mode === 'check'),
  );
  const incomplete = [...unfinished, ...(run.bail?.unfinished ?? [])];
  const judged = models.filter(({ room }) => !incomplete.some((each) => each.room === room));
  const unselected = skipped.filter(({ cause }) => cause !== undefined && cause !== 'tier');
  const partOf = (unreached: UnreachedAction): Part => {
    const { specDirectory, action: name, text } = unreached;
    const isLeftToOthers = project.models.some(
      (model) =>
        model.specDirectory === specDirectory &&
        model.row.replay &&
        unselected.some(({ what }) => what === model.name),
    );
    const accepted = 'left to the models that were not selected';
    const next = 'Replay a model whose constants enable that action, or correct its guards.';
    // As in `replay`, the subject is the model, so that one key or baseline entry serves both.
    const details = isLeftToOthers
      ? [{ subject: specDirectory, accepted }]
      : unreached.models.map((subject) => ({ subject, next }));
    const gaps = details.map((each) => gap('unchecked-action', text, { name, ...each }));
    return { claims: [], gaps };
  };
  return unreachedActions(judged, project, tier).map(partOf);
}

function mutantFindings(mutant: MutantReport, run: Run): Findings {
  const { id: name, model: subject, verdict } = mutant;
  if (verdict === 'killed')
    return { claims: [{ kind: 'mutant', name, subject, evidence: 1, scope: 'sampled' }], gaps: [] };
  // A skipped mutant is among the skipped checks, and the cause of an error usually has a report.
  const isExplained =
    verdict === 'skipped' ||
    (verdict === 'error' &&
      (hasTaskError(mutant, run) ||
        checksOf(run).some((check) => check.verdict !== 'ok' && check.verdict !== 'skipped')));
  return isExplained ? noFindings : violated('mutant', name, subject, mutantSentence(mutant));
}

function unsampledFindings(run: Run): Findings {
  const { sampledMutants, models, races, clusters, harnesses } = run.project;
  if (!sampledMutants) return noFindings;
  const others = models.filter((model) => (model.exec ?? model.binding) && !judgesSample(model));
  const accepted = 'Bisim cannot plant bugs in the code of this kind of check';
  const gaps = [...others, ...races, ...clusters, ...harnesses]
    .filter(({ name }) => checksOf(run).some((check) => check.name === name))
    .map(({ name }) => gap('unsampled-code', 'no mutant was sampled', { subject: name, accepted }));
  return { claims: [], gaps };
}

function hasTaskError(mutant: MutantReport, { results }: Run): boolean {
  return results.some(({ errors }) => errors.some(({ what }) => what === mutantName(mutant)));
}

/** Without a negative control, a passing check proves nothing, because it might be unable to fail. */
function negativeControlFindings({ results, models, bail }: Run): Part[] {
  const cases = results.flatMap(({ negativeControls }) => negativeControls);
  if (cases.length === 0 && !bail && models.some(({ verdict }) => verdict === 'ok')) {
    const text = 'no negative control was run, so nothing shows that the checks can fail';
    return [{ claims: [], gaps: [gap('unchecked-control', text)] }];
  }
  // Whatever stopped a check, such as a full disk or a time limit, may have stopped such a case too.
  const couldRun =
    results.every(({ errors }) => errors.length === 0) &&
    models.every(({ verdict }) => verdict !== 'unknown');
  const accepted = ({ check, what }: NegativeControl): Part => {
    const text = `${check} did not reject a negative control: ${what}`;
    return {
      ...(couldRun ? violated('control', what, check, text) : noFindings),
      problem: {
        problem: plainError('control', text),
        caseName: `${check} did not reject a known-bad case: ${what}`,
      },
    };
  };
  return cases.filter(({ rejected }) => !rejected).map(accepted);
}

function errorFindings(
  error: TaskError,
  specDirectory: string | undefined,
  task = noFindings,
): Part {
  const { exit, what, message, reason, next, diagnostic } = error;
  const problem = {
    problem: { ...errorProblem(exit, error), subject: what },
    specDirectory,
    diagnostic,
    ...(reason !== undefined && { jsonMessage: message }),
  };
  if (exit === 'violation') return { ...violated('property', what, what, message), problem };
  if (exit !== 'inconclusive') return { ...noFindings, errors: [exit], problem };
  if (task.gaps.some(({ isFatal }) => isFatal)) return { ...noFindings, problem };
  const details = { subject: what, ...(next !== undefined && { next }) };
  return { claims: [], gaps: [gap('undecided', quoting(message).summary, details)], problem };
}

function nothingRanFindings(checks: readonly Check[]): Part[] {
  if (checks.length === 0 || checks.some(({ verdict }) => verdict !== 'skipped')) return [];
  const problem = plainError(
    'environment',
    'nothing was verified: there is no Java, and no recorded graph fits the specs',
    `Install Java ${javaMajorMin} or newer, or take specs/**/recorded/ from a machine that has it (bisim verify --record).`,
  );
  return [{ ...noFindings, errors: ['environment'], problem: { problem } }];
}
