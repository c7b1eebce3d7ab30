/**
 * Unit tests of src/protocol/placement.ts, which creates and deletes a table's replication groups,
 * one describe per action. A group has a `number`, and its range of key hashes starts at `from`.
 * The spec's `Bear` starts a replica on a disk, and `Strike` removes the table's record.
 *
 * The phases are stored strings: `making` means being created, `ending` being deleted, and `ended`
 * deleted. A disk's `known` lists the groups that it has ever started or dropped, and `held` those
 * of which it has a replica now.
 */
import { describe, expect, it } from 'vitest';
import * as placement from '../../../src/protocol/placement.ts';
import type { Disk, State } from '../../../src/protocol/placement.ts';

const members = ['a', 'b', 'c'];
const emptyTable = placement.init(['', 'M']);
const firstReserved = placement.reserve(emptyTable, { from: '', number: 7, members })!;
const bothReserved = placement.reserve(firstReserved, { from: 'M', number: 8, members })!;
const confirmGroup = (state: State, number: number): State =>
  placement.confirm(state, { number, startedMembers: ['a', 'c'] })!;
const activeTable = confirmGroup(confirmGroup(bothReserved, 7), 8);
const disk: Disk = { id: 'a', known: new Set(), held: new Set() };

describe('Reserve', () => {
  it('assigns at most one group to a hash range', () => {
    expect(firstReserved.groups).toEqual([{ from: '', number: 7, members, phase: 'making' }]);
    expect(placement.reserve(firstReserved, { from: '', number: 9, members })).toBeUndefined();
    expect(placement.invariants.OneGroupInv(bothReserved)).toBe(true);
  });

  it('is disabled for a number that the table has used, and once the table is active', () => {
    expect(placement.reserve(firstReserved, { from: 'M', number: 7, members })).toBeUndefined();
    expect(placement.reserve(activeTable, { from: '', number: 9, members })).toBeUndefined();
  });
});

describe('GiveUp', () => {
  it('starts deleting the group, and lets its range be reserved under another number', () => {
    const abandoned = placement.giveUp(firstReserved, { number: 7 })!;
    const reservedAgain = placement.reserve(abandoned, {
      from: '',
      number: 9,
      members: ['a', 'b', 'd'],
    })!;
    expect(reservedAgain.groups.map(({ phase }) => phase)).toEqual(['ending', 'making']);
    expect(placement.giveUp(activeTable, { number: 7 })).toBeUndefined();
  });
});

describe('Confirm', () => {
  it('requires a majority of members, and activates the table once all groups are confirmed', () => {
    expect(placement.confirm(bothReserved, { number: 7, startedMembers: ['a'] })).toBeUndefined();
    expect(confirmGroup(bothReserved, 7).table).toBe('making');
    expect(activeTable.table).toBe('active');
  });
});

describe('Bear', () => {
  it("creates a replica only once, and only on a member's disk", () => {
    const withReplica = placement.bear(disk, { number: 7, members })!;
    expect([...withReplica.held]).toEqual([7]);
    expect(placement.bear(withReplica, { number: 7, members })).toBeUndefined();
    expect(placement.bear(disk, { number: 7, members: ['b', 'c'] })).toBeUndefined();
  });
});

describe('Drop', () => {
  it('prevents a later replica with that number, whether or not the disk held one', () => {
    const dropped = placement.drop(disk, { number: 7 })!;
    expect(placement.bear(dropped, { number: 7, members })).toBeUndefined();
    expect(placement.drop(dropped, { number: 7 })).toBeUndefined();
    const withReplica = placement.bear(disk, { number: 7, members })!;
    expect([...placement.drop(withReplica, { number: 7 })!.held]).toEqual([]);
  });
});

describe('DeleteTable', () => {
  it('starts deleting all groups, including those that are being created', () => {
    const deleted = placement.deleteTable(confirmGroup(bothReserved, 7))!;
    expect(deleted.groups.map(({ phase }) => phase)).toEqual(['ending', 'ending']);
    expect(placement.deleteTable(deleted)).toBeUndefined();
  });
});

describe('End', () => {
  it('requires a majority of members to have dropped the group', () => {
    const deleted = placement.deleteTable(activeTable)!;
    expect(placement.end(deleted, { number: 7, goneMembers: ['b'] })).toBeUndefined();
    expect(placement.end(activeTable, { number: 7, goneMembers: members })).toBeUndefined();
    const ended = placement.end(deleted, { number: 7, goneMembers: ['b', 'c'] })!;
    expect(ended.groups[0]!.phase).toBe('ended');
  });
});

describe('Strike', () => {
  it("removes the table's record only after all its groups have been deleted", () => {
    const firstEnded = placement.end(placement.deleteTable(activeTable)!, {
      number: 7,
      goneMembers: members,
    })!;
    expect(placement.strike(firstEnded)).toBeUndefined();
    const allEnded = placement.end(firstEnded, { number: 8, goneMembers: members })!;
    expect(placement.strike(allEnded)?.table).toBe('deleted');
  });
});
