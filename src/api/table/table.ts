/**
 * The metadata of a table, which is stored as JSON. Field names are part of the disk format, and so
 * cannot be changed. A group is a Paxos replication group that stores a partition of the table. A
 * group "enforces" a table version once it rejects writes that were prepared for an earlier one.
 *
 * Invariant: every later version can read what an earlier version wrote.
 */
import type { KeyAttribute, VectorIndexSettings } from '../../item/indexes.ts';
import type { StreamView } from '../../item/streamRecord.ts';
import type { TableRestorePoint } from '../../services/backup/tableHistory.ts';
import type { TablePartition } from '../../services/requests/itemClient.ts';
import type { Owners } from '../../services/requests/routeCache.ts';

export type { KeyAttribute };
export type KeyType = KeyAttribute['type'];

export interface UnitsPerSecond {
  readonly read: number;
  readonly write: number;
}

export interface Throughput extends UnitsPerSecond {
  readonly increasedMs?: number;
  readonly decreasedMs?: number;
  /** The number of decreases on the UTC day of the last decrease. */
  readonly decreases?: number;
}

export interface Tag {
  readonly key: string;
  readonly value: string;
}

export interface TimeToLive {
  /** The attribute that holds each item's expiry time, in seconds since the Unix epoch. */
  readonly attribute: string;
  /** When an endpoint last started a scan for expired items. */
  readonly lookedMs: number;
}

/** Contributor Insights settings. See src/api/insights/contributors.ts. */
export interface Insights {
  /** Undefined after Contributor Insights has been disabled. */
  readonly mode?: 'ACCESSED_AND_THROTTLED_KEYS' | 'THROTTLED_KEYS';
  readonly changedMs: number;
}

export interface Index {
  readonly name: string;
  readonly id: string;
  readonly partition: KeyAttribute;
  readonly sort?: KeyAttribute;
  /** For a global index with multi-attribute keys: the attributes of each key after the first. */
  readonly more?: {
    readonly partition: readonly KeyAttribute[];
    readonly sort: readonly KeyAttribute[];
  };
  /** Set for a vector index. Vector indexes are listed among the global indexes. */
  readonly vector?: VectorIndexSettings;
  readonly projection: 'ALL' | 'KEYS_ONLY' | 'INCLUDE';
  /** The non-key attributes of an `INCLUDE` projection. */
  readonly included?: readonly string[];
  readonly throughput?: Throughput;
  /** `onDemand`, `warm` and `reached` have the same meaning as in `Table`. */
  readonly onDemand?: UnitsPerSecond;
  readonly warm?: UnitsPerSecond;
  readonly reached?: UnitsPerSecond;
  readonly insights?: Insights;
  /** For an index that was added to an existing table: the table version that added it. */
  readonly since?: number;
  /**
   * The build or deletion in progress, or undefined if the index is complete. See
   * src/api/indexes/indexWork.ts.
   */
  readonly work?: IndexWork;
}

export type VectorIndex = Index & { readonly vector: VectorIndexSettings };

/**
 * The progress of an index build or deletion. The phases are:
 * - `made`: the index is defined, but not all groups enforce it yet.
 * - `filling`: existing items are being backfilled.
 * - `gone`: the index is deleted, and its entries are being removed.
 */
export interface IndexWork {
  readonly phase: 'made' | 'filling' | 'gone';
  /** The last checkpoint: the group and the last key that were processed, and when it was saved. */
  readonly group: number;
  readonly after: string;
  readonly atMs: number;
}

export interface ItemTotals {
  readonly items: number;
  readonly bytes: number;
}

/** The result of the latest item count. See src/api/maintenance/itemCounts.ts. */
export interface Counts extends ItemTotals {
  /** By index ID. */
  readonly indexes: Readonly<Record<string, ItemTotals>>;
  /** When the count finished, or when the next one started. */
  readonly atMs: number;
  /** How long the count took. */
  readonly tookMs: number;
}

/** A resource policy. See src/api/policy/policies.ts. */
export interface Policy {
  readonly document: string;
  readonly revision: string;
}

export interface Stream {
  readonly id: string;
  readonly view: StreamView;
  readonly createdMs: number;
  readonly status: 'ENABLING' | 'ENABLED' | 'DISABLING' | 'DISABLED';
  /** The table versions at which the stream started and ended. */
  readonly since: number;
  readonly until?: number;
  readonly endedMs?: number;
  readonly policy?: Policy | undefined;
  /** The table is deleted, and the stream's records are retained in the archive. */
  readonly isKept?: true;
}

/** A Kinesis data stream that receives the changes of a table. */
export interface Destination {
  readonly id: string;
  readonly arn: string;
  readonly status: 'ENABLING' | 'ACTIVE' | 'DISABLING' | 'DISABLED' | 'ENABLE_FAILED';
  /** The precision of the timestamps in its records. */
  readonly precision?: string | undefined;
  /** The table versions at which the destination started and ended. */
  readonly since: number;
  readonly until?: number;
  /** When disabling was requested. */
  readonly endedMs?: number;
  /** Why the last request to Kinesis failed. */
  readonly failure?: string | undefined;
  /** The time since which Kinesis has accepted no request. */
  readonly failedMs?: number | undefined;
  /** Set once records were abandoned, because Kinesis kept failing while this was being disabled. */
  readonly hasLostRecords?: true;
}

export interface Backup {
  readonly id: string;
  readonly name: string;
  readonly createdMs: number;
  /** The table's metadata at the time of the backup. */
  readonly table: Table;
  /** The point in the table's history that the backup captures. */
  readonly point: TableRestorePoint;
  /** Set only for the system backup of a deleted table. */
  readonly expiresMs?: number;
}

export interface RestoreOrigin {
  /** The name of the source table. */
  readonly table: string;
  /** A point in the source table's history, or the ID of a backup. */
  readonly from: TableRestorePoint | string;
  readonly atMs: number;
  /** The restore is still loading items, so the table does not serve requests yet. */
  readonly isFilling: boolean;
}

/** Identifies an export, import or bulk put. See src/api/transfer/job.ts. */
export interface JobRef {
  /** The resource type in the job's ARN. */
  readonly kind: 'export' | 'import' | 'bulk';
  /** IDs sort by creation time. */
  readonly id: string;
}

/** A replica of a global table, or its witness, which votes on writes but serves no clients. */
export interface Member {
  readonly id: string;
  readonly region: string;
  /**
   * The member's state:
   * - `filling`: it is receiving its initial copy.
   * - `active`: it has a complete copy.
   * - `leaving`: it will be deleted.
   * - `parting`: it will become a standalone table.
   * - `gone`: it is no longer a member.
   */
  readonly state: 'filling' | 'active' | 'leaving' | 'parting' | 'gone';
  /**
   * The version of `state`, incremented by each change. 0 means that the member is only planned.
   */
  readonly stateVersion: number;
  readonly isWitness?: boolean;
  /** For a leaving member: the ID of the member to which it hands over its data. */
  readonly heir?: string;
}

export type SettingValues = Readonly<Record<string, string | number>>;

/** When and where a setting was last changed. */
export interface SettingStamp {
  readonly time: number;
  readonly region: string;
}

/**
 * The replicated settings. See src/api/global/settings.ts. The inherited stamp applies to every
 * setting without an entry in `stamps`.
 */
export interface Settings extends SettingStamp {
  readonly stamps?: Readonly<Record<string, SettingStamp>>;
  readonly values: SettingValues;
  /** The settings that differ in individual regions, by region. */
  readonly overrides: Readonly<Record<string, SettingValues>>;
}

/** A replica's view of its global table. See src/api/table/replication.ts. */
export interface Replication {
  /** `legacy` is global tables version 2017.11.29. */
  readonly kind: 'eventual' | 'strong' | 'legacy';
  readonly createdMs: number;
  /** The member ID of this replica. */
  readonly own: string;
  readonly members: readonly Member[];
  /**
   * `since` is the table version at which the membership last changed. `fenced` is the latest
   * version that all groups enforce.
   */
  readonly since: number;
  readonly fenced: number;
  /**
   * The progress of the initial copy to each member that joined later, by member ID: the key at
   * which to resume, '' if it has not started, or null if it is complete.
   */
  readonly filling: Readonly<Record<string, string | null>>;
  readonly settings: Settings;
  /**
   * True if disassociation protection is disabled, so this replica may become a standalone table.
   */
  readonly mayPart?: boolean;
  /**
   * The member that received the request to create this replica, and announces it to the others.
   */
  readonly sponsor?: string;
  /** The IDs of former members for which this replica has deleted its queue of unsent changes. */
  readonly swept?: readonly string[];
}

export interface Table {
  readonly name: string;
  readonly id: string;
  readonly status: 'CREATING' | 'ACTIVE' | 'DELETING';
  readonly createdMs: number;
  /**
   * Incremented when writes that were prepared for the previous definition must be rejected. See
   * src/api/jobs/fence.ts.
   */
  readonly version?: number;
  readonly partition: KeyAttribute;
  readonly sort?: KeyAttribute;
  /** The provisioned throughput, or undefined for on-demand billing. */
  readonly throughput?: Throughput;
  /**
   * When the table last switched to on-demand billing. Undefined if it has been on demand since its
   * creation, or never was.
   */
  readonly onDemandMs?: number;
  /** The maximum on-demand throughput. A negative value means unlimited. */
  readonly onDemand?: UnitsPerSecond;
  /** The warm throughput: the rates that the table must be ready to serve immediately. */
  readonly warm?: UnitsPerSecond;
  /**
   * The highest on-demand rates reached in this region. Unlike `warm`, this is not a replicated
   * setting.
   */
  readonly reached?: UnitsPerSecond;
  /** Deletion protection is enabled. */
  readonly isProtected: boolean;
  readonly tableClass?: string;
  /** When the table class last changed. */
  readonly tableClassMs?: number;
  /** The times of recent changes to each rate-limited setting. See quotas.ts. */
  readonly changesMs?: Readonly<Record<string, readonly number[]>>;
  /** The ARN of the KMS key. See encryption.ts. */
  readonly kmsKey?: string;
  readonly tags?: readonly Tag[];
  readonly policy?: Policy | undefined;
  readonly insights?: Insights;
  readonly timeToLive?: TimeToLive;
  /** Oldest first. */
  readonly streams?: readonly Stream[];
  readonly destinations?: readonly Destination[];
  /** Point-in-time recovery settings, or undefined if it is disabled. */
  readonly recovery?: { readonly sinceMs: number; readonly days: number };
  /** The backups that are not in the archive yet. */
  readonly backingUp?: readonly Backup[];
  readonly restored?: RestoreOrigin;
  /** The unfinished exports, imports and bulk puts. */
  readonly jobs?: readonly JobRef[];
  /** An import is still loading items, so the table does not serve requests yet. */
  readonly isImporting?: true;
  readonly replication?: Replication;
  /**
   * Member IDs under which this table must not join a global table, because the requests to add
   * them were rolled back.
   */
  readonly withdrawn?: readonly string[];
  readonly counts?: Counts;
  /** The local and global secondary indexes. */
  readonly local?: readonly Index[];
  readonly global?: readonly Index[];
  /**
   * The table's initial partitions, or undefined if its items are in the shared groups that the
   * region's config lists. Each partition's group number is added once that group is created. Later
   * splits do not change this field.
   */
  readonly parts?: readonly TablePartition[];
  /** The group that owned each range of key hashes as of the latest split. */
  readonly owners?: Owners;
}
