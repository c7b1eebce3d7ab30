/**
 * Implements `bisim validate BINDING|SPEC TRACE…`, and converts its result to an outcome for the
 * reporters.
 *
 * Invariant: the exit code is 0 only if every trace was accepted and something was checked.
 */
import { basename, dirname, relative, resolve } from 'node:path';
import { Cache } from '../../base/cache/cache.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { recordedBindingFiles } from '../../project/config/bindingFiles.ts';
import { modelOfCfg } from '../../project/config/listedModels.ts';
import { findNamedModel, isSpecName, rejectSecondCfg } from '../../project/config/modelNames.ts';
import {
  isTraceName,
  orWithModelOfTraces,
  otherModelNote,
  requireModelOfTraces,
  savedConstantsOf,
} from '../../project/config/modelOfTraces.ts';
import { findCode, withCode, type NamedCode } from '../../project/config/namedCode.ts';
import { orWithConstantsOfTraces } from '../../checks/validate/constantsOfTraces.ts';
import { judgeAsListed } from '../../checks/validate/judgeAsListed.ts';
import { leftToModelsLines } from '../../results/replay/neverEnabled.ts';
import { readGapPolicy } from '../../project/config/readGapPolicy.ts';
import { specFiles } from '../../project/config/specFiles.ts';
import { isFile } from '../../base/io/isFile.ts';
import { readHead, readLine } from '../../base/io/readHead.ts';
import { specClosure } from '../../tla/modules/specClosure.ts';
import { holdsStates, traceFormat } from '../../project/recording/traceFormat.ts';
import { inputsSummary, inputsText, quotedLines } from '../../report/text/inputsText.ts';
import type { CheckedInput, Place } from '../../report/text/inputsText.ts';
import { counted } from '../../base/text/quantities.ts';
import type { Outcome, ReportCase } from '../../report/outcomes/outcome.ts';
import type { ProgressSink } from '../../report/text/progress.ts';
import type { ReportPage } from '../../report/views/reportPage.ts';
import type { Rejection, ValidateReport } from '../../results/schemas/validateReport.ts';
import { followTrace } from '../../checks/validate/followTrace.ts';
import { createFollowProgress } from '../../report/text/followProgress.ts';
import { rejectionLines } from '../../report/text/rejectionText.ts';
import { coverageLines } from '../../report/text/rejectionText.ts';
import {
  validateTraces,
  type ValidationTarget,
  type ValidatedTrace,
  type ValidateOptions,
  type ValidateOutcome,
} from '../../checks/validate/validateTraces.ts';
import { originOf } from '../../results/failureOrigin.ts';
import { conclude } from '../../base/verdict/conclude.ts';
import { previewText } from '../../base/io/utf8.ts';
import type { ValidateFlags } from './validate.ts';
import { rejectionProblem, type RejectionContext } from '../../checks/validate/rejectionProblem.ts';
import { negativeControlProblems } from '../../checks/validate/verdict.ts';
import { isError, type Problem } from '../../results/problem.ts';
import { counterexampleOf } from '../../report/views/problemView.ts';
import { notesOtherThanGaps } from '../../project/recording/remarks.ts';
import {
  overSavedFlags,
  type FlagModelRequest,
} from '../../project/config/flagModel/modelFlags.ts';
import { flagsOf } from '../../project/config/traceModel.ts';
import { writtenCfg } from '../../project/config/flagModel/store.ts';
import { withLibraries, writtenModule } from '../../tla/modules/extendedCopy.ts';

interface Context {
  readonly signal: AbortSignal;
  readonly cwd: string;
  readonly progress: ProgressSink;
  readonly modelFlags?: FlagModelRequest | undefined;
  readonly environment?: Readonly<Record<string, string | undefined>>;
}

type Flags = ValidateFlags & { readonly verbose?: boolean };

export async function runValidate(
  word: string,
  files: readonly string[],
  flags: Flags,
  context: Context,
): Promise<Outcome> {
  const { cwd } = context;
  const traces = isTraceName(word) ? [word, ...files] : files;
  const { config, ...others } = flags;
  if (isTraceName(word) && config === undefined) return validateAlone(traces, flags, context);
  const run = (name: string, cfg: string | undefined): Promise<Outcome> =>
    validateAsNamed(
      name,
      traces,
      { ...others, ...(cfg !== undefined && { config: cfg }) },
      context,
    );
  if (config === undefined) return orWithModelOfTraces({ word, traces, cwd }, run);
  return isTraceName(word) ? run(config, undefined) : run(word, config);
}

/** A trace must not choose the constants that judge it, but they may explain its violation. */
async function validateAsNamed(
  name: string,
  traces: readonly string[],
  flags: Flags,
  context: Context,
): Promise<Outcome> {
  const outcome = await validateWithConstants(name, traces, flags, context);
  if (outcome.report.verdict !== 'violation') return outcome;
  const notes = traces.flatMap((file) => {
    const entries = savedConstantsOf(file, context.cwd, context.modelFlags)?.entries.join(', ');
    if (entries === undefined) return [];
    return `note: ${file} was saved with ${entries}; to use that model, name only the trace\n`;
  });
  return { ...outcome, text: notes.join('') + outcome.text };
}

/** Validates traces against the model that they name. */
async function validateAlone(
  traces: readonly string[],
  flags: Flags,
  context: Context,
): Promise<Outcome> {
  const advice = 'Name the spec, binding or model first: bisim validate SPEC TRACE.';
  const { cfg, module, libraries, saved } = await requireModelOfTraces(traces, context.cwd, advice);
  const library = [...(flags.library ?? []), ...libraries];
  return validateWithConstants(
    module ?? cfg,
    traces,
    { ...flags, library, ...(module !== undefined && { config: cfg }) },
    { ...context, modelFlags: overSavedFlags(flagsOf(saved), context.modelFlags) },
  );
}

function validateWithConstants(
  path: string,
  files: readonly string[],
  flags: Flags,
  context: Context,
): Promise<Outcome> {
  const { format, map } = flags;
  return orWithConstantsOfTraces(files, { format, map, from: context.cwd }, (traceValues) => {
    const modelFlags = traceValues ? { ...context.modelFlags, traceValues } : context.modelFlags;
    return validateNamed(path, files, flags, { ...context, modelFlags });
  });
}

async function validateNamed(
  path: string,
  files: readonly string[],
  flags: Flags,
  context: Context,
): Promise<Outcome> {
  const { signal, cwd, progress } = context;
  const { timeout, memory, jar, merge } = flags;
  const target = await resolveTarget(path, files, flags, context);
  const inputs = [
    isFile(resolve(cwd, path)) ? path : writtenModule(target.files.module),
    writtenCfg(target.files.cfg),
    ...files,
  ];
  const options: ValidateOptions = {
    gaps: await readGapPolicy(...inputs.map((each) => dirname(resolve(cwd, each)))),
    merge,
    separate: flags.separate === true,
    keepRuns: true,
    from: cwd,
    ...(flags.sequential !== undefined && { sequential: flags.sequential }),
    ...(flags.format !== undefined && { format: flags.format }),
    ...(flags.precision !== undefined && { precisionNs: flags.precision }),
    ...(flags.repeatedLogs !== undefined && { repeatedLogs: flags.repeatedLogs }),
    ...(flags.map !== undefined && { map: flags.map }),
    ...(flags.maxSteps !== undefined && { stepsMax: flags.maxSteps }),
    ...(flags.skipProperty && { skipProperties: flags.skipProperty }),
    ...(flags.properties === false && { skipProperties: true }),
    signal,
    ...(timeout !== undefined && { timeoutMs: timeout * 1000 }),
    ...(memory !== undefined && { memoryMb: memory }),
    ...(jar !== undefined && { jar: { jar } }),
    ...(flags.cache && { cache: new Cache() }),
    onProgress: (text) => progress.write(`validating ${text}\n`),
  };
  const follow = flags.follow === true || files.includes('-');
  const view = { ...flags, ...target, follow, cwd };
  const judge = (found: ValidateOutcome): Promise<ValidateOutcome> =>
    judgeAsListed(found, { target, traces: files, options });
  if (follow)
    return buildOutcome(await judge(await followLog(target, files, options, context)), view);
  const outcome = await judge(await validateTraces(target, files, options));
  // If an interrupted validation has nothing to report, the command runner reports the interruption.
  if (outcome.verdict !== 'violation') signal.throwIfAborted();
  const { exitCode } = signal.aborted ? conclude({ ...outcome, isInterrupted: true }) : outcome;
  const built = buildOutcome({ ...outcome, exitCode }, view);
  if (outcome.verdict === 'ok') return built;
  return { ...built, text: (await otherModelNote(files, outcome.cfg, cwd)) + built.text };
}

/** Validates a log as it grows. Ctrl-C is the usual way to stop, so it still produces a report. */
async function followLog(
  target: ValidationTarget,
  [log, ...others]: readonly string[],
  options: ValidateOptions,
  { progress: sink, environment = {} }: Context,
): Promise<ValidateOutcome> {
  if (log === undefined || others.length > 0) {
    const advice = 'Name one file, or - for standard input. To merge files, omit --follow.';
    throw new UsageError('follow', 'exactly one log can be followed', advice);
  }
  const progress = createFollowProgress(log === '-' ? 'stdin' : log, { sink, environment });
  try {
    return await followTrace(target, log, { ...options, ...progress });
  } finally {
    progress.end();
  }
}

/**
 * The binding of a named model, if it has one: it says how the program's events differ from the
 * spec's steps. A trace of states is in the spec's own terms.
 */
async function bindingOfModel(
  cfg: string,
  traces: readonly string[],
  { silent, map, format }: ValidateFlags,
  cwd: string,
): Promise<BindingLocation | undefined> {
  const isOfStates = (name: string): boolean =>
    isFile(name) &&
    holdsStates(traceFormat(previewText(readHead(name, 4096)), { name, map, format }));
  if (silent !== undefined || format === 'states') return undefined;
  if (traces.every((file) => isOfStates(resolve(cwd, file)))) return undefined;
  const listed = await modelOfCfg(cfg);
  const model = listed && (await withCode([listed]))?.models[0];
  return model?.binding && { path: model.binding.path, cfg, module: model.module };
}

type BindingLocation = Pick<NamedCode, 'path' | 'cfg' | 'module'>;

async function resolveTarget(
  path: string,
  traces: readonly string[],
  flags: ValidateFlags,
  { cwd, modelFlags }: Context,
): Promise<ValidationTarget> {
  const { config, library, community, silent, maxSilent: silentMax } = flags;
  const cfg = config === undefined ? {} : { cfg: config };
  const named = await findNamedModel(path, cwd);
  if (named !== undefined) rejectSecondCfg(path, config);
  const binding = named
    ? await bindingOfModel(named.cfg, traces, flags, cwd)
    : !isSpecName(path, cwd) && (await findCode(path, { cfg: config, from: cwd }));
  if (!binding) {
    const files = await specFiles({
      spec: path,
      ...cfg,
      ...(library && { libraries: library }),
      community,
      modelFlags,
      from: cwd,
    });
    if (silentMax !== undefined && silent === undefined)
      throw new UsageError('silent', '--max-silent needs --silent', 'Name the silent actions.');
    return { files, ...(silent && { silent }), ...(silentMax && { silentMax }) };
  }
  const target = await recordedBindingFiles({ ...binding, modelFlags, from: cwd });
  if (silent !== undefined) {
    const advice = 'Name them in `silent` of the binding, or give the .tla in its place.';
    throw new UsageError('silent', '--silent is for a spec without a binding', advice);
  }
  if (silentMax !== undefined) {
    const advice = 'Set `silentMax` in the binding, or give the .tla in its place.';
    throw new UsageError('silent', '--max-silent is for a spec without a binding', advice);
  }
  const extraLibraries = (library ?? []).map((folder) => resolve(cwd, folder));
  return { ...target, files: withLibraries(target.files, extraLibraries) };
}

type View = ValidationTarget & { cwd: string; follow: boolean; verbose?: boolean };

const inputVerdicts = { accepted: 'ok', rejected: 'failed', unknown: 'inconclusive' } as const;

function buildOutcome(outcome: ValidateOutcome, view: View): Outcome {
  const { binding, files, verbose } = view;
  const report = buildReport(outcome);
  const name = binding?.name ?? outcome.spec;
  const pathOf = moduleFinder(view);
  const skipsLines = outcome.gaps.some(({ id }) => id === 'skipped-lines');
  const context = { model: originOf(files), pathOf, skipsLines };
  const cases = outcome.traces.map((trace) => toReportCase(trace, name, context));
  const controlProblems = negativeControlProblems(outcome);
  if (controlProblems.length > 0)
    cases.push({
      group: name,
      name: 'negative controls',
      verdict: 'error',
      problems: controlProblems,
    });
  const problems = cases.flatMap((each) => each.problems ?? []);
  const { exitCode, traces, spec, cached } = outcome;
  const inputs = traces.map(({ verdict, matched, events, rejection, ...trace }): CheckedInput => ({
    name: trace.name,
    verdict: inputVerdicts[verdict],
    size: `${verdict === 'accepted' ? '' : `matched ${matched} of `}${counted(events, 'event')}`,
    notes: notesOtherThanGaps(trace),
    details: () => (rejection ? quotedRejectionLines(rejection, view, pathOf) : []),
  }));
  const failure = problems.find(isError);
  const isRejected = failure?.kind === 'rejected';
  const lines = [
    ...controlProblems.map(({ summary }) => `problem: ${summary}`),
    ...(verbose || !isRejected ? coverageLines(outcome.coverage) : []),
    ...leftToModelsLines(outcome.gaps),
    ...(verbose ? statisticsLines(report) : []),
  ];
  const standard = `the spec ${spec}; ${counted(report.events, 'event')}${cached ? ', cached' : ''}`;
  // The text names the traces already.
  const claims = outcome.claims.filter(({ kind, violation }) => kind !== 'trace' || violation);
  return {
    exitCode,
    report,
    text: inputsText(inputs, outcome, verbose) + lines.map((line) => `${line}\n`).join(''),
    ending: {
      summary: inputsSummary(inputs, exitCode, 'traces', standard),
      next: failure?.next,
      listed: { ...report, claims },
    },
    cases,
    page: buildPage(outcome, name, problems),
  };
}

function buildReport(outcome: ValidateOutcome): ValidateReport {
  const { matchedSteps, verdict, exitCode, traces, ...rest } = outcome;
  const matchCountByAction = new Map<string, number>();
  for (const { actions } of matchedSteps) {
    for (const action of actions)
      matchCountByAction.set(action, (matchCountByAction.get(action) ?? 0) + 1);
  }
  // With --follow, the outcome has counts per action instead of the matched steps.
  const counts = matchedSteps.length === 0 ? (outcome.coverage?.actions ?? []) : [];
  for (const each of counts)
    if (each.matched > 0) matchCountByAction.set(each.action, each.matched);
  return {
    schema: 'bisim.validate.1',
    verdict,
    exitCode,
    ...rest,
    claims: [...rest.claims],
    gaps: [...rest.gaps],
    problems: [...rest.problems],
    hidden: [...rest.hidden],
    uncheckedProperties: [...(rest.uncheckedProperties ?? [])],
    properties: [...(rest.properties ?? [])],
    traces: traces.map(
      ({ run: _run, gapNotes: _gapNotes, ...trace }) => trace,
    ) as ValidateReport['traces'],
    matched: traces.reduce((sum, trace) => sum + trace.matched, 0),
    events: traces.reduce((sum, trace) => sum + trace.events, 0),
    actions: [...matchCountByAction]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([action, count]) => ({ action, matched: count })),
  };
}

type PathOf = (file: string) => string | undefined;

/** The spec's modules are listed only once a rejection cites one. */
function moduleFinder({ files: { module, libraryPaths } }: View): PathOf {
  let paths: readonly string[] | undefined;
  return (file) => {
    paths ??= isFile(module) ? specClosure(module, libraryPaths).files.map(writtenModule) : [];
    return paths.find((each) => basename(each) === file);
  };
}

function quotedRejectionLines(rejection: Rejection, view: View, pathOf: PathOf): string[] {
  const { cwd, follow } = view;
  const cite = (at: Place): string[] => {
    const path = pathOf(at.file);
    const location = `${path ? relative(cwd, path) : at.file}:${at.line}:${at.column}`;
    return [location, ...quotedLines(path && readLine(path, at.line), at)];
  };
  const lines = rejectionLines(rejection, { cite });
  const { event } = rejection;
  // A followed log may have been rotated, and a line with parts holds other events too.
  if (event === undefined || follow || event.part !== undefined) return lines;
  if (event.stateNumber !== undefined) return lines;
  const source = readLine(resolve(cwd, event.file), event.line);
  return source ? lines.toSpliced(1, 0, ...quotedLines(source, event)) : lines;
}

function statisticsLines({ traces, knownBad, seconds, tlc }: ValidateReport): string[] {
  const engineCount = traces.filter(({ judgedBy }) => judgedBy === 'engine').length;
  return [
    `negative controls: ${knownBad.rejected} of ${knownBad.total} corrupted copies rejected, as all must be`,
    `checked by the engine: ${counted(engineCount, 'trace')}`,
    ...(tlc === '' ? [] : [`TLC ${tlc}: ${seconds.toFixed(1)} s`]),
  ];
}

const caseVerdicts = { accepted: 'passed', rejected: 'failed', unknown: 'skipped' } as const;

function toReportCase(trace: ValidatedTrace, group: string, context: RejectionContext): ReportCase {
  const { name, verdict, events, rejection, matched, run } = trace;
  const base = { group, name, verdict: caseVerdicts[verdict] };
  if (rejection === undefined)
    return events === 0 ? { ...base, message: 'it holds no events: nothing was checked' } : base;
  const problem = rejectionProblem(rejection, name, { ...context, matched, run });
  if (verdict === 'rejected') return { ...base, problems: [problem] };
  // The rest of a followed log, which was not read, might have explained the event.
  return { ...base, message: problem.summary, problems: [{ ...problem, severity: 'warning' }] };
}

function buildPage(
  outcome: ValidateOutcome,
  name: string,
  problems: readonly Problem[],
): ReportPage {
  const { spec, cfg, traces, knownBad, tlc } = outcome;
  const { rejected, total } = knownBad;
  const accepted = traces.filter((trace) => trace.verdict === 'accepted').length;
  return {
    title: `bisim validate ${name === spec ? spec : `${name} (${spec})`}`,
    facts: [
      ['Model', cfg],
      ['Traces that match the spec', `${accepted} of ${traces.length}`],
      ['Negative controls detected', total === 0 ? '' : `${rejected} of ${total}`],
      ['TLC', tlc],
    ],
    counterexamples: problems.flatMap((each) => counterexampleOf(each) ?? []),
  };
}
