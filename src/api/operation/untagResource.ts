import type { Operation } from '../context.ts';
import { emptyResponse, validation } from '../errors.ts';
import { changeTags } from '../table/tags.ts';

export const untagResource: Operation = async (input, { tables }) => {
  const arn = input.requiredText('ResourceArn');
  const keys = input.texts('TagKeys') ?? [];
  if (keys.length === 0) throw validation('Atleast one Tag Key needs to be provided as Input.');
  await changeTags(tables, arn, (before) => before.filter(({ key }) => !keys.includes(key)));
  return emptyResponse;
};
