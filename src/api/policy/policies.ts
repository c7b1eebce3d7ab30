/**
 * Validates and attaches the resource policies of tables and streams.
 *
 * Invariant: a policy is never stored if it has a `Deny` that the endpoint cannot enforce.
 */
import type { Context } from '../context.ts';
import {
  inUse,
  limitExceeded,
  noSuch,
  notThere,
  publicPolicy,
  tableNotThere,
  validation,
} from '../errors.ts';
import type { ApiError } from '../errors.ts';
import { labelOf } from '../stream/streams.ts';
import type { Policy, Stream, Table } from '../table/table.ts';
import { partInArn } from '../table/tableArn.ts';
import { refuseDeleted } from '../table/tables.ts';
import { nameOfResource } from '../table/tags.ts';
import { serviceActions, streamActions, tableActions } from './actions.ts';
import { fitsAnybody, keyIdIn } from './conditions.ts';
import { invalidPolicy, statementsIn } from './document.ts';
import type { Statement } from './document.ts';
import { isAccount, isAction, resourceIn, undecided } from './verdict.ts';
import { fits } from './wildcards.ts';

/**
 * Stream policies are stored in the table's metadata, and a table can have many streams within a
 * day.
 */
const streamPoliciesMax = 4;

/** The resource to which a policy is attached: a table, or one of its streams. */
export interface Holder {
  readonly table: string;
  /** The label of the stream. Undefined for the table itself. */
  readonly label?: string | undefined;
}

export const holderIn = (arn: string): Holder =>
  partInArn(arn, 'stream') ?? { table: nameOfResource(arn) };

/** The resource part of the target's ARN. */
export const resourceOf = ({ table, label }: Holder): string =>
  label === undefined ? `table/${table}` : `table/${table}/stream/${label}`;

export const noPolicy = (arn: string): ApiError =>
  noSuch(
    'PolicyNotFoundException',
    `Resource-based policy not found for the provided ResourceArn: ${arn}`,
  );

function checkNames({ principals, actions, resources }: Statement, { label }: Holder): void {
  const isPrincipal = (name: string): boolean =>
    name === '*' || isAccount(name) || /^(arn:[^:]+:(iam|sts)::\d{12}|[A-Z]\w+):[^*]+$/.test(name);
  if (!principals.names.every(isPrincipal)) throw invalidPolicy('Invalid principal in policy');
  const known = [...(label === undefined ? tableActions : streamActions)];
  const wrong = actions.names.filter((name) => !known.some((action) => isAction(name, action)));
  if (wrong.length > 0)
    throw invalidPolicy(
      `The following action names are invalid: ${wrong.map((name) => `"${name}"`).join(', ')}`,
    );
  const other = resources.names.find((name) => !/^(\*$|arn:[^:]+:(dynamodb|\*):)/.test(name));
  if (other !== undefined) throw invalidPolicy(`The resource "${other}" is not a DynamoDB ARN`);
}

/** Whether an ARN pattern can match the target, or one of its current or future indexes. */
function isOf(holder: Holder, arn: string): boolean {
  const [pattern, own] = [resourceIn(arn), resourceOf(holder)];
  const index = `${own}/index/${pattern.split('/').at(-1)}`;
  return fits(own, pattern) || (holder.label === undefined && fits(index, pattern));
}

function checkDeny(statement: Statement, holder: Holder): void {
  const { principals, actions, resources } = statement;
  const isKnown = (name: string): boolean =>
    name === '*' || isAccount(name) || keyIdIn(name) !== undefined;
  const unknown = principals.isNot ? undefined : principals.names.find((name) => !isKnown(name));
  const isOfServices = (name: string): boolean =>
    [...tableActions, ...streamActions].every(
      (action) => !isAction(name, action) || serviceActions.includes(action),
    );
  const unasked = actions.isNot ? undefined : actions.names.find(isOfServices);
  const what = undecided(statement) ?? unknown ?? unasked;
  if (what !== undefined)
    throw validation(
      `This endpoint cannot enforce a Deny with ${what}, so the policy was not stored. It supports its access keys as ` +
        'users, and the condition keys aws:PrincipalAccount, aws:PrincipalArn, aws:SecureTransport and aws:username',
    );
  if (!resources.isNot && !resources.names.some((arn) => isOf(holder, arn)))
    throw invalidPolicy(`A statement names no resource of ${resourceOf(holder)}`);
  const namesStream = !resources.isNot && resources.names.some((arn) => arn.includes('/stream/'));
  if (namesStream && holder.label === undefined)
    throw invalidPolicy(
      'A table policy cannot deny access to a stream. Attach a policy to the stream instead',
    );
}

/** Rejects a public policy, as AWS's Block Public Access does. */
function checkAllow({ principals, conditions }: Statement): void {
  const isForAll = principals.isNot || principals.names.includes('*');
  const narrows = Object.entries(conditions).some(
    ([operator, byKey]) =>
      !/Not|Null/.test(operator) &&
      Object.entries(byKey).some(
        ([key, values]) => /^aws:(principal|source|user)/i.test(key) && !values.some(fitsAnybody),
      ),
  );
  if (isForAll && !narrows) throw publicPolicy();
}

/**
 * Throws if the policy cannot be attached to the target. Returns the stored form, without
 * whitespace.
 */
export function checkedPolicy(text: string, holder: Holder): string {
  for (const statement of statementsIn(text)) {
    checkNames(statement, holder);
    if (statement.isDeny) checkDeny(statement, holder);
    else checkAllow(statement);
  }
  return JSON.stringify(JSON.parse(text));
}

/** An unchanged document keeps its revision. */
export function revised(before: Policy | undefined, document: string, nowMs: number): Policy {
  if (before?.document === document) return before;
  return { document, revision: String(Math.max(nowMs, Number(before?.revision ?? 0) + 1)) };
}

export const streamAt = ({ streams }: Pick<Table, 'streams'>, label: string): Stream | undefined =>
  streams?.find((each) => labelOf(each) === label);

function streamOf(table: Table, label: string): Stream {
  const stream = streamAt(table, label);
  if (stream !== undefined) return stream;
  throw notThere(
    `Requested resource not found: Stream: ${label} not found for Table: ${table.name}`,
  );
}

export async function findPolicy({ tables }: Context, holder: Holder): Promise<Policy | undefined> {
  const table = await tables.find(holder.table);
  if (table === undefined) throw tableNotThere(holder.table);
  return (holder.label === undefined ? table : streamOf(table, holder.label)).policy;
}

type Change = (before: Policy | undefined) => Policy | undefined;

function withStreamPolicy(table: Table, stream: Stream, change: Change): Table {
  // The worker that completes the transition writes back the stream that it read, which would
  // overwrite this policy.
  if (stream.status === 'ENABLING' || stream.status === 'DISABLING')
    throw inUse(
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
  { table: name, label }: Holder,
  change: Change,
): Promise<void> {
  const changed = await tables.update(name, (table) => {
    refuseDeleted(table);
    if (label === undefined) return { ...table, policy: change(table.policy) };
    return withStreamPolicy(table, streamOf(table, label), change);
  });
  if (changed === undefined) throw tableNotThere(name);
}
