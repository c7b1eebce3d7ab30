/** Idle groups cost little work, and that saving delays none of their events. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { SteppedRegion } from './steppedRegion.ts';

const groups = 12;
const leaseMs = 2_000;
const all = Array.from({ length: groups }, (_, i) => i + 1);

describe('idle groups', () => {
  let region: SteppedRegion;
  beforeEach(async () => {
    region = await SteppedRegion.start(groups, leaseMs);
    await region.pass(15_000);
  });
  afterEach(() => region.close());

  it('have serving leaders, and are ticked less than once per lease', async () => {
    region.looks();
    await region.pass(10 * leaseMs);
    const each = region.looks() / (10 * 3 * groups);
    expect(all.map((group) => region.serving(group).length)).toEqual(all.map(() => 1));
    expect(each).toBeGreaterThan(0);
    expect(each).toBeLessThan(1);
  });

  it('apply lease renewals lazily when their state is read, with the original arrival times', async () => {
    const replicas = all.flatMap((group) => region.replicasOf(group));
    const longerMs: number[] = [];
    let untouched = 0;
    // Leaders are ticked occasionally, but not in most of these spans.
    for (let span = 0; span < 4; span += 1) {
      const before = replicas.map(({ state }) => state);
      // Two rounds of renewals.
      await region.pass(leaseMs * 0.7);
      for (const [i, replica] of replicas.entries()) {
        if (replica.lasting !== before[i]) continue;
        untouched += 1;
        const { phase, group, held } = replica.state;
        if (phase !== 'leader') continue;
        longerMs.push(...group.members.map((id) => held[id]! - before[i]!.held[id]!));
      }
    }
    expect(untouched).toBeGreaterThan(replicas.length);
    expect(longerMs.length).toBeGreaterThan(0);
    expect(Math.min(...longerMs)).toBeGreaterThanOrEqual(Math.floor(leaseMs / 3));
    expect(Math.max(...longerMs)).toBeLessThanOrEqual(leaseMs);
  });

  it('are archived and become truncatable after a single write', async () => {
    const [group] = all as [number];
    const [leader] = region.serving(group);
    let answered = '';
    const write = { token: 't', key: 'k', value: 'v' };
    const done = ({ status }: { status: string }): void => void (answered = status);
    region.nodes.get(leader!)!.replicas.get(group)!.calls.put(write, done);
    await region.pass(20_000);
    const { commit } = region.nodes.get(leader!)!.replicas.get(group)!.state;
    const seen = region.replicasOf(group).map(({ state, records }) => {
      return [state.commit, records.kept(state).needed];
    });
    expect(answered).toBe('ok');
    expect(region.nodes.get(leader!)!.archivedOf(group)).toBe(commit);
    expect(seen).toEqual([1, 2, 3].map(() => [commit, commit + 1]));
  });

  it('elect new leaders within a lease plus a second after their leader is cut off', async () => {
    const away = 'n1';
    const led = all.filter((group) => region.serving(group).includes(away));
    region.cut(away);
    await region.pass(leaseMs + 1_000);
    const served = led.map((group) => region.serving(group));
    expect(led.length).toBeGreaterThan(0);
    expect(served.map((by) => [by.length, by.includes(away)])).toEqual(led.map(() => [1, false]));
    await region.pass(2 * leaseMs);
    region.mend();
    await region.pass(10_000);
    const commits = led.map((group) => region.replicasOf(group).map(({ state }) => state.commit));
    expect(commits.every(([a, b, c]) => a === b && b === c)).toBe(true);
    expect(all.map((group) => region.serving(group).length)).toEqual(all.map(() => 1));
  });
});
