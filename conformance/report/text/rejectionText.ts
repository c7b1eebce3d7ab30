/** Formats the result of validating a trace, and the reason for a rejection. */
import { counted } from '../../base/text/quantities.ts';
import { elementText } from '../../results/model/logText.ts';
import { escapeControlCharacters } from '../../base/errors/diagnostic.ts';
import { citation } from '../../project/recording/recording.ts';
import type { Conjunct, LogEntry, LogRejection } from '../../tla/value/conjunct.ts';
import type {
  EventLocation,
  FalseGuard,
  NamedCall,
  Rejection,
  ValidateReport,
  VariableDiff,
} from '../../results/schemas/validateReport.ts';
import { witnessText } from './conjunctText.ts';
import type { Place } from './inputsText.ts';
import {
  callText,
  eventText,
  rejectionLine,
  truncate,
  valueLines,
} from '../../results/rejectionSummary.ts';

/** Returns the lines that show a place in the spec. */
type Cite = (at: Place) => string[];
const citeName: Cite = ({ file, line, column }) => [`${file}:${line}:${column}`];

const callsMax = 12;
const guardsMax = 3;

const silentMaxLines = (silentMax: number | undefined): string[] =>
  silentMax === undefined
    ? []
    : [`silent steps: at most ${silentMax} per event, as stated by silentMax or --max-silent`];

function callLines(title: string, calls: readonly NamedCall[]): string[] {
  if (calls.length === 0) return [];
  // When the list is truncated, every action appears once before any action appears twice.
  const rank = (call: NamedCall): number =>
    calls.filter(({ action }) => action === call.action).indexOf(call);
  const shownCalls = new Set(calls.toSorted((a, b) => rank(a) - rank(b)).slice(0, callsMax));
  const moreSuffix = calls.length > callsMax ? ['and more'] : [];
  return [
    `${title}: ${[...calls.filter((call) => shownCalls.has(call)).map(callText), ...moreSuffix].join(', ')}`,
  ];
}

const indented = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`);

function conjunctLines(title: string, conjunct: Conjunct | undefined, cite: Cite): string[] {
  if (conjunct === undefined) return [];
  const details = [...cite(conjunct), ...valueLines(conjunct.values)];
  return [`${title}: ${conjunct.text}${witnessText(conjunct)}`, ...indented(details)];
}

export function guardLines(guard: FalseGuard, kind = 'guard', cite = citeName): string[] {
  const { action, cause, nearest } = guard;
  const nearestLines = nearest
    ? [`nearest element: ${truncate(nearest.expected)}`, ...indented(nearest.parts.map(truncate))]
    : [];
  return [
    ...conjunctLines(`false ${kind} of ${action}`, guard, cite),
    ...indented([...conjunctLines('because this is false', cause, cite), ...nearestLines]),
  ];
}

function differenceLines(difference: VariableDiff, cite: Cite): string[] {
  const { variable, recorded, expected, parts, isWhole, assignedBy } = difference;
  const detail = isWhole ? [] : parts;
  return [
    `${variable} differs`,
    `  recorded: ${truncate(recorded)}`,
    `  the spec: ${truncate(expected)}`,
    ...detail.map((part) => `  ${truncate(part)}`),
    ...indented(conjunctLines('assigned by', assignedBy, cite)),
  ];
}

/** `listsEnabled` is false if the enabled steps were not sought. */
export function rejectionLines(
  rejection: Rejection,
  { listsEnabled = true, cite = citeName } = {},
): string[] {
  const { event, lastMatched, state, states, property, falseGuard, incomplete, tlc } = rejection;
  const stateLines = (heading: string): string[] =>
    state === undefined ? [] : [heading, ...indented(valueLines(state))];
  if (property !== undefined) {
    const skipHint = `if ${property.name} only bounds the model, leave it out with --skip-property ${property.name}`;
    return [
      rejectionLine(rejection),
      ...(cite === citeName ? [] : cite(property)),
      ...stateLines(event ? 'the state before this event:' : 'that state:'),
      ...(property.source === 'specification' ? [] : [skipHint]),
      ...silentMaxLines(rejection.silentMax),
    ];
  }
  const last = lastMatched && `${citation(lastMatched)} ${eventText(lastMatched)}`;
  const stateCount = states > 1 ? ` (one of ${states} that the recording allows)` : '';
  const { enabled, unlisted = [] } = rejection;
  const isListComplete = event && state && listsEnabled && !incomplete && unlisted.length === 0;
  return [
    rejectionLine(rejection),
    ...(event ? [`last matched: ${last ?? 'nothing; it is the first event'}`] : []),
    ...silentMaxLines(rejection.silentMax),
    ...stateLines(
      event ? `the spec's state there${stateCount}:` : 'the nearest initial state of the spec:',
    ),
    ...(isListComplete && enabled.length === 0 ? ['enabled there: nothing'] : []),
    ...callLines('enabled there', enabled),
    ...(unlisted.length === 0
      ? []
      : [`could not list all the enabled steps of ${unlisted.join(', ')}`]),
    ...(falseGuard === undefined ? [] : guardLines(falseGuard, 'guard', cite)),
    ...rejection.differences.flatMap((each) => differenceLines(each, cite)),
    ...callLines('nearest steps that would fit', rejection.fits),
    ...(incomplete === undefined ? [] : [`the diagnosis is incomplete: ${incomplete}`]),
    ...(tlc === undefined ? [] : [`TLC: ${truncate(tlc.replace(/\s+/g, ' '))}`]),
  ];
}

/** Formats the rejection by a trace spec as that of a recording, whose events are the log's entries. */
export function logRejectionLines(rejection: LogRejection): string[] {
  const { event, lastMatched, state, falseGuards } = rejection;
  const toEvent = (entry: LogEntry): EventLocation => {
    const { file, line, text } = entry;
    const part = line === undefined ? elementText(entry) : undefined;
    return { file, line: line ?? 1, part, actions: [truncate(text)], args: {} };
  };
  const [falseGuard, ...others] = falseGuards
    .slice(0, guardsMax)
    .map((each) => ({ ...each, action: each.definitions.join(' > ') || 'Next' }));
  const events = { event: toEvent(event), lastMatched: lastMatched && toEvent(lastMatched) };
  const rest = { state, states: 1, falseGuard, enabled: [], differences: [], fits: [] };
  return [
    ...rejectionLines({ ...events, ...rest }, { listsEnabled: false }),
    ...others.flatMap((each) => guardLines(each)),
    ...(falseGuards.length > guardsMax ? ['and more false guards (--json has them)'] : []),
  ].map(escapeControlCharacters);
}

export function coverageLines(coverage: ValidateReport['coverage']): string[] {
  if (coverage === undefined) return [];
  const { actions, variables, arguments: args } = coverage;
  const matchedActions = actions.filter(({ matched }) => matched > 0);
  const comparedVariables = variables.filter(({ whole, partly }) => whole + partly > 0);
  const partlyComparedCount = comparedVariables.filter(({ whole }) => whole === 0).length;
  const counts = [
    `${matchedActions.length} of ${actions.length} actions`,
    `${comparedVariables.length} of ${variables.length} variables${partlyComparedCount > 0 ? ` (${partlyComparedCount} only in part)` : ''}`,
  ];
  const omitted = args.total - args.recorded;
  const omissions =
    omitted === 0 ? '' : `; they omit ${omitted} of their ${counted(args.total, 'argument')}`;
  return [`covered: the events show ${counts.join(', ')} (more is better)${omissions}`];
}
