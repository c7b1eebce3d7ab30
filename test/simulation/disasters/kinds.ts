/** The disasters, each with the recovery procedure that the manual gives operators for it. */
import { fillDisk } from '../diskFaults.ts';
import { faultInjectors } from '../faults.ts';
import { forceRecovery } from '../operator.ts';
import { storageNodes } from '../simulatedRegion.ts';
import type { Exercise } from './exercise.ts';
import { restoreAfterTotalLoss } from './restoring.ts';

export type Repair = () => Promise<void>;

interface Disaster {
  /**
   * Two such disasters at once could destroy every copy of the data, so the first is repaired
   * before the second strikes.
   */
  readonly destroysNodes: boolean;
  /** Injects the disaster, and returns its repair if one is needed. */
  readonly strike: (exercise: Exercise) => Promise<Repair | undefined>;
}

export const serviceSeconds = 40;
export const readySeconds = 90;
const reseedSeconds = 180;
/** The operator waits this long, so as not to declare a node lost that is about to reconnect. */
const reconnectSeconds = 15;
const logHost = 'l1';

async function recoverAndReplace(
  exercise: Exercise,
  lostNodes: readonly string[],
  replace: () => void,
): Promise<void> {
  const { site, customers } = exercise;
  await exercise.retryWithin(serviceSeconds, async () => {
    const failed = (await forceRecovery(site.region, lostNodes)).find(
      ({ why }) => why !== undefined,
    );
    // This follows the command's own advice for when the only other node has a torn log.
    if (failed?.why?.includes('with an empty folder') === true) replace();
    return failed ? `recovery fails: group ${failed.group}: ${failed.why}` : customers.transfer();
  });
  replace();
  await exercise.retryWithin(readySeconds, () => site.readinessProblem);
}

export const disasters = {
  restore: {
    destroysNodes: false,
    strike: async (exercise) => void (await restoreAfterTotalLoss(exercise)),
  },

  forcedRecovery: {
    destroysNodes: true,
    async strike(exercise) {
      const { site, random } = exercise;
      const first = random.pick(storageNodes);
      const second = random.pick(storageNodes.filter((node) => node !== first));
      // Sometimes the log host first replaces a node and is then lost instead of it. That node
      // returns with old data.
      const replaced = random.chance(0.4) ? [second] : [];
      site.stopNodes(replaced);
      if (replaced.length > 0) await exercise.waitSeconds(5, 8);
      const lost = [first, replaced.length > 0 ? logHost : second] as const;
      const replacements = [site.destroy([lost[0]])];
      // The gap between the two losses is too short for the control plane to replace a replica.
      // Every quorum during the gap includes the surviving node, so no write may be lost.
      await exercise.waitSeconds(0.3, 1);
      replacements.push(site.destroy([lost[1]]));
      site.startNodes(replaced);
      const replace = (): void => replacements.forEach((each) => each());
      return async () => {
        await exercise.waitSeconds(replaced.length * reconnectSeconds);
        await recoverAndReplace(exercise, lost, replace);
      };
    },
  },

  archiveLoss: {
    destroysNodes: false,
    async strike(exercise) {
      const { region } = exercise.site;
      region.log('the archive is lost');
      region.objects.all.clear();
      exercise.isArchiveLost = true;
      return async () => {
        await exercise.waitUntilArchived(reseedSeconds);
        exercise.restorableFromMs = exercise.site.nowMs;
      };
    },
  },

  zoneLoss: {
    destroysNodes: true,
    async strike(exercise) {
      const { site, random } = exercise;
      const { nodes } = site.region.config;
      const { zone } = random.pick(nodes.filter(({ role }) => role === 'storage'));
      const lost = nodes.filter((node) => node.zone === zone).map(({ id }) => id);
      // Outages in other zones give the zone that will be lost every chance to acknowledge writes
      // alone.
      const outages: ((() => unknown) | undefined)[] = [];
      for (const node of storageNodes.filter((each) => !lost.includes(each))) {
        if (!random.chance(0.6)) break;
        site.region.log(`${node} is disconnected`);
        outages.push(faultInjectors.unplug(site.region, random, node));
        await exercise.waitSeconds(1, 8);
      }
      const replace = site.destroy(lost);
      for (const end of outages) end?.();
      return async () => {
        await exercise.waitSeconds(outages.length > 0 ? reconnectSeconds : 1);
        await recoverAndReplace(exercise, lost, replace);
      };
    },
  },

  fullDisks: {
    destroysNodes: false,
    async strike(exercise) {
      const { site, random, customers } = exercise;
      const level = random.pick(['low', 'full'] as const);
      site.region.log(`the disks of all storage nodes are ${level}`);
      const freeSpaceCallbacks = storageNodes.map((node) => fillDisk(site.region, node, level));
      await exercise.waitSeconds(1, 10);
      if (exercise.unrepairedCount === 0)
        await exercise.retryWithin(5, () => customers.checkReadable());
      return async () => {
        site.region.log('space is freed');
        for (const free of freeSpaceCallbacks) free();
      };
    },
  },
} as const satisfies Record<string, Disaster>;

export type DisasterKind = keyof typeof disasters;
