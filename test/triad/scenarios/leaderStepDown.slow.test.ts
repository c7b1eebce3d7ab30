/** Elections after a leader steps down but keeps running. */
import { expect, it } from 'vitest';
import { repeatFault } from '../../simulation/faultTrial.ts';
import { storageNodes } from '../../simulation/simulatedRegion.ts';

const leaseMs = 2_000;

it('elects the second follower if the first one does not campaign', async () => {
  const electionTimesMs = await repeatFault(
    2,
    async (trial) => {
      const { region, context } = trial;
      const { leader } = region;
      const replicaOn = (node: string) => region.machine(node).node!.replicas.get(1)!;
      const nodes = replicaOn(leader).stateWithoutLeases.group.storage.map(
        (member) => member.split('-')[0]!,
      );
      const [firstFollower, secondFollower] = nodes.filter((node) => node !== leader) as [
        string,
        string,
      ];
      // Wait for several lease rounds, after which the leases of all groups are renewed in one
      // batch.
      await context.advance(2 * leaseMs * 1_000);
      // The fault `stop` pauses the process.
      const endFault = context.injectFault('stop', firstFollower, leaseMs * 1_000);
      const startMs = trial.nowMs;
      replicaOn(leader).relinquish();
      await context.waitFor(
        () => replicaOn(secondFollower).serving,
        'the second follower does not serve',
      );
      endFault();
      return trial.nowMs - startMs;
    },
    { leaseMs },
  );
  expect(Math.max(...electionTimesMs)).toBeLessThan(500);
});

it(
  'holds a new election for a member whose campaign went unnoticed, so that the member follows again',
  { tags: 'full' },
  async () => {
    await repeatFault(
      2,
      async ({ region, context }) => {
        const { leader, network } = region;
        const replicaOn = (node: string) => region.machine(node).replica(1)!;
        const candidate = storageNodes.find((node) => node !== leader)!;
        await context.advance(leaseMs * 1_000);
        // The fault `mute` keeps the node's messages from reaching its peers.
        const heal = context.injectFault('mute', candidate, 100_000);
        replicaOn(candidate).campaign();
        await context.advance(100_000);
        network.reset(candidate);
        heal();
        await context.advance(leaseMs * 1_000);
        expect(replicaOn(leader).serving).toBe(true);
        expect(replicaOn(candidate).stateWithoutLeases.phase).toBe('candidate');

        await context.advance(8 * leaseMs * 1_000);
        const { ballot } = replicaOn(region.leader).stateWithoutLeases;
        expect(storageNodes.map((node) => replicaOn(node).stateWithoutLeases.logBallot)).toEqual(
          storageNodes.map(() => ballot),
        );
        expect(replicaOn(candidate).stateWithoutLeases.promised).toEqual(ballot);
      },
      { leaseMs },
    );
  },
);
