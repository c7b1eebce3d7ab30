import type { Operation } from '../context.ts';
import { emptyResponse, validation } from '../errors.ts';
import { changeTags, tagsIn, withTags } from '../table/tags.ts';

export const tagResource: Operation = async (given, { tables }) => {
  const arn = given.neededText('ResourceArn');
  const tags = tagsIn(given);
  if (tags.length === 0) throw validation('Atleast one Tag needs to be provided as Input.');
  await changeTags(tables, arn, (before) => withTags(before, tags));
  return emptyResponse;
};
