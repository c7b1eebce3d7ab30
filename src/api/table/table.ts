/** What is kept of a table, as JSON. What must hold: every later version reads what an earlier one wrote. */
import type { KeyAttribute, Vectors } from '../../item/indexes.ts';
import type { StreamView } from '../../item/streamRecord.ts';
import type { Point } from '../../services/backup/tableHistory.ts';
import type { Part } from '../../services/requests/itemClient.ts';
import type { Owners } from '../../services/requests/placedTables.ts';

export type { KeyAttribute };
export type KeyType = KeyAttribute['type'];

export interface UnitsASecond {
  readonly read: number;
  readonly write: number;
}

export interface Throughput extends UnitsASecond {
  readonly increasedMs?: number;
  readonly decreasedMs?: number;
  /** On the day of the last one. */
  readonly decreases?: number;
}

export interface Tag {
  readonly key: string;
  readonly value: string;
}

export interface TimeToLive {
  /** Of each item: the second since 1970 after which it is to go. */
  readonly attribute: string;
  /** When an endpoint last began to look for such items. */
  readonly lookedMs: number;
}

/** See insights/contributors.ts. */
export interface Insights {
  /** Undefined: they were switched off again. */
  readonly mode?: 'ACCESSED_AND_THROTTLED_KEYS' | 'THROTTLED_KEYS';
  readonly changedMs: number;
}

export interface Index {
  readonly name: string;
  readonly id: string;
  readonly partition: KeyAttribute;
  readonly sort?: KeyAttribute;
  /** Of a global one whose keys are made of several attributes: those that follow the first. */
  readonly more?: {
    readonly partition: readonly KeyAttribute[];
    readonly sort: readonly KeyAttribute[];
  };
  /** Of a vector index, which is kept among the global ones. */
  readonly vector?: Vectors;
  readonly projection: 'ALL' | 'KEYS_ONLY' | 'INCLUDE';
  /** Beside the keys, of `INCLUDE`. */
  readonly included?: readonly string[];
  readonly throughput?: Throughput;
  readonly onDemand?: UnitsASecond;
  readonly warm?: UnitsASecond;
  readonly reached?: UnitsASecond;
  readonly insights?: Insights;
  /** Of an index that came to its table later: the table's version since which it has it. */
  readonly since?: number;
  /** What is being done to it, see indexWork.ts; undefined: it is whole. */
  readonly work?: IndexWork;
}

export type VectorIndex = Index & { readonly vector: Vectors };

/** `made`: not all groups know it yet; `filling`: with the items that were there before; `gone`: it is emptied. */
export interface IndexWork {
  readonly phase: 'made' | 'filling' | 'gone';
  /** So far an endpoint has come, and when it said so. */
  readonly group: number;
  readonly after: string;
  readonly atMs: number;
}

export interface Counted {
  readonly items: number;
  readonly bytes: number;
}

/** See counting.ts. */
export interface Counts extends Counted {
  /** By the ids of indexes. */
  readonly indexes: Readonly<Record<string, Counted>>;
  readonly atMs: number;
  readonly tookMs: number;
}

/** See policy/policies.ts. */
export interface Policy {
  readonly document: string;
  readonly revision: string;
}

export interface Stream {
  readonly id: string;
  readonly view: StreamView;
  readonly createdMs: number;
  readonly status: 'ENABLING' | 'ENABLED' | 'DISABLING' | 'DISABLED';
  /** The versions of its table with which it began, and ended. */
  readonly since: number;
  readonly until?: number;
  readonly endedMs?: number;
  readonly policy?: Policy | undefined;
  /** Its table is deleted, and the archive has its records. */
  readonly isKept?: true;
}

/** A Kinesis data stream that the changes of a table are sent to. */
export interface Destination {
  readonly id: string;
  readonly arn: string;
  readonly status: 'ENABLING' | 'ACTIVE' | 'DISABLING' | 'DISABLED' | 'ENABLE_FAILED';
  /** Of the times in its records. */
  readonly precision?: string | undefined;
  /** As of a stream. */
  readonly since: number;
  readonly until?: number;
  /** When it was told to end. */
  readonly endedMs?: number;
  /** Why Kinesis has not taken the last request. */
  readonly failure?: string | undefined;
  /** Since when it has taken none. */
  readonly failedMs?: number | undefined;
}

export interface Backup {
  readonly id: string;
  readonly name: string;
  readonly createdMs: number;
  /** As it was then. */
  readonly table: Table;
  readonly point: Point;
  /** Of the system backup of a deleted table. */
  readonly expiresMs?: number;
}

/** Where the first items of a table are from. */
export interface Restored {
  /** The name of the table that had them. */
  readonly table: string;
  /** A text: the id of a backup. */
  readonly from: Point | string;
  readonly atMs: number;
  /** It is not served yet. */
  readonly isFilling: boolean;
}

/** An export, an import or a bulk put: see transfer/job.ts. */
export interface JobName {
  /** As it stands in ARNs. */
  readonly kind: 'export' | 'import' | 'bulk';
  /** Older ones come first in their order. */
  readonly id: string;
}

/** A replica of a global table, or its witness. */
export interface Member {
  readonly id: string;
  readonly region: string;
  /** `leaving`: it will be deleted; `parting`: it will be a table of its own. */
  readonly state: 'filling' | 'active' | 'leaving' | 'parting' | 'gone';
  /** Of its states, the how-manieth; 0: it is only planned. */
  readonly nth: number;
  readonly isWitness?: boolean;
  /** Of one that is leaving: the member that gets what it has. */
  readonly heir?: string;
}

export type SettingValues = Readonly<Record<string, string | number>>;

/** When and where a setting was last changed. */
export interface SettingStamp {
  readonly time: number;
  readonly region: string;
}

/** See global/settings.ts. Its own stamp is that of all settings that have none. */
export interface Settings extends SettingStamp {
  readonly stamps?: Readonly<Record<string, SettingStamp>>;
  readonly values: SettingValues;
  /** By region. */
  readonly overrides: Readonly<Record<string, SettingValues>>;
}

/** See global/replication.ts. */
export interface Replication {
  /** `legacy`: of version 2017.11.29. */
  readonly kind: 'eventual' | 'strong' | 'legacy';
  readonly createdMs: number;
  /** The id of the member that this table is. */
  readonly own: string;
  readonly members: readonly Member[];
  /** The version of the table since which it has these members, and the one that all its groups know of. */
  readonly since: number;
  readonly fenced: number;
  /** By the ids of later members: the key from which on items are still to be sent, '' for all, null for none. */
  readonly filling: Readonly<Record<string, string | null>>;
  readonly settings: Settings;
  /** It is not protected against disassociation. */
  readonly mayPart?: boolean;
  /** The member that was asked to make this one, and tells the others of it. */
  readonly sponsor?: string;
  /** The members for which no marks are kept here any more. */
  readonly swept?: readonly string[];
}

export interface Table {
  readonly name: string;
  readonly id: string;
  readonly status: 'CREATING' | 'ACTIVE' | 'DELETING';
  readonly createdMs: number;
  /** Raised where writes that were made for what it was must not be taken any more: see fence.ts. */
  readonly version?: number;
  readonly partition: KeyAttribute;
  readonly sort?: KeyAttribute;
  /** Undefined: on demand. */
  readonly throughput?: Throughput;
  /** When it was last put on demand; undefined: when it was created, or never. */
  readonly onDemandMs?: number;
  /** At most; negative: without end. */
  readonly onDemand?: UnitsASecond;
  /** What it is to be ready for. */
  readonly warm?: UnitsASecond;
  /** The highest rates on demand in this region. Unlike `warm`, they are not a replicated setting. */
  readonly reached?: UnitsASecond;
  readonly isProtected: boolean;
  readonly tableClass?: string;
  /** When it was last changed. */
  readonly tableClassMs?: number;
  /** When settings were changed lately that may not be changed at will: see quotas.ts. */
  readonly changesMs?: Readonly<Record<string, readonly number[]>>;
  /** Its ARN; see encryption.ts. */
  readonly kmsKey?: string;
  readonly tags?: readonly Tag[];
  readonly policy?: Policy | undefined;
  readonly insights?: Insights;
  readonly timeToLive?: TimeToLive;
  /** The latest is the last. */
  readonly streams?: readonly Stream[];
  readonly destinations?: readonly Destination[];
  /** Undefined: clients cannot have it restored to a time. */
  readonly recovery?: { readonly sinceMs: number; readonly days: number };
  /** Its backups that are not in the archive yet. */
  readonly backingUp?: readonly Backup[];
  readonly restored?: Restored;
  /** Those that are not over. */
  readonly jobs?: readonly JobName[];
  /** It is not served yet. */
  readonly isImporting?: true;
  readonly replication?: Replication;
  /** The ids of members that it is not to become: the requests that asked for them have failed. */
  readonly withdrawn?: readonly string[];
  readonly counts?: Counts;
  /** Secondary indexes, by what AWS calls them. */
  readonly local?: readonly Index[];
  readonly global?: readonly Index[];
  /**
   * Undefined: its items stand in the groups of the config. The groups are told once they are made, and stay
   * here as they were then.
   */
  readonly parts?: readonly Part[];
  /** Who had which places when one of them split last. */
  readonly owners?: Owners;
}
