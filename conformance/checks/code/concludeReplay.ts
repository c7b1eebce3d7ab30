/**
 * Concludes a replay under the project's policy. The result says what ran, what failed, how to
 * reproduce each failure, and which edges of the model's state graph were not covered.
 */
import { capabilitiesOf } from '../../project/binding/capabilities.ts';
import type { BoundCode, BoundModel } from '../../project/config/bindingFiles.ts';
import type { ReplayReport } from '../../results/schemas/replayReport.ts';
import { cacheFolder } from '../../base/cache/cacheFolder.ts';
import { shellWord } from '../../base/text/shellWord.ts';
import { conclude } from '../../base/verdict/conclude.ts';
import { adapterOf } from '../adapter/adapterOf.ts';
import { specFreeSubject } from '../../project/binding/specFreeSubject.ts';
import {
  replayWarning,
  type ConcludedReplay,
  replayVerdict,
} from '../../results/replay/concludedReplay.ts';
import { scheduleExtension } from '../saved/savedSchedule.ts';
import type { CheckedCode } from './checkCode.ts';
import { resolveSettings, type ReplaySettings } from './settings/settings.ts';
import type { ReplayFailure } from '../../results/replay/failure.ts';
import { exitCodes, type ExitCode } from '../../base/verdict/exitCodes.ts';
import type { Findings } from '../../base/verdict/findings.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import { waivableTrace } from './findings/waivableTrace.ts';
import { modelArguments } from '../../project/config/flagModel/modelFlags.ts';
import { writtenModel } from '../../project/config/flagModel/store.ts';
import { coverageOf } from '../histories/historyAccount.ts';
import { relativeToCwd } from '../../base/io/portablePath.ts';
import { saveTrace } from '../saved/saveTrace.ts';
import type { TraceModel } from '../../project/config/traceModel.ts';
import { originOf, traceModelOf } from '../../results/failureOrigin.ts';
import { graphOf } from '../targets/target.ts';
import { sharedNowMs } from './settings/timeBudget.ts';
import { sum } from '../../base/collections/sum.ts';

interface ReportOptions {
  /** The binding and the model's files. */
  readonly bound: BoundModel | BoundCode;
  /** Those of the model and the replay together. */
  readonly findings: Findings;
  readonly policy: GapPolicy;
  readonly code: ReplayReport['code'];
  /** The command-line flags that selected the trace files or the simulated behaviours. */
  readonly traceFlags: readonly string[];
  /** The directory in which to save failing traces. */
  readonly save: string | undefined;
}

const uncoveredLabelsMax = 100;

export function concludeReplay(
  run: CheckedCode,
  options: ReportOptions,
): { report: ConcludedReplay; exitCode: ExitCode } {
  const { bound } = options;
  const { settings, shard, limit, graphSettings } = run.check;
  const { verdict, exitCode, claims, gaps, strict } = conclude(options.findings, options.policy);
  const { coverage, phases, guided, schedules, refusalsSkipped } = run;
  const { target } = run;
  const graph = graphOf(target);
  const problems = target.type === 'no-spec' ? [] : (target.facts.problems ?? []);
  // Without the gaps of the model, its warnings restate none.
  const omitsModelGaps = verdict === 'violation' || settings.mode === 'trace';
  const modelWarnings = problems.map((each) =>
    omitsModelGaps ? { ...each, restatesGap: false } : each,
  );
  const report: ConcludedReplay = {
    schema: 'bisim.replay.1',
    verdict: replayVerdict(verdict),
    reason: run.reason ?? null,
    claims,
    gaps,
    strict,
    ...(options.code && { code: options.code }),
    binding: bound.binding.name,
    subject: capabilitiesOf(bound.binding).hasImmutableStates ? 'pure' : 'running',
    model: bound.files?.name ?? specFreeSubject,
    ...(bound.files === undefined && { specFree: true }),
    mode: reportedMode(settings.mode),
    seed: settings.seed,
    shard: shard.count > 1 ? `${shard.index + 1}/${shard.count}` : null,
    source: run.model?.source ?? null,
    states: graph?.nodeCount ?? 0,
    edges: graph?.edgeCount ?? 0,
    replayed: coverage?.replayed ?? 0,
    ignored: coverage?.ignoredEdges ?? 0,
    paths: run.paths,
    steps: run.steps,
    ...(phases && { phases: [...phases] }),
    ...(guided && { guided }),
    ...(run.stateSearch && { stateSearch: run.stateSearch }),
    ...(schedules && { schedules }),
    ...(run.histories && { historyCoverage: coverageOf(run.histories) }),
    ...(run.goals && { goals: [...run.goals] }),
    ...(refusalsSkipped !== undefined && { refusalsSkipped }),
    diverged: run.diverged,
    actions: run.actions.map((each) => ({ ...each, ignored: each.ignored === true })),
    uncovered: coverage?.uncoveredLabels(uncoveredLabelsMax) ?? [],
    failures: run.failures.map((failure) => withCommand(failure, run, options)),
    failureCount: run.failureCount,
    failureCounts: [...run.failureCounts],
    knownBad: [...run.negativeControls],
    warnings: [...modelWarnings, ...run.warnings.map(replayWarning)],
    seconds: (sharedNowMs() - limit.startedAtMs) / 1000,
  };
  // An interruption changes the exit code, but the report still says what was found.
  return { report, exitCode: graphSettings.signal.aborted ? exitCodes.interrupted : exitCode };
}

function reportedMode(mode: ReplaySettings['mode']): ReplayReport['mode'] {
  if (mode === 'default') return 'tours';
  return mode === 'simulate' ? 'simulation' : mode;
}

/** Saves a failure's trace if requested, and adds the command that reproduces it. */
function withCommand(
  failure: ReplayFailure,
  run: CheckedCode,
  options: ReportOptions,
): ConcludedReplay['failures'][number] {
  const extension = failure.schedule ? scheduleExtension : '.itf.json';
  const { settings } = run.check;
  const { continues } = settings;
  // Only a file can repeat one failure of several.
  const folder = options.save ?? (continues ? cacheFolder('failures') : undefined);
  const trace = folder === undefined ? failure.trace : textToSave(failure, run, options);
  const model = failure.schedule ? undefined : modelToSave(options.bound, settings);
  const savedPath =
    folder && trace && saveTrace(folder, options.bound.binding.name, trace, extension, model);
  const flags = savedPath
    ? flagsToReplaySavedTrace(savedPath, settings, options)
    : flagsToRepeatRun(failure, run, options);
  // The sequential runs before a saved schedule must get past the other failures too.
  if (continues && (!savedPath || failure.schedule)) flags.push('--continue');
  const repeat = [...baseCommandWords(options.bound), ...flags].map(shellWord).join(' ');
  return { ...failure, repeat, ...(savedPath && { trace, saved: savedPath }) };
}

function modelToSave(
  { binding, files }: BoundModel | BoundCode,
  settings: ReplaySettings,
): TraceModel | undefined {
  const seed = capabilitiesOf(binding).isSeeded ? settings.seed : undefined;
  return files && traceModelOf({ ...originOf(files), seed }, process.cwd());
}

/** An adapter has no waivers, and the replay of a trace does not know what else the model allows. */
function textToSave(
  failure: ReplayFailure,
  run: CheckedCode,
  { bound }: ReportOptions,
): string | undefined {
  const { settings } = run.check;
  const { trace } = failure;
  if (trace === undefined || settings.mode === 'trace' || adapterOf(bound.binding)) return trace;
  return waivableTrace({ ...failure, trace }, run);
}

/**
 * The start of the command that reproduces a failure.
 */
function baseCommandWords({ binding, path, files }: BoundModel | BoundCode): string[] {
  const adapter = adapterOf(binding);
  const model = files && writtenModel(files.cfg);
  const execFlags = adapter === undefined ? [] : ['--exec', adapter.command];
  return [
    'bisim',
    'replay',
    relativeToCwd(path),
    ...execFlags,
    ...(model === undefined ? [] : modelArguments(relativeToCwd(model.cfg), model.flags)),
  ];
}

function flagsToReplaySavedTrace(
  path: string,
  settings: ReplaySettings,
  { bound: { binding }, save }: ReportOptions,
): string[] {
  const { isSeeded } = capabilitiesOf(binding);
  const file = save === undefined ? path : relativeToCwd(path);
  return ['--trace', file, ...(isSeeded ? ['--seed', String(settings.seed)] : [])];
}

/** Returns the flags that repeat the run up to a failure that has no saved trace. */
function flagsToRepeatRun(
  { schedule, thread: threadIndex = 0 }: ReplayFailure,
  { shards: threadResults, check }: CheckedCode,
  { traceFlags }: ReportOptions,
): string[] {
  const { settings, shard: requestedShard } = check;
  const defaults = resolveSettings();
  const { depth, coverage, inRow: consecutiveEdges, offers: callsDisabledActions } = settings;
  // A failure of overlapping calls is reproduced with `--mode overlap`, which skips the earlier
  // strategies.
  const mode = schedule ? 'overlap' : settings.mode;
  // Guided walks depend on the shard, so only the thread that failed is repeated: its shard is its
  // part of the shard that the user requested. A fixed number of steps replaces the time budget.
  // `--steps` is divided among the shards, so it is scaled up by their number.
  const isGuided = mode === 'guided';
  const shard = isGuided
    ? {
        index: requestedShard.index + threadIndex * requestedShard.count,
        count: requestedShard.count * threadResults.length,
      }
    : requestedShard;
  const steps = isGuided
    ? (sum(threadResults[threadIndex]!.parts, ({ steps }) => steps) + 1) * shard.count
    : settings.steps;
  const runsWalks = isGuided || mode === 'default' || mode === 'walk' || mode === 'overlap';
  const flags = [
    ...(mode === 'default' ? [] : ['--mode', mode]),
    ...traceFlags,
    '--seed',
    String(settings.seed),
  ];
  if (isGuided || (runsWalks && steps !== defaults.steps)) flags.push('--steps', String(steps));
  if (runsWalks && depth !== defaults.depth) flags.push('--depth', String(depth));
  if (!callsDisabledActions) flags.push('--no-offers');
  if (coverage !== 'edge') flags.push('--coverage', coverage);
  if (coverage === 'path') flags.push('--in-row', String(consecutiveEdges));
  for (const name of settings.goals?.names ?? []) flags.push('--reach', name);
  if (shard.count > 1) flags.push('--shard', `${shard.index + 1}/${shard.count}`);
  return flags;
}
