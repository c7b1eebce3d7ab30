/**
 * Runs the checkers that the options select: TLC, the engine, or both.
 *
 * Unless TLC alone was asked for, the engine decides whenever TLC cannot run or evaluate the model.
 * An error in the spec remains an error, because the engine hits it too. If only TLC fails, the
 * result states that the engine decided, and quotes TLC's error. Exceeded limits and failures of
 * the machine are not retried.
 *
 * The `tlc` field of an outcome holds the result in TLC's format, whichever checker produced it.
 * Each checker's modules are loaded only if it runs.
 */
import { profileSentence } from '../../report/text/unfinishedText.ts';
import { readModule } from '../../tla/modules/readModule.ts';
import { formatCfg, namesIn } from '../../tla/spec/cfg.ts';
import { sectionList } from '../../tla/tlc/cfgSections.ts';
import { compositionProperty } from '../../tla/tlc/features.ts';
import { resultWithoutTlc, type TlcResult } from '../../tla/tlc/result.ts';
import { hasIoCode } from '../../tla/tlc/sideEffects.ts';
import { gap } from '../../base/verdict/findings.ts';
import type { CheckContext, SearchOutcome } from './checkTypes.ts';
import { findSilentReader, withTlcInputs } from './tlcInputs.ts';
import { findMissingLog } from './traceSpec/specKind.ts';
import { engineAloneNote } from './warnings.ts';
import { isTranslated } from '../../tla/modules/pluscal.ts';
import { type SpecError } from '../../tla/spec/specError.ts';

/**
 * Simulation is used for models that are too large to search, so the engine gets only a short
 * attempt at them.
 */
const simulationFallbackTimeoutMs = 10_000;
const reasonCharsMax = 200;

export async function decideModel(context: CheckContext): Promise<SearchOutcome> {
  const { options, model, jar, checker } = context;
  if (model.cfgError !== undefined) {
    if (options.output !== undefined) throw model.cfgError;
    const { summary: message, next } = model.cfgError;
    return { tlc: resultWithoutTlc(jar, { verdict: 'error', kind: 'config', message }), next };
  }
  const idError = await processIdError(context);
  if (idError !== undefined) {
    if (options.output !== undefined) throw idError;
    const { summary: message, next, diagnostic, location } = idError;
    const failure = { verdict: 'error', kind: 'evaluation', message, diagnostic } as const;
    return { tlc: resultWithoutTlc(jar, { ...failure, ...(location && { location }) }), next };
  }
  const missingLog = findMissingLog(context);
  if (missingLog !== undefined) return missingLog;
  if (options.budget) {
    const { sampledCheck } = await import('./sampling/sampledCheck.ts');
    return explainOutcome(await sampledCheck(context, options.budget), context);
  }
  if (options.statesMax !== undefined)
    return (await import('./limitedSearch.ts')).limitedSearch(context, decideModel);
  const searched =
    checker === 'engine'
      ? await (await import('./engineCheck.ts')).checkWithEngineAlone(context)
      : await searchWithFallback(context);
  return explainOutcome(searched, context);
}

/** Adds the false conjuncts and the ALIAS to a counterexample, and advice to an unfinished search. */
export async function explainOutcome(
  searched: SearchOutcome,
  context: CheckContext,
): Promise<SearchOutcome> {
  const { options, model, original } = context;
  const outcome = withMemoryAdvice(await addFalseConjuncts(searched, context), context);
  const { profile, message } = outcome.tlc;
  if (profile !== undefined) {
    const sentence = `${message?.replace(/\.?$/, '.') ?? ''} ${profileSentence(profile)}`;
    return { ...outcome, tlc: { ...outcome.tlc, message: sentence.trim() } };
  }
  const isAliasedByTlc = model.cfg.alias !== undefined && outcome.decidedBy !== 'engine';
  if (original.cfg.alias === undefined || options.alias === false || isAliasedByTlc) return outcome;
  if (!outcome.tlc.trace?.length) return outcome;
  const { withAlias } = await import('./hostedCheck.ts');
  return { ...outcome, tlc: await withAlias(outcome.tlc, options, original.cfgText) };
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
  if (checker !== 'engine' || !isSearch || outcome.tlc.kind !== 'memory') return outcome;
  const next =
    'Raise the limit (--memory MB, or memoryMb in bisim.config.ts), or use --checker tlc, which keeps its states on disk. With TLC, bisim check can also save checkpoints (--recover FOLDER --checkpoint MINUTES), or use several machines (--distributed).';
  return { ...outcome, next };
}

async function addFalseConjuncts(
  outcome: SearchOutcome,
  { options, model }: CheckContext,
): Promise<SearchOutcome> {
  const { tlc } = outcome;
  const isSafetyViolation = [tlc, ...tlc.further].some(
    ({ kind }) => kind === 'invariant' || kind === 'action-property',
  );
  // A Java override may differ from the definition that the engine would evaluate.
  if (!isSafetyViolation || tlc.falseConjunct || options.allowOverrides) return outcome;
  if (options.explain === false || options.signal?.aborted) return outcome;
  const { explainViolations } = await import('./hostedCheck.ts');
  return { ...outcome, tlc: await explainViolations(tlc, options, model.cfgText) };
}

async function searchWithFallback(context: CheckContext): Promise<SearchOutcome> {
  const { options, jar } = context;
  // `secondOpinion: false` also selects TLC, but has always allowed the engine to replace it.
  const mayFallBack = options.checker !== 'tlc';
  const limitation = findTlcLimitation(context);
  if (limitation !== undefined) {
    if (mayFallBack)
      return (
        (await simulateWithHost(context, limitation)) ??
        addTlcOutput(await searchWithHost(context, limitation), context)
      );
    const tlc = { verdict: 'unknown', kind: 'unsupported', message: `${limitation}.` } as const;
    return { tlc: resultWithoutTlc(jar, tlc), next: 'Omit --checker tlc: the engine can decide.' };
  }
  const needsTlc = !mayFallBack || options.allowOverrides || options.run || options.checkpoints;
  if (options.specKind === 'trace' && !needsTlc)
    return addTlcOutput(await searchWithHost(context, 'the spec follows a log'), context);
  // Running a spec twice must not repeat its writes.
  const mayValidate = mayFallBack && !options.specKind && !options.output && !options.allowWrites;
  if (
    mayValidate &&
    context.model.closure.some((path) => /ndJsonDeserialize/.test(readModule(path)))
  ) {
    const validated = await searchWithHost(context, 'the spec follows a log');
    if (validated.tlc.log) return validated;
  }
  const tlcOutcome = await searchWithTlc(context);
  const { verdict, kind, generated } = tlcOutcome.tlc;
  if (options.allowOverrides)
    return { ...tlcOutcome, tlc: withReadWarning(tlcOutcome.tlc, context) };
  if (!mayFallBack || (kind !== 'evaluation' && kind !== 'unsupported')) return tlcOutcome;
  const reason = describeTlcFailure(tlcOutcome.tlc, jar.version);
  // Other random behaviours could miss an error of the spec that TLC's behaviours have found.
  const isTlcLacking = kind === 'unsupported' || lacksComposition(tlcOutcome.tlc);
  const simulated = isTlcLacking ? await simulateWithHost(context, reason) : undefined;
  if (simulated) return simulated;
  const engineOutcome = await searchWithHost(context, reason);
  const isDecided = engineOutcome.tlc.verdict === 'ok' || engineOutcome.tlc.verdict === 'violation';
  if (isDecided) {
    // That TLC lacks an operator is no doubt about the spec, unlike an error in evaluating it.
    const doubts = isTlcLacking ? [] : [gap('engine-only', engineAloneNote(reason))];
    const gaps = [...(engineOutcome.gaps ?? []), ...doubts];
    return addTlcOutput({ ...engineOutcome, gaps }, context);
  }
  // Neither reached a verdict. Report the one that got further, or the engine if TLC lacks an
  // operator.
  const didEngineGetFurther =
    options.output !== 'traces' && engineOutcome.tlc.generated > generated;
  const didEngineRun = engineOutcome.notes?.length !== 0;
  if (
    options.signal?.aborted ||
    didEngineGetFurther ||
    (didEngineRun && verdict === 'unknown' && !options.output)
  )
    return engineOutcome;
  return tlcOutcome;
}

/** Searches with TLC, after the engine if both are selected. They read the same copy of the spec. */
function searchWithTlc(context: CheckContext): Promise<SearchOutcome> {
  const { model, jar } = context;
  const reason = findReasonToSkipEngine(context);
  return withTlcInputs(context.options, { cfgText: model.cfgText, jar }, async (options) => {
    if (reason === undefined)
      return (await import('./secondOpinion.ts')).searchWithSecondOpinion({ ...context, options });
    const outcome = await (await import('./tlcSearch.ts')).tlcSearch({ ...context, options });
    if (outcome.tlc.verdict !== 'ok') return outcome;
    return { ...outcome, secondOpinion: { status: 'off', distinct: 0, reason } };
  });
}

function findReasonToSkipEngine({ options, checker }: CheckContext): string | undefined {
  if (checker === 'tlc') return 'the engine was switched off';
  if (typeof options.mode === 'object') return 'the engine confirms only breadth-first searches';
  return options.allowOverrides ? 'the engine cannot run Java overrides' : undefined;
}

async function searchWithHost(context: CheckContext, reason: string): Promise<SearchOutcome> {
  const { options } = context;
  const { hostedCheck } = await import('./hostedCheck.ts');
  const timeoutMs = Math.min(options.timeoutMs, simulationFallbackTimeoutMs);
  const engineOptions =
    options.output === 'traces' ? { ...options, mode: 'check' as const, timeoutMs } : options;
  return hostedCheck({ ...context, options: engineOptions }, reason);
}

const lacksComposition = ({ message = '' }: TlcResult): boolean =>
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
  return outcome.tlc.kind === 'unsupported' ? undefined : outcome;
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
  { kind, message = '', placeholder }: TlcResult,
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
  if (engineOutcome.tlc.verdict !== 'ok' || options.output === undefined) return engineOutcome;
  const { postcondition: _, ...rest } = model.cfg;
  const cfg = { ...rest, invariants: [], properties: [] };
  const { secondOpinion: _opinion, ...outputOutcome } = await searchWithTlc({
    ...context,
    checker: 'tlc',
    model: { ...model, cfg, cfgText: formatCfg(cfg) },
  });
  const inconclusiveOutcome = (
    kind: 'unsupported' | 'disagreement',
    message: string,
  ): SearchOutcome => ({
    ...engineOutcome,
    tlc: { ...engineOutcome.tlc, verdict: 'unknown', kind, message },
  });
  const { verdict, kind, message, distinct } = outputOutcome.tlc;
  if (kind === 'evaluation' || kind === 'unsupported')
    return inconclusiveOutcome(
      'unsupported',
      `The engine finds no error, but TLC cannot generate the states: ${message}`,
    );
  if (verdict !== 'ok') return outputOutcome;
  const isComparable = options.output === 'graph' && (cfg.view ?? cfg.symmetry) === undefined;
  if (isComparable && distinct !== engineOutcome.tlc.distinct)
    return inconclusiveOutcome(
      'disagreement',
      `The engine finds ${engineOutcome.tlc.distinct} distinct states, TLC ${distinct}.`,
    );
  const warnings = [...outputOutcome.tlc.warnings, ...engineOutcome.tlc.warnings];
  return { ...outputOutcome, ...engineOutcome, tlc: { ...outputOutcome.tlc, warnings } };
}

/**
 * Warns if the spec uses an operator that silently reads a missing data file as empty. This applies
 * with Java overrides, where the engine cannot take over.
 */
function withReadWarning(tlc: TlcResult, { model, jar }: CheckContext): TlcResult {
  const readOperator = tlc.verdict === 'ok' ? findSilentReader(model, jar) : undefined;
  if (readOperator === undefined) return tlc;
  const warning = `TLC runs in a temporary folder, so ${readOperator} finds nothing at a relative path that the spec computes: use absolute paths`;
  return { ...tlc, warnings: [...tlc.warnings, warning] };
}
