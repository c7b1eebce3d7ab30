/** `triad restore --to` after the loss of a whole simulated region, and the audit of its result. */
import { FilledNode } from '../../../src/services/backup/filledNode.ts';
import { RestoreRefused } from '../../../src/services/backup/restoreFindings.ts';
import { archivedMs, planRestore } from '../../../src/services/backup/restorePlan.ts';
import { restoreRegion } from '../../../src/services/backup/restoreRegion.ts';
import type { Restored } from '../../../src/services/backup/restoreRegion.ts';
import { BadConfig } from '../../../src/services/region/regionConfig.ts';
import { newHistory } from '../../../src/storage/identity.ts';
import { diskOf } from '../processDisk.ts';
import type { SeededRandom } from '../seededRandom.ts';
import type { Exercise } from './exercise.ts';
import { Site } from './site.ts';

/** Leaders keep one timestamp for each half second. */
export const stampMs = 500;
/** The slots of a completeness mark are read up to this long after the mark's time. */
const passMs = 1_000;

async function restore(
  from: Site,
  to: Site,
  atMs: number,
  random: SeededRandom,
): Promise<Restored> {
  const { config, objects } = from.region;
  const process = to.region.lifeOn('control');
  const archive = objects.storeOf(process);
  const plan = await planRestore(archive, config, { atMs });
  const restored = await restoreRegion(plan, {
    region: config,
    from: archive,
    to: to.region.objects.storeOf(process),
    history: newHistory(),
    open: (id) => {
      const { disk, tables, state } = to.region.machine(id);
      const engine = (): ReturnType<typeof tables.open> => tables.open(process, state, random);
      return FilledNode.on(diskOf(process, disk, state, random), engine);
    },
  });
  process.end(true);
  return restored;
}

/**
 * Restores to the latest time, the time of the loss or an earlier one, and continues on the new
 * region. If the restore is refused for a good reason, the old region is started again instead.
 */
export async function restoreAfterTotalLoss(exercise: Exercise): Promise<void> {
  const { site: old, random, customers, restorableFromMs } = exercise;
  const lostMs = old.nowMs;
  old.region.say('the whole region is lost');
  const resume = old.blackOut();
  await customers.stop();
  const earlierMs = random.between(restorableFromMs, lostMs);
  const askedMs = exercise.unrepaired > 0 ? Infinity : random.pick([Infinity, lostMs, earlierMs]);
  const site = new Site({ ...old.options, seed: random.next() });
  let restored: Restored;
  try {
    restored = await restore(old, site, askedMs, random);
  } catch (error) {
    site.region.end();
    const isRefusal = error instanceof RestoreRefused || error instanceof BadConfig;
    if (!isRefusal || !exercise.isArchiveLost) throw error;
    old.region.say(`the restore is refused: ${error.message}`);
    resume();
    customers.start();
    return;
  }
  exercise.sites.push(site);
  const behindMs = Math.min(askedMs, lostMs) - restored.atMs;
  site.region.say(`restored to ${behindMs} ms before the requested time`);
  for (const warning of restored.warnings) site.region.say(`the restore warns: ${warning}`);
  if (behindMs < 0) throw new Error(`the restore is ${-behindMs} ms later than requested`);
  if (behindMs > archivedMs && exercise.unrepaired === 0)
    throw new Error(`the restore is too old: ${behindMs} ms before the requested time`);
  const { atMs, provenMs } = restored;
  const calmMs = exercise.lastCalmMs(atMs);
  // A restore can prove nothing about a time before the first completeness mark.
  const unprovedMs = atMs - (provenMs || restorableFromMs);
  if (calmMs === atMs && unprovedMs > archivedMs && restored.warnings.length === 0)
    throw new Error(`the restore proves too little: ${unprovedMs} ms before its time`);
  customers.ledger.rollBack(Math.max(provenMs, calmMs - (calmMs % stampMs)), atMs + passMs);
  exercise.isArchiveLost = false;
  // What the restore wrote must be durable.
  site.stopNodes(site.region.hosts);
  for (const machine of site.region.machines.values()) {
    machine.hasBegun = true;
    machine.isAway = false;
  }
  site.start();
  await customers.audit();
  exercise.restorableFromMs = site.nowMs;
  customers.start();
}
