/** The options with which a storage node is started. */
import type { Engine } from '../../storage/items/itemStore.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Disk } from '../../platform/disk.ts';
import type { Address, Wire } from '../../platform/wire.ts';
import type { NodeEntry, RegionConfig } from '../region/regionConfig.ts';
import type { Limits } from '../replica/limits.ts';
import type { RegionTrace } from '../replica/replicationTrace.ts';
import type { ArchiveSetup } from './archiving/createArchiver.ts';

export interface StorageNodeOptions {
  readonly region: RegionConfig;
  readonly node: string;
  readonly disk: Disk;
  /** This node is starting as part of a new region, so an empty log has lost nothing. */
  readonly fresh: boolean;
  /** The item store's directory. If undefined, items are held in memory. */
  readonly itemsFolder: string | undefined;
  /** Overrides how the item store's engine is opened. The simulator uses this. */
  readonly engine?: () => Promise<Engine>;
  readonly wire: Wire;
  /** Fetches the `/health` page of a peer whose handshake has no version. */
  readonly fetchHealth: (http: Address) => Promise<unknown>;
  readonly clock: Clock;
  /** The wall clock in milliseconds, which keeps running while the machine is suspended. */
  readonly wallMs?: () => number;
  /** Called after a clock jump has made this node's leaders give up their leases. */
  readonly onClockJump?: () => void;
  /** Called when the log or the disk has failed, and the node has stopped. */
  readonly onFatalError: (error: Error) => void;
  /**
   * Asks the caller to close and restart the node, to resume after a full disk or to read a
   * repaired log.
   */
  readonly restart?: (why: string) => void;
  /** Called once for each group whose items are found to be damaged. */
  readonly onDamaged?: (group: number, error: Error) => void;
  /** Called once for each peer whose config or data is incompatible. */
  readonly onPeerRejected?: (why: string) => void;
  readonly trace?: RegionTrace;
  readonly archive?: ArchiveSetup;
  readonly limits?: Limits;
}

export function findNodeEntry({ region, node }: StorageNodeOptions): NodeEntry {
  const entry = region.nodes.find(({ id }) => id === node);
  if (entry === undefined) throw new Error(`${node} is not one of the region's nodes`);
  return entry;
}
