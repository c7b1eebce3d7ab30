/**
 * Groups the checks of a `verify` report by protocol (the spec directories with one title, or a
 * cluster) and gives each a verdict. The terminal and the HTML page share this, so that they agree.
 */
import { preventsPass } from '../../base/verdict/conclude.ts';
import { groupedBy } from '../../base/collections/groupBy.ts';
import type { HarnessShare } from '../schemas/harnessReport.ts';
import type { MutantReport, SampledMutant } from '../schemas/verifyReport.ts';
import type { Status } from '../status.ts';
import { sharesOf } from './systemRuns.ts';
import type {
  ModelCheck,
  VerifyRun,
  ProofCheck,
  RacesCheck,
  ClusterCheck,
  HarnessCheck,
  CombinationsCheck,
} from './verifyRun.ts';

export interface Checks {
  readonly models: readonly ModelCheck[];
  readonly proofs: readonly ProofCheck[];
  readonly combinations: readonly CombinationsCheck[];
  readonly harnesses: readonly HarnessCheck[];
  readonly races: readonly RacesCheck[];
  readonly clusters: readonly ClusterCheck[];
  readonly mutants: readonly MutantReport[];
  readonly sampledMutants: readonly SampledMutant[];
}

export interface ProtocolChecks extends Status {
  /** The first spec directory, or the name of the one check. */
  readonly name: string;
  readonly checks: Checks;
  /** The runs that count under this protocol, whichever harness made them. */
  readonly systemRuns: readonly HarnessShare[];
}

export const checkedDirectories = (all: Checks): Set<string> =>
  new Set(checksOf(all).flatMap((check) => ('room' in check ? check.room : [])));

export function checksByDirectory(report: VerifyRun): ProtocolChecks[] {
  const all = allChecks(report);
  const checked = checkedDirectories(all);
  const shares = all.harnesses.flatMap((harness) => sharesOf(harness, checked));
  return groupedBy([...checked], (each) => titleOf(report, each)).map((directories) => {
    const checks = checksIn(all, directories);
    const systemRuns = shares.filter(({ room }) => directories.includes(room));
    const results = { checks, systemRuns };
    return { name: directories[0]!, ...results, ...verdictInRun(directories, results, report) };
  });
}

export function titleOf({ titles = {} }: Pick<VerifyRun, 'titles'>, directory: string): string {
  return Object.hasOwn(titles, directory) ? titles[directory]! : directory || '.';
}

/** Each model with its mutants, each cluster with its shards, each harness, or each entry of `races`. */
export function checksByName(
  report: VerifyRun,
  kind: 'models' | 'races' | 'clusters' | 'harnesses',
): ProtocolChecks[] {
  const all = allChecks(report);
  return groupedBy<Check>(all[kind], ({ name }) => name).map((group) => {
    const { name, verdict } = group[0]!;
    const checks = { ...checksIn(all), [kind]: group, ...mutantsOf(all, [name]) };
    // The mutants of a model that did not pass cannot be judged, which is no further error.
    const judged = {
      checks: verdict === 'ok' ? checks : { ...checks, mutants: [] },
      systemRuns: [],
    };
    return { name, checks, systemRuns: [], ...verdictInRun([name], judged, report) };
  });
}

export function allChecks(report: VerifyRun): Checks {
  const {
    models,
    proofs = [],
    combinations = [],
    harnesses = [],
    races = [],
    clusters = [],
  } = report;
  const {
    mutants: { list: mutants },
    sampledMutants = [],
  } = report;
  return { models, proofs, combinations, harnesses, races, clusters, mutants, sampledMutants };
}

/** Qualifies the verdict of a protocol whose checks passed by what else the run found. */
function verdictInRun(
  names: readonly string[],
  { checks, systemRuns }: Pick<ProtocolChecks, 'checks' | 'systemRuns'>,
  report: VerifyRun,
): Status {
  const { problems, gaps = [], strict = false } = report;
  const ownProblems = problems.filter(
    ({ specDirectory }) => specDirectory === undefined || names.includes(specDirectory),
  );
  if (ownProblems.some(({ isViolation }) => isViolation)) return status('violation');
  const runVerdicts = systemRuns.map(({ verdict }) => verdict);
  if (runVerdicts.includes('violation')) return status('violation');
  const checkNames = checksOf(checks).map(({ name }) => name);
  const subjects = new Set<string | undefined>([...names, ...checkNames]);
  const isInconclusive =
    runVerdicts.includes('unknown') ||
    gaps.some((gap) => subjects.has(gap.subject) && preventsPass(gap, strict));
  const title = titleOf(report, names[0]!);
  const wasCutShort = (report.bail?.unfinished ?? []).some(
    ({ room, checks: affected }) =>
      affected.some((name) => checkNames.includes(name)) ||
      (room !== undefined && titleOf(report, room) === title),
  );
  const isIncomplete = report.verdict === 'interrupted' || ownProblems.length > 0 || wasCutShort;
  return verdictOf(checks, { isInconclusive, isIncomplete });
}

function checksIn(all: Checks, directories: readonly string[] = []): Checks {
  const isInside = ({ room }: { room: string }): boolean => directories.includes(room);
  const [models, proofs] = [all.models.filter(isInside), all.proofs.filter(isInside)];
  const names = [...models, ...proofs].map(({ name }) => name);
  return {
    models,
    proofs,
    combinations: all.combinations.filter(isInside),
    harnesses: all.harnesses.filter(isInside),
    races: [],
    clusters: [],
    ...mutantsOf(all, names),
  };
}

function mutantsOf(
  all: Checks,
  names: readonly string[],
): Pick<Checks, 'mutants' | 'sampledMutants'> {
  return {
    mutants: all.mutants.filter(({ model }) => names.includes(model)),
    sampledMutants: all.sampledMutants.filter(({ model = '' }) => names.includes(model)),
  };
}

export type Check = Checks[Exclude<keyof Checks, 'mutants' | 'sampledMutants'>][number];

export function checksOf(checks: Partial<Checks>): Check[] {
  const {
    models = [],
    proofs = [],
    combinations = [],
    harnesses = [],
    races = [],
    clusters = [],
  } = checks;
  return [...models, ...proofs, ...combinations, ...harnesses, ...races, ...clusters];
}

const listOf = (all: Checks): (Check | MutantReport)[] => [...checksOf(all), ...all.mutants];

export const isSampled = ({ mode }: ModelCheck): boolean =>
  mode === 'guided' || mode === 'simulate' || mode === 'search';

/** A changed count fails the run as a violation does, but is no fault of the spec or the code. */
export function verdictWord(check: { verdict: string; changedCounts?: unknown }): string {
  return check.verdict === 'violation' && check.changedCounts ? 'counts changed' : check.verdict;
}

/** The terminal's word for a verdict. */
export const plainVerdict = (verdict: string): string =>
  ({ violation: 'failed', unknown: 'inconclusive' })[verdict] ?? verdict;

export const hasOnlyChangedCounts = ({ verdict, claims, models }: VerifyRun): boolean =>
  verdict === 'violation' &&
  claims !== undefined &&
  claims.every(
    ({ kind, subject, violation }) =>
      violation === undefined ||
      (kind === 'property' && models.some((each) => each.name === subject && each.changedCounts)),
  );

const status = (kind: Status['kind'], verdict: string = kind): Status => ({ kind, verdict });
/** Replaying a graph that an earlier run saved does not check the model. */
export const onlyReplayed = status('skipped', 'replayed, not checked');

/** The worst verdict wins, so that a summary never hides a failed or skipped check. */
function verdictOf(
  checks: Checks,
  { isInconclusive, isIncomplete }: { isInconclusive: boolean; isIncomplete: boolean },
): Status {
  const verdicts = listOf(checks).map(verdictWord);
  if (verdicts.includes('violation') || verdicts.includes('survived')) return status('violation');
  if (verdicts.includes('counts changed')) return status('violation', 'counts changed');
  if (verdicts.includes('error')) return status('error');
  if (verdicts.includes('unknown') || isInconclusive) return status('unknown');
  const skippedCount = verdicts.filter((verdict) => verdict === 'skipped').length;
  if (skippedCount === verdicts.length) return status('skipped');
  if (isIncomplete) return status('unknown', 'incomplete');
  if (checks.models.some(({ source }) => source === 'recording')) return onlyReplayed;
  const isOnlySampled = checks.models.every(isSampled) && checks.proofs.length === 0;
  const word = isOnlySampled ? 'ok, sampled' : 'ok';
  return status('ok', skippedCount === 0 ? word : `${word} (${skippedCount} skipped)`);
}

/** Whether the binding of one of these checks waives a bug that is not known to be fixed. */
export function hasKnownBugs({ gaps = [] }: VerifyRun, checks: Checks): boolean {
  const names = new Set<string | undefined>(checksOf(checks).map(({ name }) => name));
  return gaps.some(({ id, subject }) => id === 'waived-failure' && names.has(subject));
}

export function cacheNoteOf(checks: Checks): string | undefined {
  const cached = listOf(checks).map((check) => 'cached' in check && check.cached);
  if (!cached.includes(true)) return undefined;
  return cached.includes(false) ? 'partly cached' : 'cached';
}

/** The checks that `--only`, `--except`, `--shard` or `--changed` left out. */
export function unselectedChecks({ skipped }: VerifyRun): VerifyRun['skipped'] {
  return skipped.filter(({ cause }) => cause !== undefined && cause !== 'tier');
}

export const hasUnchangedChecks = ({ skipped }: Pick<VerifyRun, 'skipped'>): boolean =>
  skipped.some(({ cause }) => cause === 'unchanged');

/** The titles of these spec directories, except those of which another directory was checked. */
export function uncheckedTitles(report: VerifyRun, directories: readonly string[]): string[] {
  // With --only, the report does not name every directory that was left out.
  if (unselectedChecks(report).length > 0) return [];
  const titles = new Set(directories.map((each) => titleOf(report, each)));
  for (const { name } of checksByDirectory(report)) titles.delete(titleOf(report, name));
  return [...titles];
}

/** An unused acceptance deserves a warning only if no omitted tier can need it. */
export function staleAcceptances({ unusedAcceptances = [], omitted = [] }: VerifyRun): string[] {
  return omitted.length === 0 ? unusedAcceptances : [];
}

/** The verdict of a run that is smaller than the default must not be taken for the project's. */
export function scopeOf({ tier, skipped, shard }: VerifyRun): string[] {
  const isSelection = skipped.some(({ cause }) => cause === 'only' || cause === 'except');
  return [
    ...(tier === 'first' ? ['first tier only'] : []),
    ...(tier === 'rest' ? ['without the first tier'] : []),
    ...(isSelection ? ['selected checks only'] : []),
    ...(hasUnchangedChecks({ skipped }) ? ['changed checks only'] : []),
    ...(shard === undefined ? [] : [`shard ${shard} only`]),
  ];
}
