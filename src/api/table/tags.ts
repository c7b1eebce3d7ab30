/**
 * Table tags.
 *
 * Invariant: a table has one value per tag key, and no more tags than AWS allows.
 */
import { arnNotFound, invalidValues, validation } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import { nameInArn } from './tableArn.ts';
import { requireActive } from './tables.ts';
import type { Table, Tag } from './table.ts';
import type { Tables } from './tables.ts';

const tagsMax = 50;
/** The prefix of tag keys that only AWS may assign. */
const reservedPrefix = 'aws:';
const tagPattern = /^[\p{L}\p{Z}\p{N}+\-=._:/@]*$/u;

export const parseTags = (input: Parameters): readonly Tag[] =>
  input.nestedList('Tags').map((each) => ({
    key: each.requiredText('Key'),
    value: each.requiredText('Value'),
  }));

export function withTags(before: readonly Tag[], added: readonly Tag[]): readonly Tag[] {
  if (added.some((tag) => tag.key.toLowerCase().startsWith(reservedPrefix)))
    throw invalidValues(`Tag keys that begin with ${reservedPrefix} are reserved for system use`);
  for (const { key, value } of added) {
    if (!tagPattern.test(key)) throw validation(`The Tag Key provided is invalid, Key: ${key}`);
    if (!tagPattern.test(value))
      throw validation(`The Tag Value provided is invalid, Value: ${value}`);
  }
  const values = new Map([...before, ...added].map((tag) => [tag.key, tag.value]));
  if (values.size > tagsMax)
    throw invalidValues(`A table can have ${tagsMax} tags at most, and would have ${values.size}`);
  return [...values].map(([name, value]) => ({ key: name, value }));
}

export function nameOfResource(arn: string): string {
  const name = nameInArn(arn);
  if (name !== undefined) return name;
  throw validation(`Invalid TableArn: Invalid ResourceArn provided as input ${arn}`);
}

export async function changeTags(
  tables: Tables,
  arn: string,
  change: (tags: readonly Tag[]) => readonly Tag[],
): Promise<void> {
  const changed = await tables.update(nameOfResource(arn), (table): Table => {
    requireActive(table);
    return { ...table, tags: change(table.tags ?? []) };
  });
  if (changed === undefined) throw arnNotFound(arn);
}
