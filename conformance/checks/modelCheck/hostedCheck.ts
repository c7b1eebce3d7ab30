/**
 * Checks a model with the engine in place of TLC. This search is slower than that of
 * engineSearch.ts, but also checks postconditions, and evaluates the operators that need a host.
 * If it cannot check the model, the result is inconclusive.
 *
 * The `Host` gives the spec what TLC's runtime normally would, such as files, environment variables
 * and TLCGet. A `HostedModel` is a model that is compiled to use a host.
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
import { runYielding } from '../../tla/engine/entry/programs.ts';
import { profileStates } from '../../tla/engine/entry/searches.ts';
import { formatInteger } from '../../report/text/columns.ts';
import { parseCfg } from '../../tla/spec/cfg.ts';
import { checkCfg } from '../../tla/spec/checkCfg.ts';
import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import type { SimulateMode } from '../../tla/tlc/flags.ts';
import { resultWithoutTlc, type TlcOutput, type TlcResult } from '../../tla/tlc/result.ts';
import { shorten } from '../../base/text/shorten.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import { gap } from '../../base/verdict/findings.ts';
import type { CheckContext, ModelCheck, SearchOutcome } from './checkTypes.ts';
import { progressReporter, toCoverage } from './engineSearch.ts';
import { isBeyondEngine, withFalseConjuncts } from './falseConjunct.ts';
import { explainRejectedLog, uncheckedEventGaps } from './rejectedLog.ts';
import { dataFolders } from './tlcInputs.ts';
import { engineAloneNote, rejectEmptySearch } from './warnings.ts';

type Outcome = Pick<TlcOutput, 'verdict'> & Partial<TlcOutput>;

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
  return HostedModel.load(
    {
      ...files,
      cfgText,
      ...(jar && { jar }),
      ...(signal && { signal }),
    },
    { folders: dataFolders(options), environment, allowWrites, checkDeadlock, isSimulation },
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

async function search(
  model: HostedModel,
  options: ModelCheck,
  checkDeadlock: boolean,
  onVisited: CheckContext['onVisited'],
  onBehaviour: (steps: readonly SimulatedStep[]) => void,
): Promise<Outcome> {
  const { timeoutMs, memoryMb, signal = new AbortController().signal } = options;
  const program = await model.program();
  const { stats } = model.host;
  const simulation = simulationOf(options);
  const report = progressReporter(options.onProgress, simulation ? 'simulation' : 'search');
  const onProgress = (): void => report(() => ({ ...stats, depth: stats.diameter }));
  const hostedSearch = new HostedSearch(program, model.host, memoryMb);
  try {
    const steps = simulation
      ? hostedSearch.simulate(simulation, checkDeadlock, (behaviour) => {
          onBehaviour(behaviour);
          onProgress();
        })
      : hostedSearch.run(checkDeadlock, onProgress);
    await runYielding(steps, { timeoutMs, memoryMb, signal });
    if (!simulation)
      onVisited?.({
        states: hostedSearch.reachedStates,
        isComplete: stats.queue === 0,
        exceptUpdates: program.exceptUpdates(),
      });
  } catch (error) {
    if (!simulation && (error instanceof LimitReached || signal.aborted)) {
      const profile = profileStates(program.variables, hostedSearch.foundStates());
      return { ...outcomeFromError(error, options, ''), profile };
    }
    if (!(error instanceof SearchFailure)) throw error;
    const { kind, message, evidence } = error;
    const { property, span, lasso, next } = evidence;
    // These are the ways in which a trace spec reports that it has not reached the end of its log.
    const mayBeStuck = kind === 'postcondition' || kind === 'liveness' || kind === 'deadlock';
    const rejected =
      mayBeStuck && !simulation && options.explain !== false
        ? await explainRejectedLog(model, hostedSearch, kind === 'deadlock')
        : undefined;
    const trace = kind === 'postcondition' && rejected ? rejected.trace : evidence.trace;
    const longestTraceNote =
      kind === 'postcondition' && trace.length > 0 && !rejected
        ? ` A longest behaviour follows; it ends in step ${trace.length}.`
        : '';
    return {
      verdict: verdictByFailureKind[kind] ?? 'violation',
      kind,
      message: message + longestTraceNote,
      ...(lasso !== undefined && { lasso }),
      ...(property && { property }),
      ...(next && { next }),
      ...(span && {
        location: { file: `${span.module}.tla`, line: span.line, column: span.column },
      }),
      ...(rejected && { rejection: rejected.rejection }),
      trace: await model.steps(program.variables, trace),
    };
  }
  if (simulation && simulation.depth > 1 && stats.diameter === 1)
    return { verdict: 'unknown', kind: 'empty', message: 'No behaviour took a single step.' };
  if (!simulation && options.explain !== false)
    model.host.gaps.push(...uncheckedEventGaps(model, hostedSearch));
  return { verdict: 'ok' };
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
  if (error instanceof UnsupportedError || error instanceof ValueError)
    return { verdict: 'unknown', kind: 'unsupported', message: `${reason}, and ${message}.` };
  if (error instanceof RangeError) return { verdict: 'unknown', kind: 'memory', message };
  if (!(error instanceof LimitReached)) throw error;
  return { verdict: 'unknown', kind: error.limit ?? 'memory', message };
}

const truncationText = ({ text, value, location }: TruncatedNumber): string =>
  `${shorten(text, 40)} in ${location} is not a 32-bit integer, and was read as ${value}`;

/** A pass says nothing about a log that has no event, or whose numbers were altered. */
function findUncheckedLog(logs: Logs): (Outcome & { next: string }) | undefined {
  const { emptyFiles, isEmpty, firstTruncatedUse } = logs;
  if (isEmpty && emptyFiles.length > 0)
    return {
      verdict: 'unknown',
      kind: 'empty',
      message: `The spec read no event from ${emptyFiles.join(', ')}, so no log was checked.`,
      next: 'Check the path, and that the program has written and flushed its log.',
    };
  if (firstTruncatedUse === undefined) return undefined;
  return {
    verdict: 'unknown',
    kind: 'unsupported',
    message: `${truncationText(firstTruncatedUse)}. The spec passes, but it uses that number.`,
    next: 'Log such numbers as strings, or map them to small integers first.',
  };
}

function hostNotes({ files, logs, hasExited }: Host, options: ModelCheck): string[] {
  const relativePath = (path: string): string => relative(dataFolders(options)[0], path);
  return [
    ...[...files.texts].flatMap(([path, text]) =>
      text ? [`read ${relativePath(path)} (lines: ${formatInteger(linesOf(text).length)})`] : [],
    ),
    ...[...files.writtenPaths].map((path) => `wrote ${relativePath(path)}`),
    ...(logs.firstTruncated && !logs.firstTruncatedUse
      ? [`${truncationText(logs.firstTruncated)}, as in TLC; the spec uses no such number`]
      : []),
    ...(hasExited ? ['the spec ended the search with TLCSet("exit", TRUE)'] : []),
    ...(options.continueAfter || options.coverage || (options.workers ?? 1) !== 1
      ? ['the engine ignores --workers, --continue and --coverage']
      : []),
  ];
}

/**
 * Checks the model with the engine alone. `reason` explains why TLC does not, and appears in the
 * notes.
 */
export async function hostedCheck(
  { options, model: input, jar, onVisited }: CheckContext,
  reason: string,
  { maySimulate = false } = {},
): Promise<SearchOutcome> {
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
    outcome = await search(model, options, cfg.checkDeadlock ?? true, onVisited, (steps) => {
      if (options.output === 'traces') behaviours.push(steps);
    });
  } catch (error) {
    outcome = outcomeFromError(error, options, reason);
  }
  const seconds = (performance.now() - startedAt) / 1_000;
  const origin = { decidedBy: 'engine', mayReadFiles: true } as const;
  if (model === undefined)
    return { tlc: resultWithoutTlc(jar, { ...outcome, seconds }), notes: [], ...origin };
  const { host } = model;
  const { diameter: depth, ...counts } = host.stats;
  const { next, ...unchecked } = (outcome.verdict === 'ok' && findUncheckedLog(host.logs)) || {};
  const unread = [...host.files.texts]
    .filter(([, text]) => outcome.verdict === 'ok' && !next && !text?.trim())
    .map(([path, text]) =>
      gap(
        'log-not-matched',
        `the spec read nothing from ${path}, which ${text === undefined ? 'does not exist' : 'is empty'}`,
      ),
    );
  const gaps = [...unread, ...host.gaps];
  const warnings = gaps.map(({ text }) => text);
  const { firstTruncatedUse } = host.logs;
  if (outcome.verdict !== 'ok' && firstTruncatedUse)
    warnings.push(truncationText(firstTruncatedUse));
  const tlc = resultWithoutTlc(jar, {
    ...outcome,
    ...unchecked,
    ...counts,
    depth,
    seconds,
    coverage: options.coverage === false ? [] : toCoverage(host.actions),
    warnings,
    prints: host.prints,
  });
  const notes = [engineAloneNote(reason), ...hostNotes(host, options)];
  // A property may read the registers of this search, which a new host would lack.
  const explained = options.explain === false ? tlc : await withFalseConjuncts(tlc, model);
  const hasOutput = explained.verdict === 'ok' && behaviours.length > 0;
  return {
    // A simulation counts no distinct states, but has a depth if it visited any.
    tlc: depth > 0 ? explained : rejectEmptySearch(explained, input),
    ...(hasOutput && (await model.traces(behaviours))),
    notes,
    gaps,
    actionCounts: toCoverage(host.actions),
    ...(next && { next }),
    ...origin,
  };
}

/** Adds the false conjuncts to the result of a search that ran without a host. */
export async function explainViolations(
  tlc: TlcResult,
  options: ModelCheck,
  cfgText: string,
): Promise<TlcResult> {
  try {
    return await withFalseConjuncts(tlc, await loadHostedModel(options, cfgText));
  } catch (error) {
    if (isBeyondEngine(error) || options.signal?.aborted) return tlc;
    throw error;
  }
}

/**
 * Applies the cfg's ALIAS to the first counterexample and to those of `further` violations. A
 * failure to do so never changes the verdict.
 */
export async function withAlias(
  tlc: TlcResult,
  options: ModelCheck,
  cfgText: string,
): Promise<TlcResult> {
  const problems: string[] = [];
  let result = tlc;
  try {
    const model = await loadHostedModel(options, cfgText);
    const applyAlias = <T extends Pick<TlcResult, 'trace'>>(violation: T): T => ({
      ...violation,
      trace: model.applyAlias(violation.trace ?? [], (problem) => problems.push(problem)),
    });
    result = { ...applyAlias(tlc), further: tlc.further.map(applyAlias) };
  } catch (error) {
    if (!isBeyondEngine(error)) throw error;
    problems.unshift(`because ${error.message}`);
  }
  const warnings = problems.slice(0, 1).map((problem) => `ALIAS was not applied ${problem}`);
  return { ...result, warnings: [...tlc.warnings, ...warnings] };
}
