/**
 * Settles the doubts about a pass that a second check can settle, so that the user need not:
 *
 *   PROPERTY Safe, a state predicate      may mean []Safe
 *   a translation that was edited         may hide a bug of its PlusCal algorithm
 *   a spec that reads a file              may be a trace spec
 *   liveness that only TLC has checked    may hold because a constraint leaves no fair behaviour
 *
 * Invariant: a gap is dropped only if the other reading passes, and has no doubt of its own.
 */
import { basename } from 'node:path';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { gapClassOf } from '../../base/verdict/gapKinds.ts';
import { vacuousLivenessGap } from '../../tla/engine/entry/searches.ts';
import { readModule } from '../../tla/modules/readModule.ts';
import { withDefinitions } from '../../tla/modules/withDefinitions.ts';
import { formatCfg } from '../../tla/spec/cfg.ts';
import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import { freshTranslations } from '../../tla/tlc/currentTranslation.ts';
import type { GeneratedModule } from '../../tla/tlc/stage.ts';
import { gapsAmong, note, warning, type Caveat } from './caveats.ts';
import type { CheckContext, ModelCheckOptions, ModelResult, SearchOutcome } from './checkTypes.ts';
import { modelSource } from './engineSearch.ts';
import type { ModelFiles } from './modelInput.ts';

type Check = (files: ModelFiles, options: ModelCheckOptions) => Promise<ModelResult>;

/** A check that has passed. */
interface FirstReading {
  readonly outcome: SearchOutcome;
  readonly context: CheckContext;
  readonly gaps: readonly Gap[];
  readonly check: Check;
}

interface Change extends Pick<ModelCheckOptions, 'specKind' | 'deadlock'> {
  readonly cfg?: string;
  readonly modules?: readonly GeneratedModule[];
}

const propertyName = 'BisimSecondReading';

export async function withSecondReadings(
  caveats: readonly Caveat[],
  pass: Omit<FirstReading, 'gaps'>,
): Promise<Caveat[]> {
  const first = { ...pass, gaps: gapsAmong(caveats) };
  const settled: Caveat[] = [];
  for (const each of caveats) settled.push(...(await settle(each, first)));
  return settled;
}

async function settle(caveat: Caveat, first: FirstReading): Promise<Caveat[]> {
  const id = caveat.gap?.id;
  if (id === 'initial-states-only') return settleProperty(caveat, first);
  if (id === 'different-translation') return settleTranslation(caveat, first);
  if (id === 'guessed-spec-kind') return settleSpecKind(caveat, first);
  if (id === 'constrained-liveness') return [caveat, ...(await vacuityGaps(first)).map(warning)];
  return [caveat];
}

/** The second check only needs a verdict, and must not repeat the effects of the first. */
function checkAgain(
  { cfg, modules = [], ...change }: Change,
  { context, check }: FirstReading,
): Promise<ModelResult> {
  const {
    files,
    output: _output,
    forReplay: _forReplay,
    reach: _reach,
    continueAfter: _continueAfter,
    checkpoints: _checkpoints,
    run: _run,
    allowWrites: _allowWrites,
    onEngineResult: _onEngineResult,
    onProvisional: _onProvisional,
    ...options
  } = context.options;
  const kept = (files.modules ?? []).filter(({ name }) => modules.every((it) => it.name !== name));
  return check(
    { ...files, cfg: cfg ?? files.cfg, modules: [...kept, ...modules] },
    { ...options, ...change, coverage: false, explain: false },
  );
}

/** Checks the model for this temporal formula alone. */
function checkProperty(formula: string, first: FirstReading): Promise<ModelResult> {
  const { module, modules = [] } = first.context.options.files;
  const name = basename(module, '.tla');
  const written = modules.find((each) => each.name === name)?.text ?? readModule(module);
  const text = withDefinitions(written, `${propertyName} == ${formula}`);
  const { postcondition: _postcondition, ...model } = first.context.model.cfg;
  const cfg = formatCfg({ ...model, invariants: [], properties: [propertyName] });
  return checkAgain({ cfg, modules: [{ name, text }], deadlock: false }, first);
}

/** A doubt that both checks have is reported for the first. */
function passes({ search, findings }: ModelResult, first: FirstReading): boolean {
  const isNewDoubt = ({ id, name, isFatal }: Gap): boolean =>
    (isFatal || gapClassOf(id) === 'blocking') &&
    !first.gaps.some((each) => each.id === id && each.name === name);
  return search.verdict === 'ok' && !findings.gaps.some(isNewDoubt);
}

/** Adds to a gap what became of the other reading. */
function withResult(caveat: Caveat, reading: string, { search }: ModelResult): Caveat {
  const result = `; checked ${reading}, it ${search.verdict === 'violation' ? 'fails' : 'has no verdict'}`;
  const found = caveat.gap!;
  const text = found.text.replace(/$/m, result);
  return { ...caveat, gap: { ...found, text, summary: found.summary?.concat(result) } };
}

async function settleProperty(caveat: Caveat, first: FirstReading): Promise<Caveat[]> {
  const { name } = caveat.gap!;
  const second = await checkProperty(`[]${name}`, first);
  if (!passes(second, first)) return [withResult(caveat, 'from later states', second)];
  // A formula such as `[]P => <>Q` may say nothing in any state.
  const { lints = [] } = first.outcome;
  const isIdle = lints.some(({ property, cause }) => property === name && cause === 'initial');
  return isIdle ? [{ ...caveat, gap: { ...caveat.gap!, id: 'ineffective-formula' } }] : [];
}

async function settleTranslation(caveat: Caveat, first: FirstReading): Promise<Caveat[]> {
  const modules = await freshTranslations(modelSource(first.context));
  if (modules.every(({ name }) => name !== caveat.gap!.name)) return [caveat];
  const second = await checkAgain({ modules }, first);
  if (!passes(second, first)) return [withResult(caveat, 'with a new translation', second)];
  return [note(`${caveat.gap!.text}; a new translation passes too`)];
}

async function settleSpecKind(caveat: Caveat, first: FirstReading): Promise<Caveat[]> {
  const { mode, budget } = first.context.options;
  const { log } = first.outcome.search;
  // A design fails where the end of a log was excused, and a sample may not reach that end.
  if (log?.endedBy || log?.endsInDeadlock || typeof mode === 'object' || budget) return [caveat];
  const second = await checkAgain({ specKind: 'trace' }, first);
  const { search, data } = second;
  if (search.verdict === 'violation') return [withResult(caveat, 'as a trace spec', second)];
  const isMatched = search.log !== undefined && passes(second, first);
  const hasNoLog = search.log === undefined && data === 'lists' && isUnfollowed(second);
  return isMatched || hasNoLog ? [] : [caveat];
}

/** Whether the search of a trace spec has ended, and found no position in any file. */
const isUnfollowed = ({ search, specKind }: ModelResult): boolean =>
  specKind !== undefined && search.queue === 0;

/** The engine reports this by itself. For TLC, any fair behaviour violates `<>FALSE`. */
async function vacuityGaps(first: FirstReading): Promise<Gap[]> {
  const { outcome, context } = first;
  const isByEngine = outcome.search.checker === 'engine' || outcome.secondOpinion?.liveness?.length;
  const isFullSearch = typeof context.options.mode !== 'object' && !context.options.budget;
  if (isByEngine || !isFullSearch || context.model.cfg.properties.length === 0) return [];
  // TLC rejects a temporal formula without a variable.
  const { visible } = await loadSyntax(modelSource(context));
  const { name } = visible.find(({ kind }) => kind === 'variable') ?? {};
  if (name === undefined) return [];
  const { search } = await checkProperty(`<>(${name} # ${name})`, first);
  if (search.verdict === 'violation' || search.kind === 'doubtful') return [];
  if (search.verdict === 'ok') return [vacuousLivenessGap()];
  return [gap('vacuous-liveness', 'the search for a fair behaviour has no verdict')];
}
