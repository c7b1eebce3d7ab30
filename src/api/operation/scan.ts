import { placeAfter } from '../../services/requests/keyLayout.ts';
import type { Context, Operation } from '../context.ts';
import { validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import { expressionsOf } from '../input/expressionParameters.ts';
import { checkShown, readItems, readParameters, shownIn, startKeyIn } from '../items/itemsRead.ts';
import type { Part, ReadParameters, Sight } from '../items/itemsRead.ts';
import type { Parameters } from '../input/parameters.ts';
import { Source } from '../items/readSource.ts';

interface Segment {
  readonly number: number;
  readonly total: number;
}

function segmentOf(given: Parameters): Segment {
  const number = given.whole('Segment');
  const total = given.whole('TotalSegments');
  if (total !== undefined && number === undefined)
    throw validation(
      'The Segment parameter is required but was not present in the request when parameter TotalSegments is present',
    );
  if (number !== undefined && total === undefined)
    throw validation(
      'The TotalSegments parameter is required but was not present in the request when Segment parameter is present',
    );
  if (number === undefined || total === undefined) return { number: 0, total: 1 };
  if (number >= total)
    throw validation(
      `The Segment parameter is zero-based and must be less than parameter TotalSegments: Segment: ${number} is not less than TotalSegments: ${total}`,
    );
  return { number, total };
}

/**
 * Returns the key ranges that remain in a segment. Segments are equal slices of the hash space,
 * over which items are spread evenly.
 */
function partsOf(
  { items }: Context,
  source: Source,
  { startKey }: ReadParameters,
  { number, total }: Segment,
): readonly Part[] {
  const from = number === 0 ? '' : placeAfter(number, total);
  const until = number + 1 === total ? undefined : placeAfter(number + 1, total);
  const all = source.between(items, from, until);
  if (startKey === undefined) return all;
  const { text, group } = source.start(items, startKey);
  const at = all.findIndex((part) => part.group === group);
  const part = all[at];
  if (part === undefined || text < part.from || text >= part.until)
    throw validation(
      'The provided starting key is invalid: Invalid ExclusiveStartKey. Please use ExclusiveStartKey ' +
        `with correct Segment. TotalSegments: ${total} Segment: ${number}`,
    );
  return [{ ...part, from: `${text}\u0000` }, ...all.slice(at + 1)];
}

export const scan: Operation = async (given, context) => {
  const parameters = readParameters(given);
  const segment = segmentOf(given);
  checkShown(given, parameters, 'ScanFilter');
  const startKey = startKeyIn(given);
  const selection = shownIn(given, expressionsOf(given), 'ScanFilter');
  selection.expressions.finish();
  const source = new Source(await context.tables.get(parameters.name), parameters.index, 'Scan');
  return scanItems(context, { ...parameters, startKey }, { source, selection, segment });
};

interface Scan {
  readonly source: Source;
  readonly selection: Sight;
  readonly segment?: Segment;
}

export function scanItems(
  context: Context,
  parameters: ReadParameters,
  { source, selection, segment = { number: 0, total: 1 } }: Scan,
): Promise<Json> {
  source.check(parameters, selection);
  const parts = partsOf(context, source, parameters, segment);
  return readItems(context, parameters, { source, parts, isReverse: false, selection });
}
