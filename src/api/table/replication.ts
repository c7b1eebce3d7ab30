/**
 * The membership of a global table (a table that is replicated across regions), as it is stored in
 * each replica's metadata. Every region has its own copy, and the regions exchange them: see
 * src/api/global/heartbeat.ts. A member's state is `gone` once it has been removed.
 *
 * Invariants:
 * - Copies that have merged the same updates are equal.
 * - A change to the set of members that receive writes increments the table version.
 */
import type { GlobalTableInfo } from '../../item/indexes.ts';
import { companionTableIds } from '../../services/global/copies.ts';
import type { Member, Replication, Table } from './table.ts';

/**
 * A witness is a member that votes on writes but serves no clients. It is stored as a table whose
 * name clients cannot use, and which sorts before all names that ListTables returns.
 */
const witnessPrefix = '!';
/** Sorts after the name of every witness, and before the name of every table. */
export const afterWitnesses = '#';

export const memberTableName = ({ isWitness }: Pick<Member, 'isWitness'>, name: string): string =>
  isWitness === true ? witnessPrefix + name : name;
export const isWitnessName = (name: string): boolean => name.startsWith(witnessPrefix);
export const globalName = ({ name }: Table): string =>
  isWitnessName(name) ? name.slice(witnessPrefix.length) : name;

export type Replica = Table & { readonly replication: Replication };

export const hasReplication = (table: Table | undefined): table is Replica =>
  table?.replication !== undefined;

/** The member entry of this replica. The stored field `own` is its member ID. */
export const localMember = ({ replication: { members, own: ownId } }: Replica): Member =>
  members.find(({ id }) => id === ownId)!;

/** The current members in other regions. Empty if this replica is no longer a member. */
export function remoteMembers(table: Table): readonly Member[] {
  if (!hasReplication(table) || localMember(table).state === 'gone') return [];
  const { members, own: ownId } = table.replication;
  return members.filter(({ id, state }) => id !== ownId && state !== 'gone');
}

export const isGlobal = (table: Table | undefined): table is Replica =>
  hasReplication(table) && remoteMembers(table).length > 0;

type StrongReplica = Replica & { readonly replication: { readonly kind: 'strong' } };

export const isStrong = (table: Table): table is StrongReplica =>
  table.replication?.kind === 'strong' && isGlobal(table);

/**
 * The status of a replica that cannot serve clients, because it is still receiving its initial copy
 * (`filling`) or is handing over its data before it is deleted (`leaving`).
 */
export function transitionalStatus(table: Table): 'CREATING' | 'DELETING' | undefined {
  const state = hasReplication(table) ? localMember(table).state : undefined;
  if (state === 'filling') return 'CREATING';
  return state === 'leaving' ? 'DELETING' : undefined;
}

/**
 * Returns the information that a write needs for replication, or undefined if the table is not
 * replicated. The last remaining replica keeps timestamping its writes until all its groups reject
 * writes for the earlier membership. Otherwise replicated writes that are still in flight would
 * overwrite newer local ones.
 */
export function globalTableInfoOf(table: Table): GlobalTableInfo | undefined {
  if (!hasReplication(table) || (remoteMembers(table).length === 0 && isFenced(table)))
    return undefined;
  const { id, region } = localMember(table);
  const remoteIds = remoteMembers(table).map((other) => other.id);
  return { region, own: id, others: remoteIds, ...(isStrong(table) && { isStrong: true }) };
}

/**
 * The pseudo-table IDs of the replication data that is stored with the items, in the table's
 * groups.
 */
export function replicationIds({ replication }: Table): readonly string[] {
  if (replication === undefined) return [];
  return [
    ...Object.values(companionTableIds(replication.own)),
    ...replication.members.map(({ id }) => id),
  ];
}

export const withReplication = (table: Replica, changed: Partial<Replication>): Replica => ({
  ...table,
  replication: { ...table.replication, ...changed },
});

/**
 * Merges two views of a member, preferring the higher state version. Only the member itself changes
 * its state, except that any member can declare it `gone` (removed), which is permanent.
 */
function mergeMember(known: Member, received: Member | undefined): Member {
  if (received === undefined || known.state === 'gone') return known;
  return received.state === 'gone' || received.stateVersion > known.stateVersion ? received : known;
}

/** A fingerprint of the membership state that writes depend on. */
const writeMembershipKey = (table: Replica): string =>
  [localMember(table).state, ...remoteMembers(table).map(({ id }) => id)].join();

/**
 * Merges a received member list, and schedules a full copy for each new member. Returns the same
 * object if nothing changed.
 */
export function mergeMembers(table: Replica, received: readonly Member[]): Replica {
  const { members: known, filling: copyProgress } = table.replication;
  const added = received.filter(({ id }) => !known.some((each) => each.id === id));
  const merged = known.map((member) =>
    mergeMember(
      member,
      received.find(({ id }) => id === member.id),
    ),
  );
  if (added.length === 0 && merged.every((member, i) => member === known[i])) return table;
  const after = withReplication(table, {
    members: [...merged, ...added],
    filling: { ...copyProgress, ...Object.fromEntries(added.map(({ id }) => [id, ''])) },
  });
  // A replica that is removed during its initial copy has only some of the items, so it is deleted.
  if (localMember(table).state === 'filling' && localMember(after).state === 'gone')
    return { ...after, status: 'DELETING' };
  if (writeMembershipKey(after) === writeMembershipKey(table)) return after;
  const version = (table.version ?? 0) + 1;
  return { ...withReplication(after, { since: version }), version };
}

/**
 * Changes this replica's own state. `heir` is the member to which a leaving replica hands its data.
 */
export function withMemberState(table: Replica, state: Member['state'], heir?: string): Replica {
  const { heir: _, ...self } = localMember(table);
  return mergeMembers(table, [
    { ...self, state, stateVersion: self.stateVersion + 1, ...(heir && { heir }) },
  ]);
}

/**
 * Whether all groups reject writes that were prepared for an earlier membership. `since` is the
 * table version of the last membership change, and `fenced` the latest version that all groups
 * enforce.
 */
export const isFenced = ({ replication }: Replica): boolean =>
  replication.fenced >= replication.since;
