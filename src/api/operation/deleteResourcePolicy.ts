import type { Operation } from '../context.ts';
import { changePolicy, parsePolicyTarget, policyNotFound } from '../policy/policies.ts';

/** Idempotent, unless the request has an `ExpectedRevisionId`. */
export const deleteResourcePolicy: Operation = async (input, context) => {
  const arn = input.requiredText('ResourceArn');
  const expected = input.text('ExpectedRevisionId');
  let revision: string | undefined;
  await changePolicy(context, parsePolicyTarget(arn), (before) => {
    revision = before?.revision;
    if (expected !== undefined && expected !== revision) throw policyNotFound(arn);
    return undefined;
  });
  return revision === undefined ? {} : { RevisionId: revision };
};
