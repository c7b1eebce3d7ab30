/** Why a trace was rejected, in words: where, what the spec could do there, and what differs. */
import type {
  Conjunct,
  EventPlace,
  FalseGuard,
  NamedCall,
  Rejection,
  VariableDiff,
} from './rejection.ts';
import type { ValidatedTrace } from './validateTraces.ts';

const valueCharsMax = 400;
const callsMax = 12;

const short = (text: string): string =>
  text.length > valueCharsMax ? `${text.slice(0, valueCharsMax - 1)}…` : text;

function callText({ action, args }: NamedCall): string {
  const given = Object.entries(args).map(([name, value]) => `${name} = ${short(value)}`);
  return given.length === 0 ? action : `${action}(${given.join(', ')})`;
}

function eventText({ actions, args }: EventPlace): string {
  const name = actions.length === 0 ? 'a step without a name' : actions.join(' then ');
  return callText({ action: name, args });
}

const at = ({ file, line }: EventPlace): string => `${file}:${line}`;

/** One line: the place and what is wrong there. */
export function rejectionLine({
  event,
  falseGuard,
  differences,
  tlc,
  property,
}: Rejection): string {
  if (property !== undefined) {
    const { source, name, file, line } = property;
    const what = event === undefined ? 'the initial state' : `${at(event)}: ${eventText(event)}`;
    return `${what} violates ${source} ${name} (${file}:${line})`;
  }
  if (event === undefined) {
    const names = differences.map(({ variable }) => variable).join(', ');
    const other = names === '' ? '' : `: ${names} should be otherwise`;
    return `no initial state of the spec is where this recording starts${other}`;
  }
  const what = `${at(event)}: ${eventText(event)} is no step of the spec`;
  if (falseGuard !== undefined) return `${what}: ${falseGuard.text} is false`;
  if (differences.length > 0) {
    return `${what}: ${differences.map(({ variable }) => variable).join(', ')} should be otherwise`;
  }
  return tlc === undefined ? `${what} there` : `${what}: TLC cannot compare what it recorded`;
}

export const falseGuardLine = ({ text, file, line }: Conjunct): string =>
  `the guard that is false there: ${text} (${file}, line ${line})`;

function callLines(title: string, calls: readonly NamedCall[]): string[] {
  if (calls.length === 0) return [];
  // Each action appears once before any appears twice.
  const rank = (call: NamedCall): number =>
    calls.filter(({ action }) => action === call.action).indexOf(call);
  const kept = new Set(calls.toSorted((a, b) => rank(a) - rank(b)).slice(0, callsMax));
  const more = calls.length > callsMax ? ['and more'] : [];
  return [
    `${title}: ${[...calls.filter((call) => kept.has(call)).map(callText), ...more].join(', ')}`,
  ];
}

const indented = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`);

function conjunctLines(title: string, conjunct: Conjunct | undefined): string[] {
  if (conjunct === undefined) return [];
  const { text, file, line, column, values = {} } = conjunct;
  const shown = Object.entries(values).map(([name, value]) => `${name} = ${short(value)}`);
  return [`${title}: ${text}`, ...indented([`${file}:${line}:${column}`, ...shown])];
}

function guardLines(guard: FalseGuard): string[] {
  const { action, cause, nearest } = guard;
  const similar = nearest
    ? [`nearest element: ${short(nearest.expected)}`, ...indented(nearest.parts.map(short))]
    : [];
  return [
    ...conjunctLines(`false guard of ${action}`, guard),
    ...indented([...conjunctLines('because this is false', cause), ...similar]),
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
    `  recorded: ${short(recorded)}`,
    `  the spec: ${short(expected)}`,
    ...detail.map((part) => `  ${short(part)}`),
    ...indented(conjunctLines('assigned by', assignedBy)),
  ];
}

export function rejectionLines(rejection: Rejection): string[] {
  const { lastMatched, state, states, enabled, falseGuard, fits, tlc, incomplete } = rejection;
  const reached =
    lastMatched === undefined
      ? 'last matched: nothing; it is the first event'
      : `last matched: ${at(lastMatched)} ${eventText(lastMatched)}`;
  const one = states > 1 ? ` (one of ${states} that the recording allows)` : '';
  const there =
    rejection.event === undefined
      ? 'the nearest initial state of the spec:'
      : `the spec's state there${one}:`;
  const { property } = rejection;
  if (property !== undefined) {
    const values = Object.entries(state ?? {}).map(
      ([name, value]) => `  ${name} = ${short(value)}`,
    );
    const skip = `if ${property.name} only bounds the model, leave it out with --skip-property ${property.name}`;
    return [
      rejectionLine(rejection),
      ...(values.length === 0
        ? []
        : [rejection.event ? 'the state before this event:' : 'that state:', ...values]),
      ...(property.source === 'specification' ? [] : [skip]),
    ];
  }
  return [
    rejectionLine(rejection),
    ...(rejection.event === undefined ? [] : [reached]),
    ...(state === undefined ? [] : [there]),
    ...Object.entries(state ?? {}).map(([name, value]) => `  ${name} = ${short(value)}`),
    ...(rejection.event !== undefined && state && !incomplete && enabled.length === 0
      ? ['enabled there: nothing']
      : []),
    ...callLines('enabled there', enabled),
    ...(falseGuard === undefined ? [] : guardLines(falseGuard)),
    ...rejection.differences.flatMap(differenceLines),
    ...callLines('nearest steps that would fit', fits),
    ...(incomplete === undefined ? [] : [`the diagnosis is incomplete: ${incomplete}`]),
    ...(tlc === undefined ? [] : [`TLC: ${short(tlc.replace(/\s+/g, ' '))}`]),
  ];
}

/** A trace in one line, and what is to be said of it below. */
export function traceLines(trace: ValidatedTrace): string[] {
  const { name, verdict, events, matched, notes, rejection } = trace;
  const all = events === 1 ? '1 event' : `${events} events`;
  const count = verdict === 'accepted' ? all : `${matched} of ${all}`;
  const why = rejection === undefined ? [] : rejectionLines(rejection).map((line) => `  ${line}`);
  return [`${verdict} ${name}: ${count}`, ...notes.map((note) => `  note: ${note}`), ...why];
}
