/**
 * Drills (scripted fault sequences) in which an operator combines a config, data directories and an
 * archive that do not belong together. Requests may be rejected, but no read may return a wrong
 * value and the archive must not change.
 *
 * A drill that starts a second region runs it in a separate simulation, while the original region
 * is paused.
 */
import { Unavailable } from '../../../src/services/requests/client.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import type { NodeData } from '../machine.ts';
import { ScrubRunner } from '../scrubs.ts';
import { runSecondRegion } from '../secondRegion.ts';
import { configOf, SimulatedRegion } from '../simulatedRegion.ts';
import { DrillContext, usPerSecond, DrillFailure } from './drillContext.ts';
import type { Drill } from './drillContext.ts';

interface SuccessorOptions {
  /** The data directories of all machines. If undefined, the region starts empty. */
  readonly folders?: readonly NodeData[];
  /** The number of groups in the config. Default: as in the original region. */
  readonly groups?: number;
}

const copyDataDirectories = ({ region }: DrillContext): readonly NodeData[] =>
  [...region.machines.values()].map((machine) => machine.copy());

/** Runs `drill` in a second region that has the same name and a copy of the archive. */
async function inSuccessorRegion(
  { region: original, random }: DrillContext,
  { folders = [], groups = original.times.groups }: SuccessorOptions,
  drill: Drill,
): Promise<void> {
  const region = new SimulatedRegion(random.next(), { ...original.times, groups });
  const { events } = region;
  for (const [name, bytes] of original.objects.all) region.objects.all.set(name, bytes);
  for (const [i, folder] of folders.entries()) region.machine(region.hosts[i]!).restoreData(folder);
  const context = new DrillContext(region, random, (forUs, isOver) =>
    events.until(events.nowUs + forUs, isOver),
  );
  await runSecondRegion(async () => {
    try {
      region.startAll();
      await drill(context);
    } finally {
      region.dispose();
      original.events.addToDigest(Number.parseInt(events.digest, 16));
      for (const { message } of region.logLines) original.log(`in another region: ${message}`);
    }
  });
}

/** Archives all chosen entries by running a scrub, which does that first. */
async function archiveAll(context: DrillContext): Promise<void> {
  const scrubs = new ScrubRunner(context.region);
  await context.runToCompletion(scrubs.run(), 'a scrub').finally(() => scrubs.stop());
}

/**
 * Checks that the region serves writes beyond the end of the archive, but neither adds to the
 * archive nor truncates a log because the archive appears to cover it.
 */
const expectArchiveUntouched: Drill = async (context) => {
  const { objects, machines } = context.region;
  const before = new Map(objects.all);
  const replicas = () => [...machines.values()].flatMap(({ node }) => node?.replicas.get(1) ?? []);
  const truncatedThrough = (): number =>
    Math.max(...replicas().map(({ state }) => state.log.truncated));
  await context.writeKeys();
  const truncatedBefore = truncatedThrough();
  for (let round = 0; round < 3; round += 1) await context.writeKeys();
  await context.advance(8 * usPerSecond);
  const [changedObject] =
    [...objects.all].find(([name, bytes]) => before.get(name) !== bytes) ?? [];
  if (changedObject !== undefined)
    throw new DrillFailure(`${changedObject} is written to the archive of another region`);
  if (truncatedThrough() > truncatedBefore)
    throw new DrillFailure('a log is truncated based on the archive of another region');
};

/** A new, empty region is started on the archive of the old one. */
const foreignArchive: Drill = async (context) => {
  await archiveAll(context);
  await inSuccessorRegion(context, {}, expectArchiveUntouched);
};

/**
 * All data directories are restored to one earlier moment, and the archive contains later writes.
 */
const newerArchive: Drill = async (context) => {
  const folders = copyDataDirectories(context);
  await context.writeKeys();
  await archiveAll(context);
  await inSuccessorRegion(context, { folders }, expectArchiveUntouched);
};

/** Checks that a read of each key either fails or returns the expected value. */
function expectNoWrongReads(
  context: DrillContext,
  values: readonly string[],
  config: RegionConfig,
) {
  return context.withClient(async ({ client }) => {
    const gets = context.keys.map(async (key, i) => {
      const read = await client.get(key, { timeoutMs: 5_000 }).catch((error: unknown) => {
        if (error instanceof Unavailable) return values[i];
        throw error;
      });
      if (read !== values[i])
        throw new Error(`'${values[i]}' was written, but a read returns ${read}`);
    });
    await context.runToCompletion(Promise.all(gets), 'a read');
  }, config);
}

/**
 * A client is configured with the wrong number of groups. Then all nodes are started with that
 * number too.
 */
const wrongGroupCount: Drill = async (context) => {
  const { times } = context.region;
  const values = await context.writeKeys();
  const groups = times.groups === 1 ? 2 : 1;
  await expectNoWrongReads(context, values, configOf({ ...times, groups }, context.region.hosts));
  await inSuccessorRegion(context, { folders: copyDataDirectories(context), groups }, (successor) =>
    expectNoWrongReads(successor, values, successor.region.config),
  );
};

export const mixUpDrills = { foreignArchive, newerArchive, wrongGroupCount };
