/** Formats the result of validating a trace, and the reason for a rejection. */
import { escapeControlCharacters } from '../../base/errors/diagnostic.ts';
import { shorten } from '../../base/text/shorten.ts';
import { citation } from '../../project/recording/recording.ts';
import type { Conjunct, LogEntry, LogProgress, LogRejection } from '../../tla/value/conjunct.ts';
import type {
  EventLocation,
  FalseGuard,
  NamedCall,
  Rejection,
  validateReportSchema,
  VariableDiff,
} from '../schemas/validateReport.ts';
import type { Infer } from '../schemas/fields.ts';
import { witnessText } from './conjunctText.ts';

type Report = Infer<typeof validateReportSchema>;

const valueCharsMax = 400;
const callsMax = 12;
const guardsMax = 3;

const truncate = (text: string): string => shorten(text, valueCharsMax);

export const silentMaxLines = (silentMax: number | undefined): string[] =>
  silentMax === undefined
    ? []
    : [`silent steps: at most ${silentMax} per event, as stated by silentMax or --max-silent`];

function callText({ action, args }: NamedCall): string {
  const argumentList = Object.entries(args).map(([name, value]) => `${name} = ${truncate(value)}`);
  return argumentList.length === 0 ? action : `${action}(${argumentList.join(', ')})`;
}

function eventText({ actions, args }: EventLocation): string {
  const name = actions.length === 0 ? 'a step without a name' : actions.join(' then ');
  return callText({ action: name, args });
}

/** Summarizes a rejection in one line: its location and its cause. */
export function rejectionLine({
  event,
  falseGuard,
  differences,
  tlc: tlcError,
  property,
}: Rejection): string {
  if (property !== undefined) {
    const { source, name, file, line } = property;
    const subject =
      event === undefined ? 'the initial state' : `${citation(event)}: ${eventText(event)}`;
    return `${subject} violates ${source} ${name} (${file}:${line})`;
  }
  if (event === undefined) {
    const names = differences.map(({ variable }) => variable).join(', ');
    const differenceText = names === '' ? '' : `: the spec expects a different value of ${names}`;
    return `no initial state of the spec matches the start of this recording${differenceText}`;
  }
  const subject = `${citation(event)}: ${eventText(event)} is not a step of the spec`;
  if (falseGuard !== undefined) return `${subject}: ${falseGuard.text} is false`;
  if (differences.length > 0) {
    return `${subject}: the spec expects a different value of ${differences.map(({ variable }) => variable).join(', ')}`;
  }
  return tlcError === undefined
    ? `${subject} there`
    : `${subject}: TLC cannot compare the recorded values`;
}

export const falseGuardLine = ({ text, file, line }: Conjunct): string =>
  `the guard that is false there: ${text} (${file}, line ${line})`;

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

function conjunctLines(title: string, conjunct: Conjunct | undefined): string[] {
  if (conjunct === undefined) return [];
  const { text, file, line, column, values = {} } = conjunct;
  const valueLines = Object.entries(values).map(([name, value]) => `${name} = ${truncate(value)}`);
  return [
    `${title}: ${text}${witnessText(conjunct)}`,
    ...indented([`${file}:${line}:${column}`, ...valueLines]),
  ];
}

export function guardLines(guard: FalseGuard, kind = 'guard'): string[] {
  const { action, cause, nearest } = guard;
  const nearestLines = nearest
    ? [`nearest element: ${truncate(nearest.expected)}`, ...indented(nearest.parts.map(truncate))]
    : [];
  return [
    ...conjunctLines(`false ${kind} of ${action}`, guard),
    ...indented([...conjunctLines('because this is false', cause), ...nearestLines]),
  ];
}

function differenceLines({
  variable,
  recorded,
  expected,
  parts,
  assignedBy,
}: VariableDiff): string[] {
  const detail = parts.length > 0 && (parts[0] ?? '').startsWith(`${variable}:`) ? [] : parts;
  return [
    `${variable} differs`,
    `  recorded: ${truncate(recorded)}`,
    `  the spec: ${truncate(expected)}`,
    ...detail.map((part) => `  ${truncate(part)}`),
    ...indented(conjunctLines('assigned by', assignedBy)),
  ];
}

/** `listsEnabled` is false if the enabled steps were not sought. */
export function rejectionLines(rejection: Rejection, { listsEnabled = true } = {}): string[] {
  const {
    lastMatched,
    state,
    states,
    enabled,
    unlisted = [],
    falseGuard,
    fits: matchingSteps,
    tlc: tlcError,
    incomplete: incompleteReason,
  } = rejection;
  const lastMatchedLine =
    lastMatched === undefined
      ? 'last matched: nothing; it is the first event'
      : `last matched: ${citation(lastMatched)} ${eventText(lastMatched)}`;
  const stateCount = states > 1 ? ` (one of ${states} that the recording allows)` : '';
  const stateHeading =
    rejection.event === undefined
      ? 'the nearest initial state of the spec:'
      : `the spec's state there${stateCount}:`;
  const { property } = rejection;
  if (property !== undefined) {
    const values = Object.entries(state ?? {}).map(
      ([name, value]) => `  ${name} = ${truncate(value)}`,
    );
    const skipHint = `if ${property.name} only bounds the model, leave it out with --skip-property ${property.name}`;
    return [
      rejectionLine(rejection),
      ...(values.length === 0
        ? []
        : [rejection.event ? 'the state before this event:' : 'that state:', ...values]),
      ...(property.source === 'specification' ? [] : [skipHint]),
      ...silentMaxLines(rejection.silentMax),
    ];
  }
  return [
    rejectionLine(rejection),
    ...(rejection.event === undefined ? [] : [lastMatchedLine]),
    ...silentMaxLines(rejection.silentMax),
    ...(state === undefined ? [] : [stateHeading]),
    ...Object.entries(state ?? {}).map(([name, value]) => `  ${name} = ${truncate(value)}`),
    ...(rejection.event !== undefined &&
    state &&
    listsEnabled &&
    !incompleteReason &&
    enabled.length + unlisted.length === 0
      ? ['enabled there: nothing']
      : []),
    ...callLines('enabled there', enabled),
    ...(unlisted.length === 0
      ? []
      : [`could not list all the enabled steps of ${unlisted.join(', ')}`]),
    ...(falseGuard === undefined ? [] : guardLines(falseGuard)),
    ...rejection.differences.flatMap(differenceLines),
    ...callLines('nearest steps that would fit', matchingSteps),
    ...(incompleteReason === undefined ? [] : [`the diagnosis is incomplete: ${incompleteReason}`]),
    ...(tlcError === undefined ? [] : [`TLC: ${truncate(tlcError.replace(/\s+/g, ' '))}`]),
  ];
}

export const entryLocation = ({ file, line, number }: LogEntry): string =>
  line === undefined ? `${file}, element ${number}` : `${file}:${line}`;

export const matchedText = ({ matched, lines }: LogProgress): string =>
  `matched ${matched} of ${lines} lines`;

/** Formats the rejection by a trace spec as that of a recording, whose events are the log's entries. */
export function logRejectionLines({
  event,
  lastMatched,
  state,
  falseGuards,
}: LogRejection): string[] {
  const toEvent = ({ file, line, number, text }: LogEntry): EventLocation => {
    const part = line === undefined ? `element ${number}` : undefined;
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

/**
 * Formats a trace's result as a summary line, followed by its notes and the reason for any
 * rejection.
 */
export function traceLines(
  trace: Pick<
    Report['traces'][number],
    'name' | 'verdict' | 'events' | 'matched' | 'notes' | 'rejection'
  >,
): string[] {
  const { name, verdict, events, matched, notes, rejection } = trace;
  const totalText = events === 1 ? '1 event' : `${events} events`;
  const count = verdict === 'accepted' ? totalText : `${matched} of ${totalText}`;
  const reasonLines =
    rejection === undefined ? [] : rejectionLines(rejection).map((line) => `  ${line}`);
  return [
    `${verdict} ${name}: ${count}`,
    ...notes.map((note) => `  note: ${note}`),
    ...reasonLines,
  ];
}

export function coverageLines(coverage: Report['coverage']): string[] {
  if (coverage === undefined) return [];
  const { actions, variables, arguments: args } = coverage;
  const matchedActions = actions.filter(({ matched }) => matched > 0);
  const comparedVariables = variables.filter(({ whole, partly }) => whole + partly > 0);
  const partlyComparedCount = comparedVariables.filter(({ whole }) => whole === 0).length;
  const counts = [
    `${matchedActions.length} of ${actions.length} actions`,
    `${comparedVariables.length} of ${variables.length} variables${partlyComparedCount > 0 ? ` (${partlyComparedCount} only in part)` : ''}`,
    ...(args.total > 0 ? [`${args.recorded} of ${args.total} arguments`] : []),
  ];
  return [`covered: ${counts.join(', ')}`];
}
