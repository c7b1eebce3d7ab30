/**
 * Checks one model with TLC, and has the engine confirm an ok. Only finished verdicts are cached; a
 * search that found no state is not a pass; what the jar cannot do goes to the engine, and is never
 * silently omitted.
 */
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { secondOpinion, type Examined } from './crossCheck.ts';
import type { SecondOpinion } from '../report/schemas/secondOpinion.ts';
import type { Cache } from '../sources/cache.ts';
import type { SpecFiles } from '../model/specFiles.ts';
import { isStill } from '../sources/contentHash.ts';
import { unrepeatable } from '../sources/repeatable.ts';
import { formatCfg } from '../spec/cfg.ts';
import { featuresOf } from '../tlc/features.ts';
import { getJar, type Jar, type JarOptions } from '../tlc/jar.ts';
import type { TlcKind, TlcProgress, TlcResult, TlcVerdict } from '../tlc/result.ts';
import type { TlcOptions } from '../tlc/run.ts';
import { locateEvaluationError } from './locateError.ts';
import { readModelInput, type ModelInput } from './modelInput.ts';
import { openCheckpoints } from './checkpoints.ts';
import { checkKey, searchKey } from './modelInput.ts';
import { hasNoBehaviour, refuseEmpty } from './warnings.ts';
import { sameWalks } from './counterexample.ts';
import { type WalksAgain, confirmCounterexample } from './counterexample.ts';
import { temporalSearch } from './tlcSearch.ts';
import {
  refuseStalledSimulation,
  shortfallBeforeRun,
  shortfallInRun,
  withReadWarning,
} from './fallback.ts';
import { withTlcInputs } from './tlcInputs.ts';
import { namedTrace, type Named } from './namedTrace.ts';
import { cfgWarnings } from './warnings.ts';
import type { ParameterNames } from '../spec/parameterNames.ts';

export interface CheckOptions {
  readonly files: SpecFiles;
  /** What the user calls them, where a copy is checked. */
  readonly named?: SpecFiles;
  readonly mode?: TlcOptions['mode'];
  readonly workers?: number | 'auto';
  /** Go on after a violated invariant, to find the other ones. */
  readonly continueAfter?: boolean;
  /** Overrides CHECK_DEADLOCK of the cfg. */
  readonly deadlock?: boolean;
  /** `off` leaves the cfg's PROPERTIES out. */
  readonly liveness?: 'default' | 'final' | 'off';
  /** On unless false. */
  readonly coverage?: boolean;
  /** Folder of checkpoints, and minutes between them; a checkpoint found there is gone on from. */
  readonly checkpoints?: { readonly folder: string; readonly minutes?: number };
  readonly timeoutMs: number;
  readonly memoryMb: number;
  readonly jar?: JarOptions;
  readonly allowOverrides?: boolean;
  /** Lets the spec write files when the engine checks it. */
  readonly allowWrites?: boolean;
  /** The spec's working directory and IOEnv. Default: those of this process. */
  readonly cwd?: string;
  readonly environment?: Readonly<Record<string, string | undefined>>;
  readonly dataFiles?: ReadonlyMap<string, string>;
  /** False: counterexamples keep their variables in spite of an ALIAS, so that they can be replayed. */
  readonly alias?: boolean;
  /** False: the engine is not asked to confirm TLC's result. */
  readonly secondOpinion?: boolean;
  /** The time limit of that search; by default a fifth of TLC's time. */
  readonly engineTimeoutMs?: number;
  /** Where verdicts are kept; nowhere if not given. */
  readonly cache?: Cache;
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: TlcProgress) => void;
  /** Runs TLC otherwise than as one process here: distributed. */
  readonly run?: (options: TlcOptions) => Promise<TlcResult>;
}

export interface CheckStep {
  /** The label of the action, `Init` for an initial state. */
  readonly action: string;
  /** Its arguments as TLA+ text, where they could be told. */
  readonly args?: readonly string[];
  /** By variable, as TLA+ text. */
  readonly state: Readonly<Record<string, string>>;
}

export interface ModelResult {
  readonly verdict: TlcVerdict;
  readonly kind: TlcKind | null;
  readonly property: string | null;
  readonly distinct: number;
  readonly generated: number;
  readonly depth: number;
  readonly trace: readonly CheckStep[];
  /** The jar's path. */
  readonly jar: string;
  /** Of TLC, as measured when it ran. */
  readonly seconds: number;
  readonly decidedBy: 'tlc' | 'engine';
  readonly cached: boolean;
  readonly model: ModelInput;
  readonly jarFacts: Jar;
  /** By action, as far as the spec's Next could be taken apart. */
  readonly parameterNames: ParameterNames;
  /** Everything TLC said. */
  readonly tlc: TlcResult;
  /** What a reader should know of this verdict beside it. */
  readonly notes: readonly string[];
  /** Present where TLC found no error. */
  readonly secondOpinion?: SecondOpinion;
}

type Found = Named & Partial<Pick<ModelResult, 'secondOpinion' | 'decidedBy' | 'notes'>>;

export async function checkModel(o: CheckOptions): Promise<ModelResult> {
  const model = readModelInput(o.files);
  const jar = await getJar({ ...o.jar, ...(o.signal ? { signal: o.signal } : {}) });
  const key = checkKey(model, jar, keyOptions(o));
  const chance = unrepeatable(model.closure, model.cfgText);
  const cacheable = o.cache && !o.allowOverrides && !o.checkpoints && chance === undefined;
  const kept = cacheable ? ((await o.cache?.getJson(key)) as Found | undefined) : undefined;
  const found = kept ?? (await foundNow(o, model, jar));
  const finished = found.tlc.verdict === 'ok' || found.tlc.verdict === 'violation';
  // A file that changed while TLC ran: nobody knows which of its texts this verdict is of.
  const keyNow = (): string => checkKey(readModelInput(o.files), jar, keyOptions(o));
  if (
    cacheable &&
    kept === undefined &&
    finished &&
    found.decidedBy !== 'engine' &&
    isStill(key, keyNow)
  )
    await o.cache?.putJson(key, found);
  return resultOf(found, { o, model, jar, chance, cached: kept !== undefined });
}

async function foundNow(o: CheckOptions, model: ModelInput, jar: Jar): Promise<Found> {
  if (model.cfg === undefined) return foundByEither(o, model, jar);
  const { alias, ...cfg } = model.cfg;
  const isAliasForTlc = alias === undefined || (featuresOf(jar).alias && o.alias !== false);
  const found = await foundByEither(
    o,
    isAliasForTlc ? model : { ...model, cfg, cfgText: formatCfg(cfg) },
    jar,
  );
  const isShown =
    alias === undefined || o.alias === false || (isAliasForTlc && found.decidedBy !== 'engine');
  if (isShown || !found.tlc.trace?.length) return found;
  const { withAlias } = await import('./engineCheck.ts');
  return { ...found, tlc: await withAlias(found.tlc, o, model.cfgText) };
}

async function foundByEither(o: CheckOptions, model: ModelInput, jar: Jar): Promise<Found> {
  const cfgText = cfgFor(model, o);
  const byEngine = async (reason: string): Promise<Found> => {
    const { engineCheck } = await import('./engineCheck.ts');
    const { tlc, notes } = await engineCheck(o, { cfgText, jar, reason });
    return { tlc: refuseEmpty(tlc, model), notes, decidedBy: 'engine' };
  };
  const known = shortfallBeforeRun(model, jar, o.allowOverrides);
  if (known !== undefined) return byEngine(known);
  const found = await withTlcInputs(o, { cfgText, jar }, (supplied) =>
    foundByTlc(supplied, { ...model, files: supplied.files }, jar),
  );
  if (o.allowOverrides) return { ...found, tlc: withReadWarning(found.tlc, model, jar) };
  const reason = shortfallInRun(found.tlc, jar);
  return reason === undefined ? found : byEngine(reason);
}

async function foundByTlc(o: CheckOptions, model: ModelInput, jar: Jar): Promise<Found> {
  const found = { ...(await searched(o, model, jar)), traceFiles: [] };
  let tlc: TlcResult = found;
  if (typeof o.mode !== 'object') tlc = refuseEmpty(found, model);
  else if ('simulate' in o.mode) tlc = refuseStalledSimulation(found, o.mode, model, jar);
  if (tlc.verdict !== 'ok') return named(tlc, o, model);
  const { opinion, objection } = await examined(tlc, o, model);
  return { tlc: { ...tlc, ...objection }, secondOpinion: opinion };
}

async function examined(tlc: TlcResult, o: CheckOptions, model: ModelInput): Promise<Examined> {
  const off = (reason: string): Examined => ({ opinion: { status: 'off', distinct: 0, reason } });
  if (o.secondOpinion === false) return off('the engine was switched off');
  if (typeof o.mode === 'object') return off('the engine repeats only breadth-first searches');
  if (o.allowOverrides) return off('the engine cannot run Java overrides');
  const { module, libraryPaths } = o.files;
  const { timeoutMs, memoryMb, jar, signal = new AbortController().signal } = o;
  const asked = {
    module,
    libraryPaths,
    cfg: cfgFor(model, o),
    timeoutMs,
    memoryMb,
    signal,
    ...(jar && { jar }),
  };
  return secondOpinion(tlc, asked, o.engineTimeoutMs);
}

async function named(tlc: TlcResult, o: CheckOptions, { cfg, files }: ModelInput): Promise<Named> {
  const ask = cfg !== undefined && tlc.verdict === 'violation' && !o.signal?.aborted;
  if (!ask) return { tlc };
  const { jar, signal, mode } = o;
  const tools = { ...(jar ? { jar } : {}), ...(signal ? { signal } : {}) };
  const { module, libraryPaths } = files;
  const asked = { module, libraryPaths, cfg, ...tools };
  const simulated = typeof mode === 'object' && 'simulate' in mode ? mode.simulate : undefined;
  const walksAgain = simulated && ((): Promise<WalksAgain> => sameWalks(simulated, asked));
  // Of a distributed search no more than the end may be known, which was found by another search.
  const found =
    o.run === undefined
      ? await confirmCounterexample(tlc, {
          ...asked,
          isTlcOnly: o.secondOpinion === false || o.allowOverrides === true,
          ...(walksAgain && { walksAgain }),
        })
      : tlc;
  return namedTrace(found, cfg, files, tools);
}

/** What changes the verdict or what is shown of it; limits alone do not. */
function keyOptions(o: CheckOptions): Record<string, unknown> {
  return {
    mode: o.mode ?? 'check',
    workers: o.workers ?? 1,
    continueAfter: o.continueAfter ?? false,
    deadlock: o.deadlock ?? null,
    liveness: o.liveness ?? null,
    coverage: o.coverage ?? true,
    distributed: o.run !== undefined,
    alias: o.alias ?? true,
    secondOpinion: o.secondOpinion ?? true,
    engineTimeoutMs: o.engineTimeoutMs ?? null,
  };
}

async function searched(o: CheckOptions, model: ModelInput, jar: Jar): Promise<TlcResult> {
  const { folder, minutes } = o.checkpoints ?? {};
  const checkpoints =
    folder === undefined
      ? undefined
      : await openCheckpoints({ folder, minutes, key: searchKey(model, jar) });
  try {
    const options = {
      module: o.files.module,
      libraryPaths: o.files.libraryPaths,
      cfg: cfgFor(model, o),
      workers: o.workers ?? 1,
      timeoutMs: o.timeoutMs,
      memoryMb: o.memoryMb,
      coverage: o.coverage ?? true,
      jar: { ...o.jar, jar: jar.path },
      ...(o.mode === undefined ? {} : { mode: o.mode }),
      ...(o.continueAfter ? { continueAfter: true } : {}),
      ...(o.liveness === 'final' || o.liveness === 'default' ? { liveness: o.liveness } : {}),
      ...(checkpoints ? { checkpoints: checkpoints.flags } : {}),
      ...(o.allowOverrides ? { allowOverrides: true } : {}),
      ...(o.dataFiles ? { dataFiles: o.dataFiles } : {}),
      ...(o.deadlock === false ? { deadlock: false } : {}),
      ...(o.signal ? { signal: o.signal } : {}),
    };
    const { onProgress } = o;
    const result = await (o.run ?? temporalSearch)({
      ...options,
      ...(onProgress ? { onProgress } : {}),
    });
    await checkpoints?.ended(result.verdict);
    return model.cfg === undefined
      ? result
      : await locateEvaluationError(result, model.cfg, options);
  } finally {
    await checkpoints?.release();
  }
}

/** The cfg as it is written, unless an option changes it. */
function cfgFor({ cfg, cfgText }: ModelInput, o: CheckOptions): string {
  if (cfg === undefined || (o.deadlock === undefined && o.liveness !== 'off'))
    return `${cfgText}\n`;
  return formatCfg({
    ...cfg,
    ...(o.deadlock === undefined ? {} : { checkDeadlock: o.deadlock }),
    ...(o.liveness === 'off' ? { properties: [] } : {}),
  });
}

/** Of an action property that is no definition of its own TLC says where it stands. */
const isPlace = (property: string): boolean => /^line \d+, col \d+ /.test(property);

/** TLC does not say which temporal property it means; where there is one alone, nobody need ask. */
function withProperty(tlc: TlcResult, { cfg }: ModelInput): TlcResult {
  const [property, ...others] = cfg?.properties ?? [];
  const { kind, property: told } = tlc;
  const isTemporal = kind === 'liveness' || kind === 'doubtful' || kind === 'action-property';
  if (!isTemporal || property === undefined || (told !== undefined && !isPlace(told))) return tlc;
  if (others.length === 0) return { ...tlc, property };
  const message = `${tlc.message ?? ''} It is one of ${[property, ...others].join(', ')}.`.trim();
  return { ...tlc, message };
}

interface Around {
  readonly o: CheckOptions;
  readonly model: ModelInput;
  readonly jar: Jar;
  /** The word of the spec by which another run may come to another verdict. */
  readonly chance: string | undefined;
  readonly cached: boolean;
}

function resultOf(
  { tlc: found, parameterNames, secondOpinion, decidedBy = 'tlc', notes = [] }: Found,
  around: Around,
): ModelResult {
  const { o, model, jar, chance, cached } = around;
  const told = withProperty(found, model);
  const tlc = { ...told, warnings: [...model.warnings, ...told.warnings] };
  return {
    verdict: tlc.verdict,
    kind: tlc.kind ?? null,
    property: tlc.property ?? null,
    distinct: tlc.distinct,
    generated: tlc.generated,
    depth: tlc.depth,
    trace: (tlc.trace ?? []).map(({ action, args, state }, index) => ({
      action: action ?? (index === 0 ? 'Init' : 'Next'),
      ...(args === undefined ? {} : { args }),
      state,
    })),
    parameterNames: parameterNames ?? {},
    jar: jar.path,
    seconds: tlc.seconds,
    decidedBy,
    cached,
    model,
    jarFacts: jar,
    ...(secondOpinion && { secondOpinion }),
    tlc,
    notes: [
      ...jar.notes,
      ...notes,
      // Of what was not checked there is no more to say.
      ...(tlc.verdict === 'error'
        ? []
        : [...notesOf(tlc, model, o, decidedBy), ...(decidedBy === 'tlc' ? chanceOf(chance) : [])]),
    ],
  };
}

const chanceOf = (word: string | undefined): string[] =>
  word === undefined ? [] : [`another run may come to another verdict: the spec has ${word}`];

function notesOf(
  tlc: TlcResult,
  model: ModelInput,
  o: CheckOptions,
  decidedBy: ModelResult['decidedBy'],
): string[] {
  const checker = decidedBy === 'tlc' ? 'TLC' : 'the engine';
  const { cfg } = model;
  const notes = cfg === undefined ? [] : cfgWarnings({ cfg, closure: model.closure });
  for (const path of o.allowOverrides ? [] : model.closure) {
    const code = path.replace(/\.tla$/, '.class');
    if (existsSync(code))
      notes.push(
        `${basename(code)} was not loaded, so the TLA+ definitions were evaluated: if they are placeholders, add --allow-overrides`,
      );
  }
  if (o.run !== undefined) {
    notes.push(
      'distributed: TLC’s server and workers listen on all addresses of their machines, without a password',
    );
  }
  if (typeof o.mode === 'object' && tlc.verdict === 'ok') {
    const bound = 'dfid' in o.mode ? `to depth ${o.mode.dfid}` : 'random behaviours';
    notes.push(`not every state was searched: ${bound}`);
  }
  const deadlock = o.deadlock ?? cfg?.checkDeadlock ?? true;
  const { invariants = [], properties = [] } = cfg ?? {};
  const left = o.liveness === 'off' ? 0 : properties.length;
  if (hasNoBehaviour(model)) {
    if (tlc.verdict === 'ok')
      notes.push(`the cfg names no Init: ${checker} evaluated the ASSUMEs alone`);
  } else if (cfg && invariants.length + left === 0 && cfg.postcondition === undefined) {
    const only = deadlock ? 'deadlock alone' : 'nothing but that the spec can be evaluated';
    notes.push(`the cfg names no property: ${checker} looked for ${only}`);
  }
  if (decidedBy === 'tlc' && tlc.workers === 1 && (o.workers ?? 1) !== 1) {
    notes.push('one worker searched: with several, TLC misses violated temporal properties');
  }
  if (o.continueAfter && tlc.verdict === 'violation') {
    notes.push('steps are counted again for each counterexample that TLC shows');
  }
  if (o.liveness === 'off' && properties.length > 0) {
    notes.push(`left out by --liveness off: ${properties.join(', ')}`);
  }
  return notes;
}
