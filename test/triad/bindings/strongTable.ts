/**
 * Checks src/protocol/strongTable.ts against specs/global/StrongTable.tla. One item of a strongly
 * consistent global table is replicated by Paxos, with three regions as the acceptors. A "vote" is
 * a proposed version of the item, together with its ballot.
 *
 * In the actions, `r` is a region and `b` a ballot. Each returns the next state, or undefined if it
 * is disabled.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import {
  accept,
  highestVote,
  init,
  learn,
  promise,
  propose,
} from '../../../src/protocol/strongTable.ts';
import type { State, Vote } from '../../../src/protocol/strongTable.ts';
import { contentKey } from './contentKey.ts';
import { addToSet } from './globalTable/environment.ts';

interface Reply {
  readonly from: number;
  readonly ballot: number;
}

interface World {
  /** The state of each region. Index 0 is region 1. */
  readonly regions: readonly State<number>[];
  readonly promises: readonly (Reply & { readonly vote: Vote<number> })[];
  readonly proposals: readonly Vote<number>[];
  readonly accepts: readonly Reply[];
}

type BallotArgs = { readonly r: number; readonly b: number };

const quorumSize = 2;
const proposalOf = ({ proposals }: World, b: number): Vote<number> | undefined =>
  proposals.find(({ ballot }) => ballot === b);

function promiseAction(world: World, { r, b }: BallotArgs): World | undefined {
  const state = promise(world.regions[r - 1]!, b);
  if (state === undefined || proposalOf(world, b) !== undefined) return undefined;
  const promises = addToSet(world.promises, { from: r, ballot: b, vote: state.vote });
  return { ...world, regions: world.regions.with(r - 1, state), promises };
}

/**
 * Returns one result for each quorum of promises that the proposer may use. The value that it wants
 * to write is its ballot number.
 */
function proposeAction(world: World, { b }: Pick<BallotArgs, 'b'>): readonly World[] {
  const votes = world.promises.flatMap(({ ballot, vote }) => (ballot === b ? vote : []));
  const promises = world.promises.filter(({ ballot }) => ballot !== b);
  const quorums = votes.flatMap((first, i) => votes.slice(i + 1).map((second) => [first, second]));
  return quorums.map((quorumVotes) => ({
    ...world,
    promises,
    proposals: addToSet(world.proposals, propose(highestVote(quorumVotes), b, b)),
  }));
}

function acceptAction(world: World, { r, b }: BallotArgs): World | undefined {
  const proposal = proposalOf(world, b);
  const state = proposal && accept(world.regions[r - 1]!, proposal);
  const accepts = addToSet(world.accepts, { from: r, ballot: b });
  return state && { ...world, regions: world.regions.with(r - 1, state), accepts };
}

function learnAction(world: World, { r, b }: BallotArgs): World | undefined {
  if (world.accepts.filter(({ ballot }) => ballot === b).length < quorumSize) return undefined;
  const state = learn(world.regions[r - 1]!, proposalOf(world, b)!);
  return state && { ...world, regions: world.regions.with(r - 1, state) };
}

export const strongTableBinding = defineBinding<World>({
  name: 'strongTable',
  spec: 'specs/global/StrongTable.tla',
  key: contentKey,
  init: ({ Regions }) => ({
    regions: [...(Regions as ReadonlySet<number>)].map(() => init(0)),
    promises: [],
    proposals: [],
    accepts: [],
  }),
  view: ({ regions, promises, proposals, accepts }) => ({
    promised: regions.map((region) => region.promised),
    vote: regions.map((region) => region.vote),
    promises: new Set(promises),
    proposals: new Set(proposals),
    accepts: new Set(accepts),
  }),
  actions: {
    Promise: promiseAction,
    Propose: proposeAction,
    Accept: acceptAction,
    Learn: learnAction,
  },
});
