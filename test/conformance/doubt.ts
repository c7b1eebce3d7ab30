/**
 * Binds src/protocol/doubt.ts to specs/repair/Doubt.tla. The world contains the members of one
 * group and the promises that they have sent. The view covers every variable of the spec.
 */
import { defineBinding } from '../../conformance/binding/binding.ts';
import type { TlaValue } from '../../conformance/value/value.ts';
import * as doubt from '../../src/protocol/doubt.ts';
import type { Ballot } from '../../src/protocol/replication/ballot.ts';
import { bestOf, ownerOf, promise, tear, withMember } from './doubt/environment.ts';
import type { Member, Promise, World } from './doubt/environment.ts';

type Constants = Readonly<Record<string, TlaValue>>;
type OfBallot = { readonly r: string; readonly b: number };
/** An element of the spec's `told`: member `by` reported its promised ballot to member `of`. */
interface Told {
  readonly of: string;
  readonly by: string;
  readonly promised: number;
}
type Numbers = Readonly<Record<string, number>>;

const sorted = (all: TlaValue | undefined): string[] => [...(all as ReadonlySet<string>)].sort();
const listOf = <T>(all: TlaValue | undefined): T[] => [...(all as unknown as ReadonlySet<T>)];

/** The spec represents a ballot as a plain number. */
const ballotOf = (round: number): Ballot => ({ epoch: 1, round, replica: '' });

const boundsOf = (constants: Constants): World['bounds'] => ({
  odd: constants.Odd as string,
  even: constants.Even as string,
  torn: sorted(constants.Torn),
  frail: sorted(constants.Frail),
  mortal: sorted(constants.Mortal),
  holeMax: constants.HoleMax as number,
});

const leftOf = ({ members, lost }: World): string[] =>
  Object.keys(members).filter((r) => !lost.includes(r));

function stand(world: World, { r, b }: OfBallot): World | undefined {
  const { own } = world.members[r]!;
  if (r !== ownerOf(world, b) || world.asking.includes(b)) return undefined;
  const fellows = leftOf(world).filter((other) => other !== r);
  const step = doubt.stand(own, { ballot: ballotOf(b), fellows });
  const stood = step && promise(world, r, b, step.state);
  return stood && { ...stood, asking: [...world.asking, b] };
}

function answer(world: World, { r, b }: OfBallot): World | undefined {
  const by = ownerOf(world, b);
  const isAsked = world.promises.some(({ ballot, from }) => ballot === b && from === by);
  if (r === by || !isAsked) return undefined;
  const step = doubt.answer(world.members[r]!.own, { ballot: ballotOf(b), by });
  return step && promise(world, r, b, step.state);
}

function lead(world: World, b: number, some: readonly string[]): World | undefined {
  const owner = world.members[ownerOf(world, b)]!;
  const heard = world.promises.filter(({ ballot, from }) => ballot === b && some.includes(from));
  // A candidate always counts its own promise.
  const hears = heard.length === some.length && some.includes(ownerOf(world, b));
  if (!world.asking.includes(b) || owner.promised !== b || !hears) return undefined;
  const members = Object.keys(world.members);
  if (doubt.lead(owner.own, { members, lost: world.lost, heard }) === undefined) return undefined;
  const value = world.value.map((one, i) => (i === b - 1 ? bestOf(world, heard, b) : one));
  return { ...world, value, asking: world.asking.filter((ballot) => ballot !== b) };
}

/** The leader asks a member in doubt to join only after all remaining members have promised. */
function join(world: World, { r, b }: OfBallot): World | undefined {
  const { own, promised, accepted } = world.members[r]!;
  if (world.value[b - 1] === 0 || promised !== b || accepted >= b) return undefined;
  if (world.lost.includes(r)) return undefined;
  const hasPromised = (member: string): boolean =>
    world.promises.some(({ ballot, from }) => ballot === b && from === member);
  const isAsked = !own.doubt || leftOf(world).every(hasPromised);
  const step = isAsked ? doubt.join(own, { ballot: ballotOf(b) }) : undefined;
  if (step === undefined) return undefined;
  const joined = world.joined.map((all, i) => (i === b - 1 ? [...all, r] : all));
  return { ...withMember(world, r, { own: step.state, promised, accepted: b }), joined };
}

function tell(world: World, q: string, r: string): World | undefined {
  const member = world.members[r]!;
  const promised = ballotOf(world.members[q]!.promised);
  if (q === r || world.lost.includes(q) || world.lost.includes(r)) return undefined;
  const step = doubt.tell(member.own, { by: q, promised });
  return step && withMember(world, r, { ...member, own: step.state });
}

function giveUp(world: World, r: string): World | undefined {
  if (!world.bounds.mortal.includes(r) || world.lost.includes(r)) return undefined;
  const lost = [...world.lost, r];
  if (!doubt.mayGiveUp(Object.keys(world.members), lost)) return undefined;
  return { ...world, lost, asking: world.asking.filter((b) => ownerOf(world, b) !== r) };
}

export const doubts = defineBinding<World>({
  name: 'doubt',
  spec: 'specs/repair/Doubt.tla',
  init: (constants) => {
    const member: Member = { own: doubt.init(false), promised: 0, accepted: 0 };
    const ballots = Array.from({ length: constants.BallotMax as number });
    return {
      members: Object.fromEntries(sorted(constants.Replicas).map((r) => [r, member])),
      ...{ asking: [], promises: [], lost: [], holes: 0, bounds: boundsOf(constants) },
      ...{ value: ballots.map(() => 0), joined: ballots.map(() => []) },
    };
  },
  decode: (values, constants) => {
    const inDoubt = sorted(values.doubt);
    const told = listOf<Told>(values.told);
    const joining = values.joining as unknown as Readonly<Record<string, ReadonlySet<number>>>;
    const memberOf = (r: string): Member => ({
      own: {
        doubt: inDoubt.includes(r),
        told: Object.fromEntries(
          told.flatMap(({ of, by, promised }) => (of === r ? [[by, ballotOf(promised)]] : [])),
        ),
        joining: [...joining[r]!].sort().map(ballotOf),
      },
      promised: (values.promised as Numbers)[r]!,
      accepted: (values.accepted as Numbers)[r]!,
    });
    return {
      members: Object.fromEntries(sorted(constants.Replicas).map((r) => [r, memberOf(r)])),
      asking: listOf<number>(values.asking),
      promises: listOf<Promise>(values.promises),
      value: values.value as unknown as readonly number[],
      joined: (values.joined as unknown as readonly ReadonlySet<string>[]).map((all) => [...all]),
      lost: sorted(values.lost),
      holes: values.holes as number,
      bounds: boundsOf(constants),
    };
  },
  view: ({ members, asking, promises, value, joined, lost, holes }) => {
    const all = Object.entries(members);
    const of = <T>(pick: (member: Member) => T): Record<string, T> =>
      Object.fromEntries(all.map(([r, member]) => [r, pick(member)]));
    const told = all.flatMap(([r, { own }]) =>
      Object.entries(own.told).map(([by, { round }]) => ({ of: r, by, promised: round })),
    );
    return {
      doubt: new Set(all.flatMap(([r, { own }]) => (own.doubt ? r : []))),
      promised: of(({ promised }) => promised),
      accepted: of(({ accepted }) => accepted),
      told: new Set(told),
      joining: of(({ own }) => new Set(own.joining.map(({ round }) => round))),
      asking: new Set(asking),
      promises: new Set(promises.map((one) => ({ ...one }))),
      value: [...value],
      joined: joined.map((some) => new Set(some)),
      lost: new Set(lost),
      holes,
    };
  },
  actions: {
    Stand: stand,
    Answer: answer,
    Lead: (world, { b, some }: { readonly b: number; readonly some: TlaValue }) =>
      lead(world, b, sorted(some)),
    Join: join,
    Tell: (world, { q, r }: { readonly q: string; readonly r: string }) => tell(world, q, r),
    Tear: (world, { r }: { readonly r: string }) => tear(world, r),
    GiveUp: (world, { r }: { readonly r: string }) => giveUp(world, r),
  },
});
