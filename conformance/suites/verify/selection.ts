/**
 * Decides which checks a run of `verify` makes, from its tier, `--only`, `--except` and `--shard`.
 * This needs only the manifests, so it happens before any binding is loaded.
 */
import { UsageError } from '../../base/errors/usageError.ts';
import { includesTier, tiers, type Tier, type TierSelection } from '../../base/limits/tiers.ts';
import type { Shard } from '../../base/collections/shard.ts';
import type { DeclaredRaces } from '../../project/config/declaredRaces.ts';
import type {
  DeclaredCluster,
  DeclaredHarness,
  Model,
  Mutant,
  Project,
} from '../../project/config/project.ts';
import type { VerifyReport } from '../../results/schemas/verifyReport.ts';
import { tierName } from '../../results/verify/labels.ts';
import { estimateSeconds } from './estimates.ts';
import { namesInShard, type ShardedCheck } from './shards.ts';
import { withSlashes } from '../../base/io/portablePath.ts';
import { nearNames } from '../../base/text/closestName.ts';

export interface SelectionOptions {
  readonly tier: TierSelection;
  /** Selects the models whose name or directory contains one of these texts, and their mutants. Default: all. */
  readonly only?: readonly string[];
  /** The names of checks to leave out. */
  readonly except?: readonly string[];
  readonly isTierExplicit?: boolean;
  readonly shard?: Shard | undefined;
  /** The checks of `shard`, which `select` computes. */
  readonly shardNames?: ReadonlySet<string>;
  /** The checks that `--changed` leaves out. They still count when the shards are formed. */
  readonly unchangedNames?: ReadonlySet<string> | undefined;
  readonly tierCommands?: Project['tierCommands'];
}

export interface Selection<Options> {
  /** The request, completed so that `whyNotSelected` can judge any check. */
  readonly options: Options;
  /** All checks of the project. */
  readonly checks: readonly Selectable[];
  readonly selectedModels: readonly Model[];
  /** The selected models, and the controls of their mutants. */
  readonly models: readonly Model[];
  readonly mutants: readonly Mutant[];
}

export function select<Options extends SelectionOptions>(
  project: Project,
  request: Options,
): Selection<Options> {
  const unsharded = { tierCommands: project.tierCommands, ...request, unchangedNames: undefined };
  const checks = [
    ...project.models,
    ...project.proofs,
    ...project.combinations,
    ...project.harnesses.map((harness) => selectableHarness(harness, project, unsharded)),
    ...project.races.map(selectableRaces),
    ...project.clusters.map(selectableCluster),
  ];
  const { only = [], except = [] } = request;
  for (const name of except) requireCheck(checks, name);
  if (only.length === 0) requireSelection(checks, { ...unsharded, except: [] });
  for (const text of only) requireSelection(checks, { ...unsharded, only: [text], except: [] });
  const selected = checks.filter((check) => whyNotSelected(check, unsharded) === undefined);
  const shardNames =
    request.shard && namesInShard(selected.map(shardedCheckOf(project)), request.shard);
  const options = {
    ...unsharded,
    unchangedNames: request.unchangedNames,
    ...(shardNames && { shardNames }),
  };
  const selectedModels = project.models.filter(
    (model) => whyNotSelected(model, options) === undefined,
  );
  const names = new Set(selectedModels.map(({ name }) => name));
  const mutants = project.mutants.filter(({ model }) => names.has(model.name));
  // A mutant's control (the unmutated model) must run too, or killing the mutant would prove
  // nothing.
  for (const { control } of mutants) names.add(control.name);
  const models = project.models.filter(({ name }) => names.has(name));
  return { options, checks, selectedModels, models, mutants };
}

export interface Selectable {
  readonly name: string;
  readonly specDirectory: string;
  /** The check's entry in models.json. */
  readonly row?: object & { readonly tier?: Tier };
  /** Set if the check is an entry of the config instead. */
  readonly isInConfig?: true;
}

export const tierOf = ({ row }: Selectable): Tier => row?.tier ?? 'fast';

export function tierCommand(tier: Tier, { tierCommands }: SelectionOptions): string {
  return tierCommands?.[tier] ?? (tier === 'fast' ? 'bisim verify' : `bisim verify --tier ${tier}`);
}

export type Skip = Omit<VerifyReport['skipped'][number], 'what'>;

export function otherTier(tier: Tier, options: SelectionOptions): Skip {
  return { reason: `${tierName(tier)} tier: ${tierCommand(tier, options)}`, cause: 'tier' };
}

function matches({ name, specDirectory }: Selectable, text: string): boolean {
  return `${specDirectory}/${name}`.includes(withSlashes(text));
}

/**
 * Returns why a check is skipped, or undefined if it is selected. If `--only` matches the name of a
 * long-tier check, it selects that check even in the fast tier, unless the tier was given
 * explicitly. If it matches only the spec directory, the tier applies.
 */
export function whyNotSelected(check: Selectable, options: SelectionOptions): Skip | undefined {
  const { tier, only = [], isTierExplicit = false, shardNames, unchangedNames } = options;
  if (options.except?.includes(check.name))
    return { reason: 'left out by --except', cause: 'except' };
  const matching = only.filter((text) => matches(check, text));
  if (only.length > 0 && matching.length === 0)
    return { reason: `not chosen by --only ${only.join(', ')}`, cause: 'only' };
  const isSelectedByName = matching.some(
    (text) => text === check.name || !`${check.specDirectory}/`.includes(withSlashes(text)),
  );
  if (!includesTier(tier, tierOf(check)) && (!isSelectedByName || isTierExplicit))
    return otherTier(tierOf(check), options);
  if (shardNames?.has(check.name) === false) return { reason: 'in another shard', cause: 'shard' };
  return unchangedNames?.has(check.name) === true
    ? { reason: 'unchanged since the last pass', cause: 'unchanged' }
    : undefined;
}

/** Whether the user has not chosen among the checks of the tier. */
export const isComplete = ({ only = [], except = [] }: SelectionOptions): boolean =>
  only.length + except.length === 0;

function requireCheck(checks: readonly Selectable[], name: string): void {
  const names = checks.map((check) => check.name);
  if (names.includes(name)) return;
  const next = `Use a whole name, of which the nearest are ${nearNames(name, names, 5).join(', ')}.`;
  throw new UsageError('only', `--except ${name} names no check`, next);
}

/** Throws if the tier or one `--only` selects nothing, so that a misspelt name does not pass. */
function requireSelection(checks: readonly Selectable[], options: SelectionOptions): void {
  const { tier, only: [only] = [] } = options;
  if (checks.some((check) => whyNotSelected(check, options) === undefined)) return;
  const hasOnlyConfig = checks.length > 0 && checks.every(({ isInConfig }) => isInConfig);
  if (only === undefined) {
    if (tier === 'fast' || tier === 'long') return;
    const name = tier === 'first' ? 'first' : 'default';
    throw new UsageError(
      'tier',
      `--tier ${tier} selects no check`,
      hasOnlyConfig
        ? `Set \`tier: '${name}'\` for some entries in bisim.config.ts, or omit --tier.`
        : `Set "tier": "${name}" for some models in models.json, or omit --tier.`,
    );
  }
  const matchingTiers = tiers.filter((each) =>
    checks.some((check) => tierOf(check) === each && matches(check, only)),
  );
  const [lowestTier] = matchingTiers;
  if (lowestTier !== undefined)
    throw new UsageError(
      'only',
      `--only ${only} matches only checks of the ${matchingTiers.map(tierName).join(' tier and the ')} tier`,
      options.tierCommands?.[lowestTier] === undefined
        ? `Use --tier ${tierName(lowestTier)}.`
        : `Use --tier ${tierName(lowestTier)}, which ${tierCommand(lowestTier, options)} runs.`,
    );
  const names = checks.map(({ name }) => name);
  if (hasOnlyConfig)
    throw new UsageError(
      'only',
      `--only ${only} matches no check`,
      `Use part of a name: ${names.join(', ')}.`,
    );
  const nearest = nearNames(only, names, 5).join(', ');
  const directories = [...new Set(checks.map(({ specDirectory }) => specDirectory))].join(', ');
  throw new UsageError(
    'only',
    `--only ${only} matches no model, proof or spec directory`,
    `Use part of a name, of which the nearest are ${nearest}, or one of the directories: ${directories}.`,
  );
}

export function hasFirstTierModel({ models }: Project, specDirectory: string): boolean {
  return models.some(
    (model) => model.specDirectory === specDirectory && model.row.tier === 'first',
  );
}

/** A harness that has runs in both the first and the fast tier is selected with either. */
export function selectableHarness(
  harness: DeclaredHarness,
  project: Project,
  { tier }: SelectionOptions,
): Selectable {
  const isFirst = tier === 'first' && hasFirstTierModel(project, harness.specDirectory);
  return { ...harness, row: { tier: isFirst ? 'first' : 'fast' } };
}

/** A binding without a spec has no spec directory, but `--only races` selects them all. */
export function selectableRaces({ name, tier }: DeclaredRaces): Selectable {
  return { name, specDirectory: 'races', row: { tier }, isInConfig: true };
}

/** A cluster has no spec directory, but `--only clusters` selects them all. */
export function selectableCluster({ name, tier }: DeclaredCluster): Selectable {
  return { name, specDirectory: 'clusters', row: { tier }, isInConfig: true };
}

/** The cost that sharding assumes for a check that is not a model, and for each mutant. */
const otherCheckSeconds = 60;
const mutantSeconds = 2;

/**
 * The replayed models of a directory stay together, because each action must be reached by one of
 * them. So do its other models if possible, because a premise that holds in none of them is a gap.
 * Those of the long tier are too large for that.
 */
function shardedCheckOf({ models, mutants }: Project): (check: Selectable) => ShardedCheck {
  return (check) => {
    const { name, specDirectory } = check;
    const model = models.find((each) => each === check);
    if (model === undefined) return { name, group: `check ${name}`, seconds: otherCheckSeconds };
    const staysTogether = model.row.replay && model.row.tier !== 'long';
    const mutantCount = mutants.filter((mutant) => mutant.model === model).length;
    return {
      name,
      group: staysTogether ? `directory ${specDirectory}` : `check ${name}`,
      ...(model.row.tier !== 'long' && { preferredGroup: `directory ${specDirectory}` }),
      seconds: estimateSeconds(model) + mutantCount * mutantSeconds,
    };
  };
}
