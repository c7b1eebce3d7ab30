/** What the replicas of a node are given by the node around them. */
import type { Clock } from '../../world/clock.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import type { LeaseRounds } from '../replica/leaseShares.ts';
import type { Limits } from '../replica/limits.ts';
import type { GroupMessage } from '../replica/messageCodec.ts';
import type { Replica } from '../replica/replica.ts';
import type { RegionTrace } from '../replica/replicationTrace.ts';
import type { NodeStorage } from './nodeStorage.ts';
import type { OwnIdentity } from './ownIdentity.ts';

export interface HostingOptions {
  readonly region: RegionConfig;
  readonly node: string;
  readonly storage: NodeStorage;
  /** The name of the node's disk; `bears`: to be called before it bears a group. */
  readonly own?: Pick<OwnIdentity, 'disk' | 'bears' | 'hasForgotten'>;
  readonly clock: Clock;
  /** Of the node; alone a replica takes each round by itself. */
  readonly leases?: LeaseRounds;
  /** How long leases may still hold that an earlier process granted; see ownIdentity.ts. */
  readonly earlierGrantMs?: number;
  readonly send: (node: string, group: number, message: GroupMessage) => void;
  readonly dirty: (replica: Replica) => void;
  /** How much later than others this node stands for election now. */
  readonly holdBackMs?: () => number;
  /** Whether an election can be won in its group, by all `but` one member; see fullDisks.ts. */
  readonly canElect?: (replica: Replica, but?: string) => boolean;
  /** Whether another node answers this one. */
  readonly reaches?: (node: string) => boolean;
  /** The last slot of a group that the archive lists, where this node leads it; see archiver.ts. */
  readonly archivedOf?: (group: number) => number;
  readonly trace?: RegionTrace;
  /** Told once of each group whose items here are not as they were written; see `damaged`. */
  readonly damaged?: (group: number, error: Error) => void;
  readonly limits?: Limits;
}
