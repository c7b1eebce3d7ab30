/**
 * Tests which entries a replica treats as chosen in a forced recovery: its whole log, except where
 * that contradicts the archive.
 */
import { describe, expect, it } from 'vitest';
import { base, init } from '../../../src/protocol/membership/state.ts';
import type { State } from '../../../src/protocol/membership/state.ts';
import { CommandLog } from '../../../src/protocol/replication/commandLog.ts';
import type { Command } from '../../../src/protocol/replication/commandLog.ts';
import { force } from '../../../src/services/replica/force.ts';

const first = { epoch: 1, members: ['a', 'b', 'c'], storage: ['a', 'b'] };
const next = { epoch: 1, members: ['a', 'x', 'c'], storage: ['a', 'x'] };
const write = (call: string): Command => ({ kind: 'write', call, key: 'k', value: call });
const all = ['1', '2', '3', '4'].map(write);
const stop = (epoch: number): Command => ({ ...first, kind: 'reconfigure', epoch });

/** Builds a replica with this log, of which two slots are known to be chosen. */
const holding = (log: readonly Command[], id = 'a'): State => {
  return { ...init({ id, leaseMs: 10, driftMs: 1 }, first), log: CommandLog.of(log), commit: 2 };
};
const forced = (state: State, archived: readonly Command[] = [], epoch = 1) =>
  force(state, { ...next, epoch, archived: { after: 2, commands: archived }, nowMs: 100 });
const after = (state: State, archived?: readonly Command[]) => {
  const { log, commit, epoch, opened, promised } = forced(state, archived)!.state;
  expect([commit, opened, promised]).toEqual([log.length, log.length, base(epoch)]);
  expect(log.at(log.length)).toEqual({ ...next, kind: 'reconfigure', epoch: epoch - 1 });
  return { epoch, log: log.slice(1, log.length - 1) };
};

describe('a replica in a forced recovery', () => {
  it('keeps its whole log, chosen or not, and applies it', () => {
    expect(after(holding(all))).toEqual({ epoch: 2, log: all });
    const [applied] = forced(holding(all))!.outputs;
    expect(applied).toMatchObject({ kind: 'apply', first: 3, commands: [all[2], all[3], {}] });
  });

  it('adopts the archived entries, and keeps its own later ones only if its log agrees with them', () => {
    expect(after(holding(all.slice(0, 2)), all.slice(2))).toEqual({ epoch: 2, log: all });
    expect(after(holding(all), [all[2]!])).toEqual({ epoch: 2, log: all });
    const other = [...all.slice(0, 2), write('other'), write('more')];
    expect(after(holding(other), [all[2]!])).toEqual({ epoch: 2, log: all.slice(0, 3) });
  });

  it('discards a reconfiguration that is not known to be chosen, but not an archived one', () => {
    expect(after(holding([...all, stop(1)]))).toEqual({ epoch: 2, log: all });
    const archived = [all[2]!, stop(1), all[3]!];
    const log = [...all.slice(0, 2), ...archived];
    expect(after(holding(all.slice(0, 2)), archived)).toEqual({ epoch: 3, log });
  });

  it('is refused for a log replica, in another epoch, or while a lease that it granted is valid', () => {
    expect(forced(holding(all, 'c'))).toBeUndefined();
    expect(forced(holding(all), [], 2)).toBeUndefined();
    const ballot = { epoch: 1, round: 1, replica: 'b' };
    const granting = (untilMs: number) => ({ ...holding(all), grants: [{ ballot, untilMs }] });
    expect(forced(granting(101))).toBeUndefined();
    expect(forced(granting(100))).toBeDefined();
  });
});
