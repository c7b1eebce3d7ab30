/**
 * Decides whether a request is allowed, from the policies of the resources that it names and the
 * rights of its access key.
 *
 * Invariants:
 * - A policy is cached with its table, and is no more stale than the table's definition.
 * - A request whose tables are all cached is checked synchronously.
 */
import { askedIn, authorize } from './authorization.ts';
import type { Asked } from './authorization.ts';
import type { Caller, Context } from '../context.ts';
import { deniedByPolicy } from '../errors.ts';
import type { Json } from '../errors.ts';
import { findKept } from '../stream/keptStreams.ts';
import type { Policy, Table } from '../table/table.ts';
import { arnOf, isTableName, withRegion } from '../table/tableArn.ts';
import { streamActions, tableActions } from './actions.ts';
import { callerArn } from './conditions.ts';
import { statementsIn } from './document.ts';
import type { Statement } from './document.ts';
import { streamAt } from './policies.ts';
import { verdictOf } from './verdict.ts';
import type { Verdict } from './verdict.ts';

/**
 * A request whose parameters have each been validated, which bounds the number of tables and the
 * length of statements.
 */
export interface Request {
  readonly caller: Caller;
  readonly operation: string;
  readonly json: Json;
}

type Guarded = Pick<Table, 'policy' | 'streams'>;

const read = new WeakMap<Policy, readonly Statement[]>();

function statementsOf(policy: Policy): readonly Statement[] {
  if (!read.has(policy)) read.set(policy, statementsIn(policy.document));
  return read.get(policy)!;
}

function policyFor(table: Guarded, operation: string, { stream }: Asked): Policy | undefined {
  if (stream === undefined) return tableActions.has(operation) ? table.policy : undefined;
  return streamActions.has(operation) ? streamAt(table, stream)?.policy : undefined;
}

/** The longest valid index name. A PartiQL statement can contain a name of any length. */
const nameMax = 255;

function partOf({ index, stream }: Asked): string {
  if (stream !== undefined) return `/stream/${stream}`;
  return index === undefined ? '' : `/index/${index.slice(0, nameMax)}`;
}

function verdictOn(
  { caller, operation }: Request,
  asked: Asked,
  table: Guarded | undefined,
): Verdict {
  const policy = table && policyFor(table, operation, asked);
  if (policy === undefined) return undefined;
  const actions = [asked.action ?? operation, operation];
  const resource = `table/${asked.table}${partOf(asked)}`;
  return verdictOf(statementsOf(policy), { caller, actions, resource });
}

function check(
  request: Request,
  all: readonly Asked[],
  tableOf: (name: string) => Guarded | undefined,
): void {
  const { caller, operation, json } = request;
  // Like AWS's root user, an unrestricted key can delete a policy that locks everyone out.
  if (caller.rights === undefined && operation === 'DeleteResourcePolicy') return;
  const verdict = (asked: Asked): Verdict => verdictOn(request, asked, tableOf(asked.table));
  const denied = all.find((asked) => verdict(asked) === 'Deny');
  if (denied !== undefined)
    throw deniedByPolicy({
      user: callerArn(caller) ?? 'anonymous',
      action: denied.action ?? operation,
      resource: withRegion(arnOf(denied.table), caller.region) + partOf(denied),
    });
  if (caller.rights !== undefined)
    authorize(operation, json, caller.rights, (asked) => verdict(asked) === 'Allow');
}

const lacksStream = (table: Table | undefined, { stream }: Asked): boolean =>
  stream !== undefined && streamAt(table ?? {}, stream) === undefined;

/**
 * Loads the policies for one access. The stream of a deleted table keeps its policy for as long as
 * it is readable. A request names at most one stream.
 */
async function guarded(context: Context, asked: Asked): Promise<Guarded | undefined> {
  const table = await context.tables.lately(asked.table);
  if (!lacksStream(table, asked)) return table;
  const kept = await findKept(context, { table: asked.table, label: asked.stream! });
  return kept && { streams: [kept.stream] };
}

async function checkLater(
  context: Context,
  request: Request,
  all: readonly Asked[],
): Promise<void> {
  const names = [...new Set(all.map(({ table }) => table))].filter(isTableName);
  const found = await Promise.all(
    names.map((name) =>
      guarded(
        context,
        all.find(({ table }) => table === name)!,
      ),
    ),
  );
  check(request, all, (name) => found[names.indexOf(name)]);
}

/**
 * Throws or rejects with `AccessDeniedException`. Returns a promise only if a table must be loaded.
 */
export function admit(context: Context, request: Request): Promise<void> | undefined {
  const all = askedIn(request.operation, request.json);
  const known = all.map(({ table }) => context.tables.known(table));
  if (known.some((table, i) => table === undefined || lacksStream(table, all[i]!)))
    return checkLater(context, request, all);
  check(request, all, (name) => known.find((table) => table!.name === name));
  return undefined;
}
