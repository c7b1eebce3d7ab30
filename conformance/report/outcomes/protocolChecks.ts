/**
 * Groups the checks of a `verify` report by protocol (a spec directory, or a cluster) and gives each
 * a verdict. The terminal and the HTML page share this, so that they cannot disagree.
 */
import { preventsPass } from '../../base/verdict/conclude.ts';
import { counted } from '../text/columns.ts';
import type { CombinationsReport } from '../schemas/combinationsReport.ts';
import type { HarnessReport } from '../schemas/harnessReport.ts';
import type {
  ModelReport,
  MutantReport,
  OmittedTier,
  VerifiedCluster,
  VerifiedProof,
  VerifyReport,
} from '../schemas/verifyReport.ts';

export interface Checks {
  readonly models: readonly ModelReport[];
  readonly proofs: readonly VerifiedProof[];
  readonly combinations: readonly CombinationsReport[];
  readonly harnesses: readonly HarnessReport[];
  readonly clusters: readonly VerifiedCluster[];
  readonly mutants: readonly MutantReport[];
}

export interface ProtocolChecks {
  /** The spec directory, or the name of the cluster. */
  readonly name: string;
  readonly checks: Checks;
  readonly verdict: string;
}

export function checksByDirectory(report: VerifyReport): ProtocolChecks[] {
  const all = allChecks(report);
  return directoriesOf(all).map((name) => {
    const checks = checksIn(all, name);
    return { name, checks, verdict: verdictInRun(name, checks, report) };
  });
}

export function checksByCluster(report: VerifyReport): ProtocolChecks[] {
  const all = allChecks(report);
  return [...new Set(all.clusters.map(({ name }) => name))].map((name) => {
    const checks = {
      ...checksIn(all),
      clusters: all.clusters.filter((each) => each.name === name),
    };
    return { name, checks, verdict: verdictInRun(name, checks, report) };
  });
}

function allChecks(report: VerifyReport): Checks {
  const { models, proofs = [], combinations = [], harnesses = [], clusters = [] } = report;
  return { models, proofs, combinations, harnesses, clusters, mutants: report.mutants.list };
}

function directoriesOf({ models, proofs, combinations, harnesses }: Checks): string[] {
  return [
    ...new Set([...models, ...proofs, ...combinations, ...harnesses].map(({ room }) => room)),
  ];
}

/** Qualifies the verdict of a protocol whose checks passed by what else the run found. */
function verdictInRun(name: string, checks: Checks, report: VerifyReport): string {
  const { otherProblems = [], gaps = [], strict = false } = report;
  if (otherProblems.some(({ room, isViolation }) => room === name && isViolation))
    return 'violation';
  const subjects = subjectsOf(name, checks);
  const isInconclusive = gaps.some((gap) => subjects.has(gap.subject) && preventsPass(gap, strict));
  const isIncomplete =
    report.verdict === 'interrupted' ||
    otherProblems.some(({ room }) => room === undefined || room === name);
  return verdictOf(checks, { isInconclusive, isIncomplete });
}

/** The subjects of the claims and gaps that belong to a protocol. */
export function subjectsOf(name: string, checks: Checks): Set<string | undefined> {
  return new Set([name, ...listOf(checks).flatMap((check) => ('name' in check ? check.name : []))]);
}

function checksIn(all: Checks, directory?: string): Checks {
  const isInside = ({ room }: { room: string }): boolean => room === directory;
  const [models, proofs] = [all.models.filter(isInside), all.proofs.filter(isInside)];
  const names = new Set([...models, ...proofs].map(({ name }) => name));
  return {
    models,
    proofs,
    combinations: all.combinations.filter(isInside),
    harnesses: all.harnesses.filter(isInside),
    clusters: [],
    mutants: all.mutants.filter(({ model }) => names.has(model)),
  };
}

function listOf({
  models,
  proofs,
  combinations,
  harnesses,
  clusters,
  mutants,
}: Checks): Checks[keyof Checks][number][] {
  return [...models, ...proofs, ...combinations, ...harnesses, ...clusters, ...mutants];
}

export const isSampled = ({ mode }: ModelReport): boolean =>
  mode === 'guided' || mode === 'simulate' || mode === 'search';

/** A changed count fails the run as a violation does, but is no fault of the spec or the code. */
export function verdictWord(check: { verdict: string; changedCounts?: unknown }): string {
  return check.verdict === 'violation' && check.changedCounts ? 'counts changed' : check.verdict;
}

export const hasOnlyChangedCounts = ({ verdict, claims, models }: VerifyReport): boolean =>
  verdict === 'violation' &&
  claims !== undefined &&
  claims.every(
    ({ kind, subject, violation }) =>
      violation === undefined ||
      (kind === 'property' && models.some((each) => each.name === subject && each.changedCounts)),
  );

/** The worst verdict wins, so that a summary never hides a failed or skipped check. */
function verdictOf(
  checks: Checks,
  { isInconclusive, isIncomplete }: { isInconclusive: boolean; isIncomplete: boolean },
): string {
  const verdicts = listOf(checks).map(verdictWord);
  if (verdicts.includes('violation') || verdicts.includes('survived')) return 'violation';
  if (verdicts.includes('counts changed')) return 'counts changed';
  if (verdicts.includes('error')) return 'error';
  if (verdicts.includes('unknown') || isInconclusive) return 'unknown';
  const skippedCount = verdicts.filter((verdict) => verdict === 'skipped').length;
  if (skippedCount === verdicts.length) return 'skipped';
  if (isIncomplete) return 'incomplete';
  if (checks.models.some(({ source }) => source === 'recording')) return 'replayed, not checked';
  const isOnlySampled = checks.models.every(isSampled) && checks.proofs.length === 0;
  const word = isOnlySampled ? 'ok, sampled' : 'ok';
  return skippedCount === 0 ? word : `${word} (${skippedCount} skipped)`;
}

export function cacheNoteOf(checks: Checks): string | undefined {
  const cached = listOf(checks).map((check) => 'cached' in check && check.cached);
  if (!cached.includes(true)) return undefined;
  return cached.includes(false) ? 'partly cached' : 'cached';
}

/** Lists what a tier that did not run would have checked. */
export function omittedChecksText(omitted: OmittedTier): string {
  const parts = [
    counted(omitted.models, 'model'),
    counted(omitted.mutants, 'mutant'),
    counted(omitted.proofs, 'proof'),
    counted(omitted.combinations, 'set of generated models', 'sets of generated models'),
    counted(omitted.clusters, 'cluster'),
  ].filter((part) => !part.startsWith('0 '));
  return [...parts, ...(omitted.harnesses > 0 ? ['more whole-system runs'] : [])].join(', ');
}

/** The checks that `--only` or `--shard` left out. */
export function unselectedChecks({ skipped }: VerifyReport): VerifyReport['skipped'] {
  return skipped.filter(({ cause }) => cause === 'only' || cause === 'shard');
}

/** The verdict of a run that is smaller than the default must not be taken for the project's. */
export function scopeOf({ tier, skipped, shard }: VerifyReport): string[] {
  return [
    ...(tier === 'first' ? ['first tier only'] : []),
    ...(tier === 'rest' ? ['without the first tier'] : []),
    ...(skipped.some(({ cause }) => cause === 'only') ? ['selected checks only'] : []),
    ...(shard === undefined ? [] : [`shard ${shard} only`]),
  ];
}
