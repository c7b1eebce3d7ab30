/** Describes the circumstances of a failure, so that it can be understood without the event log. */
import type { Operation } from 'bisim/history';
import type { SimulatedRegion } from './simulatedRegion.ts';

const logLinesMax = 6;
const callsMax = 10;
const excerptCharsMax = 200;

/** A key, a value or a command as one short line. */
export function excerpt(value: unknown): string {
  const text = JSON.stringify(value ?? null).replaceAll(/(.)\1{20,}/g, '$1…');
  return text.length > excerptCharsMax ? `${text.slice(0, excerptCharsMax)}…` : text;
}

/** The innermost functions of the store on the current stack. */
export function callers(): string {
  const frames = [...String(new Error().stack).matchAll(/at (\S+) \(.*?\/(src\/.*?)\.[jt]s:/g)];
  return frames.map(([, name, file]) => `${name} (${file}.ts)`).join(', ');
}

export function callText(operation: Operation): string {
  const { process, op, key, value, invoke, return: returnUs, status, result } = operation;
  const call = [op, ...[key, value].flatMap((each) => (each === undefined ? [] : excerpt(each)))];
  const outcome = returnUs === null ? '' : `; ${returnUs / 1e6} s, ${status}: ${excerpt(result)}`;
  return `  ${invoke / 1e6} s, ${process}: ${call.join(' ')}${outcome}`;
}

/**
 * `atUs` is the time of the failure. `pendingCalls` is given if a check failed while the region ran,
 * and is undefined if a history was judged afterwards.
 */
export function failureContext(
  { events, logLines }: SimulatedRegion,
  atUs: number,
  pendingCalls?: readonly string[],
): string {
  const earlierLines = logLines.filter((line) => line.atUs <= atUs).slice(-logLinesMax);
  const section = (title: string, lines: readonly string[]): readonly string[] =>
    lines.length === 0 ? [] : [title, ...lines];
  return [
    ...(pendingCalls ? [`at ${atUs / 1e6} s, when ${events.lastHost} had just run`] : []),
    ...section('unanswered calls on the same keys:', pendingCalls?.slice(-callsMax) ?? []),
    ...section(
      'earlier events:',
      earlierLines.map((line) => `  ${line.atUs / 1e6} s, ${line.message}`),
    ),
  ].join('\n');
}
