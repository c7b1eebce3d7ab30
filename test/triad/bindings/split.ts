/**
 * Checks src/protocol/split.ts against specs/split/Split.tla, in which a parent group hands part of
 * its key range to a child group while clients read and write. The code maintains the key range
 * that a group records in its log, and what routers learn from it.
 *
 * In the actions, `r` is a replica, `c` a child, `w` a write and `p` a key hash (a "place" in the
 * spec). split/environment.ts implements most actions, and documents the fields of `World`.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import type { TlaValue } from '../../../conformance/tla/value/value.ts';
import { init, learn, ownerOf, split } from '../../../src/protocol/split.ts';
import type { Child, Range } from '../../../src/protocol/split.ts';
import { contentKey } from './contentKey.ts';
import * as environment from './split/environment.ts';
import { emptyItems, rangeAtLeader } from './split/environment.ts';
import type { ChildState, Entry, Items, World } from './split/environment.ts';

type Constants = Readonly<Record<string, TlaValue>>;
type Members = readonly string[];
type ChildArgs = { readonly c: string };
type ReplicaArgs = { readonly r: string };
type WriteArgs = { readonly w: string };
type KeyHashArgs = { readonly p: number };

const parent = 'parent';
const sortedNames = (set: TlaValue | undefined): string[] =>
  [...(set as ReadonlySet<string>)].sort();

/**
 * The spec numbers key hashes ("places") from 1, whereas the code uses strings. The first is the
 * empty string, which sorts before all others.
 */
const keyHashOf = (keyHash: number): string => (keyHash === 1 ? '' : String(keyHash));
const numberOf = (keyHash: string): number => (keyHash === '' ? 1 : Number(keyHash));

/** The spec names the children with letters, whereas the code numbers them. The parent is 0. */
const groupOf = (name: string): number =>
  name === parent ? 0 : name.charCodeAt(0) - 'a'.charCodeAt(0) + 1;
const nameOf = (group: number): string =>
  group === 0 ? parent : String.fromCharCode('a'.charCodeAt(0) + group - 1);

/** Returns the initial state of a model. */
function initialWorld(constants: Constants): World {
  const keyHashes = Array.from({ length: constants.LastPlace as number }, (_, i) =>
    keyHashOf(i + 1),
  );
  const replicas = sortedNames(constants.Replicas);
  const children = sortedNames(constants.Children).map(groupOf);
  const initialRange = init({ table: 't', group: 0, from: '', until: null });
  const keyHashByWrite = constants.PlaceOf as Readonly<Record<string, number>>;
  const initialChild = { serves: false, slot: 0, tokens: [], items: emptyItems({ keyHashes }) };
  return {
    initialRange,
    keyHashes,
    leaders: constants.Leaders as readonly string[],
    keyHashOf: Object.fromEntries(
      Object.entries(keyHashByWrite).map(([w, p]) => [w, keyHashOf(p)]),
    ),
    reportingReplicas: sortedNames(constants.Telling),
    log: [],
    commit: 0,
    term: 1,
    isOldLeaseValid: false,
    oldLeaderCommit: 0,
    members: sortedNames(constants.First),
    applied: Object.fromEntries(replicas.map((replica) => [replica, 0])),
    forked: Object.fromEntries(children.map((child) => [child, []])),
    child: Object.fromEntries(children.map((child) => [child, initialChild])),
    routingTable: learn([], initialRange),
    observedItems: emptyItems({ keyHashes }),
  };
}

const ownerView = (
  { group, from, until, generation }: Omit<Child, 'members'>,
  lastKeyHash: number,
) => ({
  group: nameOf(group),
  from: numberOf(from),
  generation,
  until: until === null ? lastKeyHash + 1 : numberOf(until),
});

function rangeView(range: Range, lastKeyHash: number): TlaValue {
  const { child } = range;
  const members = new Set(child?.members);
  return {
    ...ownerView(range, lastKeyHash),
    child: child ? [{ ...ownerView(child, lastKeyHash), members }] : [],
  };
}

const itemsView = (world: World, items: Items): TlaValue =>
  world.keyHashes.map((keyHash) => items[keyHash]!.map((written) => ({ ...written })));

function childView(world: World, { items, tokens, ...state }: ChildState): TlaValue {
  return { ...state, tokens: new Set(tokens), items: itemsView(world, items) };
}

function logView({ log, keyHashes }: World): TlaValue {
  return log.map((entry: Entry): TlaValue => {
    if (entry.type === 'put') return { ...entry };
    return { type: 'split', range: rangeView(entry.range, keyHashes.length) };
  });
}

/** Converts a record by group number to one by the spec's name of the group. */
function byName<T>(byGroup: Readonly<Record<number, T>>, view: (value: T) => TlaValue): TlaValue {
  return Object.fromEntries(
    Object.entries(byGroup).map(([c, value]) => [nameOf(Number(c)), view(value)]),
  );
}

/**
 * The leader appends the split that creates child `c`. `requestedMembers` are the parent's members
 * at the time when the split was requested.
 */
function appendSplit(
  world: World,
  c: string,
  requestedMembers: Members,
  constants: Constants,
): World | undefined {
  const { log, members } = world;
  const at = keyHashOf((constants.SplitAt as Readonly<Record<string, number>>)[c]!);
  const generation = (constants.AskedFor as Readonly<Record<string, number>>)[c]!;
  const request = { generation, at, group: groupOf(c), members: requestedMembers };
  const halves = split(rangeAtLeader(world), request, { members, storage: members });
  return halves && { ...world, log: [...log, { type: 'split', range: halves.parent }] };
}

export const splitBinding = defineBinding<World>({
  name: 'split',
  spec: 'specs/split/Split.tla',
  key: contentKey,
  init: initialWorld,
  view: (world) => {
    const {
      commit,
      term,
      isOldLeaseValid,
      oldLeaderCommit,
      members,
      applied,
      forked,
      child,
      routingTable,
      observedItems,
    } = world;
    const owners = world.keyHashes.map((keyHash) => {
      const { group, generation } = ownerOf(routingTable, keyHash)!;
      return { group: nameOf(group), generation };
    });
    return {
      log: logView(world),
      commit,
      term,
      leased: isOldLeaseValid,
      limit: oldLeaderCommit,
      applied,
      members: new Set(members),
      forked: byName(forked, (replicas) => new Set(replicas)),
      child: byName(child, (state) => childView(world, state)),
      known: owners,
      shown: itemsView(world, observedItems),
    };
  },
  choices: { Split: ({ members }, _, constants) => [members, sortedNames(constants.First)] },
  actions: {
    Put: (world, { w }: WriteArgs) => environment.put(world, w),
    Split: (world, { c }: ChildArgs, requestedMembers, constants) =>
      appendSplit(world, c, requestedMembers as Members, constants),
    Commit: (world) => environment.commit(world),
    Apply: (world, { r }: ReplicaArgs) => environment.apply(world, r),
    Elect: (world, { n }: { readonly n: number }) => environment.elect(world, n),
    EndLease: (world) => environment.endLease(world),
    Read: (world, { r, p }: ReplicaArgs & KeyHashArgs) => environment.read(world, r, keyHashOf(p)),
    // One member of the parent is replaced.
    Swap: (world, args: { readonly old: string; readonly new: string }) =>
      environment.swap(world, args.old, args.new),
    // The child elects a leader. It can then serve writes (`PutThere`) and reads (`ReadThere`).
    Serve: (world, { c }: ChildArgs) => environment.serve(world, groupOf(c)),
    PutThere: (world, { c, w }: ChildArgs & WriteArgs) =>
      environment.putThere(world, groupOf(c), w),
    ReadThere: (world, { c, p }: ChildArgs & KeyHashArgs) =>
      environment.readThere(world, groupOf(c), keyHashOf(p)),
    // A replica reports its key range to the routers.
    Tell: (world, { r }: ReplicaArgs) => environment.tell(world, r),
  },
});
