/**
 * The text report that `bisim verify` prints: every failure in full, the work that was done, what
 * it established, and its gaps.
 */
import { isOpen } from '../../base/verdict/conclude.ts';
import { counted, formatColumns, formatInteger, formatSeconds } from './columns.ts';
import {
  combinationsDetails,
  combinationsSummary,
  combinationsWarnings,
} from './combinationsText.ts';
import {
  claimLines,
  establishedClaims,
  establishedText,
  gapsText,
  groupedBy,
} from './conclusionText.ts';
import { clusterTable } from './fuzzText.ts';
import { reachedGoalsText } from './goalText.ts';
import { guidedSummary } from './guidedText.ts';
import { harnessTable } from './harnessText.ts';
import { sampleSummary } from './sampleText.ts';
import { proofSummary } from './proofText.ts';
import {
  cacheNoteOf,
  checksByCluster,
  checksByDirectory,
  omittedChecksText,
  scopeOf,
  subjectsOf,
  unselectedChecks,
  verdictWord,
  hasOnlyChangedCounts,
} from '../outcomes/protocolChecks.ts';
import { scheduleFacts } from './scheduleText.ts';
import type { MutantReport, OmittedTier, VerifyReport } from '../schemas/verifyReport.ts';
import { otherThanGaps } from './tlcOutputText.ts';
import { guardLines } from './guardsText.ts';
import { codeText } from './codeText.ts';

const namesMax = 12;

export interface PageOptions {
  /** List every model, even in a project with several spec directories. */
  readonly verbose?: boolean;
  /** The file to which the HTML report of this run is written. */
  readonly htmlFile?: string | undefined;
}

export function formatVerifyReport(
  report: VerifyReport,
  { verbose = false, htmlFile }: PageOptions = {},
): string {
  const directories = new Set(report.models.map(({ room }) => room));
  // An interrupted run omits its unfinished models, so it has no verdict on a whole spec directory.
  const isSummary = !verbose && directories.size > 1 && report.verdict !== 'interrupted';
  const parts = [
    heading(report),
    problemList(report),
    isSummary ? protocolTable(report) : modelTable(report),
    harnessTable(report.harnesses ?? [], verbose),
    clusterTable(report.clusters ?? []),
    proofTable(report),
    ...(verbose ? (report.combinations ?? []).map(combinationsDetails) : []),
    totals(report, verbose).join('\n'),
    (isSummary ? establishedByProtocol(report) : establishedText(report)).trimEnd(),
    codeText(report.code, verbose ? Infinity : undefined).trimEnd(),
    gapsText(withoutOmissions(report), verbose ? Infinity : undefined).trimEnd(),
    omittedList(report),
    warningList(report),
    htmlFile === undefined ? '' : `HTML report: ${htmlFile}`,
    closingLine(report),
  ];
  return `${parts.filter((part) => part !== '').join('\n\n')}\n`;
}

function heading({ environment, seed }: VerifyReport): string {
  const java = environment.java === null ? 'no Java' : `Java ${environment.java}`;
  const tlc = environment.tlc === null ? 'no TLC' : `TLC ${environment.tlc}`;
  return `bisim verify: ${tlc}, ${java}, Node ${environment.node}, seed ${seed}`;
}

function modelTable({ models }: VerifyReport): string {
  if (models.length === 0) return '';
  const rows = [['model', 'states', 'depth', 'TLC s', 'edges', 'replayed', 'histories', 'verdict']];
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
  return ['Models', ...formatColumns(rows, { rightAligned: [1, 2, 3, 4, 5, 6] })].join('\n');
}

/** The seconds of a cached check are those of an earlier run. */
function checkTimeText(model: VerifyReport['models'][number]): string {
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
function verdictText(model: VerifyReport['models'][number]): string {
  const isRecorded = model.source === 'recording';
  const word = isRecorded && model.verdict === 'ok' ? 'replayed, not checked' : verdictWord(model);
  const notes = [
    isRecorded ? 'recorded graph' : model.mode === 'guided' || model.search ? 'sampled' : '',
    model.cached ? 'cached' : '',
  ];
  const suffix = notes.filter((note) => note !== '').join(', ');
  return suffix === '' ? word : `${word} (${suffix})`;
}

function percent(part: number, whole: number): string {
  if (whole === 0) return '0 %';
  const value = (100 * part) / whole;
  return part < whole ? `${Math.min(value, 99.99).toFixed(2)} %` : '100 %';
}

/** A row is omitted if it would only say that nothing was done. */
function totals(report: VerifyReport, verbose: boolean): string[] {
  const {
    models,
    harnesses = [],
    combinations = [],
    edges,
    edgesTotal,
    mutants,
    knownBad,
  } = report;
  const rowIf = (count: number, label: string, text: string): string[][] =>
    count === 0 ? [] : [[label, text]];
  const systemHistories = harnesses.reduce((sum, { histories = 0 }) => sum + histories, 0);
  const histories = [
    ...(systemHistories === 0 ? [] : [`${formatInteger(systemHistories)} of the whole system`]),
    ...(report.histories === 0 ? [] : [`${formatInteger(report.histories)} of the bound code`]),
  ];
  const rows = [
    ...rowIf(
      edgesTotal,
      'Edges',
      `${formatInteger(edges)} of ${formatInteger(edgesTotal)} replayed (${percent(edges, edgesTotal)})${leastReplayed(report)}`,
    ),
    ...models.flatMap(({ name, verdict, changedCounts = {} }) => {
      const counts = verdict === 'ok' ? Object.entries(changedCounts) : [];
      const text = counts.map((each) => each.join(' ')).join(', ');
      return rowIf(counts.length, 'Recorded', `${name}: models.json now expects ${text}`);
    }),
    ...(report.guards ? guardLines(report.guards, verbose) : []).map((line, i) => [
      i === 0 ? 'Guards' : '',
      line,
    ]),
    ...models.flatMap(({ name, guided }) =>
      guided
        ? [
            [
              'Guided walks',
              `${name}: ${formatInteger(guided.steps)} steps, ${guidedSummary(guided)}`,
            ],
          ]
        : [],
    ),
    ...models.flatMap(({ name, search }) =>
      search ? [['Search', `${name}: ${sampleSummary(search)}`]] : [],
    ),
    // The goals of a model that passed are among what it established.
    ...models.flatMap(({ name, goals, verdict }) => {
      const reached = verdict === 'ok' ? '' : reachedGoalsText(goals);
      return rowIf(reached.length, 'Goals reached', `${name}: ${reached}`);
    }),
    ...models.flatMap(({ name, schedules }) =>
      scheduleFacts(schedules, 'Schedules').map(([label, text], i) =>
        i === 0 ? [label, `${name}: ${text}`] : ['', `  ${text}`],
      ),
    ),
    ...(combinations.length === 0 ? [] : [['Combinations', combinationsSummary(combinations)]]),
    ...rowIf(
      report.behaviours,
      'Behaviours',
      `${formatInteger(report.behaviours)} run on the code`,
    ),
    ...rowIf(
      histories.length,
      'Histories',
      `${histories.join(' and ')} checked for linearizability`,
    ),
    ...rowIf(
      mutants.total,
      'Mutants',
      `${mutants.killed} of ${mutants.total} killed${killsByKind(mutants.list)}`,
    ),
    ...breachRows(mutants.list),
    ...rowIf(
      report.models.filter(({ secondOpinion }) => secondOpinion?.status === 'off').length,
      'Checker',
      'TLC only, for the models that were not given to the engine',
    ),
    ...rowIf(
      knownBad.total,
      'Known bad',
      `${knownBad.rejected} of ${knownBad.total} cases rejected`,
    ),
  ];
  return formatColumns(rows, { indent: '' });
}

/** The names of goals are often phrases, and say less than those of properties. */
const goalNamesMax = 3;

/** Names each protocol's properties. The constants differ by model, so only --verbose has them. */
function establishedByProtocol(report: VerifyReport): string {
  const claims = establishedClaims(report).filter(({ kind }) =>
    ['property', 'binding', 'rule', 'goal'].includes(kind),
  );
  const lines = [...checksByDirectory(report), ...checksByCluster(report)].flatMap(
    ({ name, checks }) => {
      const subjects = subjectsOf(name, checks);
      const ofProtocol = claims.filter(({ subject }) => subjects.has(subject));
      const own = [
        ...claimLines(
          ofProtocol.filter(({ kind }) => kind !== 'goal'),
          namesMax,
        ),
        ...claimLines(
          ofProtocol.filter(({ kind }) => kind === 'goal'),
          goalNamesMax,
        ),
      ];
      return own.length === 0
        ? []
        : [`  ${titleOf(name, report)}`, ...own.map((line) => `    ${line}`)];
    },
  );
  const title = 'Established, each in some model (--verbose lists them with their constants)';
  return lines.length === 0 ? '' : [title, ...lines].join('\n');
}

function titleOf(directory: string, { titles = {} }: VerifyReport): string {
  return Object.hasOwn(titles, directory) ? titles[directory]! : directory || '.';
}

/** The table "Not checked" shows these gaps. */
function withoutOmissions({ gaps = [], ...report }: VerifyReport): VerifyReport {
  return { ...report, gaps: gaps.filter(({ id }) => id !== 'other-tier' && id !== 'not-selected') };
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
function breachRows(list: readonly MutantReport[]): string[][] {
  const analysed = list.filter(({ breaks }) => breaks !== undefined);
  if (analysed.length === 0) return [];
  const [guards, effects, refusals] = (['guard', 'effect', 'refusal'] as const).map(
    (kind) => analysed.filter(({ breaks }) => breaks?.what === kind).length,
  );
  const identified = analysed.filter(({ breaks }) => breaks !== null).length;
  const breakdown = `${guards} by a false guard, ${effects} by a false effect, ${refusals} by the action that they refuse`;
  return [['Code mutants', `${identified} of ${analysed.length} explained: ${breakdown}`]];
}

function omittedList(report: VerifyReport): string {
  const { omitted = [] } = report;
  const unselected = groupedBy(unselectedChecks(report), ({ reason }) => reason);
  const rows = [
    ...unselected.map((group) => [group[0]!.reason, counted(group.length, 'check')]),
    ...omitted.map((each, index) => omittedRow(each, index === 0 && unselected.length === 0)),
  ];
  return rows.length === 0 ? '' : ['Not checked', ...formatColumns(rows)].join('\n');
}

function omittedRow(omitted: OmittedTier, showsDirectories: boolean): string[] {
  const { length } = omitted.directories;
  const note =
    showsDirectories && length > 0
      ? ` (nothing was checked in ${counted(length, 'spec directory', 'spec directories')})`
      : '';
  return [omitted.command, omittedChecksText(omitted) + note];
}

export function unusedAcceptanceText(key: string): string {
  return `bisim.config.ts accepts the gap ${key}, which did not occur; remove it, unless another command or tier needs it`;
}

function warningList(report: VerifyReport): string {
  const { models, combinations = [], unusedAcceptances = [] } = report;
  const combinationEntries = combinations.map((each) => ({
    ...each,
    warnings: combinationsWarnings(each),
  }));
  const lines = [...models, ...combinationEntries].flatMap(({ name, warnings = [] }) =>
    otherThanGaps(warnings, report.gaps).map(
      (text) => `- ${name}: ${text.replaceAll('\n', '\n  ')}`,
    ),
  );
  lines.push(...unusedAcceptances.map((key) => `- ${unusedAcceptanceText(key)}`));
  return lines.length === 0 ? '' : ['Warnings', ...lines].join('\n');
}

function problemList({ problems }: VerifyReport): string {
  if (problems.length === 0) return '';
  return ['Problems', ...problems.map((text) => `- ${text.replaceAll('\n', '\n  ')}`)].join('\n');
}

function closingLine(report: VerifyReport): string {
  const words = {
    ok: hasRunCode(report) ? 'conforms' : 'ok, without running any code,',
    violation: hasOnlyChangedCounts(report) ? 'COUNTS CHANGED' : 'VIOLATION',
    error: 'ERROR',
    unknown: 'INCONCLUSIVE',
    interrupted: 'INTERRUPTED',
  };
  const cached = report.cached ? ', all from the cache' : '';
  const { tier = 'fast', omitted: [next] = [], gaps = [] } = report;
  const openCount = gaps.filter(isOpen).length;
  const line = [
    `${words[report.verdict]} in ${formatSeconds(report.seconds)} s${cached} (exit ${report.exitCode})`,
    ...(openCount === 0 ? [] : [`with ${counted(openCount, 'gap')}`]),
    ...scopeOf(report),
  ].join(', ');
  const isPartialTier = tier === 'first' || tier === 'rest';
  return isPartialTier && next !== undefined ? `${line}; to check the rest: ${next.command}` : line;
}

function hasRunCode({ edges, behaviours, harnesses = [], clusters = [] }: VerifyReport): boolean {
  return edges + behaviours + harnesses.length + clusters.length > 0;
}

/** A table with one row for each spec directory. */
function protocolTable(report: VerifyReport): string {
  const rows = [['Protocol', 'models', 'states', 'edges replayed', 'mutants killed', 'verdict']];
  for (const { name: directory, checks, verdict } of checksByDirectory(report)) {
    const { models, mutants } = checks;
    const killed = mutants.filter((mutant) => mutant.verdict === 'killed');
    const total = (field: 'distinct' | 'edges' | 'replayed'): number =>
      models.reduce((sum, model) => sum + model[field], 0);
    const isCached =
      /^(ok|ok, sampled|replayed, not checked)$/.test(verdict) && cacheNoteOf(checks) === 'cached';
    rows.push([
      titleOf(directory, report),
      formatInteger(models.length),
      formatInteger(total('distinct')),
      fraction(total('replayed'), total('edges')),
      fraction(killed.length, mutants.length),
      isCached ? `${verdict} (cached)` : verdict,
    ]);
  }
  return formatColumns(rows, { indent: '', rightAligned: [1, 2, 3, 4] }).join('\n');
}

function fraction(part: number, whole: number): string {
  if (whole === 0) return '-';
  return part === whole
    ? formatInteger(whole)
    : `${formatInteger(part)} of ${formatInteger(whole)}`;
}
