/**
 * Binds src/protocol/doubt.ts to specs/repair/Doubt.tla. A member is "in doubt" if a power failure
 * may have cost it durable state, so that its promises cannot be trusted. The world contains the
 * members of one group and the promises that they have sent. The view covers every variable of the
 * spec, and doubt/environment.ts explains them.
 */
import { defineBinding } from '../../conformance/binding/binding.ts';
import type { TlaValue } from '../../conformance/value/value.ts';
import * as doubt from '../../src/protocol/doubt.ts';
import type { Ballot } from '../../src/protocol/replication/ballot.ts';
import { chooseValue, ownerOf, promise, tear, withMember } from './doubt/environment.ts';
import type { Member, Promise, World } from './doubt/environment.ts';

type Constants = Readonly<Record<string, TlaValue>>;
type BallotArgs = { readonly r: string; readonly b: number };
/** An element of the spec's `told`: member `by` reported its promised ballot to member `of`. */
interface PromiseReport {
  readonly of: string;
  readonly by: string;
  readonly promised: number;
}
type NumberByMember = Readonly<Record<string, number>>;

const sortedNames = (set: TlaValue | undefined): string[] =>
  [...(set as ReadonlySet<string>)].sort();
const listOf = <T>(set: TlaValue | undefined): T[] => [...(set as unknown as ReadonlySet<T>)];

/** The spec represents a ballot as a plain number. */
const ballotOf = (round: number): Ballot => ({ epoch: 1, round, replica: '' });

const boundsOf = (constants: Constants): World['bounds'] => ({
  odd: constants.Odd as string,
  even: constants.Even as string,
  torn: sortedNames(constants.Torn),
  frail: sortedNames(constants.Frail),
  mortal: sortedNames(constants.Mortal),
  holeMax: constants.HoleMax as number,
});

const remainingMembers = ({ members, lost }: World): string[] =>
  Object.keys(members).filter((r) => !lost.includes(r));

function campaign(world: World, { r, b }: BallotArgs): World | undefined {
  const { own } = world.members[r]!;
  if (r !== ownerOf(world, b) || world.asking.includes(b)) return undefined;
  const peers = remainingMembers(world).filter((other) => other !== r);
  const step = doubt.stand(own, { ballot: ballotOf(b), requiredPeers: peers });
  const afterPromise = step && promise(world, r, b, step.state);
  return afterPromise && { ...afterPromise, asking: [...world.asking, b] };
}

function answer(world: World, { r, b }: BallotArgs): World | undefined {
  const candidate = ownerOf(world, b);
  const isAsked = world.promises.some(({ ballot, from }) => ballot === b && from === candidate);
  if (r === candidate || !isAsked) return undefined;
  const step = doubt.answer(world.members[r]!.own, { ballot: ballotOf(b), by: candidate });
  return step && promise(world, r, b, step.state);
}

function lead(world: World, b: number, voters: readonly string[]): World | undefined {
  const owner = world.members[ownerOf(world, b)]!;
  const promises = world.promises.filter(
    ({ ballot, from }) => ballot === b && voters.includes(from),
  );
  // A candidate always counts its own promise.
  const hasAllPromises = promises.length === voters.length && voters.includes(ownerOf(world, b));
  if (!world.asking.includes(b) || owner.promised !== b || !hasAllPromises) return undefined;
  const members = Object.keys(world.members);
  if (doubt.lead(owner.own, { members, lost: world.lost, heard: promises }) === undefined)
    return undefined;
  const value = world.value.map((entry, i) =>
    i === b - 1 ? chooseValue(world, promises, b) : entry,
  );
  return { ...world, value, asking: world.asking.filter((ballot) => ballot !== b) };
}

/** The leader asks a member in doubt to join only after all remaining members have promised. */
function join(world: World, { r, b }: BallotArgs): World | undefined {
  const { own, promised, accepted } = world.members[r]!;
  if (world.value[b - 1] === 0 || promised !== b || accepted >= b) return undefined;
  if (world.lost.includes(r)) return undefined;
  const hasPromised = (member: string): boolean =>
    world.promises.some(({ ballot, from }) => ballot === b && from === member);
  const isAsked = !own.doubt || remainingMembers(world).every(hasPromised);
  const step = isAsked ? doubt.join(own, { ballot: ballotOf(b) }) : undefined;
  if (step === undefined) return undefined;
  const joined = world.joined.map((set, i) => (i === b - 1 ? [...set, r] : set));
  return { ...withMember(world, r, { own: step.state, promised, accepted: b }), joined };
}

function reportPromise(world: World, q: string, r: string): World | undefined {
  const member = world.members[r]!;
  const promised = ballotOf(world.members[q]!.promised);
  if (q === r || world.lost.includes(q) || world.lost.includes(r)) return undefined;
  const step = doubt.tell(member.own, { by: q, promised });
  return step && withMember(world, r, { ...member, own: step.state });
}

function declareLost(world: World, r: string): World | undefined {
  if (!world.bounds.mortal.includes(r) || world.lost.includes(r)) return undefined;
  const lost = [...world.lost, r];
  if (!doubt.mayGiveUp(Object.keys(world.members), lost)) return undefined;
  return { ...world, lost, asking: world.asking.filter((b) => ownerOf(world, b) !== r) };
}

export const doubtBinding = defineBinding<World>({
  name: 'doubt',
  spec: 'specs/repair/Doubt.tla',
  init: (constants) => {
    const member: Member = { own: doubt.init(false), promised: 0, accepted: 0 };
    const ballots = Array.from({ length: constants.BallotMax as number });
    return {
      members: Object.fromEntries(sortedNames(constants.Replicas).map((r) => [r, member])),
      ...{ asking: [], promises: [], lost: [], holes: 0, bounds: boundsOf(constants) },
      ...{ value: ballots.map(() => 0), joined: ballots.map(() => []) },
    };
  },
  decode: (values, constants) => {
    const inDoubt = sortedNames(values.doubt);
    const told = listOf<PromiseReport>(values.told);
    const joining = values.joining as unknown as Readonly<Record<string, ReadonlySet<number>>>;
    const memberOf = (r: string): Member => ({
      own: {
        doubt: inDoubt.includes(r),
        told: Object.fromEntries(
          told.flatMap(({ of, by, promised }) => (of === r ? [[by, ballotOf(promised)]] : [])),
        ),
        joining: [...joining[r]!].sort().map(ballotOf),
      },
      promised: (values.promised as NumberByMember)[r]!,
      accepted: (values.accepted as NumberByMember)[r]!,
    });
    return {
      members: Object.fromEntries(sortedNames(constants.Replicas).map((r) => [r, memberOf(r)])),
      asking: listOf<number>(values.asking),
      promises: listOf<Promise>(values.promises),
      value: values.value as unknown as readonly number[],
      joined: (values.joined as unknown as readonly ReadonlySet<string>[]).map((set) => [...set]),
      lost: sortedNames(values.lost),
      holes: values.holes as number,
      bounds: boundsOf(constants),
    };
  },
  view: ({ members, asking, promises, value, joined, lost, holes }) => {
    const entries = Object.entries(members);
    const mapMembers = <T>(pick: (member: Member) => T): Record<string, T> =>
      Object.fromEntries(entries.map(([r, member]) => [r, pick(member)]));
    const told = entries.flatMap(([r, { own }]) =>
      Object.entries(own.told).map(([by, { round }]) => ({ of: r, by, promised: round })),
    );
    return {
      doubt: new Set(entries.flatMap(([r, { own }]) => (own.doubt ? r : []))),
      promised: mapMembers(({ promised }) => promised),
      accepted: mapMembers(({ accepted }) => accepted),
      told: new Set(told),
      joining: mapMembers(({ own }) => new Set(own.joining.map(({ round }) => round))),
      asking: new Set(asking),
      promises: new Set(promises.map((entry) => ({ ...entry }))),
      value: [...value],
      joined: joined.map((voters) => new Set(voters)),
      lost: new Set(lost),
      holes,
    };
  },
  actions: {
    Stand: campaign,
    Answer: answer,
    Lead: (world, { b, some: voters }: { readonly b: number; readonly some: TlaValue }) =>
      lead(world, b, sortedNames(voters)),
    Join: join,
    Tell: (world, { q, r }: { readonly q: string; readonly r: string }) =>
      reportPromise(world, q, r),
    Tear: (world, { r }: { readonly r: string }) => tear(world, r),
    GiveUp: (world, { r }: { readonly r: string }) => declareLost(world, r),
  },
});
