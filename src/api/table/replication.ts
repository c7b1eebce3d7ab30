/**
 * The global table membership that is stored in each replica's metadata. Every region has its own
 * copy, and the regions exchange them: see src/api/global/greeting.ts.
 *
 * Invariants:
 * - Copies that have merged the same updates are equal.
 * - A change to the set of members that receive writes increments the table version.
 */
import type { Replicating } from '../../item/indexes.ts';
import { idsBeside } from '../../services/global/copies.ts';
import type { Member, Replication, Table } from './table.ts';

/**
 * A witness is stored as a table whose name clients cannot use, and which sorts before all names
 * that ListTables returns.
 */
const witnessMark = '!';
export const afterWitnesses = '#';

export const nameAt = ({ isWitness }: Pick<Member, 'isWitness'>, name: string): string =>
  isWitness === true ? witnessMark + name : name;
export const isOfWitness = (name: string): boolean => name.startsWith(witnessMark);
export const globalName = ({ name }: Table): string =>
  isOfWitness(name) ? name.slice(witnessMark.length) : name;

export type Replica = Table & { readonly replication: Replication };

export const hasRecord = (table: Table | undefined): table is Replica =>
  table?.replication !== undefined;

export const selfOf = ({ replication: { members, own } }: Replica): Member =>
  members.find(({ id }) => id === own)!;

/** The current members in other regions. Empty if this replica is no longer a member. */
export function othersOf(table: Table): readonly Member[] {
  if (!hasRecord(table) || selfOf(table).state === 'gone') return [];
  const { members, own } = table.replication;
  return members.filter(({ id, state }) => id !== own && state !== 'gone');
}

export const isGlobal = (table: Table | undefined): table is Replica =>
  hasRecord(table) && othersOf(table).length > 0;

type Strong = Replica & { readonly replication: { readonly kind: 'strong' } };

export const isStrong = (table: Table): table is Strong =>
  table.replication?.kind === 'strong' && isGlobal(table);

/**
 * The status of a replica that cannot serve clients, because it is still being filled or is handing
 * over its data.
 */
export function passingStatus(table: Table): 'CREATING' | 'DELETING' | undefined {
  const state = hasRecord(table) ? selfOf(table).state : undefined;
  if (state === 'filling') return 'CREATING';
  return state === 'leaving' ? 'DELETING' : undefined;
}

/**
 * The last remaining replica keeps timestamping its writes until it is fenced. Otherwise replicated
 * writes that are still in flight would overwrite them.
 */
export function replicatingOf(table: Table): Replicating | undefined {
  if (!hasRecord(table) || (othersOf(table).length === 0 && isFenced(table))) return undefined;
  const { id, region } = selfOf(table);
  const others = othersOf(table).map((other) => other.id);
  return { region, own: id, others, ...(isStrong(table) && { isStrong: true }) };
}

/**
 * The pseudo-table IDs of the replication data that is stored with the items, in the table's
 * groups.
 */
export function replicationIds({ replication }: Table): readonly string[] {
  if (replication === undefined) return [];
  return [...Object.values(idsBeside(replication.own)), ...replication.members.map(({ id }) => id)];
}

export const withReplication = (table: Replica, changed: Partial<Replication>): Replica => ({
  ...table,
  replication: { ...table.replication, ...changed },
});

/**
 * Merges two views of a member. Only the member itself changes its state, except that any member
 * can declare it `gone`, which is permanent.
 */
function newer(known: Member, told: Member | undefined): Member {
  if (told === undefined || known.state === 'gone') return known;
  return told.state === 'gone' || told.nth > known.nth ? told : known;
}

/** A fingerprint of the membership state that writes depend on. */
const writtenFor = (table: Replica): string =>
  [selfOf(table).state, ...othersOf(table).map(({ id }) => id)].join();

/**
 * Merges a received member list, and schedules a full copy for each new member. Returns the same
 * object if nothing changed.
 */
export function withMembers(table: Replica, told: readonly Member[]): Replica {
  const { members: known, filling } = table.replication;
  const added = told.filter(({ id }) => !known.some((each) => each.id === id));
  const kept = known.map((member) =>
    newer(
      member,
      told.find(({ id }) => id === member.id),
    ),
  );
  if (added.length === 0 && kept.every((member, i) => member === known[i])) return table;
  const after = withReplication(table, {
    members: [...kept, ...added],
    filling: { ...filling, ...Object.fromEntries(added.map(({ id }) => [id, ''])) },
  });
  // A replica that is removed while filling has only some of the items, so it is deleted.
  if (selfOf(table).state === 'filling' && selfOf(after).state === 'gone')
    return { ...after, status: 'DELETING' };
  if (writtenFor(after) === writtenFor(table)) return after;
  const version = (table.version ?? 0) + 1;
  return { ...withReplication(after, { since: version }), version };
}

export function withState(table: Replica, state: Member['state'], heir?: string): Replica {
  const { heir: _, ...self } = selfOf(table);
  return withMembers(table, [{ ...self, state, nth: self.nth + 1, ...(heir && { heir }) }]);
}

/** Whether all groups reject writes that were prepared for an earlier membership. */
export const isFenced = ({ replication }: Replica): boolean =>
  replication.fenced >= replication.since;
