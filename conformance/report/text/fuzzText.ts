/** Formats the report of `bisim fuzz` for the terminal. */
import { shorten } from '../../base/text/shorten.ts';
import { formatColumns } from './columns.ts';
import { counted, formatInteger, formatSeconds } from '../../base/text/quantities.ts';
import { caveatFor } from './conclusionText.ts';
import type { Ending } from '../outcomes/outcome.ts';
import { falseConjunctLines } from './conjunctText.ts';
import { entryTables, type EntryTable } from '../views/entryTables.ts';
import { scheduleLines } from './scheduleText.ts';
import type { FuzzFailure, FuzzReport } from '../../results/schemas/fuzzReport.ts';
import { clusterProblems, fuzzWork } from '../../checks/fuzz/fuzzProblems.ts';
import { quoting } from '../../results/problem.ts';
import type { ProblemParts } from './problemText.ts';

const viewLengthMax = 600;
/** One event may change many fields, and the decisive one may come last. */
const changesLengthMax = 400;

/**
 * After the network heals, most events are heartbeats that change nothing. But those explain a stall,
 * so it shows the last of all events that differ only in their numbers.
 */
function eventLines({ schedule, kind: failureKind }: FuzzFailure): string[] {
  const wordsOf = (text: string): string => [...new Set(text.match(/\p{L}+/gu))].join();
  const keys = schedule.events.map(({ lane, text, result }) => lane + wordsOf(`${text} ${result}`));
  const lastByKey = new Map(keys.map((key, i) => [key, i]));
  const isStall = failureKind === 'progress';
  const events = schedule.events.filter(({ step, kind, result }, i) => {
    if (step <= schedule.decisions.length || kind === 'fault') return true;
    return isStall ? lastByKey.get(keys[i]!) === i : result !== undefined;
  });
  const lines = scheduleLines({ ...schedule, events }, changesLengthMax);
  if (events.length === schedule.events.length) return lines;
  const omitted = isStall ? 'events that recur later' : 'events that changed no view';
  const count = formatInteger(schedule.events.length - events.length);
  return [...lines, `      (after healing, ${omitted} are omitted: ${count})`];
}

export function clusterParts(failure: FuzzFailure): ProblemParts {
  const { summary, detail } = quoting(failure.summary);
  const { kind, details, views, events, foundEvents, notes, falseConjunct } = failure;
  const healing = kind === 'progress' || kind === 'history' ? ', then the healed network' : '';
  const shrunk = foundEvents > events ? `, shrunk from ${foundEvents}` : '';
  const explanation = details === undefined ? [] : [details];
  const body = [
    ...(detail?.type === 'quoted' ? [detail.text] : []),
    ...(kind === 'progress' || kind === 'crash' ? explanation : []),
    ...(falseConjunct ? falseConjunctLines(falseConjunct) : []),
    `schedule (${counted(events, 'event')}${shrunk})${healing}, with a lane per node:`,
    ...eventLines(failure),
    'last views:',
    ...Object.entries(views).map(([node, view]) => `  ${node}: ${shorten(view, viewLengthMax)}`),
    ...entryTables(failure).flatMap(entryTableLines),
    ...inFlightLines(failure),
    ...(kind === 'progress' || kind === 'crash' ? [] : explanation),
    ...notes,
    ...(failure.saved === undefined ? [] : [`saved to ${failure.saved}`]),
  ];
  return { heading: `${kind}: ${summary}`, body };
}

function failureText(failure: FuzzFailure): string {
  const { heading, body } = clusterParts(failure);
  return [heading, ...body].join('\n');
}

function entryTableLines({ title, indexes, rows, omittedCount }: EntryTable): string[] {
  const table = [
    ['index', ...indexes.map((index) => ` ${index}`)],
    ...rows.map(({ node, cells }) => [
      node,
      ...cells.map(({ text, isMarked }) => (isMarked ? `[${text}]` : ` ${text}`)),
    ]),
  ];
  return [
    `${title}, with the entries that differ in brackets:`,
    ...formatColumns(table),
    ...(omittedCount > 0 ? [`  … ${formatInteger(omittedCount)} more indexes differ`] : []),
  ];
}

const messagesShownMax = 5;
const messageLengthMax = 110;

/** A message that has not arrived is in no event of the schedule, but may be the failure's cause. */
function inFlightLines({ inFlight = [] }: FuzzFailure): string[] {
  if (inFlight.length === 0) return [];
  const omittedCount = inFlight.length - messagesShownMax;
  return [
    'still in flight:',
    ...inFlight.slice(0, messagesShownMax).map(({ from, to, step, text }) => {
      const sent = step === 0 ? 'the start' : `event ${step}`;
      return `  ${from} to ${to}, since ${sent}: ${shorten(text, messageLengthMax)}`;
    }),
    ...(omittedCount > 0 ? [`  … ${formatInteger(omittedCount)} more`] : []),
  ];
}

/** How often each kind of event took place. */
export function eventsText({ eventCounts }: FuzzReport): string {
  return Object.entries(eventCounts)
    .filter(([, count]) => count > 0)
    .map(([kind, count]) => `${formatInteger(count)} ${kind}`)
    .join(', ');
}

const verdictTexts = { ok: 'ok (not exhaustive)', violation: 'failed', unknown: 'inconclusive' };

export const fuzzSummary = (report: FuzzReport): string =>
  `${verdictTexts[report.verdict]}: ${report.cluster}: ${effortText(report)}`;

function effortText(report: FuzzReport): string {
  const waived =
    report.waivers.length === 0 ? '' : `, ${counted(report.waivers.length, 'check')} waived`;
  return `${fuzzWork(report)}${waived}, ${formatSeconds(report.seconds)} s`;
}

/** Explains the terms of a result that has no schedule to show them. */
function legendText({ checked }: FuzzReport): string {
  const run = 'A run is one order of events: messages, timers, client calls and faults.\n';
  const progress =
    'Runs were checked for progress, which means that the nodes recover once the faults end.\n';
  return checked.includes('progress') ? run + progress : run;
}

export function fuzzText(report: FuzzReport, verbose = false): string {
  const variety = `${counted(report.states, 'kind')} of change to a node's view`;
  const statistics = `search: ${fuzzWork(report)}, ${variety}\nevents: ${eventsText(report) || 'none'}\n`;
  return `${report.failure ? `${failureText(report.failure)}\n` : legendText(report)}${verbose ? statistics : ''}`;
}

export function fuzzEnding(report: FuzzReport): Ending {
  const { cluster, failure } = report;
  if (!failure) return { summary: `${caveatFor(report)}${cluster}: sampled ${effortText(report)}` };
  const { summary, next, repeat } = clusterProblems(report)[0]!;
  // The summary of a violated rule quotes its whole description, which is too long for this line.
  const brief = failure.kind === 'rule' ? `a run violates ${failure.name}` : summary;
  return { summary: `${cluster}: ${brief}`, next, repeat };
}
