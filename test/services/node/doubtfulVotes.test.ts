/**
 * A replica is "in doubt" if it may have lost the tail of its log. A candidate defers the promises
 * of such replicas until all members have promised. It must then count all of them, starting with
 * the best log.
 */
import { expect, it, vi } from 'vitest';
import { CommandLog, noop } from '../../../src/protocol/replication/commandLog.ts';
import { receivePromise } from '../../../src/protocol/replication/election.ts';
import { init } from '../../../src/protocol/membership/state.ts';
import type { State } from '../../../src/protocol/membership/state.ts';
import type { PromiseMessage } from '../../../src/protocol/replication/state.ts';
import { DoubtTracker } from '../../../src/services/node/hosting/doubtTracker.ts';
import type { Replica } from '../../../src/services/replica/replica.ts';

const ballotOf = (round: number, replica: string) => ({ epoch: 1, round, replica });
const ballot = ballotOf(5, 'c');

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
  ...{ type: 'promise', ballot, from, logBallot: ballotOf(round, 'a') },
  ...{ start, entries: [noop, noop], grants: [] },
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
  const doubts = new DoubtTracker({
    ...{
      replicas: new Map(),
      send: () => undefined,
      nodeOf: (_group, id) => id,
      onDoubtResolved: resolvedSpy,
    },
  });
  doubts.add(1, replica);
  doubts.intercept(1, promise('b', 3, 0), 'b', 0);
  expect(state().phase).toBe('candidate');
  doubts.intercept(1, promise('a', 4, start), 'a', 0);
  expect([state().phase, state().log.length]).toEqual([phase, length]);
  expect(resolvedSpy).toHaveBeenCalledTimes(phase === 'leader' ? 1 : 0);
});

it('a candidate that is not in doubt counts the deferred promises once the last member has promised', () => {
  const { replica, state } = candidate(['a', 'b', 'c', 'd', 'e']);
  const doubts = new DoubtTracker({
    ...{ replicas: new Map([[1, replica]]), send: () => undefined, nodeOf: (_group, id) => id },
    onDoubtResolved: () => undefined,
  });
  for (const from of ['a', 'b', 'd']) doubts.intercept(1 + 2 ** 33, promise(from, 3, 0), from, 0);
  expect(state().phase).toBe('candidate');
  expect(doubts.intercept(1, promise('e', 3, 0), 'e', 0)).toBe(true);
  expect(state().phase).toBe('leader');
});

it.each([
  ['is not waited for', false, 'leader'],
  ['is waited for again once it sends a message', true, 'candidate'],
])('a member that was declared lost %s', (_, sendsMessage, phase) => {
  const { replica, state } = candidate(['a', 'b', 'c']);
  const doubts = new DoubtTracker({
    replicas: new Map([[1, replica]]),
    send: () => undefined,
    nodeOf: (_group, id) => id,
    onDoubtResolved: () => undefined,
  });
  doubts.proceedWithout(1, ['a']);
  if (sendsMessage) doubts.intercept(1, { type: 'question', from: 'a', number: 0 }, 'a', 0);
  doubts.intercept(1 + 2 ** 33, promise('b', 3, 0), 'b', 0);
  expect(state().phase).toBe(phase);
});
