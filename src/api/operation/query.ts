import { attributesIn } from '../../item/expressions/attributesIn.ts';
import { keyCondition, keyTests } from '../../item/expressions/keyCondition.ts';
import type { KeyCondition, KeyTest, SortRange } from '../../item/expressions/keyCondition.ts';
import { endOfBeginning, isKeySize, keyText } from '../../item/keyText.ts';
import { compareTexts } from '../../item/value.ts';
import type { Context, Operation } from '../context.ts';
import { invalidValues, validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import { expressionsOf } from '../input/expressionParameters.ts';
import { checkKeyValue } from '../table/itemKeys.ts';
import { checkShown, readItems, readParameters, shownIn, startKeyIn } from '../items/itemsRead.ts';
import type { Part, ReadParameters, Shown, Sight } from '../items/itemsRead.ts';
import type { Parameters } from '../input/parameters.ts';
import { Source } from '../items/readSource.ts';
import type { Place, Texts } from '../items/readSource.ts';
import type { Table } from '../table/table.ts';

/** The beginning and the end of a range of sort keys; undefined: the partition's own. */
function bounds(
  { op, values: [one, two] }: SortRange,
  { begin, after, open }: Texts,
): readonly (string | undefined)[] {
  const text = keyText(one!);
  switch (op) {
    case '=':
      return [begin(text), after(text)];
    case '<':
      return [undefined, begin(text)];
    case '<=':
      return [undefined, after(text)];
    case '>':
      return [after(text), undefined];
    case '>=':
      return [begin(text), undefined];
    case 'between':
      return [begin(text), after(keyText(two!))];
    case 'beginsWith':
      return [open(text), opened(endOfBeginning(one!), open)];
  }
}

const opened = (text: string | undefined, open: Texts['open']): string | undefined =>
  text === undefined ? undefined : open(text);

/** No prefix ends with the last character of ASCII. */
const endOf = (prefix: string): string => endOfBeginning({ type: 'S', value: prefix })!;

const common = (a: Part, b: Part): Part => ({
  group: a.group,
  from: compareTexts(a.from, b.from) < 0 ? b.from : a.from,
  until: compareTexts(a.until, b.until) < 0 ? a.until : b.until,
});

function partOf(place: Place, texts: Texts, sorts: readonly SortRange[]): Part {
  const sort = sorts.at(-1);
  // Of several attributes all but the last have one value.
  const before = sorts.slice(0, -1).map(({ values }) => texts.begin(keyText(values[0]!)));
  const [prefix, group] = [place.text + before.join(''), place.group];
  const [from = '', until] = sort === undefined ? [] : bounds(sort, texts);
  const end = until === undefined ? endOf(prefix) : prefix + until;
  return { group, from: prefix + from, until: end };
}

/** What the condition and all limits of its last attribute have in common. */
function narrowPartOf(
  source: Source,
  place: Place,
  { partition, sort }: KeyCondition,
  limits: readonly KeyTest[],
): Part {
  const key = source.keys[partition.length + sort.length - 1]!;
  // A value that no key can have has no place among them, and is left to the filter.
  const isOfKey = ({ name, values }: KeyTest): boolean =>
    name === key.name &&
    values.every((each) => each.type === key.type && each.value !== '' && isKeySize(each, true));
  return limits
    .filter(isOfKey)
    .map((limit) => partOf(place, source.texts, sort.with(-1, limit)))
    .reduce(common, partOf(place, source.texts, sort));
}

function checkValues(source: Source, { partition, sort }: KeyCondition): void {
  const given = [...partition.map((value) => [value]), ...sort.map(({ values }) => values)];
  for (const [i, key] of source.keys.entries())
    for (const value of given[i] ?? []) {
      if (value.type !== key.type)
        throw invalidValues('Condition parameter type does not match schema type');
      source.refuseEmpty(key, value);
      checkKeyValue(key, value, i >= partition.length);
    }
}

/** Keys are for the condition of keys: a filter comes after it. */
function refuseKeys(given: Parameters, source: Source, { filter }: Shown): void {
  const names = filter === undefined ? [] : attributesIn(filter);
  const key = source.keys.find(({ name }) => names.includes(name));
  if (key === undefined) return;
  const parameter = given.has('QueryFilter') ? 'QueryFilter' : 'Filter Expression';
  throw validation(
    `${parameter} can only contain non-primary key attributes: Primary key attribute: ${key.name}`,
  );
}

/** For who selects items of a table as a query would, and reads them elsewhere. */
export function checkKeyCondition(
  given: Parameters,
  table: Table,
  { tests, shown }: { readonly tests: readonly KeyTest[]; readonly shown: Shown },
): void {
  const source = new Source(table, undefined, 'Query');
  checkValues(source, keyCondition(tests, source.names));
  refuseKeys(given, source, shown);
}

/** The rest of the parts, from where a page ended. `partitions`: what the keys of each begin with. */
function goingOn(
  parts: readonly Part[],
  partitions: readonly Place[],
  { text }: Place,
  isReverse: boolean,
): readonly Part[] {
  const at = parts.findIndex(({ from, until }) => {
    const isBefore = compareTexts(`${text}\u0000`, from) < 0;
    return !isBefore && compareTexts(text, until) < 0;
  });
  const part = parts[at];
  if (part === undefined)
    throw validation(
      partitions.some((partition) => text.startsWith(partition.text))
        ? 'The provided starting key does not match the range key predicate'
        : 'The provided starting key is outside query boundaries based on provided conditions',
    );
  const rest = isReverse ? { ...part, until: text } : { ...part, from: `${text}\u0000` };
  return [rest, ...parts.slice(at + 1)];
}

export const query: Operation = async (given, context) => {
  const parameters = readParameters(given);
  const isReverse = !(given.flag('ScanIndexForward') ?? true);
  checkShown(given, parameters, 'QueryFilter');
  const startKey = startKeyIn(given);
  const all = expressionsOf(given);
  const text = given.text('KeyConditionExpression');
  const read =
    text === undefined
      ? all.older.keyCondition()
      : all.expressions.condition('KeyConditionExpression', text);
  const shown = shownIn(given, all, 'QueryFilter');
  if (read === undefined)
    throw validation(
      'Either the KeyConditions or KeyConditionExpression parameter must be specified in the request.',
    );
  shown.expressions.finish();
  const reads = [keyTests(read, shown.values)];
  const check = (source: Source): void => refuseKeys(given, source, shown);
  return queryItems(context, { startKey, ...parameters }, { reads, shown, isReverse, check });
};

interface Query {
  /** Of the keys: what one finds comes before what the next one does. */
  readonly reads: readonly (readonly KeyTest[])[];
  /** What the filter asks of sort keys that `reads` have a test of: nothing beyond it is read. */
  readonly limits?: readonly KeyTest[];
  readonly shown: Sight;
  readonly isReverse: boolean;
  readonly check?: (source: Source) => void;
}

export async function queryItems(
  context: Context,
  parameters: ReadParameters,
  { reads, limits = [], shown, isReverse, check }: Query,
): Promise<Json> {
  const table = await context.tables.get(parameters.name);
  const source = new Source(table, parameters.index, 'Query');
  source.check(parameters, shown);
  const conditions = reads.map((read) => keyCondition(read, source.names));
  for (const condition of conditions) checkValues(source, condition);
  check?.(source);
  const partitions = conditions.map((each) => source.partition(context.items, each.partition));
  const whole = conditions.map((each, i) => narrowPartOf(source, partitions[i]!, each, limits));
  const { startKey } = parameters;
  const left =
    startKey === undefined
      ? whole
      : goingOn(whole, partitions, source.start(context.items, startKey), isReverse);
  const parts = left.filter(({ from, until }) => compareTexts(from, until) < 0);
  const values = conditions.length === 1 ? conditions[0]!.partition : [];
  const key = new Map(values.map((value, i) => [source.keys[i]!.name, value]));
  const reading = { source, parts, isReverse, shown, key };
  return readItems(context, parameters, reading);
}
