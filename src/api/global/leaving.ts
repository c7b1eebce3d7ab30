/**
 * Removes a replica from its global table. A replica that is to be deleted first hands its data
 * over to a remaining member, called its heir.
 *
 * The states of a member are:
 * - `filling`: it is still being backfilled.
 * - `active`: it serves clients.
 * - `leaving`: it is handing over its data, and will be deleted.
 * - `parting`: it is being disassociated, and will keep its items as a standalone table.
 * - `gone`: it has left.
 *
 * Invariants:
 * - A replica is deleted only after a remaining member has every write that the replica
 *   acknowledged.
 * - If members delete one another concurrently, one of them remains.
 */
import type { Context } from '../context.ts';
import { validation } from '../errors.ts';
import type { Member } from '../table/table.ts';
import type { Gossip } from './calls.ts';
import { replicateChanges, needsBackfill } from './sender.ts';
import type { ReplicaPair } from './sender.ts';
import { sendHeartbeat, gossipOf } from './heartbeat.ts';
import { updateReplica } from './record.ts';
import {
  isStrong,
  remoteMembers,
  localMember,
  mergeMembers,
  withReplication,
  withMemberState,
} from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';

export const replicaProtectedError = (): Error =>
  validation(
    'Replica cannot be deleted as it is currently protected against deletion. Disable deletion protection first.',
  );

/**
 * Starts a backfill that sends the heir every item. Normal replication is not enough: it does not
 * forward writes received from a third region, and that region may be gone. No backfill is needed
 * if there is no third region, or if the table is strongly consistent and so forwards every value
 * that it learns.
 */
function startLeaving(before: Replica, heir: Member): Replica {
  const table = withMemberState(before, 'leaving', heir.id);
  const { members, filling } = table.replication;
  if (members.length === 2 || isStrong(table)) return table;
  // `filling` holds the key at which each member's backfill resumes, and '' means the beginning.
  return withReplication(table, { filling: { ...filling, [heir.id]: '' } });
}

/**
 * Makes one attempt to send the remote member the writes that it lacks. Returns true if it now has
 * every write that this replica must send it.
 */
async function handOver(
  context: Context,
  pair: ReplicaPair,
  signal: AbortSignal,
): Promise<boolean> {
  return !needsBackfill(pair) && replicateChanges(context, pair, signal);
}

/**
 * Handles another member's request that this replica leave. The calling member (`to`) becomes the
 * heir. A replica that is still being backfilled has served no client, so it leaves immediately.
 */
export async function handleLeave(context: Context, { table, to }: ReplicaPair): Promise<Gossip> {
  const after = await updateReplica(context, table, (latest) => {
    if (latest.isProtected) throw replicaProtectedError();
    const { state } = localMember(latest);
    if (state === 'leaving') return latest;
    return state === 'filling' ? withMemberState(latest, 'gone') : startLeaving(latest, to);
  });
  return gossipOf(after);
}

async function deleteIf(
  context: Context,
  table: Replica,
  shouldDelete: (latest: Replica) => boolean,
): Promise<void> {
  await updateReplica(context, table, (latest) =>
    shouldDelete(latest) ? { ...latest, status: 'DELETING' } : latest,
  );
}

const heirOf = (table: Replica): Member | undefined =>
  remoteMembers(table).find(({ id }) => id === localMember(table).heir);

/**
 * Marks as gone the members whose regions are permanently lost. A leaving replica whose heir is
 * among them stays and resumes serving.
 */
export function withoutLostMembers(before: Replica, lostMembers: readonly Member[]): Replica {
  const table = mergeMembers(
    before,
    lostMembers.map((member) => ({ ...member, state: 'gone' })),
  );
  const hasLostHeir = localMember(table).state === 'leaving' && heirOf(table) === undefined;
  return hasLostHeir ? withMemberState(table, 'active') : table;
}

/** Makes one attempt to hand the data over to the heir and then delete this replica. */
async function leave(context: Context, before: Replica, signal: AbortSignal): Promise<void> {
  const knownHeir = heirOf(before);
  const table =
    knownHeir === undefined
      ? before
      : await sendHeartbeat(context, { table: before, to: knownHeir });
  const [localMemberRecord, heir] = [localMember(table), heirOf(table)];
  const isStateUnchanged = (latest: Replica): boolean =>
    localMember(latest).stateVersion === localMember(before).stateVersion;
  // Stay if the heir is gone. If both are leaving, the one whose region sorts first stays.
  if (heir === undefined || (heir.state === 'leaving' && localMemberRecord.region < heir.region)) {
    await updateReplica(context, table, (latest) =>
      isStateUnchanged(latest) ? withMemberState(latest, 'active') : latest,
    );
    return;
  }
  if (heir.state === 'leaving' || !(await handOver(context, { table, to: heir }, signal))) return;
  // `settle` makes the heir learn every value that Paxos has chosen.
  if (isStrong(table)) await context.regions.callMember({ table, to: heir }, 'settle', {});
  await deleteIf(context, table, isStateUnchanged);
}

/**
 * Disassociates the replica: it becomes an independent table with its items, once the other members
 * have every write made before the request.
 */
async function disassociate(context: Context, table: Replica, signal: AbortSignal): Promise<void> {
  for (const to of remoteMembers(table))
    if (!(await handOver(context, { table, to }, signal))) return;
  await updateReplica(context, table, (latest) =>
    localMember(latest).state === 'parting' ? withMemberState(latest, 'gone') : latest,
  );
}

/** Whether this is a witness or an incomplete replica, and no complete replica remains. */
function isOrphan(table: Replica): boolean {
  const { state, isWitness } = localMember(table);
  if (state !== 'filling' && isWitness !== true) return false;
  return remoteMembers(table).every(
    (other) => other.state === 'filling' || other.isWitness === true,
  );
}

/**
 * Makes one attempt to delete or disassociate the replica, if its state requires it. Its groups
 * must already reject writes that were prepared for an earlier state: see `fenceReplica`.
 */
export async function leaveIfDue(
  context: Context,
  table: Replica,
  signal: AbortSignal,
): Promise<void> {
  const { state } = localMember(table);
  if (isOrphan(table)) await deleteIf(context, table, isOrphan);
  else if (state === 'leaving') await leave(context, table, signal);
  else if (state === 'parting') await disassociate(context, table, signal);
}
