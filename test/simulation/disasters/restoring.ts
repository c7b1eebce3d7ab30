/** `triad restore --to` after the loss of a whole simulated region, and the audit of its result. */
import { FilledNode } from '../../../src/services/backup/filledNode.ts';
import { RestoreRefused } from '../../../src/services/backup/restoreFindings.ts';
import { archiveLagMs, planRestore } from '../../../src/services/backup/restorePlan.ts';
import { restoreRegion } from '../../../src/services/backup/restoreRegion.ts';
import type { RestoreResult } from '../../../src/services/backup/restoreRegion.ts';
import { BadConfig } from '../../../src/services/region/regionConfig.ts';
import { newHistoryId } from '../../../src/storage/identity.ts';
import { createProcessDisk } from '../processDisk.ts';
import type { SeededRandom } from '../seededRandom.ts';
import type { Exercise } from './exercise.ts';
import { Site } from './site.ts';

/** Leaders keep one timestamp for each half second. */
export const timestampResolutionMs = 500;
/**
 * A completeness mark records the slot up to which each group was archived at the mark's time.
 * Those slots are read up to this long after that time.
 */
const markSlackMs = 1_000;

async function restore(
  from: Site,
  to: Site,
  atMs: number,
  random: SeededRandom,
): Promise<RestoreResult> {
  const { config, objects } = from.region;
  const process = to.region.spawnProcess('control');
  const archive = objects.storeOf(process);
  const plan = await planRestore(archive, config, { atMs });
  const restored = await restoreRegion(plan, {
    region: config,
    from: archive,
    to: to.region.objects.storeOf(process),
    history: newHistoryId(),
    open: (id) => {
      const { disk, itemEngine: tables, state } = to.region.machine(id);
      const engine = (): ReturnType<typeof tables.open> => tables.open(process, state, random);
      return FilledNode.openOnDisk(createProcessDisk(process, disk, state, random), engine);
    },
  });
  process.exit(true);
  return restored;
}

/**
 * Restores to the latest time, the time of the loss or an earlier one, and continues on the new
 * region. If the restore is refused for a good reason, the old region is started again instead.
 */
export async function restoreAfterTotalLoss(exercise: Exercise): Promise<void> {
  const { site: oldSite, random, customers, restorableFromMs } = exercise;
  const lostMs = oldSite.nowMs;
  oldSite.region.log('the whole region is lost');
  const resume = oldSite.blackOut();
  await customers.stop();
  const earlierMs = random.between(restorableFromMs, lostMs);
  const requestedMs =
    exercise.unrepairedCount > 0 ? Infinity : random.pick([Infinity, lostMs, earlierMs]);
  const site = new Site({ ...oldSite.options, seed: random.next() });
  let restored: RestoreResult;
  try {
    restored = await restore(oldSite, site, requestedMs, random);
  } catch (error) {
    site.region.dispose();
    const isRefusal = error instanceof RestoreRefused || error instanceof BadConfig;
    if (!isRefusal || !exercise.isArchiveLost) throw error;
    oldSite.region.log(`the restore is refused: ${error.message}`);
    resume();
    customers.start();
    return;
  }
  exercise.sites.push(site);
  const behindMs = Math.min(requestedMs, lostMs) - restored.atMs;
  site.region.log(`restored to ${behindMs} ms before the requested time`);
  for (const warning of restored.warnings) site.region.log(`the restore warns: ${warning}`);
  if (behindMs < 0) throw new Error(`the restore is ${-behindMs} ms later than requested`);
  if (behindMs > archiveLagMs && exercise.unrepairedCount === 0)
    throw new Error(`the restore is too old: ${behindMs} ms before the requested time`);
  const { atMs, provenMs } = restored;
  const incidentFreeMs = exercise.lastIncidentFreeMs(atMs);
  // A restore can prove nothing about a time before the first completeness mark.
  const unprovedMs = atMs - (provenMs || restorableFromMs);
  if (incidentFreeMs === atMs && unprovedMs > archiveLagMs && restored.warnings.length === 0)
    throw new Error(`the restore proves too little: ${unprovedMs} ms before its time`);
  customers.ledger.rollBack(
    Math.max(provenMs, incidentFreeMs - (incidentFreeMs % timestampResolutionMs)),
    atMs + markSlackMs,
  );
  exercise.isArchiveLost = false;
  // What the restore wrote must be durable.
  site.stopNodes(site.region.hosts);
  for (const machine of site.region.machines.values()) {
    machine.hasStarted = true;
    machine.isKeptDown = false;
  }
  site.start();
  await customers.audit();
  exercise.restorableFromMs = site.nowMs;
  customers.start();
}
