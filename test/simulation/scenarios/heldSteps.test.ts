/** Checks of replica steps against the specs, as the steps are taken. */
import { expect, it, vi } from 'vitest';
import { actions, received } from '../../../src/services/replica/actions.ts';
import type { Action } from '../../../src/services/replica/actions.ts';
import { init } from '../../../src/protocol/membership/state.ts';
import { CommandLog } from '../../../src/protocol/replication/commandLog.ts';
import type { Output, State } from '../../../src/protocol/membership/state.ts';
import { Drive } from '../../../src/world/drive.ts';
import { watchReplicas } from '../../../src/recorded/watchReplicas.ts';
import { holdSteps } from '../heldSteps.ts';
import type { HeldSteps } from '../heldSteps.ts';

const members = ['n1-1', 'n2-1', 'n3-1'];
const ignored = { persist() {}, send() {}, apply() {}, reply() {} };
const args = { ballot: { epoch: 1, round: 1, replica: 'n1-1' } };

const tooSoon: Action<typeof args> = (state, given) => {
  const step = actions.StartElection(state, given);
  return step && { ...step, state: { ...step.state, phase: 'leader' } };
};

const first = { epoch: 1, members, storage: members };
const start = init({ id: 'n1-1', leaseMs: 1_000, driftMs: 10 }, first);

const many = Array.from({ length: 7 }, (_, i) => `n${i + 1}-1`);
const crowded = init(
  { id: 'n1-1', leaseMs: 1_000, driftMs: 10 },
  { epoch: 1, members: many, storage: many },
);

async function judged(action: Action<typeof args>) {
  const held = await holdSteps();
  try {
    new Drive<State, Output>(start, ignored).act('StartElection', action, args);
    return { counts: held.counts.map((each) => each.judged), wrong: held.wrong };
  } finally {
    held.end();
  }
}

it('names the action and the guard of a step that the spec rejects', async () => {
  expect(await judged(actions.StartElection)).toEqual({ counts: [1, 1], wrong: undefined });
  const { counts, wrong } = await judged(tooSoon);
  expect(counts).toEqual([0, 0]);
  expect(wrong).toMatch(/^StartElection of n1-1 .* nearest is StartElection.*Membership\.tla:\d+/);
});

it('counts a step as skipped if its group has more members than the specs have names for', async () => {
  const held = await holdSteps();
  try {
    new Drive<State, Output>(crowded, ignored).act('StartElection', actions.StartElection, args);
    expect(held.counts).toMatchObject([
      { spec: 'Membership', judged: 0, skipped: 1 },
      { spec: 'Replication', judged: 0, skipped: 1 },
    ]);
  } finally {
    held.end();
  }
});

const ballot = { epoch: 1, round: 1, replica: 'n1-1' };
const written = { kind: 'write', call: 'c1', key: 'k', value: 'new' } as const;
const serving: State = {
  ...start,
  ...{ promised: ballot, logBallot: ballot, ballot, phase: 'leader', commit: 1 },
  ...{ log: CommandLog.of([written]), held: { 'n1-1': 500, 'n2-1': 500 } },
};
const reading = { call: 'c2', key: 'k', nowMs: 0 };
const known = { slotOf: () => undefined, forgotten: 0 };
const late = { ...reading, value: 'newer', known, condition: { expected: 'old' } };

it.each([
  ['StrongRead', 'a read of an overwritten value', actions.StrongRead, reading],
  ['EventualRead', 'a read that misses an applied write', actions.EventualRead, reading],
  ['Put', 'a conditional write that saw a stale value', actions.Put, late],
] as const)('checks %s and rejects %s', async (name, _, action, given) => {
  const taken = async (applied: string): Promise<HeldSteps['wrong']> => {
    const held = await holdSteps();
    try {
      const all = { ...given, applied: () => applied };
      new Drive<State, Output>(serving, ignored).act(name, action as Action<typeof all>, all);
      return held.wrong;
    } finally {
      held.end();
    }
  };
  expect(await taken('new')).toBeUndefined();
  expect(await taken('old')).toMatch(
    new RegExp(
      `^${name} of n1-1 is no step of Replication.*nearest is ${name}.*Replication\\.tla:`,
    ),
  );
});

const again = { type: 'join', ballot, to: 'n1-1', start: 0, entries: [] } as const;
const dropped = { ...serving, log: serving.log.truncate(1) };
const other = { ...ballot, replica: 'n2-1' };
const follower = { ...start, promised: other, logBallot: other, commit: 1, log: dropped.log };
const repeated = { type: 'accept', ballot: other, slot: 1, command: written } as const;
const ahead = { ...reading, applied: () => 'newer', itemsAt: 2 };

it.each([
  ['EventualRead', 'of items that are ahead of the log', actions.EventualRead, serving, ahead],
  ['Join', 'from a replica that has truncated its log', received.join[1], dropped, { message: again }],
  ['Accept', 'of a slot that was truncated', received.accept[1], follower, { message: repeated }],
] as const)('allows %s %s', async (name, _, action, state, given) => {
  const held = await holdSteps();
  try {
    new Drive<State, Output>(state, ignored).act(name, action as Action<typeof given>, given);
    expect([held.counts.some((each) => each.judged > 0), held.wrong]).toEqual([true, undefined]);
  } finally {
    held.end();
  }
});

it('reports a rejected step when a running node checks its own steps', async () => {
  const refused: string[] = [];
  const ended = vi.fn();
  const watched = watchReplicas({ refused: (why) => refused.push(why), ended });
  try {
    const driveFrom = (state: State): Drive<State, Output> =>
      new Drive<State, Output>(state, ignored, (...step) => {
        watched.trace(...(step as Parameters<typeof watched.trace>));
      });
    // A skipped step does not stop the checks, even if it is the first step.
    driveFrom(crowded).act('StartElection', actions.StartElection, args);
    await vi.waitFor(() => expect(watched.counts.undecided).toBe(2));
    // Advance the clock, so that the checker's CPU budget allows another step.
    const later = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 3_600_000);
    driveFrom(start).act('StartElection', tooSoon, args);
    later.mockRestore();
    await vi.waitFor(() => expect(refused).toHaveLength(2), { timeout: 60_000 });
    expect(refused.sort()).toEqual([
      expect.stringMatching(/nearest is StartElection.*Membership\.tla:\d+/),
      expect.stringMatching(/nearest is StartElection.*Replication\.tla:\d+/),
    ]);
    expect(watched.counts).toEqual({ seen: 2, judged: 2, refused: 2, undecided: 2 });
    expect(ended).not.toHaveBeenCalled();
  } finally {
    await watched.close();
  }
});
