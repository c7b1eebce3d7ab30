import type { Operation } from '../context.ts';
import { arnNotFound } from '../errors.ts';
import { nameOfResource } from '../table/tags.ts';

/** Returns all tags in one page, because a table has at most 50. */
export const listTagsOfResource: Operation = async (input, { tables }) => {
  const arn = input.requiredText('ResourceArn');
  const table = await tables.find(nameOfResource(arn));
  if (table === undefined) throw arnNotFound(arn);
  return { Tags: (table.tags ?? []).map(({ key, value }) => ({ Key: key, Value: value })) };
};
