/**
 * Unit tests of src/protocol/wal.ts (the write-ahead log), one describe per action, and random
 * schedules on a simulated disk beyond the models' bounds. fast-check prints the failing seed.
 *
 * In a record, `sum` is the checksum, and `through` the position up to which the log was durable
 * when the record was written. A record that is read back is `valid` if its checksum matches, and
 * `whole` if the file does not end inside it. The log's `known` is the position of its last record,
 * and `manifest` the last position that the archive's manifest lists.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  acknowledge,
  init,
  invariants,
  list,
  recover,
  refuse,
  submit,
  sync,
  truncate,
  upload,
  write,
} from '../../../src/protocol/wal.ts';
import type { Limits, ReadRecord, State, Step } from '../../../src/protocol/wal.ts';
import { wal } from '../bindings/wal.ts';
import { lastPosition, readBack } from '../bindings/wal/disk.ts';
import type { World } from '../bindings/wal/disk.ts';

const limits: Limits = { positionMax: 100, pendingMax: 4 };
const segment = { from: 1, to: 2 };
const entry = { body: 'a', sum: 'a' };
const persistedState = { first: 1, snapshot: 0, manifest: 0 };

function stateOf(step: Step | undefined): State {
  if (step === undefined) throw new Error('the step should be enabled');
  return step.state;
}

/** Returns a log with `count` written records, of which the first `durable` are synced. */
function logOf(count: number, durable = count): State {
  let state = init();
  for (let i = 0; i < count; i += 1) {
    state = stateOf(submit(state, { entry }, limits));
    state = stateOf(write(state, { sum: 'a' }));
  }
  return durable === 0 ? state : stateOf(sync(state, { upTo: durable }));
}

const readRecord = (position: number, overrides: Partial<ReadRecord> = {}): ReadRecord => ({
  position,
  body: 'a',
  sum: 'a',
  through: 0,
  valid: true,
  whole: true,
  ...overrides,
});

describe('Submit', () => {
  it('keeps an entry in memory', () => {
    expect(submit(init(), { entry }, limits)?.state.pending).toEqual([entry]);
  });
  it('is disabled beyond pendingMax, and while the replica is down', () => {
    const fullState = { ...init(), pending: [entry, entry, entry, entry] };
    expect(submit(fullState, { entry }, limits)).toBeUndefined();
    expect(submit(init(persistedState), { entry }, limits)).toBeUndefined();
  });
});

describe('Write', () => {
  it('outputs a record that says how far the log is durable', () => {
    const state = stateOf(submit(logOf(3, 2), { entry }, limits));
    expect(write(state, { sum: 'a' })?.outputs).toEqual([
      { kind: 'persist', record: { position: 4, body: 'a', sum: 'a', through: 2 } },
    ]);
  });
  it('is disabled for an entry whose checksum no longer matches', () => {
    expect(write(stateOf(submit(init(), { entry }, limits)), { sum: 'b' })).toBeUndefined();
  });
});

describe('Refuse', () => {
  it('stops the replica only if an entry is damaged', () => {
    const state = stateOf(submit(logOf(1), { entry }, limits));
    const step = refuse(state, { sum: 'b' });
    expect(step?.outputs).toEqual([{ kind: 'stop', position: 2 }]);
    expect(step?.state.mode).toBe('down');
    expect(refuse(state, { sum: 'a' })).toBeUndefined();
  });
});

describe('Sync', () => {
  it('never moves backwards, or beyond the written records', () => {
    const state = logOf(3, 2);
    expect(sync(state, { upTo: 3 })?.state.durable).toBe(3);
    expect(sync(state, { upTo: 2 })).toBeUndefined();
    expect(sync(state, { upTo: 4 })).toBeUndefined();
  });
});

describe('Acknowledge', () => {
  it('acknowledges the durable records, once', () => {
    const state = logOf(3, 2);
    expect(acknowledge(state, { acked: 1 })?.outputs).toEqual([{ kind: 'reply', upTo: 2 }]);
    expect(acknowledge(state, { acked: 2 })).toBeUndefined();
  });
});

describe('Recover', () => {
  const recoveredState = (records: readonly ReadRecord[]) =>
    recover(init(persistedState), { records })?.state;
  it('counts and syncs the records that it read', () => {
    const step = recover(init(persistedState), {
      records: [readRecord(1), readRecord(2, { through: 1 })],
    });
    expect(step?.state).toMatchObject({ mode: 'up', known: 2, durable: 2 });
    expect(step?.outputs).toEqual([{ kind: 'rewrite', last: 2 }]);
  });
  it('drops a record that the end of the file cuts short', () => {
    expect(
      recoveredState([readRecord(1), readRecord(2, { whole: false, valid: false })]),
    ).toMatchObject({
      mode: 'up',
      known: 1,
    });
  });
  it('classifies a bad record as corrupt if a later valid one says that it was durable', () => {
    const records = [readRecord(1), readRecord(2, { valid: false }), readRecord(3, { through: 2 })];
    expect(recoveredState(records)).toMatchObject({ mode: 'quarantined', reason: 'corrupt' });
  });
  it('classifies a bad record as torn if no later one says that it was durable', () => {
    const records = [readRecord(1), readRecord(2, { valid: false }), readRecord(3, { through: 1 })];
    expect(recoveredState(records)).toMatchObject({ mode: 'quarantined', reason: 'torn' });
    expect(recoveredState([readRecord(1, { valid: false })])).toMatchObject({ reason: 'torn' });
  });
});

describe('Repair', () => {
  const constants = { PositionMax: 3, SegmentSize: 3, PendingMax: 1, CrashMax: 1, FlipMax: 1 };
  const runAction = (action: string, world: World) =>
    wal.actions[action]?.(world, {}, undefined, constants) as World | undefined;
  /**
   * Recovers and repairs a log whose second record is bad. The third record says that the log was
   * durable up to `through`, and the records up to `acked` were acknowledged.
   */
  const recoverAndRepair = (through: number, acked: number): World | undefined => {
    const record = { body: 'right', sum: 'right', through: 0, whole: true };
    const file = [record, { ...record, body: 'wrong' }, { ...record, through }];
    const crashedWorld = {
      ...(wal.init(constants) as World),
      log: init(persistedState),
      file,
      acked,
    };
    return runAction('Repair', runAction('Recover', crashedWorld)!);
  };
  it('replaces a corrupt record in place, and keeps the records after it', () => {
    const world = recoverAndRepair(2, 2);
    expect(world?.log).toMatchObject({ mode: 'up', reason: 'none', known: 3, durable: 3 });
    expect(world?.file.map(({ body }) => body)).toEqual(['right', 'right', 'right']);
  });
  it('ends the log at the last acknowledged record if the tail is torn', () => {
    expect([recoverAndRepair(1, 2)?.log.known, recoverAndRepair(1, 0)?.log.known]).toEqual([2, 1]);
  });
  it('keeps only the acknowledged records if the peers lack a copy of a corrupt one', () => {
    expect([recoverAndRepair(2, 1)?.log.known, recoverAndRepair(2, 0)?.log.known]).toEqual([1, 0]);
  });
  it('is only enabled in quarantine', () => {
    expect(runAction('Repair', wal.init(constants) as World)).toBeUndefined();
  });
});

describe('Upload', () => {
  it('copies a whole segment of acknowledged records', () => {
    const step = upload(logOf(3), { range: segment, acked: 2 });
    expect(step?.outputs).toEqual([{ kind: 'upload', range: segment }]);
    expect(upload(logOf(3), { range: segment, acked: 1 })).toBeUndefined();
  });
  it('skips a segment that is already in the manifest or was truncated', () => {
    for (const overrides of [{ manifest: 2 }, { first: 2 }])
      expect(upload({ ...logOf(3), ...overrides }, { range: segment, acked: 2 })).toBeUndefined();
  });
});

describe('List', () => {
  it('lists the next segment, and only if it was read back intact', () => {
    expect(list(logOf(4), { range: segment, intact: true })?.state.manifest).toBe(2);
    expect(list(logOf(4), { range: segment, intact: false })).toBeUndefined();
    expect(list(logOf(4), { range: { from: 3, to: 4 }, intact: true })).toBeUndefined();
  });
});

describe('Truncate', () => {
  it('drops the first segment once it is listed and in a snapshot', () => {
    const truncatableState = { ...logOf(4), manifest: 2, snapshot: 2 };
    expect(truncate(truncatableState, { range: segment })?.state.first).toBe(3);
    expect(truncate({ ...truncatableState, manifest: 0 }, { range: segment })).toBeUndefined();
    expect(truncate({ ...truncatableState, snapshot: 1 }, { range: segment })).toBeUndefined();
  });
});

describe('schedules beyond the bounds of the models', () => {
  const constants = { PositionMax: 9, SegmentSize: 3, PendingMax: 3, CrashMax: 6, FlipMax: 3 };
  const actions = Object.keys(wal.actions);
  const step = fc.tuple(fc.constantFrom(...actions), fc.nat(8), fc.nat(1_000));

  /** Takes one step of the schedule if it is enabled. */
  function applyStep(
    world: World,
    [action, index, successorIndex]: [string, number, number],
  ): World {
    // The spec's parameters: `s` is a segment, and `p` a log position.
    const args = { s: (index % 3) + 1, p: index + 1 };
    const result = wal.actions[action]?.(world, args, undefined, constants);
    if (result === undefined) return world;
    const successors = Array.isArray(result) ? (result as World[]) : [result as World];
    return successors[successorIndex % successors.length] ?? world;
  }

  function expectInvariants(world: World): void {
    for (const [name, invariant] of Object.entries(invariants)) {
      expect(invariant(world.log), name).toBe(true);
    }
    const records = readBack(world);
    expect(records.every(({ valid, body }) => !valid || body === 'right')).toBe(true);
    if (world.log.mode !== 'up') return;
    expect(world.log.known).toBeGreaterThanOrEqual(world.acked);
    expect(world.log.known).toBe(lastPosition(world));
  }

  it('preserve acknowledged records through crashes and damage', { tags: 'full' }, async () => {
    const modeCounts = { up: 0, quarantined: 0, down: 0 };
    await fc.assert(
      fc.property(fc.array(step, { minLength: 40, maxLength: 120 }), (schedule) => {
        let world = wal.init(constants) as World;
        for (const scheduledStep of schedule) {
          world = applyStep(world, scheduledStep);
          expectInvariants(world);
          modeCounts[world.log.mode] += 1;
        }
      }),
      { numRuns: 500 },
    );
    expect(modeCounts.quarantined).toBeGreaterThan(100);
  });
});
