/**
 * What the record of a table has of the global table that it is a replica of. Each region keeps its own, and
 * they tell one another: see greeting.ts. What must hold: records that have heard the same are the same; a
 * change of who is written for comes with a new version of the table.
 */
import type { Replicating } from '../../item/indexes.ts';
import { idsBeside } from '../../services/global/copies.ts';
import type { Member, Replication, Table } from './table.ts';

/** A witness is a table that no client can name, and that stands before all that are listed. */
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

/** The members in other regions, as long as both they and this one are members. */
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

/** Clients are not served by a replica that is not whole yet, or that hands over what it has. */
export function passingStatus(table: Table): 'CREATING' | 'DELETING' | undefined {
  const state = hasRecord(table) ? selfOf(table).state : undefined;
  if (state === 'filling') return 'CREATING';
  return state === 'leaving' ? 'DELETING' : undefined;
}

/** One that is left alone stamps its writes until it is fenced: what is on its way would win over them. */
export function replicatingOf(table: Table): Replicating | undefined {
  if (!hasRecord(table) || (othersOf(table).length === 0 && isFenced(table))) return undefined;
  const { id, region } = selfOf(table);
  const others = othersOf(table).map((other) => other.id);
  return { region, own: id, others, ...(isStrong(table) && { isStrong: true }) };
}

/** Of all that stands beside the items, in the groups of their table. */
export function replicationIds({ replication }: Table): readonly string[] {
  if (replication === undefined) return [];
  return [...Object.values(idsBeside(replication.own)), ...replication.members.map(({ id }) => id)];
}

export const withReplication = (table: Replica, changed: Partial<Replication>): Replica => ({
  ...table,
  replication: { ...table.replication, ...changed },
});

/** Each member alone says how it is, but anybody that it is gone; and that is for good. */
function newer(known: Member, told: Member | undefined): Member {
  if (told === undefined || known.state === 'gone') return known;
  return told.state === 'gone' || told.nth > known.nth ? told : known;
}

/** What writes have to know. */
const writtenFor = (table: Replica): string =>
  [selfOf(table).state, ...othersOf(table).map(({ id }) => id)].join();

/** The same table where nothing is new. Whoever is new is to be sent every item. */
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
  // What it has is only a part of the items.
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

/** Its groups take no write any more that was made for other members. */
export const isFenced = ({ replication }: Replica): boolean =>
  replication.fenced >= replication.since;
