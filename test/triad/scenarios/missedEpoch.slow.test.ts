/**
 * The only surviving storage member has missed a membership change, which only a log replica knows
 * of. Each membership change starts a new epoch, and a replica in epoch 0 is not a member yet. The
 * storage nodes are n1 to n3 and the spare n4, and l1 hosts only log replicas.
 */
import { expect, it } from 'vitest';
import { NodeControlClient } from '../../../src/services/control/nodeControlClient.ts';
import type { Replica } from '../../../src/services/replica/replica.ts';
import { faultFreeTimes, withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { clientHosts } from '../../simulation/faults.ts';
import { forceRecovery } from '../../simulation/operator.ts';

const replicaOn = ({ region }: RegionFixture, node: string): Replica =>
  region.machine(node).node!.replicas.get(1)!;

/** Partitions a node from the other nodes. Returns a function that reconnects it. */
function isolate({ region }: RegionFixture, node: string): () => void {
  const heals = region.hosts.flatMap((other) => [
    region.network.cut(node, other),
    region.network.cut(other, node),
  ]);
  return () => heals.forEach((heal) => heal());
}

/**
 * Builds a replica on the node `to`. Returns a function that makes it a member in place of the
 * replica on `from`.
 */
async function prepareReplacement(
  fixture: RegionFixture,
  from: string,
  to: string,
): Promise<() => Promise<void>> {
  const { region, seconds } = fixture;
  const proc = region.spawnProcess('control');
  const wire = region.network.wireOf(proc);
  const nodes = new NodeControlClient({ region: region.config, wire, clock: proc.clock });
  await nodes.ask(to, 1, { kind: 'build', source: region.leader });
  nodes.close();
  await seconds(1);
  const { id } = replicaOn(fixture, to).state.group;
  return async () => {
    const leader = replicaOn(fixture, region.leader);
    const { epoch, group } = leader.state;
    const members = group.members.map((member) => (member.startsWith(from) ? id : member));
    const storage = members.filter((member) => !member.startsWith('l1'));
    expect(leader.reconfigure({ epoch, members, storage })).toBe(true);
    await seconds(4);
  };
}

it.each([
  { survivor: 'n3', epoch: 1, state: 'is still in the previous epoch', restarts: false },
  { survivor: 'n3', epoch: 1, state: 'meets a restarted log replica', restarts: true },
  { survivor: 'n4', epoch: 0, state: 'does not know that it is a member', restarts: false },
])('serves again, without loss, if the survivor $state', ({ survivor, epoch, restarts }) => {
  const work = async (fixture: RegionFixture): Promise<void> => {
    const { region, seconds } = fixture;
    for (const { proc } of region.controls) proc.pause();
    await seconds(4);
    let changeMembers = await prepareReplacement(fixture, 'n2', 'l1');
    if (survivor === 'n4') {
      await changeMembers();
      changeMembers = await prepareReplacement(fixture, 'n3', 'n4');
    }
    const reconnect = isolate(fixture, survivor);
    await changeMembers();
    const { client } = region.clientOn(clientHosts[0]!, 10_000);
    await client.put('key', 'acknowledged');

    const lostNodes = region.hosts.filter((node) => node !== survivor && node !== 'l1');
    for (const node of lostNodes) {
      region.machine(node).isKeptDown = true;
      region.powerOff(node);
    }
    // Otherwise the survivor would still receive the messages that the lost nodes had sent.
    region.network.reset(survivor);
    if (restarts) {
      region.kill('l1');
      region.start('l1');
    }
    await seconds(10);
    expect(replicaOn(fixture, survivor).state.epoch).toBe(epoch);
    const recoveryResults = await forceRecovery(region, lostNodes);

    reconnect();
    await seconds(20);
    expect(replicaOn(fixture, survivor).serving).toBe(true);
    expect(await client.get('key')).toBe('acknowledged');
    expect(recoveryResults).toEqual([
      { group: 1, why: expect.stringContaining(`${survivor} has not yet`) },
    ]);
  };
  return withRegionFixture(work, undefined, 1, { ...faultFreeTimes, hasSpareNode: true });
});
