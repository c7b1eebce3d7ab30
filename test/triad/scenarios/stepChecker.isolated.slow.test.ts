/**
 * Tests the checker that compares each step of a replica with the spec PaxosGroup.
 * It counts the steps that it checked as `judged`.
 */
import { expect, it, vi } from 'vitest';
import { actions, messageHandlers } from '../../../src/services/replica/actions.ts';
import type { Action } from '../../../src/services/replica/actions.ts';
import { init } from '../../../src/protocol/paxos/membership/state.ts';
import { CommandLog } from '../../../src/protocol/paxos/replication/commandLog.ts';
import type { Output, State } from '../../../src/protocol/paxos/membership/state.ts';
import { StateMachineRunner } from '../../../src/platform/stateMachineRunner.ts';
import { watchReplicas } from '../../../src/recorded/watchReplicas.ts';
import { checkReplicaSteps } from '../../simulation/stepChecker.ts';
import type { StepChecker } from '../../simulation/stepChecker.ts';

const members = ['n1-1', 'n2-1', 'n3-1'];
const ignoredOutputs = { persist() {}, send() {}, apply() {}, reply() {} };
const electionArgs = { ballot: { epoch: 1, round: 1, replica: 'n1-1' } };

/** A buggy `StartElection`, which becomes the leader without collecting any promises. */
const leadWithoutElection: Action<typeof electionArgs> = (state, actionArgs) => {
  const step = actions.StartElection(state, actionArgs);
  return step && { ...step, state: { ...step.state, phase: 'leader' } };
};

const firstConfiguration = { epoch: 1, members, storage: members };
const initialState = init({ id: 'n1-1', leaseMs: 1_000, driftMs: 10 }, firstConfiguration);

const sevenMembers = Array.from({ length: 7 }, (_, i) => `n${i + 1}-1`);
const oversizedState = init(
  { id: 'n1-1', leaseMs: 1_000, driftMs: 10 },
  { epoch: 1, members: sevenMembers, storage: sevenMembers },
);

async function checkElectionStep(action: Action<typeof electionArgs>) {
  const checker = await checkReplicaSteps();
  try {
    new StateMachineRunner<State, Output>(initialState, ignoredOutputs).act(
      'StartElection',
      action,
      electionArgs,
    );
    return { counts: checker.counts.map((each) => each.judged), failure: checker.failure };
  } finally {
    checker.end();
  }
}

it('names the action and the guard of a step that the spec rejects', { tags: 'full' }, async () => {
  expect(await checkElectionStep(actions.StartElection)).toEqual({
    counts: [1],
    failure: undefined,
  });
  const { counts, failure } = await checkElectionStep(leadWithoutElection);
  expect(counts).toEqual([0]);
  expect(failure).toMatch(
    /^StartElection of n1-1 .* nearest is StartElection.*GroupState\.tla:\d+/,
  );
});

it('counts a step as skipped if its group has more members than the spec has names for', async () => {
  const checker = await checkReplicaSteps();
  try {
    new StateMachineRunner<State, Output>(oversizedState, ignoredOutputs).act(
      'StartElection',
      actions.StartElection,
      electionArgs,
    );
    expect(checker.counts).toMatchObject([{ spec: 'PaxosGroup', judged: 0, skipped: 1 }]);
  } finally {
    checker.end();
  }
});

const ballot = { epoch: 1, round: 1, replica: 'n1-1' };
const writeCommand = { kind: 'write', call: 'c1', key: 'k', value: 'new' } as const;
/** A leader that has committed one write, and holds lease grants from a quorum until 500 ms. */
const leaderState: State = {
  ...initialState,
  promised: ballot,
  logBallot: ballot,
  ballot,
  phase: 'leader',
  commit: 1,
  log: CommandLog.of([writeCommand]),
  held: { 'n1-1': 500, 'n2-1': 500 },
};
const readArgs = { call: 'c2', key: 'k', nowMs: 0 };
const noKnownTokens = { slotOf: () => undefined, forgotten: 0 };
const conditionalPutArgs = {
  ...readArgs,
  value: 'newer',
  deduplicationTable: noKnownTokens,
  condition: { expected: 'old' },
};

it.each([
  ['StrongRead', 'a read of an overwritten value', actions.StrongRead, readArgs],
  ['EventualRead', 'a read that misses an applied write', actions.EventualRead, readArgs],
  ['Put', 'a conditional write that saw a stale value', actions.Put, conditionalPutArgs],
] as const)('checks %s and rejects %s', async (name, _, action, actionArgs) => {
  const checkWithApplied = async (appliedValue: string): Promise<StepChecker['failure']> => {
    const checker = await checkReplicaSteps();
    try {
      const fullArgs = { ...actionArgs, applied: () => appliedValue };
      new StateMachineRunner<State, Output>(leaderState, ignoredOutputs).act(
        name,
        action as Action<typeof fullArgs>,
        fullArgs,
      );
      return checker.failure;
    } finally {
      checker.end();
    }
  };
  expect(await checkWithApplied('new')).toBeUndefined();
  expect(await checkWithApplied('old')).toMatch(
    new RegExp(
      `^${name} of n1-1 is no step of PaxosGroup.*nearest is ${name}.*GroupClients\\.tla:`,
    ),
  );
});

const joinMessage = { type: 'join', ballot, to: 'n1-1', start: 0, entries: [] } as const;
const truncatedState = { ...leaderState, log: leaderState.log.truncate(1) };
const otherBallot = { ...ballot, replica: 'n2-1' };
const followerState = {
  ...initialState,
  promised: otherBallot,
  logBallot: otherBallot,
  commit: 1,
  log: truncatedState.log,
};
const repeatedAccept = {
  type: 'accept',
  ballot: otherBallot,
  slot: 1,
  command: writeCommand,
} as const;
const readAheadArgs = { ...readArgs, applied: () => 'newer', itemsAt: 2 };

it.each([
  [
    'EventualRead',
    'of items that are ahead of the log',
    actions.EventualRead,
    leaderState,
    readAheadArgs,
  ],
  [
    'Join',
    'from a replica that has truncated its log',
    messageHandlers.join[1],
    truncatedState,
    { message: joinMessage },
  ],
  [
    'Accept',
    'of a slot that was truncated',
    messageHandlers.accept[1],
    followerState,
    { message: repeatedAccept },
  ],
  ['Truncate', 'of a committed slot', actions.Truncate, leaderState, { through: 1 }],
] as const)('allows %s %s', async (name, _, action, state, actionArgs) => {
  const checker = await checkReplicaSteps();
  try {
    new StateMachineRunner<State, Output>(state, ignoredOutputs).act(
      name,
      action as Action<typeof actionArgs>,
      actionArgs,
    );
    expect([checker.counts.some((each) => each.judged > 0), checker.failure]).toEqual([
      true,
      undefined,
    ]);
  } finally {
    checker.end();
  }
});

it(
  'reports a rejected step when a running node checks its own steps',
  { tags: 'full' },
  async () => {
    const rejections: string[] = [];
    const onStopped = vi.fn();
    const watcher = watchReplicas({
      onRejected: (reason) => rejections.push(reason),
      onStopped,
    });
    try {
      const runnerFrom = (state: State): StateMachineRunner<State, Output> =>
        new StateMachineRunner<State, Output>(state, ignoredOutputs, (...step) => {
          watcher.trace(...(step as Parameters<typeof watcher.trace>));
        });
      // A skipped step does not stop the checks, even if it is the first step.
      runnerFrom(oversizedState).act('StartElection', actions.StartElection, electionArgs);
      await vi.waitFor(() => expect(watcher.counts.undecided).toBe(1));
      // Advance the clock, so that the checker's CPU budget allows another step.
      const clockSpy = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 3_600_000);
      runnerFrom(initialState).act('StartElection', leadWithoutElection, electionArgs);
      clockSpy.mockRestore();
      await vi.waitFor(() => expect(rejections).toHaveLength(1), { timeout: 60_000 });
      expect(rejections).toEqual([
        expect.stringMatching(/nearest is StartElection.*GroupState\.tla:\d+.*\nunsynced: /s),
      ]);
      expect(watcher.counts).toEqual({ seen: 2, judged: 1, refused: 1, undecided: 1 });
      expect(onStopped).not.toHaveBeenCalled();
    } finally {
      await watcher.close();
    }
  },
);
