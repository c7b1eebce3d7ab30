import type { Operation } from '../context.ts';
import { findPolicy, parsePolicyTarget, policyNotFound } from '../policy/policies.ts';

export const getResourcePolicy: Operation = async (input, context) => {
  const arn = input.requiredText('ResourceArn');
  const policy = await findPolicy(context, parsePolicyTarget(arn));
  if (policy === undefined) throw policyNotFound(arn);
  return { Policy: policy.document, RevisionId: policy.revision };
};
