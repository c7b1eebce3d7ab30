/** What a storage node is started with. */
import type { Engine } from '../../storage/items/itemStore.ts';
import type { Clock } from '../../world/clock.ts';
import type { Disk } from '../../world/disk.ts';
import type { Wire } from '../../world/wire.ts';
import type { NodeEntry, RegionConfig } from '../region/regionConfig.ts';
import type { Limits } from '../replica/limits.ts';
import type { RegionTrace } from '../replica/replicationTrace.ts';
import type { Archiving } from './archiving/archiving.ts';

export interface StorageNodeOptions {
  readonly region: RegionConfig;
  readonly node: string;
  readonly disk: Disk;
  /** The region begins, and this node with it: an empty log has lost nothing. */
  readonly fresh: boolean;
  /** Where the items lie; undefined: in memory. */
  readonly itemsFolder: string | undefined;
  /** See nodeStorage.ts. */
  readonly engine?: () => Promise<Engine>;
  readonly wire: Wire;
  readonly clock: Clock;
  /** Milliseconds of the wall clock, which goes on where the machine is suspended. */
  readonly wallMs?: () => number;
  /** The clocks disagreed, and leaders gave their leases up. */
  readonly jumped?: () => void;
  /** The log has failed, or the disk: the node is of no use any more. */
  readonly stopped: (error: Error) => void;
  /** Asks to be closed and started again, to resume after a full disk or to read a repaired log. */
  readonly restart?: (why: string) => void;
  /** Items of a group are not as they were written: see `damaged` of hosting.ts. */
  readonly damaged?: (group: number, error: Error) => void;
  /** Another node's config or data are others than they should be: see introductions.ts. */
  readonly refused?: (why: string) => void;
  readonly trace?: RegionTrace;
  readonly archive?: Archiving;
  readonly limits?: Limits;
}

export function entryOf({ region, node }: StorageNodeOptions): NodeEntry {
  const entry = region.nodes.find(({ id }) => id === node);
  if (entry === undefined) throw new Error(`${node} is not one of the region's nodes`);
  return entry;
}
