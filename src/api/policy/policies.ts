/**
 * Validates and attaches the resource policies of tables and streams.
 *
 * Invariant: a policy is never stored if it has a `Deny` that the endpoint cannot enforce.
 */
import type { Context } from '../context.ts';
import {
  resourceInUse,
  limitExceeded,
  dynamoDbError,
  resourceNotFound,
  publicPolicyBlocked,
  tableNotFound,
  validation,
} from '../errors.ts';
import type { ApiError } from '../errors.ts';
import { streamLabel } from '../stream/streams.ts';
import type { Policy, Stream, Table } from '../table/table.ts';
import { parseSubresourceArn } from '../table/tableArn.ts';
import { requireActive } from '../table/tables.ts';
import { nameOfResource } from '../table/tags.ts';
import { serviceActions, streamActions, tableActions } from './actions.ts';
import { matchesAnyCaller, principalKeyId } from './conditions.ts';
import { invalidPolicy, parsePolicy } from './document.ts';
import type { Statement } from './document.ts';
import { isAccount, matchesAction, resourcePattern, findUnsupported } from './verdict.ts';
import { matchesWildcard } from './wildcards.ts';

/**
 * Stream policies are stored in the table's metadata, and a table can have many streams within a
 * day.
 */
const streamPoliciesMax = 4;

/** The resource to which a policy is attached: a table, or one of its streams. */
export interface PolicyTarget {
  readonly table: string;
  /** The label of the stream. Undefined for the table itself. */
  readonly label?: string | undefined;
}

export const parsePolicyTarget = (arn: string): PolicyTarget =>
  parseSubresourceArn(arn, 'stream') ?? { table: nameOfResource(arn) };

/** The resource part of the target's ARN. */
export const policyResource = ({ table, label }: PolicyTarget): string =>
  label === undefined ? `table/${table}` : `table/${table}/stream/${label}`;

export const policyNotFound = (arn: string): ApiError =>
  dynamoDbError(
    'PolicyNotFoundException',
    `Resource-based policy not found for the provided ResourceArn: ${arn}`,
  );

function checkNames({ principals, actions, resources }: Statement, { label }: PolicyTarget): void {
  const isPrincipal = (name: string): boolean =>
    name === '*' || isAccount(name) || /^(arn:[^:]+:(iam|sts)::\d{12}|[A-Z]\w+):[^*]+$/.test(name);
  if (!principals.names.every(isPrincipal)) throw invalidPolicy('Invalid principal in policy');
  const validActions = [...(label === undefined ? tableActions : streamActions)];
  const invalidActions = actions.names.filter(
    (name) => !validActions.some((action) => matchesAction(name, action)),
  );
  if (invalidActions.length > 0)
    throw invalidPolicy(
      `The following action names are invalid: ${invalidActions.map((name) => `"${name}"`).join(', ')}`,
    );
  const invalidResource = resources.names.find(
    (name) => !/^(\*$|arn:[^:]+:(dynamodb|\*):)/.test(name),
  );
  if (invalidResource !== undefined)
    throw invalidPolicy(`The resource "${invalidResource}" is not a DynamoDB ARN`);
}

/** Whether an ARN pattern can match the target, or one of its current or future indexes. */
function matchesTarget(target: PolicyTarget, arn: string): boolean {
  const [pattern, targetResource] = [resourcePattern(arn), policyResource(target)];
  const index = `${targetResource}/index/${pattern.split('/').at(-1)}`;
  return (
    matchesWildcard(targetResource, pattern) ||
    (target.label === undefined && matchesWildcard(index, pattern))
  );
}

function checkDeny(statement: Statement, target: PolicyTarget): void {
  const { principals, actions, resources } = statement;
  const isSupportedPrincipal = (name: string): boolean =>
    name === '*' || isAccount(name) || principalKeyId(name) !== undefined;
  const unsupportedPrincipal = principals.isNegated
    ? undefined
    : principals.names.find((name) => !isSupportedPrincipal(name));
  const matchesOnlyServiceActions = (name: string): boolean =>
    [...tableActions, ...streamActions].every(
      (action) => !matchesAction(name, action) || serviceActions.includes(action),
    );
  const uncheckedAction = actions.isNegated
    ? undefined
    : actions.names.find(matchesOnlyServiceActions);
  const unenforceable = findUnsupported(statement) ?? unsupportedPrincipal ?? uncheckedAction;
  if (unenforceable !== undefined)
    throw validation(
      `This endpoint cannot enforce a Deny with ${unenforceable}, so the policy was not stored. It supports its access keys as ` +
        'users, and the condition keys aws:PrincipalAccount, aws:PrincipalArn, aws:SecureTransport and aws:username',
    );
  if (!resources.isNegated && !resources.names.some((arn) => matchesTarget(target, arn)))
    throw invalidPolicy(`A statement names no resource of ${policyResource(target)}`);
  const namesStream =
    !resources.isNegated && resources.names.some((arn) => arn.includes('/stream/'));
  if (namesStream && target.label === undefined)
    throw invalidPolicy(
      'A table policy cannot deny access to a stream. Attach a policy to the stream instead',
    );
}

/** Rejects a public policy, as AWS's Block Public Access does. */
function checkAllow({ principals, conditions }: Statement): void {
  const allowsEveryone = principals.isNegated || principals.names.includes('*');
  const restrictsCallers = Object.entries(conditions).some(
    ([operator, byKey]) =>
      !/Not|Null/.test(operator) &&
      Object.entries(byKey).some(
        ([key, values]) =>
          /^aws:(principal|source|user)/i.test(key) && !values.some(matchesAnyCaller),
      ),
  );
  if (allowsEveryone && !restrictsCallers) throw publicPolicyBlocked();
}

/**
 * Throws if the policy cannot be attached to the target. Returns the stored form, without
 * whitespace.
 */
export function validatePolicy(text: string, target: PolicyTarget): string {
  for (const statement of parsePolicy(text)) {
    checkNames(statement, target);
    if (statement.isDeny) checkDeny(statement, target);
    else checkAllow(statement);
  }
  return JSON.stringify(JSON.parse(text));
}

/** An unchanged document keeps its revision. */
export function revisePolicy(before: Policy | undefined, document: string, nowMs: number): Policy {
  if (before?.document === document) return before;
  return { document, revision: String(Math.max(nowMs, Number(before?.revision ?? 0) + 1)) };
}

export const streamByLabel = (
  { streams }: Pick<Table, 'streams'>,
  label: string,
): Stream | undefined => streams?.find((each) => streamLabel(each) === label);

function requireStream(table: Table, label: string): Stream {
  const stream = streamByLabel(table, label);
  if (stream !== undefined) return stream;
  throw resourceNotFound(
    `Requested resource not found: Stream: ${label} not found for Table: ${table.name}`,
  );
}

export async function findPolicy(
  { tables }: Context,
  target: PolicyTarget,
): Promise<Policy | undefined> {
  const table = await tables.find(target.table);
  if (table === undefined) throw tableNotFound(target.table);
  return (target.label === undefined ? table : requireStream(table, target.label)).policy;
}

type PolicyUpdate = (before: Policy | undefined) => Policy | undefined;

function withStreamPolicy(table: Table, stream: Stream, change: PolicyUpdate): Table {
  // The worker that completes the transition writes back the stream that it read, which would
  // overwrite this policy.
  if (stream.status === 'ENABLING' || stream.status === 'DISABLING')
    throw resourceInUse(
      `Attempt to change a resource which is still in use: Stream is being changed: ${table.name}`,
    );
  const changed = { ...stream, policy: change(stream.policy) };
  const streams = table.streams!.map((each) => (each === stream ? changed : each));
  if (streams.filter(({ policy }) => policy !== undefined).length > streamPoliciesMax)
    throw limitExceeded(`At most ${streamPoliciesMax} streams of a table can have a policy`);
  return { ...table, streams };
}

/** `change` is called again after a concurrent update. */
export async function changePolicy(
  { tables }: Context,
  { table: name, label }: PolicyTarget,
  change: PolicyUpdate,
): Promise<void> {
  const changed = await tables.update(name, (table) => {
    requireActive(table);
    if (label === undefined) return { ...table, policy: change(table.policy) };
    return withStreamPolicy(table, requireStream(table, label), change);
  });
  if (changed === undefined) throw tableNotFound(name);
}
