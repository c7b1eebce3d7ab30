/** Tests when each action of src/protocol/replication/append.ts is enabled, and what it does. */
import { startElection } from '../../../src/protocol/replication/election.ts';
import { describe, expect, it } from 'vitest';
import {
  accept,
  commit,
  learnCommit,
  persisted,
  receiveAccepted,
  resend,
} from '../../../src/protocol/replication/append.ts';
import { noBallot } from '../../../src/protocol/replication/ballot.ts';
import { put } from '../../../src/protocol/replication/calls.ts';
import { noop } from '../../../src/protocol/replication/commandLog.ts';
import { b1, b2, write, applied, known, member, leader, done, sent } from './replicas.ts';

describe('Accept', () => {
  const message = { type: 'accept', ballot: b1, slot: 2, command: write('b') } as const;
  it('appends the next slot, and acknowledges it once it is durable', () => {
    const step = done(accept(member('r2', b1, [noop]), { message }));
    expect(step.state.log.length).toBe(2);
    expect(sent(step)).toEqual([]);
    expect(sent(done(persisted(step.state, { writes: 1 })))).toMatchObject([{ length: 2 }]);
  });
  it('is disabled out of order, below the promised ballot, and before joining', () => {
    expect(accept(member('r2', b1), { message })).toBeUndefined();
    expect(accept({ ...member('r2', b1, [noop]), promised: b2 }, { message })).toBeUndefined();
    const absent = { ...member('r2', b1, [noop]), logBallot: noBallot };
    expect(accept(absent, { message })).toBeUndefined();
  });
  it('acknowledges again a slot that it already holds', () => {
    const state = member('r2', b1, [noop, write('b')]);
    expect(sent(done(accept(state, { message })))).toMatchObject([{ length: 2 }]);
  });
});

describe('ReceiveAccepted', () => {
  const message = { type: 'accepted', ballot: b1, from: 'r2', length: 1 } as const;
  it('records the log length of a member, but only if it has grown', () => {
    const step = done(receiveAccepted(leader([noop]), { message }));
    expect(step.state.acked).toEqual({ r2: 1 });
    expect(receiveAccepted(step.state, { message })).toBeUndefined();
    expect(receiveAccepted(member('r1', b1, [noop]), { message })).toBeUndefined();
  });
});

describe('Commit', () => {
  const acked = { r2: 1 };
  it('commits and applies a slot that a quorum holds', () => {
    const step = done(commit(leader([write('a')], { acked }), { nowMs: 0 }));
    expect(step.state.commit).toBe(1);
    expect(step.outputs[0]).toEqual({ kind: 'apply', first: 1, commands: [write('a')] });
  });
  it('is disabled while older leases are valid, below the barrier, and for a slot without a quorum', () => {
    const waits = [{ ballot: b2, untilMs: 5 }];
    const state = leader([write('a')], { acked, waits });
    expect(commit(state, { nowMs: 4 })).toBeUndefined();
    expect(done(commit(state, { nowMs: 5 })).state.commit).toBe(1);
    expect(commit(leader([write('a')], { acked, barrier: 2 }), { nowMs: 0 })).toBeUndefined();
    expect(commit(leader([write('a')]), { nowMs: 0 })).toBeUndefined();
  });
  it('counts the leader’s own write only once it is durable', () => {
    const step = done(put(leader(), { call: 'a', key: 'k', value: 'a', applied, known }));
    const counted = { ...step.state, acked };
    expect(commit(counted, { nowMs: 0 })).toBeUndefined();
    const synced = done(persisted(counted, { writes: 1 })).state;
    expect(done(commit(synced, { nowMs: 0 })).state.commit).toBe(1);
  });
});

describe('LearnCommit', () => {
  const message = { type: 'commit', ballot: b1, slot: 1 } as const;
  it('applies a chosen slot once, and only if it holds that slot from the same ballot', () => {
    const step = done(learnCommit(member('r2', b1, [write('a')]), { message }));
    expect(step.outputs).toEqual([{ kind: 'apply', first: 1, commands: [write('a')] }]);
    expect(learnCommit(step.state, { message })).toBeUndefined();
    expect(learnCommit(member('r2', b1), { message })).toBeUndefined();
    expect(learnCommit(member('r2', b2, [write('a')]), { message })).toBeUndefined();
  });
});

describe('Resend', () => {
  it('sends prepare to members that have not joined, missing slots to the others, and commit to all', () => {
    const state = leader([noop, write('a')], { acked: { r2: 1 }, commit: 1 });
    expect(done(resend(state)).outputs).toEqual([
      { kind: 'send', to: ['r3'], message: { type: 'prepare', ballot: b1, commit: 1 } },
      {
        kind: 'send',
        to: ['r2'],
        message: { type: 'accept', ballot: b1, slot: 2, command: write('a') },
      },
      { kind: 'send', to: ['r2', 'r3'], message: { type: 'commit', ballot: b1, slot: 1 } },
    ]);
  });
  it('is disabled for a follower, and for a candidate whose own promise is not yet durable', () => {
    expect(resend(member('r1', b1))).toBeUndefined();
    const asking = done(startElection(member('r2', b1), { ballot: b2 })).state;
    expect(resend(asking)).toBeUndefined();
  });
});

describe('Persisted', () => {
  it('completes the oldest unsynced writes first, and only writes that exist', () => {
    const first = done(put(leader(), { call: 'a', key: 'k', value: 'a', applied, known })).state;
    const both = done(put(first, { call: 'b', key: 'k', value: 'b', applied, known })).state;
    const one = done(persisted(both, { writes: 1 })).state;
    expect(one.unsynced).toHaveLength(1);
    expect(one.unsynced[0]?.was.log.length).toBe(1);
    expect(persisted(both, { writes: 3 })).toBeUndefined();
    expect(persisted(both, { writes: 0 })).toBeUndefined();
  });
});
