/**
 * Tests how a candidate counts promises from replicas that are "in doubt", meaning that they may
 * have lost the tail of their logs. The candidate defers those promises until all members have
 * promised. It must then count all of them, starting with the best log.
 */
import { expect, it, vi } from 'vitest';
import { CommandLog, noop } from '../../../../src/protocol/paxos/replication/commandLog.ts';
import { receivePromise } from '../../../../src/protocol/paxos/replication/election.ts';
import { init } from '../../../../src/protocol/paxos/membership/state.ts';
import type { State } from '../../../../src/protocol/paxos/membership/state.ts';
import type { PromiseMessage } from '../../../../src/protocol/paxos/replication/state.ts';
import { DoubtTracker } from '../../../../src/services/node/hosting/doubtTracker.ts';
import type { GroupMessage } from '../../../../src/services/replica/messageCodec.ts';
import type { Replica } from '../../../../src/services/replica/replica.ts';

const ballotOf = (round: number, replica: string) => ({ epoch: 1, round, replica });
const ballot = ballotOf(5, 'c');
/** Added to a group's number to mark a promise as made by a replica in doubt. */
const doubtChannel = 2 ** 33;

/** A minimal replica that only counts votes. It is campaigning, and knows one slot to be chosen. */
function candidate(members: readonly string[]): {
  readonly replica: Replica;
  readonly state: () => State;
} {
  const configuration = { epoch: 1, members, storage: members };
  const log = CommandLog.of([noop, noop]);
  const campaign = { phase: 'candidate', ballot, promised: ballot, log, commit: 1 } as const;
  let state: State = { ...init({ id: 'c', leaseMs: 0, driftMs: 0 }, configuration), ...campaign };
  const replica = {
    group: 1,
    get state() {
      return state;
    },
    receive(message: PromiseMessage) {
      state = { ...state, ...receivePromise(state, { message, nowMs: 0 })?.state };
    },
  };
  return { replica: replica as unknown as Replica, state: () => state };
}

/** Builds a promise with two entries after `start`, from a log of the given round. */
const promise = (from: string, round: number, start: number): PromiseMessage => ({
  type: 'promise',
  ballot,
  from,
  logBallot: ballotOf(round, 'a'),
  start,
  entries: [noop, noop],
  grants: [],
});

it.each([
  ['wins with the best log of all members', 1, 'leader', 4],
  [
    'does not win if the best promise omits slots that it does not know to be chosen',
    2,
    'candidate',
    2,
  ],
] as const)('a candidate in doubt %s', (_, start, phase, length) => {
  const { replica, state } = candidate(['a', 'b', 'c']);
  const resolvedSpy = vi.fn();
  const doubtTracker = new DoubtTracker({
    replicas: new Map(),
    send: () => undefined,
    nodeOf: (_group, id) => id,
    onDoubtResolved: resolvedSpy,
  });
  doubtTracker.add(1, replica);
  doubtTracker.intercept(1, promise('b', 3, 0), 'b', 0);
  expect(state().phase).toBe('candidate');
  doubtTracker.intercept(1, promise('a', 4, start), 'a', 0);
  expect([state().phase, state().log.length]).toEqual([phase, length]);
  expect(resolvedSpy).toHaveBeenCalledTimes(phase === 'leader' ? 1 : 0);
});

it('a candidate that is not in doubt counts the deferred promises once the last member has promised', () => {
  const { replica, state } = candidate(['a', 'b', 'c', 'd', 'e']);
  const doubtTracker = new DoubtTracker({
    replicas: new Map([[1, replica]]),
    send: () => undefined,
    nodeOf: (_group, id) => id,
    onDoubtResolved: () => undefined,
  });
  for (const from of ['a', 'b', 'd'])
    doubtTracker.intercept(1 + doubtChannel, promise(from, 3, 0), from, 0);
  expect(state().phase).toBe('candidate');
  expect(doubtTracker.intercept(1, promise('e', 3, 0), 'e', 0)).toBe(true);
  expect(state().phase).toBe('leader');
});

it.each<[string, GroupMessage | undefined, string]>([
  ['is not waited for', undefined, 'leader'],
  ['is waited for again once it asks', { type: 'question', from: 'a', number: 0 }, 'candidate'],
  [
    'is waited for again once it leads',
    { type: 'commit', ballot: ballotOf(1, 'a'), slot: 0 },
    'candidate',
  ],
  [
    'is not waited for if its replacement copies the log',
    { type: 'copyRequest', epoch: 0, chosenThrough: 0 },
    'leader',
  ],
  [
    'is not waited for if its replacement answers',
    { type: 'answer', from: 'a-new', number: 0, hears: false },
    'leader',
  ],
])('a member that was declared lost %s', (_, messageOfItsNode, phase) => {
  const { replica, state } = candidate(['a', 'b', 'c']);
  const doubtTracker = new DoubtTracker({
    replicas: new Map([[1, replica]]),
    send: () => undefined,
    nodeOf: (_group, id) => id,
    onDoubtResolved: () => undefined,
  });
  doubtTracker.proceedWithout(1, ['a']);
  if (messageOfItsNode) doubtTracker.intercept(1, messageOfItsNode, 'a', 0);
  doubtTracker.intercept(1 + doubtChannel, promise('b', 3, 0), 'b', 0);
  expect(state().phase).toBe(phase);
});
