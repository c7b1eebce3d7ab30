/** Idle groups cost little work, and that saving delays none of their events. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { SteppedRegion } from './steppedRegion.ts';

const groups = 12;
const leaseMs = 2_000;
const groupNumbers = Array.from({ length: groups }, (_, i) => i + 1);

describe('idle groups', () => {
  let region: SteppedRegion;
  beforeEach(async () => {
    region = await SteppedRegion.start(groups, leaseMs);
    await region.pass(15_000);
  });
  afterEach(() => region.close());

  it('have serving leaders, and are ticked less than once per lease', async () => {
    region.takeTickCount();
    await region.pass(10 * leaseMs);
    const ticksPerLease = region.takeTickCount() / (10 * 3 * groups);
    expect(groupNumbers.map((group) => region.serving(group).length)).toEqual(
      groupNumbers.map(() => 1),
    );
    expect(ticksPerLease).toBeGreaterThan(0);
    expect(ticksPerLease).toBeLessThan(1);
  });

  it('apply lease renewals lazily when their state is read, with the original arrival times', async () => {
    const replicas = groupNumbers.flatMap((group) => region.replicasOf(group));
    const extensionsMs: number[] = [];
    let unchangedCount = 0;
    // Leaders are ticked occasionally, but not in most of these spans.
    for (let span = 0; span < 4; span += 1) {
      const before = replicas.map(({ state }) => state);
      // Two rounds of renewals.
      await region.pass(leaseMs * 0.7);
      for (const [i, replica] of replicas.entries()) {
        if (replica.stateWithoutLeases !== before[i]) continue;
        unchangedCount += 1;
        const { phase, group, held } = replica.state;
        if (phase !== 'leader') continue;
        extensionsMs.push(...group.members.map((id) => held[id]! - before[i]!.held[id]!));
      }
    }
    expect(unchangedCount).toBeGreaterThan(replicas.length);
    expect(extensionsMs.length).toBeGreaterThan(0);
    expect(Math.min(...extensionsMs)).toBeGreaterThanOrEqual(Math.floor(leaseMs / 3));
    expect(Math.max(...extensionsMs)).toBeLessThanOrEqual(leaseMs);
  });

  it('are archived and become truncatable after a single write', async () => {
    const [group] = groupNumbers as [number];
    const [leader] = region.serving(group);
    let writeStatus = '';
    const write = { token: 't', key: 'k', value: 'v' };
    const onReply = ({ status }: { status: string }): void => void (writeStatus = status);
    region.nodes.get(leader!)!.replicas.get(group)!.calls.put(write, onReply);
    await region.pass(20_000);
    const { commit } = region.nodes.get(leader!)!.replicas.get(group)!.state;
    const positions = region.replicasOf(group).map(({ state, records }) => {
      return [state.commit, records.retention(state).needed];
    });
    expect(writeStatus).toBe('ok');
    expect(region.nodes.get(leader!)!.archivedOf(group)).toBe(commit);
    expect(positions).toEqual([1, 2, 3].map(() => [commit, commit + 1]));
  });

  it('elect new leaders within a lease plus a second after their leader is cut off', async () => {
    const isolated = 'n1';
    const affected = groupNumbers.filter((group) => region.serving(group).includes(isolated));
    region.cut(isolated);
    await region.pass(leaseMs + 1_000);
    const served = affected.map((group) => region.serving(group));
    expect(affected.length).toBeGreaterThan(0);
    expect(served.map((leaders) => [leaders.length, leaders.includes(isolated)])).toEqual(
      affected.map(() => [1, false]),
    );
    await region.pass(2 * leaseMs);
    region.healNetwork();
    await region.pass(10_000);
    const commits = affected.map((group) =>
      region.replicasOf(group).map(({ state }) => state.commit),
    );
    expect(commits.every(([a, b, c]) => a === b && b === c)).toBe(true);
    expect(groupNumbers.map((group) => region.serving(group).length)).toEqual(
      groupNumbers.map(() => 1),
    );
  });
});
