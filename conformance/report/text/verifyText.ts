/** The text that `bisim verify` prints: its failures, what it checked, and what it left out. */
import type { Ending } from '../outcomes/outcome.ts';
import { counted, formatColumns, formatInteger, formatSeconds } from './columns.ts';
import {
  combinationsDetails,
  combinationsSummary,
  combinationsWarnings,
} from './combinationsText.ts';
import { groupedBy, listOf } from './conclusionText.ts';
import { clusterTable } from './fuzzText.ts';
import { reachedGoalsText } from './goalText.ts';
import { guidedSummary } from './guidedText.ts';
import { harnessTable } from './harnessText.ts';
import { sampleSummary } from './sampleText.ts';
import { proofSummary } from './proofText.ts';
import {
  cacheNoteOf,
  isSampled,
  checksByDirectory,
  omittedChecksText,
  plainVerdict,
  titleOf,
  unselectedChecks,
  verdictWord,
  hasOnlyChangedCounts,
} from '../outcomes/protocolChecks.ts';
import { scheduleFacts } from './scheduleText.ts';
import type { ModelReport, MutantReport, VerifyReport } from '../schemas/verifyReport.ts';
import { otherThanGaps, warningText } from './tlcOutputText.ts';
import { guardLines } from './guardsText.ts';
import { failuresByCause, failuresText, type Failure } from './verifyFailures.ts';

const namesMax = 2;
const modelRowsMax = 6;
const slowestTasksMax = 5;

export interface PageOptions {
  /** List every model, even in a project with several spec directories. */
  readonly verbose?: boolean;
  /** The file to which the HTML report of this run is written. */
  readonly htmlFile?: string | undefined;
}

export function verifyText(
  report: VerifyReport,
  { verbose = false, htmlFile }: PageOptions = {},
): { text: string; ending: Ending } {
  const { models, harnesses = [], clusters = [], combinations = [] } = report;
  const isLarge = new Set(models.map(({ room }) => room)).size > 1 || models.length > modelRowsMax;
  // An interrupted run omits its unfinished models, so it has no verdict on a whole spec directory.
  const isSummary = !verbose && isLarge && report.verdict !== 'interrupted';
  const causes = failuresByCause(report);
  const rows = [
    ...(isSummary && causes.length === 0 ? summaryRows(report) : []),
    ...(verbose || causes.length === 0 ? totalRows(report, verbose) : []),
    ...(isSummary ? [] : modelRows(report)),
    ...(verbose ? verboseRows(report) : []),
    ...changedCountRows(report),
    ...omittedRows(report, verbose),
    ...(htmlFile === undefined ? [] : [['HTML report', htmlFile]]),
  ];
  const parts = [
    heading(report),
    verbose ? report.problems.join('\n\n') : failuresText(causes, report),
    ...(isSummary
      ? [protocolTable(report)]
      : [
          modelTable(report),
          harnessTable(harnesses, verbose),
          clusterTable(clusters),
          proofTable(report),
        ]),
    ...(verbose ? combinations.map(combinationsDetails) : []),
    formatColumns(rows, { indent: '' }).join('\n'),
    warningList(report),
  ];
  return {
    text: `${parts.filter((part) => part !== '').join('\n\n')}\n`,
    ending: endingOf(report, causes),
  };
}

function heading({ environment, seed }: VerifyReport): string {
  const java = environment.java === null ? 'no Java' : `Java ${environment.java}`;
  const tlc = environment.tlc === null ? 'no TLC' : `TLC ${environment.tlc}`;
  return `bisim verify: ${tlc}, ${java}, Node ${environment.node}, seed ${seed}`;
}

function modelTable({ models }: VerifyReport): string {
  if (models.length === 0) return '';
  const rows = [
    ['Model', 'states', 'depth', 'TLC s', 'transitions', 'replayed', 'histories', 'verdict'],
  ];
  for (const model of models) {
    const graph =
      model.edges === 0 ? ['', ''] : [formatInteger(model.edges), formatInteger(model.replayed)];
    rows.push([
      model.name,
      model.distinct === 0 ? '' : formatInteger(model.distinct),
      model.depth === 0 ? '' : formatInteger(model.depth),
      checkTimeText(model),
      ...graph,
      model.histories === 0 ? '' : formatInteger(model.histories),
      verdictText(model),
    ]);
  }
  return formatColumns(rows, { indent: '', rightAligned: [1, 2, 3, 4, 5, 6] }).join('\n');
}

/** The seconds of a cached check are those of an earlier run. */
function checkTimeText(model: ModelReport): string {
  if (model.source !== 'tlc') return '';
  return model.cached || model.modelCheckCached === true ? 'cached' : formatSeconds(model.seconds);
}

function proofTable({ proofs = [] }: VerifyReport): string {
  const rows = proofs.map((proof) => [
    proof.name,
    proofSummary(proof) + (proof.cached ? ' (cached)' : ''),
  ]);
  return rows.length === 0 ? '' : ['Proofs', ...formatColumns(rows)].join('\n');
}

// Formats a model's verdict. Replaying a graph that an earlier run saved (`recording`) does not
// check the model, so that case is not reported as "ok".
function verdictText(model: ModelReport): string {
  const isRecorded = model.source === 'recording';
  const word =
    isRecorded && model.verdict === 'ok'
      ? 'replayed, not checked'
      : plainVerdict(verdictWord(model));
  const notes = [
    isRecorded ? 'recorded graph' : isSampled(model) ? 'sampled' : '',
    model.constraintNote ? 'bounded' : '',
    model.cached ? 'cached' : '',
  ];
  const suffix = notes.filter((note) => note !== '').join(', ');
  return suffix === '' ? word : `${word} (${suffix})`;
}

type Row = readonly [label: string, text: string];

/** A row is omitted if it would only say that nothing was done. */
const rowIf = (count: number, label: string, text: string): Row[] =>
  count === 0 ? [] : [[label, text]];

const labelled = (label: string, lines: readonly string[]): Row[] =>
  lines.map((line, index) => [index === 0 ? label : '', line]);

/** Counts what the table of protocols does not show. */
function summaryRows(report: VerifyReport): Row[] {
  const { models, proofs = [], harnesses = [], clusters = [], claims = [] } = report;
  const scopeText = (model: ModelReport): string => {
    if (isSampled(model) && model.verdict === 'ok') return 'sampled';
    if (!model.modelChecked) return 'not checked';
    // A model that must fail establishes no property.
    const claim = claims.find(({ kind, subject }) => kind === 'property' && subject === model.name);
    if (claim === undefined) return 'violated as expected';
    return claim.scope === 'exhaustive' ? 'checked in every state' : claim.scope;
  };
  const scopes = groupedBy(models, scopeText).map((all) => `${all.length} ${scopeText(all[0]!)}`);
  const systems = [...harnesses, ...clusters].map(({ name }) => name);
  return [
    ['Models', scopes.join(', ')],
    ...rowIf(
      proofs.length,
      'Proofs',
      listOf(
        proofs.map(({ name }) => name),
        namesMax,
      ),
    ),
    ...rowIf(systems.length, 'Whole system', `sampled runs of ${listOf(systems, namesMax)}`),
  ];
}

function totalRows(report: VerifyReport, verbose: boolean): Row[] {
  const { harnesses = [], combinations = [], edges, edgesTotal, mutants, guards } = report;
  const ofSystem = harnesses.reduce((sum, { histories = 0 }) => sum + histories, 0);
  const histories = report.histories + ofSystem;
  const share = ofSystem === 0 ? '' : `, ${formatInteger(ofSystem)} of them from the whole system`;
  const replayed = `${formatInteger(edges)} of ${formatInteger(edgesTotal)} replayed on the code`;
  const killed = `${mutants.killed} of ${mutants.total} planted bugs detected`;
  return [
    ...rowIf(edgesTotal, 'Transitions', replayed + (verbose ? leastReplayed(report) : '')),
    ...rowIf(
      histories,
      'Histories',
      `${formatInteger(histories)} checked for linearizability${share}`,
    ),
    ...rowIf(mutants.total, 'Mutants', killed + killsByKind(mutants.list)),
    ...labelled('Guards', guards ? guardLines(guards, verbose) : []),
    ...labelled(
      'Combinations',
      combinations.length > 0 ? combinationsSummary(combinations).split('; ') : [],
    ),
    ...rowIf(
      report.models.filter(({ secondOpinion }) => secondOpinion?.status === 'off').length,
      'Checker',
      'TLC only, for the models that were not given to the engine',
    ),
  ];
}

function modelRows({ models }: VerifyReport): Row[] {
  return models.flatMap(({ name, guided, search, goals, verdict, schedules }) => {
    const row = (label: string, text = ''): Row[] => rowIf(text.length, label, `${name}: ${text}`);
    return [
      ...row(
        'Guided walks',
        guided && `${counted(guided.steps, 'step')}, ${guidedSummary(guided)}`,
      ),
      ...row('Search', search && sampleSummary(search)),
      // The goals of a model that passed are among what it established.
      ...row('Goals reached', verdict === 'ok' ? '' : reachedGoalsText(goals)),
      ...scheduleFacts(schedules, 'Schedules').map(([label, text], i): Row =>
        i === 0 ? [label, `${name}: ${text}`] : ['', `  ${text}`],
      ),
    ];
  });
}

function changedCountRows({ models }: VerifyReport): Row[] {
  return models.flatMap(({ name, verdict, changedCounts = {} }) => {
    const counts = verdict === 'ok' ? Object.entries(changedCounts) : [];
    const text = counts.map((each) => each.join(' ')).join(', ');
    return rowIf(counts.length, 'Recorded', `${name}: models.json now expects ${text}`);
  });
}

function verboseRows({ behaviours, mutants, knownBad, tasks = [] }: VerifyReport): Row[] {
  const slowest = tasks
    .toSorted((a, b) => b.seconds - a.seconds)
    .map(({ name, seconds }) => `${name}: ${formatSeconds(seconds)} s`);
  const { rejected, total } = knownBad;
  return [
    ...rowIf(behaviours, 'Behaviours', `${formatInteger(behaviours)} run on the code`),
    ...breachRows(mutants.list),
    ...rowIf(total, 'Negative controls', `${rejected} of ${total} rejected`),
    ...labelled('Slowest tasks', slowest.slice(0, slowestTasksMax)),
  ];
}

// Names the action with the fewest replayed edges, which is the weakest evidence in the report.
function leastReplayed({ models }: VerifyReport): string {
  const sums = new Map<string, number>();
  for (const { room, actions } of models) {
    for (const { action, replayed } of actions) {
      const key = `${action} (${room})`;
      sums.set(key, (sums.get(key) ?? 0) + replayed);
    }
  }
  const [least] = [...sums].sort(([, a], [, b]) => a - b);
  return least === undefined ? '' : `; least replayed: ${least[0]} ${formatInteger(least[1])}`;
}

function killsByKind(list: readonly MutantReport[]): string {
  const kinds = groupedBy(list, ({ file }) => file.endsWith('.tla')).map((group) => {
    const killed = group.filter(({ verdict }) => verdict === 'killed');
    return `${group[0]!.file.endsWith('.tla') ? 'spec' : 'code'} ${killed.length} of ${group.length}`;
  });
  return kinds.length < 2 ? '' : ` (${kinds.join(', ')})`;
}

/**
 * A row that counts which parts of the spec the code mutants violate (`breaks`). Only `--tier long`
 * computes that.
 */
function breachRows(list: readonly MutantReport[]): Row[] {
  const analysed = list.filter(({ breaks }) => breaks !== undefined);
  if (analysed.length === 0) return [];
  const [guards, effects, refusals] = (['guard', 'effect', 'refusal'] as const).map(
    (kind) => analysed.filter(({ breaks }) => breaks?.what === kind).length,
  );
  const identified = analysed.filter(({ breaks }) => breaks !== null).length;
  const breakdown = `${guards} by a false guard, ${effects} by a false effect, ${refusals} by the action that they refuse`;
  return [['Code mutants', `${identified} of ${analysed.length} explained: ${breakdown}`]];
}

function omittedRows(report: VerifyReport, verbose: boolean): Row[] {
  const unselected = groupedBy(unselectedChecks(report), ({ reason }) => reason).map(
    (group) => `${counted(group.length, 'check')} ${group[0]!.reason}`,
  );
  const isAllCounted =
    unselected.length > 0 && !report.skipped.some(({ cause }) => cause === 'tier');
  const tiers = (isAllCounted ? [] : (report.omitted ?? [])).map((each, index) => {
    const kinds = omittedChecksText(each).split(', ');
    const checks =
      verbose || kinds.length <= namesMax ? kinds : [...kinds.slice(0, namesMax), 'etc.'];
    const { length } = index === 0 && unselected.length === 0 ? each.directories : [];
    const note = ` (${counted(length, 'whole spec directory', 'whole spec directories')})`;
    return `${each.command}: ${checks.join(', ')}${length === 0 ? '' : note}`;
  });
  return labelled('Not checked', [...unselected, ...tiers]);
}

export function unusedAcceptanceText(key: string): string {
  return `bisim.config.ts accepts the gap ${key}, which did not occur; remove it, unless another command or tier needs it`;
}

/** A constraint is shown as the scope of its model, like the constants, and so is no warning. */
function warningList(report: VerifyReport): string {
  const { models, combinations = [], unusedAcceptances = [], gaps } = report;
  const entries = (
    name: string,
    warnings: readonly string[] = [],
  ): { name: string; text: string }[] =>
    otherThanGaps(warnings, gaps).map((text) => ({ name, text }));
  const all = [
    ...models.flatMap(({ name, warnings, constraintNote }) =>
      entries(name, warnings).filter(({ text }) => text !== constraintNote),
    ),
    ...combinations.flatMap((each) => entries(each.name, combinationsWarnings(each))),
  ];
  const texts = groupedBy(all, ({ text }) => text).map((group) => {
    const names = group.map(({ name }) => name);
    return `${listOf(names, namesMax)}: ${group[0]!.text}`;
  });
  return warningText([...texts, ...unusedAcceptances.map(unusedAcceptanceText)]).trimEnd();
}

function endingOf(report: VerifyReport, causes: readonly Failure[][]): Ending {
  const { verdict, gaps = [] } = report;
  const first = causes[0]?.[0];
  // The rows "Not checked" show these gaps.
  const listed = {
    ...report,
    gaps: gaps.filter(({ id }) => id !== 'other-tier' && id !== 'not-selected'),
  };
  if (first === undefined || verdict === 'interrupted')
    return { summary: scopeSummary(report), listed };
  const names = causes.flat().map(({ name }) => name);
  const hasOwn = (label: string): boolean => first.problems[0]!.includes(`\n${label}: `);
  const outcome = hasOnlyChangedCounts(report)
    ? 'no longer matches the counts in models.json'
    : 'did not pass';
  return {
    summary: `${listOf(names, namesMax)} ${outcome}`,
    listed,
    next:
      hasOwn('next') || verdict === 'unknown'
        ? undefined
        : (first.next ?? 'Correct the first failure above.'),
    repeat: hasOwn('repeat') ? undefined : first.repeat,
  };
}

function scopeSummary(report: VerifyReport): string {
  const { models, proofs = [], harnesses = [], clusters = [], tier, omitted: [rest] = [] } = report;
  const systems = new Set([...harnesses, ...clusters].map(({ name }) => name)).size;
  const counts = [
    counted(models.filter(({ verdict }) => verdict !== 'skipped').length, 'model'),
    counted(proofs.length, 'proof'),
    counted(systems, 'whole system'),
  ].filter((part) => !part.startsWith('0 '));
  const isSelection = unselectedChecks(report).length > 0;
  const isPartial = (tier === 'first' || tier === 'rest') && !isSelection;
  return [
    `${counts.join(', ') || 'ended'} in ${formatSeconds(report.seconds)} s`,
    report.edges + report.behaviours + systems === 0 && 'no code was run',
    report.cached && 'all from the cache',
    report.shard ? `shard ${report.shard} only` : isSelection && 'selected checks only',
    isPartial && rest && `${rest.command} checks more`,
  ]
    .filter(Boolean)
    .join('; ');
}

/** A table with one row for each protocol. */
function protocolTable(report: VerifyReport): string {
  const rows = [
    ['Protocol', 'models', 'states', 'transitions', 'histories', 'mutants killed', 'verdict'],
  ];
  for (const { name: directory, checks, verdict } of checksByDirectory(report)) {
    const { models, harnesses, mutants } = checks;
    const histories = [...models, ...harnesses].reduce((sum, it) => sum + (it.histories ?? 0), 0);
    const killed = mutants.filter((mutant) => mutant.verdict === 'killed');
    const total = (field: 'distinct' | 'edges' | 'replayed'): number =>
      models.reduce((sum, model) => sum + model[field], 0);
    const isCached =
      /^(ok|ok, sampled|replayed, not checked)$/.test(verdict) && cacheNoteOf(checks) === 'cached';
    rows.push([
      titleOf(report, directory),
      formatInteger(models.length),
      formatInteger(total('distinct')),
      fraction(total('replayed'), total('edges')),
      fraction(histories, histories),
      fraction(killed.length, mutants.length),
      isCached ? `${verdict} (cached)` : plainVerdict(verdict),
    ]);
  }
  return formatColumns(rows, { indent: '', rightAligned: [1, 2, 3, 4, 5] }).join('\n');
}

function fraction(part: number, whole: number): string {
  if (whole === 0) return '-';
  return part === whole
    ? formatInteger(whole)
    : `${formatInteger(part)} of ${formatInteger(whole)}`;
}
