/** Records of streams and of destinations leave their groups, the oldest first. */
import type { ShardReader } from '../../services/requests/shardReader.ts';
import { agreedMs } from '../jobs/agreedTime.ts';
import type { WallClocks } from '../jobs/agreedTime.ts';

export async function trimAll(reader: ShardReader, group: number): Promise<void> {
  while (await reader.trim(group, Infinity));
}

/** The region is asked for its time only where a record is too old by this endpoint's. */
export async function trimOld(
  clocks: WallClocks,
  reader: ShardReader,
  { group, keptMs }: { readonly group: number; readonly keptMs: number },
): Promise<void> {
  const [oldest] = (await reader.oldest(group, 1)).records;
  if (oldest === undefined || oldest.atMs >= clocks.nowMs() - keptMs) return;
  const beforeMs = (await agreedMs(clocks)) - keptMs;
  while (await reader.trim(group, beforeMs));
}
