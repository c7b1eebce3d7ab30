/** Formats the false conjunct of a property. */
import {
  detailLines,
  escapeControlCharacters,
  locationPrefix,
} from '../../base/errors/diagnostic.ts';
import type { Conjunct, QuotedConjunct } from '../../tla/value/conjunct.ts';
import { shorten } from '../../base/text/shorten.ts';

const valueLengthMax = 400;

/** Returns ` for n = 1, m = 2`, or nothing if there is no witness. */
export function witnessText({ witnesses = [] }: Pick<Conjunct, 'witnesses'>): string {
  const list = witnesses.map(({ name, value }) => `${name} = ${shorten(value, valueLengthMax)}`);
  return list.length === 0 ? '' : ` for ${list.join(', ')}`;
}

/** Starts with the location. */
export function falseConjunctLines(conjunct: QuotedConjunct): string[] {
  const { text, values = {}, outlier, definitions, assignments = [] } = conjunct;
  const message = `${text} is false${witnessText(conjunct)}`;
  const details = detailLines({
    ...conjunct,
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
  return [escapeControlCharacters(`${locationPrefix(conjunct)}${message}`), ...details];
}
