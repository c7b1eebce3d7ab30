/**
 * Restores a region to a point in time, into a folder, from its archive alone. The source region may
 * keep running. If the restore fails, the folder is left as it was.
 */
import { join } from 'node:path';
import type { ObjectStore } from '../../storage/archive/objectStore.ts';
import { newHistory } from '../../storage/identity.ts';
import { replaceFile } from '../../storage/wholeFile.ts';
import { realDisk } from '../../world/disk.ts';
import { archiveStore } from '../node/archiving/archiveStore.ts';
import { BadConfig, readRegion } from '../region/regionConfig.ts';
import type { GroupConfig, RegionConfig } from '../region/regionConfig.ts';
import { filling } from './backup.ts';
import { copyItems, FilledNode } from './filledNode.ts';
import { regionFile } from './parts.ts';
import { placeOf } from './restore.ts';
import { planRestore } from './restorePlan.ts';
import type { RestorePlan, RestoreRequest } from './restorePlan.ts';
import { restoreRegion } from './restoreRegion.ts';
import type { Restored } from './restoreRegion.ts';

export interface RestoreToOptions extends RestoreRequest {
  /** The source region's folder, or any other folder with its `region.json`. */
  readonly from: string;
  readonly data: string;
  /** Assigns the new region's listen addresses. */
  readonly placed: (region: RegionConfig) => Promise<RegionConfig>;
  readonly progress?: (group: number) => void;
}

export async function restoreTo(o: RestoreToOptions): Promise<Restored> {
  const region = await readRegion(regionFile(o.from));
  if (region.archive === undefined) {
    throw new BadConfig(
      `${regionFile(o.from)} configures no archive: there is nothing to restore from`,
    );
  }
  const from = await archiveStore(region.archive);
  try {
    const plan = await planRestore(from, region, o);
    return await filling(o.data, () => make(plan, { region, from }, o));
  } finally {
    from.close?.();
  }
}

async function make(
  plan: RestorePlan,
  source: { readonly region: RegionConfig; readonly from: ObjectStore },
  { data, progress, placed }: RestoreToOptions,
): Promise<Restored> {
  const history = newHistory();
  const place = placeOf(source.region.archive!, history);
  const to = await archiveStore(
    place.kind === 'directory' ? { ...place, path: join(data, place.path) } : place,
  );
  const twins = twinsOf(source.region.nodes, plan.groups);
  const open = (id: string): Promise<FilledNode> => FilledNode.open(join(data, id), !twins.has(id));
  const target = { ...source, to, history, open, progress };
  const restored = await restoreRegion(plan, target).finally(() => to.close?.());
  for (const [twin, of] of twins) await copyItems(join(data, of), join(data, twin));
  // The config is written last, because without it the folder is not a region.
  const disk = await realDisk(data);
  // Drop the Kinesis settings: the source region may still run, and its consumers must not receive
  // changes to the copy.
  const { kinesis: _, ...config } = await placed(restored.region);
  const text = JSON.stringify({ ...config, archive: place }, null, 2);
  await replaceFile(disk, 'region.json', Buffer.from(`${text}\n`));
  await disk.syncFolder();
  return restored;
}

/**
 * Maps each node that stores the same groups as an earlier node to that node, whose items it can
 * copy.
 */
function twinsOf(
  nodes: RegionConfig['nodes'],
  groups: readonly GroupConfig[],
): ReadonlyMap<string, string> {
  const firsts = new Map<string, string>();
  const twins = new Map<string, string>();
  for (const { id } of nodes) {
    const held = groups.flatMap(({ number, members }) => {
      return members.some(({ node, role }) => node === id && role === 'storage') ? [number] : [];
    });
    const first = firsts.get(held.join());
    if (first === undefined) firsts.set(held.join(), id);
    else twins.set(id, first);
  }
  return twins;
}
