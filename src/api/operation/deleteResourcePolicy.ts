import type { Operation } from '../context.ts';
import { changePolicy, holderIn, noPolicy } from '../policy/policies.ts';

/** Idempotent, unless the request has an `ExpectedRevisionId`. */
export const deleteResourcePolicy: Operation = async (given, context) => {
  const arn = given.neededText('ResourceArn');
  const expected = given.text('ExpectedRevisionId');
  let revision: string | undefined;
  await changePolicy(context, holderIn(arn), (before) => {
    revision = before?.revision;
    if (expected !== undefined && expected !== revision) throw noPolicy(arn);
    return undefined;
  });
  return revision === undefined ? {} : { RevisionId: revision };
};
