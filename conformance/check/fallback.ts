/**
 * Chooses whether TLC or the engine decides a model. TLC searches first, and the engine takes over
 * whenever TLC cannot run or evaluate the model. An error in the spec remains an error, because the
 * engine hits it too. If only TLC fails, the result states that the engine decided, and quotes
 * TLC's error. Exceeded limits and failures of the machine are not retried.
 */
import { readFileSync } from 'node:fs';
import { formatCfg, namesIn } from '../spec/cfg.ts';
import { sectionList } from '../tlc/cfgSections.ts';
import { compositionProperty } from '../tlc/features.ts';
import { resultWithoutTlc, type TlcResult } from '../tlc/result.ts';
import { hasIoCode } from '../tlc/sideEffects.ts';
import type { CheckContext, ModelCheck, Search } from './checkModel.ts';
import { silentReader, withTlcInputs } from './tlcInputs.ts';
import { tlcSearch } from './tlcSearch.ts';
import { refuseEmpty } from './warnings.ts';

/**
 * Simulation is used for models that are too large to search, so the engine gets only a short
 * attempt at them.
 */
const simulatedModelMs = 10_000;
/** Kept small, because a safe model must still be checked by TLC afterwards. */
const engineFirstLimits = { timeoutMs: 5_000, memoryMb: 512 };
const reasonCharsMax = 200;

export async function decide(context: CheckContext): Promise<Search> {
  const { options: o, model, written, jar } = context;
  if (model.cfgError !== undefined) {
    if (o.output !== undefined) throw model.cfgError;
    const { message, next } = model.cfgError;
    return { tlc: resultWithoutTlc(jar, { verdict: 'error', kind: 'config', message }), next };
  }
  const found = (o.engineFirst && (await quickViolation(context))) || (await byEither(context));
  const isAliasedByTlc = model.cfg.alias !== undefined && found.decidedBy !== 'engine';
  if (written.cfg.alias === undefined || o.alias === false || isAliasedByTlc) return found;
  if (!found.tlc.trace?.length) return found;
  const { withAlias } = await import('./engineCheck.ts');
  return { ...found, tlc: await withAlias(found.tlc, o, written.cfgText) };
}

async function quickViolation({ options, model, jar }: CheckContext): Promise<Search | undefined> {
  const { safetyOf } = await import('./safety.ts');
  const { found } = await safetyOf({
    ...engineFirstLimits,
    files: { ...options.files, cfg: `${model.cfgText}\n` },
    deadlock: undefined,
    jar: options.jar,
    signal: options.signal ?? new AbortController().signal,
  });
  if (found?.verdict !== 'violation') return undefined;
  const notes = ['Reported by the built-in engine; `vitest run` checks with TLC.'];
  return { tlc: resultWithoutTlc(jar, found), decidedBy: 'engine', notes };
}

async function byEither(context: CheckContext): Promise<Search> {
  const { options: o, jar } = context;
  const known = knownGap(context);
  if (known !== undefined) return withOutput(await byEngine(context, known), context);
  const found = await byTlc(context);
  const { verdict, kind, generated } = found.tlc;
  if (o.allowOverrides) return { ...found, tlc: withReadWarning(found.tlc, context) };
  if (kind !== 'evaluation' && kind !== 'unsupported') return found;
  const engine = await byEngine(context, reasonOf(found.tlc, jar.version));
  const isDecided = engine.tlc.verdict === 'ok' || engine.tlc.verdict === 'violation';
  if (isDecided) return withOutput(engine, context);
  // Neither reached a verdict. Report the one that got further, or the engine if TLC lacks an
  // operator.
  const isFurther = o.output !== 'traces' && engine.tlc.generated > generated;
  const hasRun = engine.notes?.length !== 0;
  if (o.signal?.aborted || isFurther || (hasRun && verdict === 'unknown' && !o.output))
    return engine;
  return found;
}

function byTlc(context: CheckContext): Promise<Search> {
  const { options: given, model, jar } = context;
  const search = (options: ModelCheck): Promise<Search> => tlcSearch({ ...context, options });
  return withTlcInputs(given, { cfgText: model.cfgText, jar }, search);
}

async function byEngine(context: CheckContext, reason: string): Promise<Search> {
  const { options, model } = context;
  const { engineCheck } = await import('./engineCheck.ts');
  const timeoutMs = Math.min(options.timeoutMs, simulatedModelMs);
  const o =
    options.output === 'traces' ? { ...options, mode: 'check' as const, timeoutMs } : options;
  const { tlc, notes } = await engineCheck(o, context, reason);
  return { tlc: refuseEmpty(tlc, model), notes, decidedBy: 'engine' };
}

/**
 * Describes a feature of the model that this TLC version would reject or silently get wrong, if
 * there is one.
 */
function knownGap({ options, model, jar }: CheckContext): string | undefined {
  const lacking = sectionList.find(
    ({ field, needsRolling, isOptional }) =>
      needsRolling && !isOptional && !jar.rolling && namesIn(model.cfg, field).length > 0,
  );
  if (lacking) return `TLC ${jar.version} lacks ${lacking.keywords[0]}`;
  const composes = `TLCGet("-D${compositionProperty}")`;
  if (model.closure.some((path) => readFileSync(path, 'utf8').includes(composes)))
    return `TLC ${jar.version} does not fully support \\cdot`;
  if (options.allowOverrides || !hasIoCode(jar)) return undefined;
  const reader = silentReader(model, jar);
  return reader && `TLC evaluates ${reader} only with --allow-overrides`;
}

function reasonOf({ kind, message = '' }: TlcResult, version: string): string {
  const [, operator] = /^(.+) cannot be evaluated:/.exec(message) ?? [];
  if (kind === 'unsupported' && operator) return `TLC ${version} lacks ${operator}`;
  const text = message.replace(/\s+/g, ' ').trim().replace(/\.$/, '');
  if (kind === 'unsupported') return text;
  const shown = text.length > reasonCharsMax ? `${text.slice(0, reasonCharsMax)}…` : text;
  return `TLC ${version} stopped with an error (${shown})`;
}

/**
 * Adds the requested graph or behaviours to the engine's result. Only TLC can build them, so it
 * runs without the properties, which the engine has already checked.
 */
async function withOutput(engine: Search, context: CheckContext): Promise<Search> {
  const { options, model } = context;
  if (engine.tlc.verdict !== 'ok' || options.output === undefined) return engine;
  const { postcondition: _, ...rest } = model.cfg;
  const cfg = { ...rest, invariants: [], properties: [] };
  const built = await byTlc({ ...context, model: { ...model, cfg, cfgText: formatCfg(cfg) } });
  const undecided = (kind: 'unsupported' | 'disagreement', message: string): Search => ({
    ...engine,
    tlc: { ...engine.tlc, verdict: 'unknown', kind, message },
  });
  const { verdict, kind, message, distinct } = built.tlc;
  if (kind === 'evaluation' || kind === 'unsupported')
    return undecided(
      'unsupported',
      `The engine finds no error, but TLC cannot generate the states: ${message}`,
    );
  if (verdict !== 'ok') return built;
  const isComparable = options.output === 'graph' && (cfg.view ?? cfg.symmetry) === undefined;
  if (isComparable && distinct !== engine.tlc.distinct)
    return undecided(
      'disagreement',
      `The engine finds ${engine.tlc.distinct} distinct states, TLC ${distinct}.`,
    );
  const warnings = [...built.tlc.warnings, ...engine.tlc.warnings];
  return { ...built, ...engine, tlc: { ...built.tlc, warnings } };
}

/**
 * Warns that a data file may have been read as empty. This applies with Java overrides, where the
 * engine cannot take over.
 */
function withReadWarning(tlc: TlcResult, { model, jar }: CheckContext): TlcResult {
  const reader = tlc.verdict === 'ok' ? silentReader(model, jar) : undefined;
  if (reader === undefined) return tlc;
  const warning = `TLC runs in a temporary folder, so ${reader} finds nothing at a relative path that the spec computes: use absolute paths`;
  return { ...tlc, warnings: [...tlc.warnings, warning] };
}
