/** Formats the false conjunct of a property, and the reason why a trace spec rejects its log. */
import {
  detailLines,
  escapeControlCharacters,
  locationPrefix,
} from '../../base/errors/diagnostic.ts';
import type { Conjunct, LogEntry, LogRejection, QuotedConjunct } from '../../tla/value/conjunct.ts';
import { shorten } from '../../base/text/shorten.ts';

const valueLengthMax = 400;
const entryLengthMax = 800;
const guardsMax = 3;

/** Returns ` for n = 1, m = 2`, or nothing if there is no witness. */
export function witnessText({ witnesses = [] }: Pick<Conjunct, 'witnesses'>): string {
  const list = witnesses.map(({ name, value }) => `${name} = ${shorten(value, valueLengthMax)}`);
  return list.length === 0 ? '' : ` for ${list.join(', ')}`;
}

/** Starts with the location. `lead` comes before the conjunct's text. */
export function falseConjunctLines(conjunct: QuotedConjunct, lead = ''): string[] {
  const { text, values = {}, outlier, definitions, assignments = [], cause } = conjunct;
  const message = `${lead}${text} is false${witnessText(conjunct)}`;
  const details = detailLines({
    ...conjunct,
    severity: 'error',
    message,
    values: Object.entries(values).map(([name, value]) => ({ name, value })),
    notes: [
      ...(outlier === undefined ? [] : [`out of range: ${shorten(outlier, valueLengthMax)}`]),
      ...(definitions.length === 0 ? [] : [`in ${definitions.join(' > ')}`]),
      ...assignments.map(
        (each) =>
          `the last step has, at ${each.file}:${each.line}: ${shorten(each.text, valueLengthMax)}`,
      ),
    ],
  });
  return [
    escapeControlCharacters(`${locationPrefix(conjunct)}${message}`),
    ...details,
    ...(cause ? falseConjunctLines(cause, 'because ') : []),
  ];
}

export const entryLocation = ({ file, line, number }: LogEntry): string =>
  line === undefined ? `${file}, element ${number}` : `${file}:${line}`;

const entryLine = ({ text }: LogEntry): string =>
  `  ${escapeControlCharacters(shorten(text, entryLengthMax))}`;

export function logRejectionLines({ event, lastMatched, falseGuards }: LogRejection): string[] {
  const omittedCount = falseGuards.length - guardsMax;
  return [
    `${entryLocation(event)}: no step of the spec matches this event`,
    entryLine(event),
    ...(lastMatched === undefined
      ? ['last matched: nothing; it is the first event']
      : [`last matched: ${entryLocation(lastMatched)}`, entryLine(lastMatched)]),
    ...falseGuards.slice(0, guardsMax).flatMap((each) => falseConjunctLines(each, 'the guard ')),
    ...(omittedCount > 0 ? [`and ${omittedCount} more false guards (--json has them)`] : []),
  ];
}

export const stateLines = (state: LogRejection['state']): string[] =>
  Object.entries(state).map(([name, value]) =>
    escapeControlCharacters(`  ${name} = ${shorten(value, valueLengthMax)}`),
  );
