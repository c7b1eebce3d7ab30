/**
 * Runs a cluster under random schedules until a judge objects or the budget ends. It is the single
 * implementation behind `bisim fuzz`, `verify` and Vitest.
 *
 * `findings.ts` lists what the search established, and what it did not.
 */
import { ModelUndecided } from '../../base/errors/modelUndecided.ts';
import type { FuzzFailure, FuzzReport } from '../../results/schemas/fuzzReport.ts';
import type { SavedSchedule } from '../../results/schemas/schedule.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { conclude, preventsPass } from '../../base/verdict/conclude.ts';
import type { StepsByRunner } from '../../base/verdict/gaps/gapKind.ts';
import { advisedFor, gap, type Gap } from '../../base/verdict/findings.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import { ClusterRun, type RunSetup } from './clusterRun.ts';
import { ConstantFields } from './constantFields.ts';
import { describeFailure, describeRun } from './describeFailure.ts';
import { fuzzFindings, type SearchResult } from './findings.ts';
import { withLearnersByRole } from './learnersByRole.ts';
import { Network } from './network.ts';
import type { Nodes } from './protocol.ts';
import type { Rules, View } from './rules.ts';
import { FuzzSearch, type SearchOptions } from './search.ts';

export interface FuzzOptions extends SearchOptions {
  /** Who runs the search, unless `bisim fuzz` does. It decides how advice names a setting. */
  readonly runner?: Exclude<keyof StepsByRunner, 'races'> | undefined;
  /** Loads the property spec, given the fields of the views. Absent if there is none. */
  readonly loadRules?: ((fields: readonly string[]) => Promise<Rules>) | undefined;
  /** The goals that the user has added to those of the rules. */
  readonly reach?: readonly string[] | undefined;
  /** The reason for each waived check. The command's waivers have the empty one. */
  readonly waivers?: Readonly<Record<string, string>> | undefined;
  /** Saved schedules to run, instead of searching. */
  readonly schedules?: readonly SavedSchedule[] | undefined;
  /** Receives the report of a failure before it is shrunk, in case the search then never returns. */
  readonly onFailure?: ((report: FuzzReport) => void) | undefined;
}

const unshrunkNote = 'the run was stopped before it could show the messages; repeat it to see them';
const builtInJudges = ['linearizability', 'progress', 'crash', 'hang'];

/** The report is concluded without a project's policy, so its claims and gaps are raw findings. */
export async function fuzz(given: Nodes, options: FuzzOptions): Promise<FuzzReport> {
  const startedMs = performance.now();
  const { schedules, signal, waivers: reasons = {} } = options;
  const network = new Network(given.description);
  const probe = await firstStart(given, network);
  const { nodes } = probe.setup;
  const views = [...probe.views.values()];
  const firstView: View = Object.fromEntries(views.flatMap((view) => Object.entries(view)));
  const fields = Object.keys(firstView);
  const rules = probe.isOver ? undefined : await options.loadRules?.(fields);
  const constantFields = new ConstantFields(firstView);
  const setup = { nodes, network, rules, waivers: new Set(Object.keys(reasons)), constantFields };
  if (!probe.isOver) {
    checkWaivers(setup);
    checkConverge(nodes, fields);
  }

  const search = new FuzzSearch(setup, options);
  const report = (failure?: FuzzFailure): FuzzReport =>
    reportOf(search, options, { setup, firstView, failure, startedMs });
  const publish = async (run: ClusterRun): Promise<void> =>
    options.onFailure?.(report(await describeRun(run, [unshrunkNote])));
  try {
    const failed = probe.isOver
      ? probe
      : await (schedules ? search.replayAll(schedules) : search.explore(publish));
    if (failed === undefined) return report();
    await publish(failed);
    options.onProgress?.(
      `found a failure of ${failed.finding!.name}; shrinking its schedule`,
      true,
    );
    return report(await describeFailure(setup, failed, signal));
  } catch (error) {
    if (!(error instanceof ModelUndecided && signal.aborted)) throw error;
    return report();
  }
}

type Outcome = Pick<SearchResult, 'setup' | 'firstView' | 'failure'> & { startedMs: number };

function reportOf(search: FuzzSearch, options: FuzzOptions, outcome: Outcome): FuzzReport {
  const { schedules, shard, signal, waivers: reasons = {} } = options;
  const { setup, failure, startedMs } = outcome;
  const { nodes, rules, constantFields } = setup;
  const { totals } = search;
  const { runs, events, eventCounts, waivedRuns } = totals;
  // Saved schedules are short, so they need to reach only the user's goals.
  const goals = [...(rules?.goals ?? [])]
    .filter(([name]) => schedules === undefined || options.reach?.includes(name))
    .map(([name, reached]) => ({ name, reached }));
  const waivers = Object.entries(reasons).map(([name, reason]) => ({
    name,
    runs: waivedRuns.get(name) ?? 0,
    ...(reason && { reason }),
  }));
  const part = shard && shard.count > 1 ? `${shard.index + 1}/${shard.count}` : null;
  const { checked, notChecked, ...findings } = fuzzFindings({
    ...outcome,
    totals,
    constantFields: constantFields!.names,
    goals,
    waivers: waivers.map((each) => ({ reason: 'requested with --waive', ...each })),
    isReplay: schedules !== undefined,
    steps: options.steps,
    hasTimeBudget: options.budgetMs !== undefined,
    isOneShard: part !== null,
    isStopped: signal.aborted,
  });
  const { claims, gaps } = options.runner ? advisedFor(options.runner, findings) : findings;
  const subject = nodes.description.name;
  const searchGaps = searchGapsOf(search, part, signal.aborted && failure === undefined);
  return concludeReport({
    schema: 'bisim.fuzz.1',
    cluster: subject,
    nodes: nodes.description.nodes,
    runs,
    events,
    eventCounts,
    checked,
    notChecked,
    goals,
    seed: options.seed ?? 1,
    shard: part,
    states: search.guidance.stateCount,
    waivers,
    ...(failure && { failure }),
    claims: [...claims],
    gaps: [...searchGaps, ...gaps, ...search.probeGaps].map((each) => ({ ...each, subject })),
    seconds: (performance.now() - startedMs) / 1000,
  });
}

/** Shows which fields the views have. The search must use the nodes of this run. */
async function firstStart(given: Nodes, network: Network): Promise<ClusterRun> {
  const start = async (nodes: Nodes): Promise<ClusterRun> => {
    const run = new ClusterRun({ nodes, network, rules: undefined, waivers: new Set() }, 0);
    await run.start();
    return run;
  };
  const run = await start(given);
  const nodes = run.isOver ? given : withLearnersByRole(given, run.views);
  return nodes === given ? run : start(nodes);
}

function searchGapsOf(search: FuzzSearch, shard: string | null, isUnfinished: boolean): Gap[] {
  const { nondeterminism, inapplicableEvents: count } = search;
  const accepted = 'requested with --shard';
  return [
    isUnfinished && gap('unfinished', 'interrupted', { next: 'Run the search again.' }),
    nondeterminism !== undefined && gap('unrepeatable-runs', nondeterminism),
    count > 0 &&
      gap(
        'inapplicable-event',
        'an event of a saved schedule was no longer possible, and was skipped',
        { count },
      ),
    shard !== null && gap('not-selected', `only shard ${shard} was run`, { accepted }),
  ].filter((each) => each !== false);
}

/** Derives a report's verdict and reason from its claims and gaps. */
export function concludeReport(
  report: Omit<FuzzReport, 'verdict' | 'reason'>,
  policy?: GapPolicy,
): FuzzReport {
  const findings = { claims: report.claims ?? [], gaps: report.gaps ?? [] };
  const { verdict, claims, gaps, strict } = conclude(findings, policy);
  const causes = gaps.filter((each) => each.id === gaps[0]!.id && preventsPass(each, strict));
  return {
    ...report,
    // These findings have no errors, and an interrupt is among their gaps.
    verdict: verdict as FuzzReport['verdict'],
    reason: verdict === 'unknown' ? causes.map(({ text }) => text).join('; ') : null,
    claims,
    gaps,
    strict,
  };
}

function checkWaivers({ rules, waivers }: RunSetup): void {
  const skipped = (rules?.skipped ?? []).map(({ name }) => name);
  const known = [
    ...(rules?.names ?? []),
    ...skipped,
    ...(rules?.inapplicable ?? []),
    ...builtInJudges,
  ];
  const unknown = [...waivers].find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new UsageError(
      'waive',
      `there is no check called ${unknown} to waive`,
      `Use one of ${known.join(', ')}.`,
    );
}

/** A field that no view has would be equal on all nodes. */
function checkConverge({ description }: Nodes, fields: readonly string[]): void {
  const missing = description.converge?.find((field) => !fields.includes(field));
  if (missing !== undefined)
    throw new UsageError(
      'bad-view',
      `converge names the field ${missing}, but the views have only ${fields.join(', ')}`,
      'Correct the name, or give the field from the start, with null or an empty list.',
    );
}
