/** Drills in which leaders come and go: one trouble at a time, at the worst moment, and nothing after it that would mend it by chance. */
import { hosts, storageNodes } from '../simulatedRegion.ts';
import { perSecond } from './ground.ts';
import type { Drill } from './ground.ts';

const electionMessages = ['prepare', 'promise', 'join', 'accepted'] as const;

/** At each message of an election in turn whoever sends it first loses his links, or his power. */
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
    await ground.reach(() => isSprung, `nobody sends '${type}'`);
    await ground.ready();
    await ground.atRest(5 * perSecond);
  }
};

/** Others take over from a leader that sleeps, and its clients find it before they do. */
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

/** What was sent before a long cut comes as long after it: links have to be made anew. */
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
