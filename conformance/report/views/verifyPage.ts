/**
 * Converts the report of `bisim verify` to its HTML page: the failures, an overview with a row per
 * protocol (a spec directory, a binding without a spec, or a cluster), and each protocol's details.
 * Directories with the same title share a row.
 * Failures that violate the same action or property count as one problem, and
 * mutants whose model failed are listed as skipped.
 *
 * Invariants:
 * - A figure counts as exhaustive only if its search was completed.
 * - A protocol is "ok" only if none of the run's problems can concern it.
 */
import { counted, formatInteger, formatSeconds } from '../../base/text/quantities.ts';
import { eventsText } from '../text/fuzzText.ts';
import { fuzzWork } from '../../checks/fuzz/fuzzProblems.ts';
import { reachedGoalsText } from '../../results/model/goalText.ts';
import { guidedSummary } from '../text/guidedText.ts';
import { sampleSummary } from '../text/sampleText.ts';
import { solverText } from '../text/proofText.ts';
import { proofSummary } from '../../checks/prove/proofSummary.ts';
import {
  cacheNoteOf,
  allChecks,
  checkedDirectories,
  checksOf,
  checksByName,
  checksByDirectory,
  hasKnownBugs,
  hasOnlyChangedCounts,
  verdictWord,
  isSampled,
  onlyReplayed,
  scopeOf,
  titleOf,
  uncheckedTitles,
  unselectedChecks,
  type Checks,
  type ProtocolChecks,
} from '../../results/verify/protocolChecks.ts';
import { omittedChecksText, shareText, tierName } from '../../results/verify/labels.ts';
import type {
  Fact,
  Figure,
  ModelRow,
  Omission,
  PageSections,
  ProtocolView,
  ReportAttachments,
  ReportPage,
  MutantView,
} from './reportPage.ts';
import { scheduleFacts } from '../text/scheduleText.ts';
import type {
  OmittedTier,
  MutantReport,
  SampledMutant,
} from '../../results/schemas/verifyReport.ts';
import { sum } from '../../base/collections/sum.ts';
import { countsOf, type Share } from '../../results/verify/counts.ts';
import { sharesOf } from '../../results/verify/systemRuns.ts';
import { skipLists, skipsOf, uncheckedSummary } from './protocolOmissions.ts';
import type { HarnessCheck, ModelCheck, VerifyRun } from '../../results/verify/verifyRun.ts';
import { historyCoverageLines } from '../../results/history/coverageText.ts';
import { stateSearchLines } from '../../results/replay/stateSearchText.ts';

/** The most names that the overview lists in one place. */
const namesMax = 3;

export function verifyPage(report: VerifyRun, attachments: ReportAttachments): ReportPage {
  const protocols = protocolsOf(report, attachments);
  return {
    title: 'bisim verify',
    facts: factsOf(report),
    counterexamples: attachments.counterexamples.filter(({ expectedBy }) => !expectedBy),
    histories: attachments.histories,
    overview: {
      scope: [...(hasOnlyChangedCounts(report) ? ['counts changed'] : []), ...scopeOf(report)],
      lead: leadOf(report, protocols),
      protocols,
      notChecked: omissionsOf(report),
      sample: attachments.sample,
    },
  };
}

function leadOf(report: VerifyRun, protocols: readonly ProtocolView[]): string {
  const { verdict, omitted = [], knownBad } = report;
  const directories = omitted.flatMap((each) => each.directories);
  const uncheckedCount = uncheckedTitles(report, directories).length;
  const total = protocols.length + uncheckedCount;
  const covered = `${uncheckedCount === 0 ? '' : `${protocols.length} of `}${total} protocols`;
  const failed = protocols.filter((each) => each.kind === 'violation').map(({ title }) => title);
  const where = failed.length <= namesMax ? failed.join('; ') : `${failed.length} protocols`;
  const isWaived = hasKnownBugs(report, allChecks(report));
  const passed = isWaived ? 'No check that ran found a new bug' : 'Every check that ran is ok';
  const hasRun = checksOf(allChecks(report)).length > 0;
  const outcome = {
    ok: hasRun ? `${passed}${total > 1 ? `, in ${covered}` : ''}.` : 'No check was run.',
    violation: `A check failed${where && ` in ${where}`}.`,
    error: 'Some checks could not run, so this is not a pass.',
    unknown: 'Some checks were inconclusive, so this is not a pass.',
    interrupted: 'The run was interrupted. Only the checks that had finished are listed.',
  }[verdict];
  const controls = `In its self-test, Bisim rejected ${knownBad.rejected} of ${counted(knownBad.total, 'deliberately wrong input')}.`;
  return [
    outcome,
    ...(isWaived ? ['The code has known bugs, which are waived.'] : []),
    ...(knownBad.total === 0 ? [] : [controls]),
    ...(report.cached ? ['All results are from the cache.'] : []),
  ].join(' ');
}

function factsOf({ environment, proofs = [], seed, seconds }: VerifyRun): Fact[] {
  return [
    ['TLC', environment.tlc ?? ''],
    ['Solver', proofs[0] ? solverText(proofs[0]) : ''],
    ['Java', environment.java ?? ''],
    ['Node', environment.node],
    ['Seed', String(seed)],
    ['Seconds', formatSeconds(seconds)],
  ];
}

function omissionsOf(report: VerifyRun): Omission[] {
  const { omitted = [], tier = 'fast' } = report;
  const namesByReason = new Map<string, string[]>();
  for (const { what, reason } of report.skipped.filter(({ cause }) => cause !== 'tier')) {
    namesByReason.set(reason, [...(namesByReason.get(reason) ?? []), what]);
  }
  const wholeTierCommand = tier === 'fast' ? 'bisim verify' : `bisim verify --tier ${tier}`;
  const otherSkips = [...namesByReason].map(([reason, names]): Omission => {
    const what = names.length <= namesMax ? names.join(', ') : counted(names.length, 'check');
    return {
      text: `${what}: ${reason}.`,
      ...(unselectedChecks(report).some((each) => each.reason === reason) && {
        command: wholeTierCommand,
      }),
    };
  });
  const unfinished = report.bail?.unfinished.map(({ name }) => name).join(', ');
  return [
    ...(unfinished ? [{ text: `Because of --bail: ${unfinished}.` }] : []),
    ...otherSkips,
    ...omitted.map((each, index) => tierOmission(report, each, omitted.slice(0, index))),
  ];
}

function tierOmission(
  report: VerifyRun,
  omitted: OmittedTier,
  earlier: readonly OmittedTier[],
): Omission {
  const { tier, command, directories } = omitted;
  const added = directories.filter((each) => !earlier.some((it) => it.directories.includes(each)));
  const titles = uncheckedTitles(report, added);
  return {
    text: `Left to the ${tierName(tier)} tier: ${omittedChecksText(omitted)}.`,
    command,
    ...(titles.length > 0 && {
      note: `That includes these protocols, which this run left out: ${titles.join(', ')}.`,
    }),
  };
}

function protocolsOf(report: VerifyRun, attachments: ReportAttachments): ProtocolView[] {
  const viewOf = (
    { name, checks, systemRuns, kind, verdict }: ProtocolChecks,
    skips: VerifyRun['skipped'] = [],
  ): Omit<ProtocolView, 'title'> => ({
    kind,
    verdict: kind === 'ok' && hasKnownBugs(report, checks) ? `${verdict}, known bugs` : verdict,
    cacheNote: cacheNoteOf(checks),
    figures: figuresOf(checks, systemRuns),
    facts: protocolFacts(checks),
    unchecked: skips.length === 0 ? undefined : uncheckedSummary(skips, checks),
    omissions: skipLists(skips),
    subjects: [
      name,
      ...checksOf(checks).flatMap((each) => ('room' in each ? [each.name, each.room] : each.name)),
      ...skips.map(({ what }) => what),
    ],
    sections: {
      ...sectionsOf(checks, attachments),
      harnesses: checks.harnesses.map((each) => ({ ...each, division: divisionOf(each, report) })),
    },
  });
  const directoryViews = checksByDirectory(report).map((protocol): ProtocolView => {
    const { name: directory, checks } = protocol;
    const title = titleOf(report, directory);
    const names = checks.models.map(({ name }) => name);
    const view = viewOf(protocol, skipsOf(report, title));
    // A directory such as `specs` says less than the names of its few models.
    return title === (directory || '.') && names.length > 0 && names.length <= namesMax
      ? { title: names.join(', '), note: directory, ...view }
      : { title, ...view };
  });
  const racesViews = checksByName(report, 'races').map((races) => ({
    title: races.name,
    note: 'races, without a spec',
    ...viewOf(races),
  }));
  const clusterViews = checksByName(report, 'clusters').map((cluster) => ({
    title: cluster.name,
    note: 'cluster',
    ...viewOf(cluster),
  }));
  return [...directoryViews, ...racesViews, ...clusterViews];
}

/** The overview counts each run under one protocol, so its figure may be less than the harness's. */
function divisionOf(harness: HarnessCheck, report: VerifyRun): string | undefined {
  const shares = sharesOf(harness, checkedDirectories(allChecks(report)));
  const parts = [...Map.groupBy(shares, ({ room }) => titleOf(report, room))].map(
    ([title, own]) => `${formatInteger(sum(own, ({ runs }) => runs))} under ${title}`,
  );
  return parts.length < 2
    ? undefined
    : `The overview counts these runs as ${parts.join(', and ')}.`;
}

/**
 * A search stops at a violation, even at one that models.json expects. Replay starts only after a
 * complete search, so a model with edges was searched completely even if its code failed.
 */
function isSearchComplete(model: ModelCheck): boolean {
  if (isSampled(model) || !model.modelChecked || model.distinct === 0) return false;
  if (model.searchFailure) return false;
  return model.verdict === 'ok' || model.edges > 0;
}

const isByTlc = ({ decidedBy }: ModelCheck): boolean => decidedBy !== 'engine';
const isByEngine = ({ decidedBy, secondOpinion }: ModelCheck): boolean =>
  decidedBy === 'engine' || secondOpinion?.status === 'agreed';

/** For example, "TLC, Bisim (6 of 7)". The engine is called Bisim, for readers who are new to it. */
function checkersText(models: readonly ModelCheck[], separator = ', '): string {
  const counts = { TLC: models.filter(isByTlc).length, Bisim: models.filter(isByEngine).length };
  const names = Object.entries(counts)
    .filter(([, count]) => count > 0)
    .map(([name, count]) =>
      count < models.length ? `${name} (${count} of ${models.length})` : name,
    );
  return names.length === 1 ? `${names[0]} only` : names.join(separator);
}

function figuresOf(
  checks: Checks,
  systemRuns: ProtocolChecks['systemRuns'],
): ProtocolView['figures'] {
  const { models, proofs, races } = checks;
  const counts = countsOf(checks);
  const { killedMutants: mutants } = counts;
  const searched = models.filter(isSearchComplete);
  const replayed = models.filter(({ edges }) => edges > 0);
  const figure = (count: number, note = ''): Figure[] =>
    count === 0 ? [] : [{ value: formatInteger(count), note }];
  const share = (count: Share, note = ''): Figure[] =>
    count.part < count.whole
      ? [{ value: shareText(count), note, isShort: true }]
      : figure(count.whole, note);
  // A model may be meant to be sampled, or to stop at a violation, so this is no shortfall.
  const exhaustive = (part: number, whole: number): Figure[] =>
    part < whole ? [{ value: shareText({ part, whole }) }] : figure(whole);
  const isRecorded = models.some(({ source }) => source === 'recording');
  return {
    models: exhaustive(searched.length, counts.models),
    states: exhaustive(
      sum(searched, ({ distinct }) => distinct),
      counts.states,
    ),
    checkers: [
      ...(searched.length === 0 ? [] : [{ value: checkersText(searched) }]),
      ...(isRecorded ? [{ value: 'none: recorded graph', isShort: true }] : []),
    ],
    replayed: share(
      counts.replayedTransitions,
      replayed.length === searched.length ? '' : `in ${counted(replayed.length, 'model')}`,
    ),
    schedules: figure(
      sum([...models, ...races], ({ schedules }) =>
        schedules?.completed.length ? schedules.systematic : 0,
      ),
      'up to a limit on interleaving',
    ),
    proofs: share({
      part: proofs.filter(({ verdict }) => verdict === 'ok').length,
      whole: proofs.length,
    }),
    sampled: sampledFigures(checks, systemRuns),
    mutants:
      mutants.whole === 0
        ? []
        : [{ value: shareText(mutants), isShort: mutants.part < mutants.whole }],
  };
}

function sampledFigures(checks: Checks, systemRuns: ProtocolChecks['systemRuns']): Figure[] {
  const { models, combinations, races, clusters } = checks;
  const randomSchedules = ({ schedules }: Pick<ModelCheck, 'schedules'>): number =>
    schedules ? schedules.sampled + (schedules.completed.length > 0 ? 0 : schedules.systematic) : 0;
  // Generated models sample the combinations of constants, even if each is searched completely.
  const generated = combinations
    .flatMap((each) => each.generated)
    .filter(({ status }) => status === 'complete' || status === 'partial');
  const counts = [
    [sum(systemRuns, ({ runs }) => runs), 'system run'],
    [sum(systemRuns, ({ histories }) => histories), 'history', 'histories'],
    [sum(models.filter(isSampled), ({ behaviours }) => behaviours), 'run'],
    [sum([...models, ...races], randomSchedules), 'scheduled run'],
    [generated.length, 'generated model'],
    [sum(clusters, ({ runs }) => runs), 'fuzzed run'],
  ] as const;
  return counts
    .filter(([count]) => count > 0)
    .map(([count, one, many = `${one}s`]) => ({
      value: formatInteger(count),
      note: count === 1 ? one : many,
    }));
}

export function protocolFacts({ models, proofs, races, clusters }: Checks): Fact[] {
  return [
    ...models.flatMap(({ name, guided, search, goals, schedules, ...model }): Fact[] => [
      [
        `Sampled paths of ${name}`,
        guided ? `${counted(guided.steps, 'step')}, ${guidedSummary(guided)}` : '',
      ],
      [`Search of ${name}`, search ? sampleSummary(search) : ''],
      [`Goals reached in ${name}`, reachedGoalsText(goals)],
      [`Histories of ${name}`, historyCoverageLines(model.specHistoryCoverage).join()],
      [`States of the code in ${name}`, stateSearchLines(model.stateSearch).join()],
      [`Histories of the code in ${name}`, historyCoverageLines(model.historyCoverage).join()],
      ...scheduleFacts(schedules, `Schedules of ${name}`),
    ]),
    ...proofs.map((it): Fact => [it.name, proofSummary(it) + (it.cached ? ' (cached)' : '')]),
    ...races.flatMap(({ name, schedules }) => scheduleFacts(schedules, `Schedules of ${name}`)),
    ...clusters.flatMap((cluster): Fact[] => [
      ['Fuzzing (not exhaustive)', fuzzWork(cluster)],
      ['Events', eventsText(cluster)],
    ]),
  ].filter(([, text]) => text !== '');
}

function searchText(model: ModelCheck): string {
  const { mode, source, secondOpinion } = model;
  if (source === 'recording') return 'recorded graph';
  if (model.verdict === 'skipped') return '';
  if (mode === 'search') return 'sampled by a search';
  if (isSampled(model)) return `sampled by ${mode === 'guided' ? 'guided' : 'random'} paths`;
  if (model.verdict === 'ok' && model.searchFailure) return 'stopped at the expected violation';
  if (!isSearchComplete(model)) return 'not completed';
  if (secondOpinion?.audit?.status === 'confirmed') return 'exhaustive, by Bisim; a sample by TLC';
  const hasLiveness = isByEngine(model) && (secondOpinion?.tlcOnly ?? []).length > 0;
  return `exhaustive, by ${checkersText([model], ' and ')}${hasLiveness ? '; liveness by TLC only' : ''}`;
}

function modelRow(model: ModelCheck): ModelRow {
  const { source, verdict, cached } = model;
  return {
    ...model,
    kind: verdict,
    verdict: verdict === 'ok' && isSampled(model) ? 'ok, sampled' : verdictWord(model),
    ...(verdict === 'ok' && source === 'recording' && onlyReplayed),
    search: searchText(model) + (cached || model.modelCheckCached ? ' (cached)' : ''),
  };
}

function sectionsOf(checks: Checks, attachments: ReportAttachments): PageSections {
  const { models, proofs, combinations, mutants, sampledMutants } = checks;
  const names = new Set<string | undefined>(models.map(({ name }) => name));
  return {
    models: models.map(modelRow),
    proofs,
    combinations,
    // The coverage section already lists the edges by action of a graph that is not drawn.
    graphs: attachments.graphs.filter(({ name, nodes }) => names.has(name) && nodes !== undefined),
    counterexamples: attachments.counterexamples.filter(({ expectedBy }) => names.has(expectedBy)),
    coverage: models.flatMap(({ name: group, actions }) =>
      actions.map(({ action, edges, replayed }) => ({ group, action, edges, reached: replayed })),
    ),
    mutants: [...mutants.map(mutantView), ...sampledMutants.map(sampledMutantView)],
  };
}

function mutantView({
  id,
  title,
  file,
  model,
  property,
  edit,
  verdict,
  reason,
}: MutantReport): MutantView {
  return { id, file, edit, description: title, verdict, by: `${property} in ${model}`, reason };
}

function sampledMutantView({
  id,
  file,
  operator,
  inside,
  verdict,
  by,
  reason,
}: SampledMutant): MutantView {
  const description = `sampled: ${operator} in ${inside}`;
  return {
    id,
    file,
    description,
    verdict: verdict === 'killed' ? verdict : 'survived',
    by,
    reason,
  };
}
