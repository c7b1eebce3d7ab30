/** After the nodes of idle groups restart, all members learn the leader and the commit index. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Replica } from '../../../../src/services/replica/replica.ts';
import { SteppedRegion } from './steppedRegion.ts';

const groups = 6;
const leaseMs = 2_000;
const groupNumbers = Array.from({ length: groups }, (_, i) => i + 1);
const ids = ['n1', 'n2', 'n3'];

describe('idle groups', () => {
  let region: SteppedRegion;
  beforeEach(async () => {
    region = await SteppedRegion.start(groups, leaseMs);
    await region.advance(10_000);
  });
  afterEach(() => region.close());

  const knownLeaders = () =>
    groupNumbers.map((group) => region.replicasOf(group).map(({ leader }) => leader));
  const actualLeaders = () =>
    groupNumbers.map((group) => ids.map(() => `${region.serving(group)[0]}-1`));

  it('know their leaders after a rolling restart of all nodes', async () => {
    for (const node of ids) {
      await region.restart(node, leaseMs);
      await region.advance(2 * leaseMs);
    }
    expect(knownLeaders()).toEqual(actualLeaders());
  });

  it('know their leaders after all nodes restart together', async () => {
    for (const node of ids) await region.restart(node, leaseMs);
    await region.advance(3 * leaseMs);
    expect(knownLeaders()).toEqual(actualLeaders());
  });

  it('send the commit index to a member that starts later than its node', async () => {
    const [leader] = region.serving(1) as [string];
    const lateNode = ids.find((id) => id !== leader)!;
    const commits = () => region.replicasOf(1).map(({ state }) => state.commit);
    const { receive } = Replica.prototype;
    const receiveSpy = vi.spyOn(Replica.prototype, 'receive');
    receiveSpy.mockImplementation(function (this: Replica, message, ...rest) {
      const shouldDrop = message.type === 'commit' && this.state.group.id === `${lateNode}-1`;
      if (!shouldDrop) receive.call(this, message, ...rest);
    });
    const { calls } = region.nodes.get(leader)!.replicas.get(1)!;
    calls.put({ token: 't', key: 'k', value: 'v' }, () => undefined);
    await region.advance(leaseMs);
    await region.restart(lateNode, leaseMs);
    await region.advance(400);
    receiveSpy.mockRestore();
    expect(new Set(commits()).size).toBe(2);
    await region.advance(3 * leaseMs);
    expect(new Set(commits()).size).toBe(1);
  });
});
