import type { Operation } from '../context.ts';
import { emptyResponse, validation } from '../errors.ts';
import { changeTags, parseTags, withTags } from '../table/tags.ts';

export const tagResource: Operation = async (input, { tables }) => {
  const arn = input.requiredText('ResourceArn');
  const tags = parseTags(input);
  if (tags.length === 0) throw validation('Atleast one Tag needs to be provided as Input.');
  await changeTags(tables, arn, (before) => withTags(before, tags));
  return emptyResponse;
};
