/**
 * Drills for leader changes. Each injects one fault at a time, at the worst moment, with no later
 * fault that could repair the damage by chance.
 */
import { hosts, storageNodes } from '../simulatedRegion.ts';
import { perSecond } from './ground.ts';
import type { Drill } from './ground.ts';

const electionMessages = ['prepare', 'promise', 'join', 'accepted'] as const;

/**
 * For each type of election message in turn, the first node that sends it loses its connections or
 * its power.
 */
const brokenElections: Drill = async (ground) => {
  const { region, random, leaseUs } = ground;
  for (const type of electionMessages) {
    const kind = random.pick(['reset', 'powerOff'] as const);
    let isSprung = false;
    const disarms = hosts.map((node) => {
      const spring = (): void => {
        for (const disarm of disarms) disarm();
        region.events.in(0, () => {
          ground.befall(kind, node, random.below(leaseUs));
          isSprung = true;
        });
      };
      return region.network.traps.arm({ type, sends: true, node, spring });
    });
    ground.unseat();
    await ground.reach(() => isSprung, `no node sends '${type}'`);
    await ground.ready();
    await ground.atRest(5 * perSecond);
  }
};

/**
 * The leader is paused and replaced. When it resumes, clients reach it before the other nodes do.
 */
const sleepingLeader: Drill = (ground) =>
  ground.amidClients(ground.leaseUs / 4, async () => {
    const { region, random, leaseUs } = ground;
    for (const kind of ['suspend', random.pick(['suspend', 'stop'] as const)] as const) {
      const forUs = 2 * leaseUs + perSecond;
      ground.befall(kind, region.leader, forUs);
      await ground.pass(forUs + perSecond);
      await ground.ready();
    }
  });

/**
 * After a long partition, retransmission on the old connections is delayed about as long again, so
 * the nodes must reconnect.
 */
const longCut: Drill = async (ground) => {
  const { region, random } = ground;
  const forUs = random.between(13, 16) * perSecond;
  ground.befall('isolate', random.pick([region.leader, ...storageNodes]), forUs);
  await ground.pass(forUs);
  await ground.write();
  await ground.ready(8 * perSecond);
  await ground.atRest(perSecond);
};

export const leaderDrills = { brokenElections, sleepingLeader, longCut };
