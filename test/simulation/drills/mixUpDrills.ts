/**
 * Drills in which somebody brings together what does not belong together: a config, folders, an archive.
 * Whatever is refused, nothing false is read and no archive is changed. Regions that are begun for that
 * have a world of their own, and the one of the storm stands still meanwhile.
 */
import { Unavailable } from '../../../src/services/requests/client.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import type { Folder } from '../machine.ts';
import { Scrubs } from '../scrubs.ts';
import { configOf, SimulatedRegion } from '../simulatedRegion.ts';
import { Ground, perSecond, Shortfall } from './ground.ts';
import type { Drill } from './ground.ts';

interface Inheritance {
  /** Of all machines; undefined: the region begins. */
  readonly folders?: readonly Folder[];
  readonly groups?: number;
}

const foldersOf = ({ region }: Ground): readonly Folder[] =>
  [...region.machines.values()].map((machine) => machine.copy());

/** Another region of the same name, with a copy of the archive. */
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

/** A scrub has all that is chosen archived first. */
async function archiveAll(ground: Ground): Promise<void> {
  const scrubs = new Scrubs(ground.region);
  await ground.done(scrubs.run(), 'a scrub').finally(() => scrubs.end());
}

/** It serves, and writes further than the archive goes; nothing is added there, and no log is cut for it. */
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
  if (changed !== undefined) throw new Shortfall(`${changed} is written to another's archive`);
  if (dropped() > droppedBefore) throw new Shortfall('a log is cut for the archive of another one');
};

/** A region is begun anew on the archive of the old one. */
const foreignArchive: Drill = async (ground) => {
  await archiveAll(ground);
  await inSuccessor(ground, {}, keepsOffArchive);
};

/** All folders are brought back from one moment, and the archive knows what came after it. */
const newerArchive: Drill = async (ground) => {
  const folders = foldersOf(ground);
  await ground.write();
  await archiveAll(ground);
  await inSuccessor(ground, { folders }, keepsOffArchive);
};

/** Each key is refused, or has its value. */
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

/** A client is made for another number of groups; then all nodes are started with that one. */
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
