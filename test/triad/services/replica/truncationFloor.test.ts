/**
 * Tests the truncation floor, which is the slot up to which a log may be truncated. All members of
 * the epoch and the archive must hold the slots up to it. Each member reports its durable commit
 * index to the leader in a `kept` message, and the leader announces the floor.
 */
import { describe, expect, it, vi } from 'vitest';
import { enter } from '../../../../src/protocol/paxos/membership/operators.ts';
import { init } from '../../../../src/protocol/paxos/membership/state.ts';
import type { State } from '../../../../src/protocol/paxos/membership/state.ts';
import { truncate } from '../../../../src/protocol/paxos/membership/truncation.ts';
import { CommandLog, noop } from '../../../../src/protocol/paxos/replication/commandLog.ts';
import { TruncationFloor } from '../../../../src/services/replica/truncationFloor.ts';
import type { FloorMessage, KeptMessage } from '../../../../src/services/replica/messageCodec.ts';

const members = ['a', 'b', 'c'];
const slotCount = 4_000;

class Member {
  nowMs = 0;
  hasItems = true;
  applied = slotCount;
  archived = slotCount;
  retainAfter = Infinity;
  readonly durableCommits: number[] = [];
  readonly sentMessages: (KeptMessage | FloorMessage)[] = [];
  state: State;
  readonly floor: TruncationFloor;

  constructor(phase: State['phase']) {
    const identity = { id: 'a', leaseMs: 0, driftMs: 0 };
    const state = init(identity, { epoch: 2, members, storage: members });
    const log = CommandLog.of(Array.from({ length: slotCount }, () => noop));
    this.state = { ...state, phase, log, commit: slotCount };
    this.floor = new TruncationFloor({
      state: () => this.state,
      nowMs: () => this.nowMs,
      leader: () => 'b',
      send: (_, message) => this.sentMessages.push(message),
      items: () =>
        this.hasItems ? { durable: this.applied, durableCommit: this.applied } : undefined,
      archived: () => this.archived,
      retainAfter: () => this.retainAfter,
      write: () => Promise.resolve(),
      truncate: (through) => {
        const step = truncate(this.state, { through });
        this.state = step?.state ?? this.state;
        return step !== undefined;
      },
      onDurableCommitAdvanced: (kept) => this.durableCommits.push(kept),
      kept: 0,
    });
  }

  tick(): void {
    this.nowMs += 1_000;
    this.floor.tick();
  }

  receiveReport(from: string, kept: number, epoch = 2): void {
    this.floor.receive({ type: 'kept', epoch, from, kept });
  }
}

describe('the last truncation message of an idle group', () => {
  it.each(['leader', 'follower'] as const)('is repeated by a %s whose link was lost', (phase) => {
    const member = new Member(phase);
    for (const other of ['b', 'c']) member.receiveReport(other, slotCount);
    member.tick();
    member.tick();
    const [firstMessage] = member.sentMessages;
    expect([member.sentMessages.length, member.floor.dueMs]).toEqual([1, Infinity]);
    member.floor.onPossibleMessageLoss();
    expect(member.floor.dueMs).toBeLessThan(Infinity);
    member.tick();
    expect(member.sentMessages).toEqual([firstMessage, firstMessage]);
  });
});

describe('the leader of an idle group', () => {
  it('raises the floor if it is the last to make the writes durable', () => {
    const leader = new Member('leader');
    leader.applied = 10;
    for (const other of ['b', 'c']) leader.receiveReport(other, slotCount);
    leader.tick();
    expect(leader.floor.floor).toBe(10);
    leader.applied = slotCount;
    expect(leader.floor.dueMs).toBeLessThan(Infinity);
    leader.tick();
    expect(leader.floor.floor).toBe(slotCount);
  });
});

describe('a member whose entry into an epoch awaits its fsync', () => {
  const next = { epoch: 3, members, storage: members, opened: slotCount };

  it('truncates after the fsync, even if the floor does not move again', () => {
    const member = new Member('follower');
    member.state = enter(member.state, next, member.state.log).state;
    member.floor.receive({ type: 'floor', epoch: 3, floor: 3_000 });
    member.tick();
    expect(member.state.log.base).toBe(0);
    expect(member.floor.dueMs).toBeLessThan(Infinity);
    member.state = { ...member.state, unsynced: [] };
    member.tick();
    expect(member.state.log.base).toBe(3_000);
  });

  it('persists its commit index after the fsync, even if the group is idle', async () => {
    const member = new Member('follower');
    member.hasItems = false;
    member.state = enter(member.state, next, member.state.log).state;
    member.tick();
    await Promise.resolve();
    expect(member.floor.durableCommit).toBe(0);
    expect(member.floor.dueMs).toBeLessThan(Infinity);
    member.state = { ...member.state, unsynced: [] };
    member.tick();
    await Promise.resolve();
    expect(member.floor.durableCommit).toBe(slotCount);
  });

  it('asserts that only an earlier commit index becomes durable first', () => {
    const member = new Member('follower');
    const before = { ...member.state, commit: 10 };
    member.applied = 0;
    member.state = enter(before, next, before.log).state;
    const onDurable = vi.fn<() => void>();
    const onFsync = member.floor.assertingLogOrder(before, member.state, onDurable);
    member.applied = 11;
    expect(onFsync).toThrow('commit index 11');
    member.applied = 10;
    onFsync();
    expect(onDurable).toHaveBeenCalledOnce();
  });
});

describe('the floor of a leader', () => {
  it('waits for all members of its epoch', () => {
    const leader = new Member('leader');
    leader.receiveReport('b', 3_000);
    leader.receiveReport('c', 2_500, 1);
    leader.receiveReport('d', 2_500);
    leader.tick();
    expect([leader.floor.floor, leader.state.log.base]).toEqual([0, 0]);
    leader.receiveReport('c', 2_500);
    leader.tick();
    expect([leader.floor.floor, leader.state.log.base]).toEqual([2_500, 2_500]);
    expect(leader.sentMessages).toEqual([{ type: 'floor', epoch: 2, floor: 2_500 }]);
    leader.floor.onEpochEntered();
    leader.applied = slotCount;
    leader.receiveReport('b', slotCount);
    leader.tick();
    expect(leader.floor.floor).toBe(2_500);
    expect(leader.durableCommits).toEqual([slotCount]);
  });

  it.each([
    ['the archive', (leader: Member) => (leader.archived = 1_100)],
    ['its own items', (leader: Member) => (leader.applied = 1_100)],
    [
      'a member’s acknowledged log',
      (leader: Member) => (leader.state = { ...leader.state, acked: { b: 1_100, c: slotCount } }),
    ],
  ])('does not exceed the slot reached by %s', (_, applyLimit) => {
    const leader = new Member('leader');
    applyLimit(leader);
    leader.receiveReport('b', slotCount);
    leader.receiveReport('c', slotCount);
    leader.tick();
    expect([leader.floor.floor, leader.state.log.base]).toEqual([1_100, 1_100]);
  });
});

describe('the floor of a follower', () => {
  it('comes from the leader of its epoch, and is limited to what is durable locally', () => {
    const follower = new Member('follower');
    follower.applied = 2_000;
    follower.floor.receive({ type: 'floor', epoch: 1, floor: 3_000 });
    follower.tick();
    expect([follower.floor.floor, follower.sentMessages]).toEqual([
      0,
      [{ type: 'kept', epoch: 2, from: 'a', kept: 2_000 }],
    ]);
    follower.floor.receive({ type: 'floor', epoch: 2, floor: 3_000 });
    follower.tick();
    expect([follower.floor.truncatableThrough, follower.state.log.base]).toEqual([2_000, 2_000]);
    expect(follower.sentMessages.length).toBe(1);
  });

  it('retains the slots that a new copy needs, although they were truncatable before', () => {
    const follower = new Member('follower');
    follower.floor.receive({ type: 'floor', epoch: 2, floor: 500 });
    follower.tick();
    follower.retainAfter = 0;
    follower.floor.receive({ type: 'floor', epoch: 2, floor: slotCount });
    follower.tick();
    expect([follower.floor.truncatableThrough, follower.state.log.base]).toEqual([500, 0]);
  });

  it('retains the slots that are being copied from it, and skips small truncations', () => {
    const follower = new Member('follower');
    follower.retainAfter = 500;
    follower.floor.receive({ type: 'floor', epoch: 2, floor: slotCount });
    follower.tick();
    expect([follower.floor.truncatableThrough, follower.state.log.base]).toEqual([500, 0]);
    follower.retainAfter = Infinity;
    follower.tick();
    expect(follower.state.log.base).toBe(slotCount);
  });
});
