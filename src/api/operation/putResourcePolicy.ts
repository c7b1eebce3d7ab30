import type { Operation } from '../context.ts';
import { lockedOut } from '../errors.ts';
import { statementsIn } from '../policy/document.ts';
import {
  changePolicy,
  checkedPolicy,
  findPolicy,
  holderIn,
  noPolicy,
  resourceOf,
  revised,
} from '../policy/policies.ts';
import { verdictOf } from '../policy/verdict.ts';

export const putResourcePolicy: Operation = async (given, context, caller) => {
  const arn = given.neededText('ResourceArn');
  const expected = given.text('ExpectedRevisionId');
  const holder = holderIn(arn);
  // A missing resource is reported before an invalid policy.
  await findPolicy(context, holder);
  const document = checkedPolicy(given.neededText('Policy'), holder);
  const again = { caller, actions: ['PutResourcePolicy'], resource: resourceOf(holder) };
  const isLocking = verdictOf(statementsIn(document), again) === 'Deny';
  if (isLocking && given.flag('ConfirmRemoveSelfResourceAccess') !== true) throw lockedOut();
  let revision = '';
  await changePolicy(context, holder, (before) => {
    if (expected !== undefined && expected !== (before?.revision ?? 'NO_POLICY'))
      throw noPolicy(arn);
    const after = revised(before, document, context.nowMs());
    ({ revision } = after);
    return after;
  });
  return { RevisionId: revision };
};
