/**
 * Checks a model with the engine in place of TLC. This search is slower than that of
 * engineSearch.ts, but also checks postconditions, and evaluates the operators that need a host.
 * If it cannot check the model, the result is inconclusive.
 *
 * The `Host` gives the spec what TLC's runtime normally would, such as files, environment variables
 * and TLCGet. A `HostedModel` is a model that is compiled to use a host.
 *
 * Under --simulate, temporal properties and a POSTCONDITION are inconclusive.
 * In a simulation, a seed always gives the same behaviours, but not those of TLC.
 */
import { relative } from 'node:path';
import {
  HostedModel,
  HostedSearch,
  linesOf,
  SearchFailure,
  WriteDenied,
  type Host,
  type Logs,
  type SimulatedStep,
  type TruncatedNumber,
} from '../../tla/engine/entry/hosted.ts';
import { CfgMismatch, LimitReached, UnsupportedError } from '../../tla/engine/entry/values.ts';
import { budgetOf, withinBudget } from '../../tla/engine/entry/values.ts';
import { runYielding, type Program, type State } from '../../tla/engine/entry/programs.ts';
import { profileStates } from '../../tla/engine/entry/searches.ts';
import { formatInteger } from '../../base/text/quantities.ts';
import { entryLocation, matchedText } from '../../results/model/logText.ts';
import { parseCfg } from '../../tla/spec/cfg.ts';
import { checkCfg } from '../../tla/spec/checkCfg.ts';
import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import type { TextAt } from '../../tla/spec/sourceText.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import type { SimulateMode } from '../../tla/tlc/flags.ts';
import { shorten } from '../../base/text/shorten.ts';
import type { LogEntry, LogProgress } from '../../tla/value/conjunct.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { isAccepted } from '../../base/verdict/gapPolicy.ts';
import type { CheckContext, ModelCheck, SearchOutcome } from './checkTypes.ts';
import { progressReporter, toCoverage } from './engineSearch.ts';
import { isBeyondEngine, withFalseConjuncts } from './falseConjunct.ts';
import { subjectOf } from './modelFindings.ts';
import { LogFollower, NotALog, type FalseCursor } from './traceSpec/logFollower.ts';
import { LogStepper } from './traceSpec/logStepper.ts';
import { contradictedTraceSpec } from './traceSpec/specKind.ts';
import { skippedTemporalGaps } from './skippedTemporal.ts';
import { dataFolders } from './tlcInputs.ts';
import { rejectEmptySearch } from './warnings.ts';
import { type SearchResult, searchResult } from './searchResult.ts';

type Outcome = Pick<SearchResult, 'verdict'> & Partial<SearchResult>;

/** An outcome whose trace is not formatted yet. */
type Ending = Outcome & { readonly states?: readonly State[] };

/** Gives up the guess that the spec is a trace spec. The search as a design keeps these gaps. */
class SearchAsDesign extends Error {
  constructor(readonly gaps: readonly Gap[] = []) {
    super();
  }
}

/** How to search. A repeated search also has what the earlier ones have found out about the spec. */
interface Attempt {
  readonly maySimulate?: boolean;
  readonly isDesign?: boolean;
  readonly falseCursors?: readonly FalseCursor[];
  readonly gaps?: readonly Gap[];
}

const verdictByFailureKind: Readonly<Record<string, Outcome['verdict']>> = {
  evaluation: 'error',
  config: 'error',
  doubtful: 'unknown',
};

const simulationOf = ({ mode }: ModelCheck): SimulateMode['simulate'] | undefined =>
  typeof mode === 'object' && 'simulate' in mode ? mode.simulate : undefined;

function loadHostedModel(options: ModelCheck, cfgText: string): Promise<HostedModel> {
  const { files, jar, signal, environment = process.env, allowWrites = false } = options;
  const { checkDeadlock = true } = parseCfg(cfgText);
  const isSimulation = simulationOf(options) !== undefined;
  const isDeclaredTraceSpec = options.specKind === 'trace';
  return HostedModel.load(
    {
      ...files,
      cfgText,
      ...(jar && { jar }),
      ...(signal && { signal }),
    },
    {
      folders: dataFolders(options),
      environment,
      allowWrites,
      checkDeadlock,
      isSimulation,
      isDeclaredTraceSpec,
    },
  );
}

function rejectUnsupportedOptions(
  { mode, run, checkpoints, allowOverrides }: ModelCheck,
  maySimulate: boolean,
): void {
  if (typeof mode === 'object' && !maySimulate)
    throw new UnsupportedError('dfid' in mode ? '--dfid' : '--simulate');
  if (run) throw new UnsupportedError('--distributed');
  if (checkpoints) throw new UnsupportedError('--recover');
  if (allowOverrides) throw new UnsupportedError('Java overrides (--allow-overrides)');
}

async function searchHosted(
  model: HostedModel,
  options: ModelCheck,
  follower: LogFollower | undefined,
  onVisited: CheckContext['onVisited'],
  onBehaviour: (steps: readonly SimulatedStep[]) => void,
): Promise<Outcome> {
  const { timeoutMs, memoryMb, signal = new AbortController().signal } = options;
  const program = await model.program();
  const { host, cfg } = model;
  const { stats } = host;
  const { checkDeadlock = true } = cfg;
  const simulation = simulationOf(options);
  const report = progressReporter(options.onProgress, simulation ? 'simulation' : 'search');
  const onProgress = (): void => report(() => ({ ...stats, depth: stats.diameter }));
  const hostedSearch = new HostedSearch(program, model.host, memoryMb, follower);
  const isKnownUnmatched = host.gaps.some(({ id }) => id === 'log-not-matched');
  const mayBeStuck = !simulation && options.specKind !== 'design' && !isKnownUnmatched;
  let ending: Ending = { verdict: 'ok' };
  try {
    const steps = simulation
      ? hostedSearch.simulate(simulation, checkDeadlock, (behaviour) => {
          onBehaviour(behaviour);
          onProgress();
        })
      : hostedSearch.run(checkDeadlock, onProgress);
    await runYielding(steps, { timeoutMs, memoryMb, signal });
    if (hostedSearch.isTemporalCheckPartial)
      host.gaps.push(...earlyExitGaps(program, model, follower));
    if (!simulation)
      onVisited?.({
        states: hostedSearch.reachedStates,
        isComplete: stats.queue === 0,
        exceptUpdates: program.exceptUpdates(),
      });
  } catch (error) {
    if (!simulation && (error instanceof LimitReached || signal.aborted)) {
      const profile = profileStates(program.variables, hostedSearch.foundStates());
      ending = { ...outcomeFromError(error, options, ''), profile };
    } else if (error instanceof SearchFailure) ending = endingOfFailure(error);
    else throw error;
  }
  if (ending.verdict === 'ok' && simulation && simulation.depth > 1 && stats.diameter === 1)
    return { verdict: 'unknown', kind: 'empty', message: 'No behaviour took a single step.' };
  if (follower?.isActive && !signal.aborted) {
    const text = await model.sources();
    const { endedBy, endsInDeadlock } = hostedSearch;
    const log = { ...follower.progress, endedBy, ...(endsInDeadlock && { endsInDeadlock }) };
    const conclude = (): Ending => concludeLog({ ...ending, log }, follower, model, program, text);
    const hasOnlyStopped = ending.verdict === 'ok' && !follower.isAtEnd();
    ending = model.host.withoutEffects(() => withinBudget(budgetOf(options), conclude));
    if (options.specKind === undefined) {
      if (options.expectsViolation) yieldToExpectation(ending, follower, model);
      else if (hasOnlyStopped) yieldToAcceptance(log, options);
    }
  } else if (ending.verdict === 'ok' && mayBeStuck && !host.logs.isEmpty && stats.distinct > 1) {
    const find = () => new LogStepper(model).stuckAt(hostedSearch.lastPaths(500));
    const stuck = host.withoutEffects(() => withinBudget(budgetOf(options), find));
    if (stuck) host.gaps.push(stuckGap(stuck));
  }
  const { states, ...outcome } = ending;
  return { ...outcome, ...(states && { trace: await model.steps(program.variables, states) }) };
}

/** A property about the progress in a log is settled by the match of that log. */
function earlyExitGaps(
  { behaviour }: Program,
  model: HostedModel,
  follower: LogFollower | undefined,
): Gap[] {
  const title = 'a search that the spec ends early';
  const next = 'Remove TLCSet("exit", TRUE) from the spec.';
  return [...new Set(behaviour.temporal)]
    .filter((name) => !(follower?.isActive && follower.isAboutProgress(name, 'TLCGet')))
    .flatMap((name) => skippedTemporalGaps(name, model, { title, next }))
    .map((each) => ({ ...each, next }));
}

const stuckGap = (entry: LogEntry): Gap =>
  gap('log-not-matched', `no step matches ${entryLocation(entry)}`, {
    next: 'If the file is a log, correct that entry or the spec. If the spec only takes data from it, pass --spec-kind design, or set "specKind" in models.json.',
  });

/** The violation that models.json expects may be the one with which the spec signals the end of its log. */
function yieldToExpectation(
  { verdict, kind }: Ending,
  follower: LogFollower,
  { cfg }: HostedModel,
): void {
  const isRejected = kind === 'rejected';
  const maySignal = cfg.invariants.some((name) => isRejected || follower.isAboutProgress(name));
  if (maySignal || verdict === 'ok') throw new SearchAsDesign();
}

/** A project may have accepted that its spec stops before the end of the file. */
function yieldToAcceptance(log: LogProgress, { files, gapPolicy }: ModelCheck): void {
  const unmatched = gap('log-not-matched', `the spec ${matchedText(log)}`);
  if (isAccepted({ ...unmatched, subject: subjectOf(files) }, gapPolicy))
    throw new SearchAsDesign([unmatched]);
}

function endingOfFailure({ kind, message, evidence }: SearchFailure): Ending {
  const { span, trace: states, ...details } = evidence;
  const isLongest = kind === 'postcondition' && states.length > 0;
  return {
    ...details,
    verdict: verdictByFailureKind[kind] ?? 'violation',
    kind,
    message: isLongest ? `${message} A longest behaviour follows.` : message,
    ...(span && { location: { file: `${span.module}.tla`, line: span.line, column: span.column } }),
    states,
  };
}

/** A trace spec passes only if it has matched its whole log, whatever its properties say. */
function concludeLog(
  ending: Ending,
  follower: LogFollower,
  { host }: HostedModel,
  program: Program,
  text: TextAt,
): Ending {
  follower.confirm();
  const log = ending.log!;
  if (follower.isAtEnd()) {
    if (ending.verdict === 'ok') host.gaps.push(...follower.gaps());
    const next = 'Fix the deadlock, or set CHECK_DEADLOCK FALSE if one match of the log is enough.';
    return ending.kind === 'deadlock' ? { ...ending, next } : ending;
  }
  const skipped = program.behaviour.temporal.find((name) => follower.isAboutProgress(name));
  const { kind = skipped ? 'liveness' : 'rejected', property = ending.kind ? undefined : skipped } =
    ending;
  if (!['rejected', 'postcondition', 'liveness', 'deadlock'].includes(kind)) return ending;
  const stuck = follower.explain(text);
  if (host.hasExited && host.stats.queue > 0) {
    const message = `The spec ended the search before it matched ${entryLocation(stuck.rejection.event)}.`;
    const next = 'Exit only after the last line, as in l > Len(Log) => TLCSet("exit", TRUE).';
    const verdict = ending.kind ? 'violation' : 'unknown';
    return { kind: 'rejected', message, ...ending, verdict, next };
  }
  const message = `The log is rejected: the spec ${matchedText(log)}.`;
  return { verdict: 'violation', kind, message, log, ...(property && { property }), ...stuck };
}

export function outcomeFromError(error: unknown, options: ModelCheck, reason: string): Outcome {
  if (options.signal?.aborted)
    return { verdict: 'unknown', kind: 'interrupted', message: 'The search was interrupted.' };
  const { message } = error as Error;
  if (error instanceof SpecError)
    return {
      verdict: 'error',
      kind: error.code === 'parse' ? 'parse' : 'config',
      message: error.summary,
      diagnostic: error.diagnostic,
      ...(error.location && { location: error.location }),
    };
  if (error instanceof WriteDenied) {
    const next = 'If you trust the spec, add --allow-writes.';
    return { verdict: 'unknown', kind: 'unsupported', message, next };
  }
  if (error instanceof CfgMismatch) return { verdict: 'error', kind: 'config', message };
  if (error instanceof UnsupportedError || error instanceof ValueError) {
    const isAboutCfg = error instanceof ValueError || error.construct === 'no-behaviour';
    return {
      verdict: 'unknown',
      kind: 'unsupported',
      message: `${reason}, and ${message}.`,
      ...(isAboutCfg && { engineCause: 'cfg' }),
    };
  }
  if (error instanceof RangeError) return { verdict: 'unknown', kind: 'memory', message };
  if (!(error instanceof LimitReached)) throw error;
  return { verdict: 'unknown', kind: error.limit ?? 'memory', message };
}

const truncationText = ({ text, value, location }: TruncatedNumber): string =>
  `${shorten(text, 40)} in ${location} is not a 32-bit integer, and was read as ${value}`;

/** Whether a search may have ended in this way only because it had no event to take. */
const mayLackEvents = ({ verdict, kind, trace = [] }: Outcome): boolean =>
  verdict === 'ok' ||
  (verdict === 'violation' &&
    (kind === 'deadlock' || kind === 'postcondition' || trace.length <= 1));

/** Replaces an outcome that says nothing, because the log has no event or its numbers were altered. */
function findUncheckedLog(
  outcome: Outcome,
  logs: Logs,
  { specKind }: ModelCheck,
): (Outcome & { next: string }) | undefined {
  const { emptyFiles, isEmpty, firstTruncatedUse } = logs;
  if (isEmpty && emptyFiles.length > 0 && specKind !== 'design' && mayLackEvents(outcome))
    return {
      verdict: 'unknown',
      kind: 'empty',
      message: `The spec read no event from ${emptyFiles.join(', ')}, so no log was checked.`,
      next: 'Check the path, and that the program has written and flushed its log. If the file only holds data, pass --spec-kind design.',
    };
  if (outcome.verdict !== 'ok' || firstTruncatedUse === undefined) return undefined;
  return {
    ...outcome,
    verdict: 'unknown',
    kind: 'unsupported',
    message: `${truncationText(firstTruncatedUse)}. The spec passes, but it uses that number.`,
    next: 'Log such numbers as strings, or map them to small integers first.',
  };
}

/** The files from which a pass has read nothing. A design may have been given no data on purpose. */
function unreadFileGaps({ files }: Host, { specKind }: ModelCheck): Gap[] {
  return [...files.texts]
    .filter(([, text]) => text === undefined || (text.trim() === '' && specKind !== 'design'))
    .map(([path, text]) => {
      const problem = text === undefined ? 'does not exist' : 'is empty';
      const next = 'Correct the path, or accept the gap if the spec needs no data from that file.';
      return gap('log-not-matched', `the spec read nothing from ${path}, which ${problem}`, {
        next,
      });
    });
}

function dataOf({
  host: { logs },
  syntax,
  source,
}: HostedModel): NonNullable<SearchOutcome['data']> {
  // A spec may parse a log out of plain text.
  const readsText = syntax.cfgUses(source.cfgText, /^Deserialize$/);
  if (readsText || logs.sources.length > 0 || logs.hasKeyedEntries) return 'entries';
  return logs.isEmpty && !logs.hasInnerArray ? 'settings' : 'lists';
}

const shownPath = (path: string, options: ModelCheck): string =>
  relative(dataFolders(options)[0], path);

function hostNotes({ files, logs, hasExited }: Host, options: ModelCheck): string[] {
  const relativePath = (path: string): string => shownPath(path, options);
  return [
    ...[...files.texts].flatMap(([path, text]) =>
      text ? [`read ${relativePath(path)} (lines: ${formatInteger(linesOf(text).length)})`] : [],
    ),
    ...[...files.written.keys()].map((path) => `wrote ${relativePath(path)}`),
    ...(logs.firstTruncated && !logs.firstTruncatedUse
      ? [`${truncationText(logs.firstTruncated)}, as in TLC; the spec uses no such number`]
      : []),
    ...(hasExited ? ['the spec ended the search with TLCSet("exit", TRUE)'] : []),
    ...(options.continueAfter || options.coverage || (options.workers ?? 1) !== 1
      ? ['the engine ignores --workers, --continue and --coverage']
      : []),
  ];
}

/** Undefined unless the error calls for another search. */
function nextAttempt(error: unknown, last: Attempt, isDeclared: boolean): Attempt | undefined {
  if (error instanceof SearchAsDesign) return { isDesign: true, gaps: error.gaps };
  if (!(error instanceof NotALog)) return undefined;
  if (!isDeclared) return { isDesign: true };
  return { falseCursors: [...(last.falseCursors ?? []), error.cursor] };
}

/**
 * Checks the model with the engine alone. `reason` explains why TLC does not, and appears in the
 * notes.
 */
export async function hostedCheck(
  context: CheckContext,
  reason: string,
  attempt: Attempt = {},
): Promise<SearchOutcome> {
  const { options, model: input, jar, onVisited } = context;
  const { maySimulate = false, isDesign = options.specKind === 'design' } = attempt;
  const { falseCursors = [] } = attempt;
  const isDeclared = options.specKind === 'trace';
  const { cfg, cfgText } = input;
  const behaviours: (readonly SimulatedStep[])[] = [];
  const startedAt = performance.now();
  let model: HostedModel | undefined;
  let outcome: Outcome;
  try {
    rejectUnsupportedOptions(options, maySimulate);
    const source = { ...options.files, jar: { ...options.jar, jar: jar.path } };
    // Validate the cfg here, because only this parse of it has the line numbers for error messages.
    checkCfg(cfg, await loadSyntax(source));
    model = await loadHostedModel(options, cfgText);
    model.host.gaps.push(...(attempt.gaps ?? []));
    const mayFollow = isDeclared || (!isDesign && !options.output && !simulationOf(options));
    const readsFile = mayFollow && model.syntax.modules.some((name) => /^(Json|CSV)$/.test(name));
    const follower = readsFile ? new LogFollower(model, { isDeclared, falseCursors }) : undefined;
    outcome = await searchHosted(model, options, follower, onVisited, (steps) => {
      if (options.output === 'traces') behaviours.push(steps);
    });
  } catch (error) {
    const again = nextAttempt(error, attempt, isDeclared);
    if (again !== undefined) {
      model!.host.files.discardWrites();
      return hostedCheck(context, reason, again);
    }
    outcome = outcomeFromError(error, options, reason);
  }
  const backwards = falseCursors.find(({ movesBack }) => movesBack);
  if (backwards && outcome.verdict === 'ok' && !outcome.log)
    return contradictedTraceSpec(`its position ${backwards.variable} moves backwards`);
  const seconds = (performance.now() - startedAt) / 1_000;
  if (model === undefined)
    return {
      search: searchResult('engine', { ...outcome, seconds }),
      didNotStart: true,
      mayReadFiles: true,
    };
  const { host } = model;
  const { diameter: depth, ...counts } = host.stats;
  const unchecked = findUncheckedLog(outcome, host.logs, options);
  const unread = outcome.verdict === 'ok' && !unchecked ? unreadFileGaps(host, options) : [];
  const gaps = [...unread, ...host.gaps];
  const warnings: (Gap | string)[] = [...gaps];
  const { firstTruncatedUse } = host.logs;
  if (outcome.verdict !== 'ok' && firstTruncatedUse)
    warnings.push(truncationText(firstTruncatedUse));
  const search = searchResult('engine', {
    ...(unchecked ?? outcome),
    ...counts,
    depth,
    seconds,
    coverage: options.coverage === false ? [] : toCoverage(host.actions),
    warnings,
    prints: host.prints,
  });
  const notes = hostNotes(host, options);
  if (search.log?.endedBy)
    notes.push(`${search.log.endedBy} is false only because the log has ended`);
  if (search.log && search.verdict === 'ok' && search.distinct > depth)
    notes.push(
      `one behaviour matches the log; others may be ${search.queue ? 'unchecked' : 'stuck'}`,
    );
  // A property may read the registers of this search, which a new host would lack.
  const explained = options.explain === false ? search : await withFalseConjuncts(search, model);
  const hasOutput = explained.verdict === 'ok' && behaviours.length > 0;
  return {
    // A simulation counts no distinct states, but has a depth if it visited any.
    search: depth > 0 ? explained : rejectEmptySearch(explained, input),
    ...(hasOutput && (await model.traces(behaviours))),
    notes,
    gaps,
    readFiles: [...host.files.texts.keys()].map((path) => shownPath(path, options)),
    data: dataOf(model),
    actionCounts: toCoverage(host.actions),
    ...(unchecked && { next: unchecked.next }),
    engineAloneReason: reason,
    mayReadFiles: true,
  };
}

/** Adds the false conjuncts to the result of a search that ran without a host. */
export async function explainViolations(
  search: SearchResult,
  options: ModelCheck,
  cfgText: string,
): Promise<SearchResult> {
  try {
    return await withFalseConjuncts(search, await loadHostedModel(options, cfgText));
  } catch (error) {
    if (isBeyondEngine(error) || options.signal?.aborted) return search;
    throw error;
  }
}

/**
 * Applies the cfg's ALIAS to the first counterexample and to those of `further` violations. A
 * failure to do so never changes the verdict.
 */
export async function withAlias(
  search: SearchResult,
  options: ModelCheck,
  cfgText: string,
): Promise<SearchResult> {
  const problems: string[] = [];
  let result = search;
  try {
    const model = await loadHostedModel(options, cfgText);
    const applyAlias = <T extends Pick<SearchResult, 'trace'>>(violation: T): T => ({
      ...violation,
      trace: model.applyAlias(violation.trace ?? [], (problem) => problems.push(problem)),
    });
    result = { ...applyAlias(search), further: search.further.map(applyAlias) };
  } catch (error) {
    if (!isBeyondEngine(error)) throw error;
    problems.unshift(`because ${error.message}`);
  }
  const warnings = problems.slice(0, 1).map((problem) => `ALIAS was not applied ${problem}`);
  return { ...result, warnings: [...search.warnings, ...warnings] };
}
