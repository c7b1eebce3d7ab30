import type { Operation } from '../context.ts';
import { emptyResponse, validation } from '../errors.ts';
import { changeTags } from '../table/tags.ts';

export const untagResource: Operation = async (given, { tables }) => {
  const arn = given.neededText('ResourceArn');
  const keys = given.texts('TagKeys') ?? [];
  if (keys.length === 0) throw validation('Atleast one Tag Key needs to be provided as Input.');
  await changeTags(tables, arn, (before) => before.filter(({ key }) => !keys.includes(key)));
  return emptyResponse;
};
