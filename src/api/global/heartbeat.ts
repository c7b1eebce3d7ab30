/**
 * Heartbeats between the members (replicas and witnesses) of a global table. Every second, each
 * member sends the others a heartbeat (the `greet` call) to exchange its view of the membership and
 * the settings. A member's state is `filling` while it is being backfilled, and `gone` once it has
 * left. In this file, `table` is the local replica and `to` is the remote member.
 *
 * Invariants:
 * - A member is considered gone only when its region says so, never because it fails to respond.
 * - A new replica becomes a member through the request that created it, never through its own
 *   heartbeat.
 * - A replica deletes its items only after a remaining member has them.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Context } from '../context.ts';
import { workOnIndexes } from '../indexes/indexWork.ts';
import type { Member } from '../table/table.ts';
import type { MemberCalls, Gossip } from './calls.ts';
import type { ReplicaPair } from './sender.ts';
import { updateReplica } from './record.ts';
import { MemberAbsent } from './regions.ts';
import { localMember, mergeMembers, withMemberState } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';
import { withRemoteSettings } from './settings.ts';

/** How long the creation of a member may take. */
const creationTimeoutMs = 60_000;

export const gossipOf = ({ replication: { members, settings } }: Replica): Gossip => ({
  members,
  settings,
});

/**
 * Merges another member's view into the local record. `hasFilled` means that the sender has
 * finished backfilling this replica.
 */
export async function applyGossip(
  context: Context,
  table: Replica,
  { members, settings, hasFilled = false }: Gossip & { readonly hasFilled?: boolean },
): Promise<Replica> {
  const merge = (before: Replica): Replica => {
    // A replica that has left is an independent table.
    if (localMember(before).state === 'gone') return before;
    const updated = withRemoteSettings(mergeMembers(before, members), settings, context);
    return hasFilled && localMember(updated).state === 'filling'
      ? withMemberState(updated, 'active')
      : updated;
  };
  if (merge(table) === table) return table;
  const mergedTable = await updateReplica(context, table, merge);
  if (
    !isDeepStrictEqual(mergedTable.replication.settings.values, table.replication.settings.values)
  )
    context.runInBackground((signal) => workOnIndexes(context, table.name, signal));
  return mergedTable;
}

const findMember = ({ members }: Gossip, id: string | undefined): Member | undefined =>
  members.find((member) => member.id === id);

/**
 * `from` is the id of the sender. An unknown sender is ignored while it is still being backfilled,
 * because its creation may have been aborted. A sender in any later state is accepted, because the
 * member that backfilled it must have known it.
 */
export async function handleHeartbeat(
  context: Context,
  table: Replica,
  { from, ...request }: MemberCalls['greet'][0] & { readonly from: string | undefined },
): Promise<Gossip> {
  const isUnknownNewMember =
    findMember(table.replication, from) === undefined &&
    findMember(request, from)?.state === 'filling';
  return gossipOf(isUnknownNewMember ? table : await applyGossip(context, table, request));
}

/**
 * Whether the response from `to` shows that this replica was left behind by a failed creation
 * request. The sponsor is the member that received that request, and would have announced this
 * replica if the request had succeeded.
 */
function wasCreationAborted({ table, to }: ReplicaPair, response: Gossip): boolean {
  const { own: localMemberId, sponsor = to.id } = table.replication;
  if (findMember(response, localMemberId) !== undefined) return false;
  return to.id === sponsor || findMember(response, sponsor)?.state === 'gone';
}

/**
 * Whether the member should have been created by now. Uses the monotonic clock, because the result
 * can cause a replica to be deleted.
 */
function isCreationOverdue({ regions, clock }: Context, { id }: Member): boolean {
  return clock.nowMs() - (regions.links.get(id)?.createdMs ?? Infinity) >= creationTimeoutMs;
}

const abandonIfBackfilling = (table: Replica): Replica =>
  localMember(table).state === 'filling' ? withMemberState(table, 'gone') : table;

/** Sends one heartbeat, and returns the local replica after merging the response. */
export async function sendHeartbeat(
  context: Context,
  { table, to }: ReplicaPair,
): Promise<Replica> {
  // Evaluated before the call, because the response may be processed much later than it was sent.
  const isOverdue = isCreationOverdue(context, to);
  try {
    // A null entry in `filling` means that this replica has finished its backfill to that member.
    const request = { ...gossipOf(table), hasFilled: table.replication.filling[to.id] === null };
    const response = await context.regions.callMember({ table, to }, 'greet', request);
    const mergedTable = await applyGossip(context, table, response);
    return isOverdue && wasCreationAborted({ table, to }, response)
      ? await updateReplica(context, mergedTable, abandonIfBackfilling)
      : mergedTable;
  } catch (error) {
    // A state version of 0 means that the member is planned, but not known to exist.
    const mayStillBeCreated = to.stateVersion === 0 && !isOverdue;
    if (!(error instanceof MemberAbsent) || mayStillBeCreated) throw error;
    return updateReplica(context, table, (latest) =>
      mergeMembers(latest, [{ ...to, state: 'gone' }]),
    );
  }
}
