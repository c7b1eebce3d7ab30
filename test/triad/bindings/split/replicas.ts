/**
 * Builds real replica states for the steps that a majority takes atomically in specs/split, so that
 * production code decides whether each step is enabled. A split creates a child group. A member
 * "forks" the child when it applies the split and creates its own replica of the child.
 */
import { begin } from '../../../../src/protocol/birth.ts';
import type { ForkedState } from '../../../../src/protocol/birth.ts';
import * as epoch from '../../../../src/protocol/paxos/membership/epoch.ts';
import { withinEpoch } from '../../../../src/protocol/paxos/membership/operators.ts';
import { init } from '../../../../src/protocol/paxos/membership/state.ts';
import type { Message, State, Step } from '../../../../src/protocol/paxos/membership/state.ts';
import { persisted } from '../../../../src/protocol/paxos/replication/append.ts';
import { noBallot } from '../../../../src/protocol/paxos/replication/ballot.ts';
import type { KnownCalls } from '../../../../src/protocol/paxos/replication/calls.ts';
import { CommandLog } from '../../../../src/protocol/paxos/replication/commandLog.ts';
import { initialState, ItemsLost } from '../../../../src/services/replica/replicaOptions.ts';
import { contentKey } from '../contentKey.ts';

/** Time does not advance, so a lease is either valid or absent. */
export const nowMs = 0;
const untilMs = 1;
const leaseTimes = { leaseMs: 0, driftMs: 0 };

/** An empty deduplication table. */
export const noKnownCalls: KnownCalls = { slotOf: () => undefined, forgotten: 0 };

export interface LeaderOptions {
  readonly id: string;
  readonly members: readonly string[];
  readonly log: CommandLog;
  /** The commit slot. A leader applies entries in the same step that commits them. */
  readonly commit: number;
  /** The number of slots that the leader recovered in its election. */
  readonly barrier: number;
  /** The number of slots that every follower holds. */
  readonly followerLogLength: number;
  /** Whether the previous leader's lease may still be valid. */
  readonly waits: boolean;
}

/** Returns the state of a leader that holds its lease. */
export function buildLeader({
  id,
  members,
  log,
  commit,
  barrier,
  followerLogLength,
  waits,
}: LeaderOptions): State {
  const ballot = { epoch: 1, round: 1, replica: id };
  const forAllMembers = (value: number): Record<string, number> =>
    Object.fromEntries(members.map((member) => [member, value]));
  const state = init({ id, ...leaseTimes }, { epoch: 1, members, storage: members });
  return Object.assign(state, {
    phase: 'leader',
    ballot,
    promised: ballot,
    logBallot: ballot,
    log,
    commit,
    barrier,
    acked: forAllMembers(followerLogLength),
    held: forAllMembers(untilMs),
    waits: waits ? [{ ballot: noBallot, untilMs }] : [],
  } satisfies Partial<State>);
}

/**
 * Starts a member of a child from the state that it persisted at the fork, with its items applied
 * up to slot `applied`. `isNew` is true if this process made the fork, and false after a restart.
 */
export function startMember(forkedState: ForkedState, applied: number, isNew: boolean): State {
  const image = { ...forkedState, log: CommandLog.of([], forkedState.base), tokens: [] };
  const items = { applied, apply: () => undefined, copy: () => undefined };
  const identity = { id: forkedState.replica, ...leaseTimes };
  const first = forkedState.configuration;
  return initialState({
    identity,
    first,
    image,
    isNew,
    items,
    willStoreItems: true,
    nowMs: () => nowMs,
  }).start;
}

export interface ChildGroup {
  readonly members: readonly string[];
  /** The members that have the child's items. */
  readonly forked: readonly string[];
  /** The slot of the split. */
  readonly slot: number;
}

/**
 * Starts the members that are able to run. It assumes the worst case for a member that has not
 * forked: its log already contains the child, because a crash rolled back only its items.
 */
function startMembers({ members, forked, slot }: ChildGroup): Map<string, State> {
  const states = new Map<string, State>();
  for (const id of members) {
    try {
      states.set(id, startMember(begin(id, members, slot), forked.includes(id) ? slot : 0, false));
    } catch (error) {
      if (!(error instanceof ItemsLost)) throw error;
    }
  }
  return states;
}

function receive(state: State, message: Message): Step | undefined {
  if (message.type === 'prepare') return epoch.promise(state, { message, nowMs });
  if (message.type === 'promise') return epoch.receivePromise(state, { message, nowMs });
  if (message.type === 'join') return epoch.join(state, { message });
  return message.type === 'accepted' ? epoch.receiveAccepted(state, { message }) : undefined;
}

/** Applies a step. Its writes are durable at once, and its messages reach every running member. */
function perform(states: Map<string, State>, step: Step | undefined): void {
  if (step === undefined) return;
  const { state, outputs } = step;
  const synced = withinEpoch(state, persisted(state, { writes: state.unsynced.length }));
  states.set(state.group.id, synced?.state ?? state);
  for (const output of [...outputs, ...(synced?.outputs ?? [])]) {
    if (output.kind !== 'send') continue;
    for (const to of output.to.filter((member) => states.has(member)))
      perform(states, receive(states.get(to)!, output.message));
  }
}

function campaign(childGroup: ChildGroup): State | undefined {
  const states = startMembers(childGroup);
  const [id] = states.keys();
  if (id === undefined) return undefined;
  const ballot = { epoch: 1, round: 2, replica: id };
  perform(states, epoch.startElection(states.get(id)!, { ballot }));
  perform(states, epoch.commit(states.get(id)!, { nowMs }));
  return states.get(id);
}

/** A cache, because thousands of states share a few distinct child groups. */
const campaignCache = new Map<string, State | undefined>();

/**
 * Returns the state of a child's first running member after it has campaigned, or undefined if no
 * member is running.
 */
export function cachedCampaign(childGroup: ChildGroup): State | undefined {
  const key = contentKey(childGroup);
  if (!campaignCache.has(key)) campaignCache.set(key, campaign(childGroup));
  return campaignCache.get(key);
}
