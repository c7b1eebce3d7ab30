/**
 * Runs the checkers that chooseChecker.ts selects: TLC, the engine, or both.
 *
 * Unless TLC alone was asked for, the engine decides whenever TLC cannot run or evaluate the model.
 * An error in the spec remains an error, because the engine hits it too. If only TLC fails, the
 * result states that the engine decided, and quotes TLC's error. Exceeded limits and failures of
 * the machine are not retried.
 *
 * Each checker's modules are loaded only if it runs.
 *
 * To replay the graph or a simulation of a model that only the engine can check, TLC must still be
 * able to evaluate `Init` and `Next`. With TLC 1.7, the engine evaluates POSTCONDITION and ALIAS.
 */
import { readModule } from '../../tla/modules/readModule.ts';
import { formatCfg, namesIn } from '../../tla/spec/cfg.ts';
import { sectionList } from '../../tla/tlc/cfgSections.ts';
import { rejectMistranslatedFairness } from '../../tla/tlc/currentTranslation.ts';
import { compositionProperty } from '../../tla/tlc/features.ts';
import { hasIoCode } from '../../tla/tlc/sideEffects.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { gap } from '../../base/verdict/findings.ts';
import type { CheckContext, SearchOutcome } from './checkTypes.ts';
import { findRepeatedDraw } from './randomChoice.ts';
import { findSilentReader, withTlcInputs } from './tlcInputs.ts';
import { findMissingLog } from './traceSpec/specKind.ts';
import { engineAloneNote } from './warnings.ts';
import { isTranslated } from '../../tla/modules/pluscal.ts';
import { type SpecError } from '../../tla/spec/specError.ts';
import { type SearchResult, searchResult } from './searchResult.ts';
import {
  chooseChecker,
  type CheckerChoice,
  type TlcChoice,
  followsLogReason,
  engineOffReason,
} from './chooseChecker.ts';
import type { StateProfile } from '../../tla/tlc/result.ts';

/**
 * Simulation is used for models that are too large to search, so the engine gets only a short
 * attempt at them.
 */
const simulationFallbackTimeoutMs = 10_000;
const namedVariablesMax = 5;
const reasonCharsMax = 200;

export async function decideModel(context: CheckContext): Promise<SearchOutcome> {
  const { options, model } = context;
  if (model.cfgError !== undefined) {
    if (options.output !== undefined) throw model.cfgError;
    const { summary: message, next } = model.cfgError;
    return { search: searchResult('tlc', { verdict: 'error', kind: 'config', message }), next };
  }
  const idError = await processIdError(context);
  if (idError !== undefined) {
    if (options.output !== undefined) throw idError;
    const { summary: message, next, diagnostic, location } = idError;
    const failure = { verdict: 'error', kind: 'evaluation', message, diagnostic } as const;
    return { search: searchResult('tlc', { ...failure, ...(location && { location }) }), next };
  }
  if (model.cfg.properties.length > 0) rejectMistranslatedFairness(model.closure);
  const missingLog = findMissingLog(context);
  if (missingLog !== undefined) return missingLog;
  const repeatedDraw = options.checker === 'engine' ? undefined : await findRepeatedDraw(context);
  // A graph, behaviours and Java overrides all need TLC.
  if (repeatedDraw !== undefined && (options.output !== undefined || options.allowOverrides))
    throw new UsageError('spec', repeatedDraw, 'Change the spec in that way.');
  const choice = chooseChecker(options, {
    tlcLimitation: findTlcLimitation(context) ?? repeatedDraw,
    mayReadLog: model.closure.some((path) => readModule(path).includes('ndJsonDeserialize')),
  });
  if (choice.type === 'limited')
    return (await import('./limitedSearch.ts')).limitedSearch(context, decideModel);
  return explainOutcome(await runChoice(choice, context), context);
}

async function runChoice(
  choice: Exclude<CheckerChoice, { type: 'limited' }>,
  context: CheckContext,
): Promise<SearchOutcome> {
  switch (choice.type) {
    case 'sampled':
      return (await import('./sampling/sampledCheck.ts')).sampledCheck(context, choice.budget);
    case 'engine':
      return (await import('./engineCheck.ts')).checkWithEngineAlone(context);
    case 'hosted':
      return (
        (await simulateWithHost(context, choice.reason)) ??
        addTlcOutput(await searchWithHost(context, choice.reason), context)
      );
    case 'tlc':
      return runTlcChoice(choice, context);
    case 'none': {
      const message = `${choice.reason}.`;
      const search = searchResult('tlc', { verdict: 'unknown', kind: 'unsupported', message });
      return { search, next: 'Omit --checker tlc: the engine can decide.' };
    }
  }
}

/** Adds the false conjuncts and the ALIAS to a counterexample, and advice to an unfinished search. */
export async function explainOutcome(
  searched: SearchOutcome,
  context: CheckContext,
): Promise<SearchOutcome> {
  const { options, model, original } = context;
  const outcome = withMemoryAdvice(await addFalseConjuncts(searched, context), context);
  const { profile, message } = outcome.search;
  if (profile !== undefined) {
    const sentence = `${message?.replace(/\.?$/, '.') ?? ''} ${profileSentence(profile)}`;
    return { ...outcome, search: { ...outcome.search, message: sentence.trim() } };
  }
  const isAliasedByTlc = model.cfg.alias !== undefined && outcome.search.checker !== 'engine';
  if (original.cfg.alias === undefined || options.alias === false || isAliasedByTlc) return outcome;
  if (!outcome.search.trace?.length) return outcome;
  const { withAlias } = await import('./hostedCheck.ts');
  return { ...outcome, search: await withAlias(outcome.search, options, original.cfgText) };
}

/** One sentence, which every report of the unfinished search includes. */
function profileSentence({ variables }: StateProfile): string {
  const growing = variables.filter(({ growth }) => growth).map(({ name }) => name);
  const [first] = variables;
  if (growing.length === 0)
    return first && first.values > 1 ? `The variable with the most values is ${first.name}.` : '';
  const others = growing.length - namedVariablesMax;
  const names = growing.slice(0, namedVariablesMax).join(', ');
  return `Still growing with the depth: ${names}${others > 0 ? ` and ${others} more` : ''}.`;
}

async function processIdError({
  options,
  model,
  jar,
}: CheckContext): Promise<SpecError | undefined> {
  if (!model.closure.some((path) => isTranslated(readModule(path)))) return undefined;
  const { findProcessIdError } = await import('./pluscal/processIds.ts');
  return findProcessIdError(
    { ...options.files, jar: { ...options.jar, jar: jar.path } },
    model.cfg,
  );
}

/** The engine keeps all states in memory, so TLC can finish a model that the engine cannot. */
function withMemoryAdvice(
  outcome: SearchOutcome,
  { checker, options }: CheckContext,
): SearchOutcome {
  const isSearch = typeof options.mode !== 'object' && !options.budget;
  if (checker !== 'engine' || !isSearch || outcome.search.kind !== 'memory') return outcome;
  const next =
    'Raise the limit (--memory MB, or memoryMb in bisim.config.ts), or use --checker tlc, which keeps its states on disk. With TLC, bisim check can also save checkpoints (--recover FOLDER --checkpoint MINUTES), or use several machines (--distributed).';
  return { ...outcome, next };
}

async function addFalseConjuncts(
  outcome: SearchOutcome,
  { options, model }: CheckContext,
): Promise<SearchOutcome> {
  const { search } = outcome;
  const isSafetyViolation = [search, ...search.further].some(
    ({ kind }) => kind === 'invariant' || kind === 'action-property',
  );
  // A Java override may differ from the definition that the engine would evaluate.
  if (!isSafetyViolation || search.falseConjunct || options.allowOverrides) return outcome;
  if (options.explain === false || options.signal?.aborted) return outcome;
  const { explainViolations } = await import('./hostedCheck.ts');
  return { ...outcome, search: await explainViolations(search, options, model.cfgText) };
}

async function runTlcChoice(
  { triesLog, tlcOnlyReason, mayFallBack }: TlcChoice,
  context: CheckContext,
): Promise<SearchOutcome> {
  if (triesLog) {
    const validated = await searchWithHost(context, followsLogReason);
    if (validated.search.log) return validated;
  }
  const outcome = await searchWithTlc(context, tlcOnlyReason);
  const { kind } = outcome.search;
  if (mayFallBack && (kind === 'evaluation' || kind === 'unsupported'))
    return fallBackToEngine(outcome, context);
  if (!context.options.allowOverrides) return outcome;
  return { ...outcome, search: withReadWarning(outcome.search, context) };
}

async function fallBackToEngine(
  tlcOutcome: SearchOutcome,
  context: CheckContext,
): Promise<SearchOutcome> {
  const { options, jar } = context;
  const { verdict, kind, generated } = tlcOutcome.search;
  const reason = describeTlcFailure(tlcOutcome.search, jar.version);
  // Other random behaviours could miss an error of the spec that TLC's behaviours have found.
  const isTlcLacking = kind === 'unsupported' || lacksComposition(tlcOutcome.search);
  const simulated = isTlcLacking ? await simulateWithHost(context, reason) : undefined;
  if (simulated) return simulated;
  const engineOutcome = await searchWithHost(context, reason);
  const isDecided =
    engineOutcome.search.verdict === 'ok' || engineOutcome.search.verdict === 'violation';
  if (isDecided) {
    // That TLC lacks an operator is no doubt about the spec, unlike an error in evaluating it.
    const doubts = isTlcLacking ? [] : [gap('engine-only', engineAloneNote(reason))];
    const gaps = [...(engineOutcome.gaps ?? []), ...doubts];
    return addTlcOutput({ ...engineOutcome, gaps }, context);
  }
  // Neither reached a verdict. Report the one that got further, or the engine if TLC lacks an
  // operator.
  const didEngineGetFurther =
    options.output !== 'traces' && engineOutcome.search.generated > generated;
  if (
    options.signal?.aborted ||
    didEngineGetFurther ||
    (!engineOutcome.didNotStart && verdict === 'unknown' && !options.output)
  )
    return engineOutcome;
  return tlcOutcome;
}

/** Searches with TLC, after the engine unless `reason` says why not. They read one copy of the spec. */
function searchWithTlc(context: CheckContext, reason: string | undefined): Promise<SearchOutcome> {
  const { model, jar } = context;
  return withTlcInputs(context.options, { cfgText: model.cfgText, jar }, async (options) => {
    if (reason === undefined)
      return (await import('./secondOpinion.ts')).searchWithSecondOpinion({ ...context, options });
    const outcome = await (await import('./tlcSearch.ts')).tlcSearch({ ...context, options });
    if (outcome.search.verdict !== 'ok') return outcome;
    return { ...outcome, secondOpinion: { status: 'off', distinct: 0, reason } };
  });
}

async function searchWithHost(context: CheckContext, reason: string): Promise<SearchOutcome> {
  const { options } = context;
  const { hostedCheck } = await import('./hostedCheck.ts');
  const timeoutMs = Math.min(options.timeoutMs, simulationFallbackTimeoutMs);
  const engineOptions =
    options.output === 'traces' ? { ...options, mode: 'check' as const, timeoutMs } : options;
  return hostedCheck({ ...context, options: engineOptions }, reason);
}

const lacksComposition = ({ message = '' }: SearchResult): boolean =>
  message.includes('does not support action composition');

/**
 * Runs a simulation with the engine. Returns undefined if none was asked for, or if the engine
 * cannot run it. Replay needs TLC's behaviours, whose actions are split as in the binding.
 */
async function simulateWithHost(
  context: CheckContext,
  reason: string,
): Promise<SearchOutcome | undefined> {
  const { mode, forReplay } = context.options;
  if (typeof mode !== 'object' || !('simulate' in mode) || forReplay) return undefined;
  const { hostedCheck } = await import('./hostedCheck.ts');
  const outcome = await hostedCheck(context, reason, { maySimulate: true });
  return outcome.search.kind === 'unsupported' ? undefined : outcome;
}

/**
 * Describes a feature of the model that this TLC version would reject or silently get wrong, if
 * there is one.
 */
function findTlcLimitation({ options, model, jar }: CheckContext): string | undefined {
  // `needsRolling` marks the cfg sections that only the rolling builds of TLC 1.8 support.
  const unsupportedSection = sectionList.find(
    ({ field, needsRolling, isOptional }) =>
      needsRolling && !isOptional && !jar.rolling && namesIn(model.cfg, field).length > 0,
  );
  if (unsupportedSection) return `TLC ${jar.version} lacks ${unsupportedSection.keywords[0]}`;
  const compositionQuery = `TLCGet("-D${compositionProperty}")`;
  if (model.closure.some((path) => readModule(path).includes(compositionQuery)))
    return `TLC ${jar.version} does not fully support \\cdot`;
  if (options.allowOverrides || !hasIoCode(jar)) return undefined;
  const readOperator = findSilentReader(model, jar);
  return readOperator && `TLC evaluates ${readOperator} only with --allow-overrides`;
}

function describeTlcFailure(
  { kind, message = '', placeholder }: SearchResult,
  version: string,
): string {
  if (placeholder !== undefined) return `TLC ${version} lacks ${placeholder}`;
  const text = message.replace(/\s+/g, ' ').trim().replace(/\.$/, '');
  if (kind === 'unsupported') return text;
  const truncated = text.length > reasonCharsMax ? `${text.slice(0, reasonCharsMax)}…` : text;
  return `TLC ${version} stopped with an error (${truncated})`;
}

/**
 * Adds the requested graph or behaviours to the engine's result. The search with a host builds
 * neither, so TLC runs without the properties, which the engine has already checked.
 */
async function addTlcOutput(
  engineOutcome: SearchOutcome,
  context: CheckContext,
): Promise<SearchOutcome> {
  const { options, model } = context;
  if (engineOutcome.search.verdict !== 'ok' || options.output === undefined) return engineOutcome;
  const { postcondition: _, ...rest } = model.cfg;
  const cfg = { ...rest, invariants: [], properties: [] };
  const { secondOpinion: _opinion, ...outputOutcome } = await searchWithTlc(
    {
      ...context,
      checker: 'tlc',
      model: { ...model, cfg, cfgText: formatCfg(cfg) },
    },
    engineOffReason,
  );
  const inconclusiveOutcome = (
    kind: 'unsupported' | 'disagreement',
    message: string,
  ): SearchOutcome => ({
    ...engineOutcome,
    search: { ...engineOutcome.search, verdict: 'unknown', kind, message },
  });
  const { verdict, kind, message, distinct } = outputOutcome.search;
  if (kind === 'evaluation' || kind === 'unsupported')
    return inconclusiveOutcome(
      'unsupported',
      `The engine finds no error, but TLC cannot generate the states: ${message}`,
    );
  if (verdict !== 'ok') return outputOutcome;
  const isComparable = options.output === 'graph' && (cfg.view ?? cfg.symmetry) === undefined;
  if (isComparable && distinct !== engineOutcome.search.distinct)
    return inconclusiveOutcome(
      'disagreement',
      `The engine finds ${engineOutcome.search.distinct} distinct states, TLC ${distinct}.`,
    );
  const warnings = [...outputOutcome.search.warnings, ...engineOutcome.search.warnings];
  return {
    ...outputOutcome,
    ...engineOutcome,
    search: { ...outputOutcome.search, checker: 'engine', warnings },
  };
}

/**
 * Warns if the spec uses an operator that silently reads a missing data file as empty. This applies
 * with Java overrides, where the engine cannot take over.
 */
function withReadWarning(search: SearchResult, { model, jar }: CheckContext): SearchResult {
  const readOperator = search.verdict === 'ok' ? findSilentReader(model, jar) : undefined;
  if (readOperator === undefined) return search;
  const warning = `TLC runs in a temporary folder, so ${readOperator} finds nothing at a relative path that the spec computes: use absolute paths`;
  return { ...search, warnings: [...search.warnings, warning] };
}
