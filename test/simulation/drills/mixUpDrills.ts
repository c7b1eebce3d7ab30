/**
 * Drills in which an operator combines a config, data directories and an archive that do not belong
 * together. Requests may be rejected, but no read may return a wrong value and the archive must not
 * change.
 *
 * A drill that starts a second region runs it in a separate simulation, while the original region
 * is paused.
 */
import { Unavailable } from '../../../src/services/requests/client.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import type { Folder } from '../machine.ts';
import { Scrubs } from '../scrubs.ts';
import { configOf, SimulatedRegion } from '../simulatedRegion.ts';
import { Ground, perSecond, Shortfall } from './ground.ts';
import type { Drill } from './ground.ts';

interface Inheritance {
  /** The data directories of all machines. If undefined, the region starts empty. */
  readonly folders?: readonly Folder[];
  readonly groups?: number;
}

const foldersOf = ({ region }: Ground): readonly Folder[] =>
  [...region.machines.values()].map((machine) => machine.copy());

/** Runs `drill` in a second region that has the same name and a copy of the archive. */
async function inSuccessor(
  { region: old, random }: Ground,
  { folders = [], groups = old.times.groups }: Inheritance,
  drill: Drill,
): Promise<void> {
  const region = new SimulatedRegion(random.next(), { ...old.times, groups });
  const { events } = region;
  for (const [name, bytes] of old.objects.all) region.objects.all.set(name, bytes);
  for (const [i, folder] of folders.entries()) region.machine(region.hosts[i]!).putBack(folder);
  const ground = new Ground(region, random, (forUs, isOver) =>
    events.until(events.nowUs + forUs, isOver),
  );
  try {
    region.startAll();
    await drill(ground);
  } finally {
    region.end();
    old.events.note(Number.parseInt(events.digest, 16));
    for (const { what } of region.said) old.say(`in another region: ${what}`);
  }
}

/** Archives all chosen entries by running a scrub, which does that first. */
async function archiveAll(ground: Ground): Promise<void> {
  const scrubs = new Scrubs(ground.region);
  await ground.done(scrubs.run(), 'a scrub').finally(() => scrubs.end());
}

/**
 * Checks that the region serves writes beyond the end of the archive, but neither adds to the
 * archive nor truncates a log on the strength of it.
 */
const keepsOffArchive: Drill = async (ground) => {
  const { objects, machines } = ground.region;
  const before = new Map(objects.all);
  const replicas = () => [...machines.values()].flatMap(({ node }) => node?.replicas.get(1) ?? []);
  const dropped = (): number => Math.max(...replicas().map(({ state }) => state.log.base));
  await ground.write();
  const droppedBefore = dropped();
  for (let round = 0; round < 3; round += 1) await ground.write();
  await ground.pass(8 * perSecond);
  const [changed] = [...objects.all].find(([name, bytes]) => before.get(name) !== bytes) ?? [];
  if (changed !== undefined) throw new Shortfall(`${changed} is written to the archive of another region`);
  if (dropped() > droppedBefore) throw new Shortfall('a log is truncated based on the archive of another region');
};

/** A new, empty region is started on the archive of the old one. */
const foreignArchive: Drill = async (ground) => {
  await archiveAll(ground);
  await inSuccessor(ground, {}, keepsOffArchive);
};

/**
 * All data directories are restored to one earlier moment, and the archive contains later writes.
 */
const newerArchive: Drill = async (ground) => {
  const folders = foldersOf(ground);
  await ground.write();
  await archiveAll(ground);
  await inSuccessor(ground, { folders }, keepsOffArchive);
};

/** Checks that a read of each key either fails or returns the expected value. */
function readsNothingElse(ground: Ground, values: readonly string[], config: RegionConfig) {
  return ground.withClient(async ({ client }) => {
    const gets = ground.keys.map(async (key, i) => {
      const read = await client.get(key, { timeoutMs: 5_000 }).catch((error: unknown) => {
        if (error instanceof Unavailable) return values[i];
        throw error;
      });
      if (read !== values[i]) throw new Error(`'${values[i]}' was written, and ${read} is read`);
    });
    await ground.done(Promise.all(gets), 'a read');
  }, config);
}

/**
 * A client is configured with the wrong number of groups. Then all nodes are started with that
 * number too.
 */
const otherGroups: Drill = async (ground) => {
  const { times } = ground.region;
  const values = await ground.write();
  const groups = times.groups === 1 ? 2 : 1;
  await readsNothingElse(ground, values, configOf({ ...times, groups }, ground.region.hosts));
  await inSuccessor(ground, { folders: foldersOf(ground), groups }, (next) =>
    readsNothingElse(next, values, next.region.config),
  );
};

export const mixUpDrills = { foreignArchive, newerArchive, otherGroups };
