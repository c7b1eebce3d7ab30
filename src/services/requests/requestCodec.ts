/**
 * The types and binary encoding of the requests that clients and the control plane send to storage
 * nodes, and of the responses. In a write, `token` is the idempotency token.
 *
 * Invariants: Decoding returns what was encoded, or throws `Malformed`. No key or value is too
 * large for a log record.
 */
import { Malformed } from '../../platform/bytes.ts';
import type { ByteReader, ByteWriter } from '../../platform/bytes.ts';
import { readCapacityCharge, writeCapacityCharge } from '../admission/capacityCharge.ts';
import type { CapacityCharge } from '../admission/capacityCharge.ts';
import { isItemOp, readItemOp, writeItemOp } from './itemRequests.ts';
import type { ItemOp } from './itemRequests.ts';
import { findLimitViolation } from './requestLimits.ts';

/**
 * Operations that only the control plane sends: see src/services/node/hosting/hosting.ts. 'build'
 * creates a new replica that copies its data from the node `source`.
 */
export type ControlOp =
  | { readonly kind: 'build'; readonly source: string }
  | {
      readonly kind: 'reconfigure';
      readonly epoch: number;
      readonly members: readonly string[];
      readonly storage: readonly string[];
    }
  /**
   * Removes a replica. An empty name with epoch 0 removes the data that a damaged replica left on
   * the node.
   */
  | { readonly kind: 'retire'; readonly replica: string; readonly epoch: number }
  | RebuildFromItems
  | HandOver
  /** Creates a group, or deletes it permanently ('drop'): see src/protocol/placement.ts. */
  | { readonly kind: 'createGroup'; readonly members: readonly string[] }
  | { readonly kind: 'drop' }
  | Split
  | Force
  | AbandonMembers;

/**
 * Replaces the node's retired replica with a new one that starts from the old one's items and
 * copies the rest from the node `source`. It combines `retire` and `build`.
 */
export interface RebuildFromItems {
  readonly kind: 'rebuildFromItems';
  readonly replica: string;
  readonly epoch: number;
  readonly source: string;
}

/** Moves a group's leadership from one replica to another. */
export interface HandOver {
  readonly kind: 'handOver';
  readonly from: string;
  readonly to: string;
}

/**
 * Splits a group's key hash range, and gives the upper part to a new child group: see
 * src/services/node/serving/splitting.ts.
 */
export interface Split {
  readonly kind: 'split';
  /** The generation (version number) of the range that is to be split. */
  readonly generation: number;
  /** The first key hash of the child's range. */
  readonly at: string;
  /** The child's group number. */
  readonly child: number;
}

/** Forced recovery, which only an operator requests: see src/services/node/hosting/forcedRecovery.ts. */
export interface Force {
  readonly kind: 'force';
  readonly epoch: number;
  readonly members: readonly string[];
  readonly storage: readonly string[];
  /** The permanently lost nodes, which must not rejoin with their old data. */
  readonly lost: readonly string[];
}

/**
 * An operator's request to stop waiting for permanently lost members, when a majority remains. A
 * replica that may have lost the end of its log otherwise waits for all members: see
 * src/services/node/hosting/doubtTracker.ts.
 */
export interface AbandonMembers {
  readonly kind: 'abandonMembers';
  /** The members to stop waiting for. */
  readonly members: readonly string[];
  /** The permanently lost nodes, which must not rejoin with their old data. */
  readonly lost: readonly string[];
}

/**
 * Operations for verifying and maintaining replicas, as `triad scrub` does: see
 * src/services/node/serving/scrubRequests.ts. 'position' reports a replica's role and commit index,
 * and 'archive' has the leader archive its log.
 */
export type ScrubOp =
  | { readonly kind: 'position' | 'archive' }
  /** The leader writes a snapshot of its items to the archive. */
  | { readonly kind: 'snapshot' }
  /** This replica's items are corrupt, and must be rebuilt. */
  | { readonly kind: 'markCorrupt'; readonly replica: string }
  /** These slots are damaged in the archive. A replica that has them archives them again. */
  | { readonly kind: 'rearchive'; readonly first: number; readonly last: number }
  /** The leader reports its size and, if that exceeds about `splitBytes`, a split point. */
  | { readonly kind: 'load'; readonly splitBytes: number }
  /**
   * The checksum of the items at exactly this slot. The replica waits at most `waitMs` to reach it.
   */
  | { readonly kind: 'checksum'; readonly slot: number; readonly waitMs: number };

/**
 * The period in which a write is valid, on the receiving node's clock. Without it, a delayed write
 * could be applied after its client had been told that it failed.
 */
export interface Validity {
  /** A lower bound on when the client first made the call. */
  readonly firstAttemptMs: number;
  /** The deadline, after which the client no longer waits for this node's response. */
  readonly untilMs: number;
}

/** No group has this number. A node answers a request for it with its current time. */
export const timeGroup = 0;

export interface Request {
  /** Chosen by the client, and unique on its connection. */
  readonly id: number;
  readonly group: number;
  readonly op:
    | { readonly kind: 'put'; readonly token: string; readonly value: string | null }
    | {
        readonly kind: 'cas';
        readonly token: string;
        readonly value: string | null;
        readonly expected: string | null;
      }
    | { readonly kind: 'get' | 'eventualGet' }
    | ItemOp
    | ControlOp
    | ScrubOp;
  readonly key: string;
  /** Only for writes. If undefined, the write never expires. */
  readonly validity?: Validity | undefined;
  /**
   * The capacity units that a DynamoDB request consumes, for throttling: see
   * src/services/admission.
   */
  readonly charge?: CapacityCharge | undefined;
}

/** A frame batches several requests or responses, and is sent at once when it exceeds this size. */
export const frameFlushBytes = 1 << 20;

/** A status's wire tag is its index in this list, so only ever append. */
export const statuses = [
  'ok',
  'failed',
  'unknown',
  'notLeader',
  'noGroup',
  'busy',
  'refused',
  'expired',
  'throttled',
] as const;
/** No request has this ID. A response with it answers the connection's hello frame. */
export const helloResponseId = 0;

export interface Response {
  readonly id: number;
  /**
   * The statuses that need explanation:
   * - 'failed': the write's condition was false.
   * - 'unknown': the write may have been applied, or may still be.
   * - 'noGroup': the node has no replica of the group.
   * - 'refused': the node rejects the connection, and the value is the node's region. Also sent if
   *   the group count differs or the group does not own the key.
   * - 'expired': the request arrived too late, and was not executed. If there is a value, the
   *   leader can no longer tell whether an earlier attempt was applied.
   * - 'throttled': the partition lacked capacity, and the request was not executed.
   */
  readonly status: (typeof statuses)[number];
  readonly value: string | null;
  /** The node that leads the group, as far as the responding node knows, or ''. */
  readonly leader: string;
}

/** A kind's wire tag is its index in this list, so only ever append. */
const wireKinds = [
  'put',
  'cas',
  'get',
  'eventualGet',
  'build',
  'reconfigure',
  'retire',
  'position',
  'archive',
  'checksum',
  // A put or cas with a validity period.
  'validPut',
  'validCas',
  'force',
  'snapshot',
  'markCorrupt',
  'rearchive',
  // Item operations: see src/services/requests/itemRequests.ts.
  'change',
  'item',
  'range',
  'createGroup',
  'drop',
  'split',
  // A capacity charge, followed by any other kind.
  'charge',
  'load',
  'abandonMembers',
  'rebuildFromItems',
  'handOver',
] as const;
const kindWithValidity = { put: 'validPut', cas: 'validCas' } as const;

export function writeRequest(writer: ByteWriter, request: Request): void {
  const { id, group, key, op, validity, charge } = request;
  const isWrite = op.kind === 'put' || op.kind === 'cas';
  const kind = isWrite && validity !== undefined ? kindWithValidity[op.kind] : op.kind;
  writer.count(id).count(group);
  if (charge === undefined) writer.byte(wireKinds.indexOf(kind)).text(key);
  else {
    writer.byte(wireKinds.indexOf('charge')).text(key);
    writeCapacityCharge(writer, charge);
    writer.byte(wireKinds.indexOf(kind));
  }
  if (isWrite && validity !== undefined)
    writer.count(validity.firstAttemptMs).count(validity.untilMs);
  if (isItemOp(op)) writeItemOp(writer, op, validity);
  else if (op.kind === 'put') writer.text(op.token).optional(op.value);
  else if (op.kind === 'cas') writer.text(op.token).optional(op.value).optional(op.expected);
  else if (op.kind === 'build') writer.text(op.source);
  else if (op.kind === 'retire') writer.text(op.replica).count(op.epoch);
  else if (op.kind === 'rebuildFromItems') writer.text(op.replica).count(op.epoch).text(op.source);
  else if (op.kind === 'handOver') writer.text(op.from).text(op.to);
  else if (op.kind === 'checksum') writer.count(op.slot).count(op.waitMs);
  else if (op.kind === 'markCorrupt') writer.text(op.replica);
  else if (op.kind === 'load') writer.count(op.splitBytes);
  else if (op.kind === 'split') writer.count(op.generation).text(op.at).count(op.child);
  else if (op.kind === 'rearchive') writer.count(op.first).count(op.last);
  else if (op.kind === 'createGroup') writer.list(op.members, (each, name) => each.text(name));
  else if (op.kind === 'reconfigure') {
    writer.count(op.epoch);
    for (const names of [op.members, op.storage])
      writer.list(names, (each, name) => each.text(name));
  } else if (op.kind === 'force') {
    writer.count(op.epoch);
    for (const names of [op.members, op.storage, op.lost])
      writer.list(names, (each, name) => each.text(name));
  } else if (op.kind === 'abandonMembers') {
    for (const names of [op.members, op.lost]) writer.list(names, (each, name) => each.text(name));
  }
}

/** Decodes and validates a request from an untrusted sender. */
export function readRequest(reader: ByteReader): Request {
  const request = decodeRequest(reader);
  const violation = findLimitViolation(request.key, request.op);
  if (violation !== undefined) throw new Malformed(violation);
  return request;
}

const readOptionalStrictText = (reader: ByteReader): string | null => {
  return reader.flag() ? reader.strictText() : null;
};

function decodeRequest(reader: ByteReader): Request {
  const [id, group] = [reader.count(), reader.count()];
  const kind = wireKinds[reader.byte()];
  const key = reader.strictText();
  if (kind !== 'charge') return decodeOperation(kind, { id, group, key }, reader);
  const charge = readCapacityCharge(reader);
  return Object.assign(decodeOperation(wireKinds[reader.byte()], { id, group, key }, reader), {
    charge,
  });
}

function decodeOperation(
  kind: (typeof wireKinds)[number] | undefined,
  { id, group, key }: Pick<Request, 'id' | 'group' | 'key'>,
  reader: ByteReader,
): Request {
  if (kind === 'validPut' || kind === 'validCas') {
    const validity = { firstAttemptMs: reader.count(), untilMs: reader.count() };
    const op = kind === 'validPut' ? readPut(reader) : readCas(reader);
    return { id, group, key, op, validity };
  }
  switch (kind) {
    case 'change':
    case 'item':
    case 'range':
      return { id, group, key, ...readItemOp(kind, reader) };
    case 'put':
      return { id, group, key, op: readPut(reader) };
    case 'cas':
      return { id, group, key, op: readCas(reader) };
    case 'get':
    case 'eventualGet':
      return { id, group, key, op: { kind } };
    case 'position':
    case 'archive':
    case 'snapshot':
    case 'drop':
      return { id, group, key, op: { kind } };
    case 'markCorrupt':
      return { id, group, key, op: { kind, replica: reader.text() } };
    case 'rearchive':
      return { id, group, key, op: { kind, first: reader.count(), last: reader.count() } };
    case 'checksum':
      return { id, group, key, op: { kind, slot: reader.count(), waitMs: reader.count() } };
    case 'build':
      return { id, group, key, op: { kind, source: reader.text() } };
    case 'retire':
      return { id, group, key, op: { kind, replica: reader.text(), epoch: reader.count() } };
    case 'rebuildFromItems': {
      const op = { kind, replica: reader.text(), epoch: reader.count(), source: reader.text() };
      return { id, group, key, op };
    }
    case 'handOver':
      return { id, group, key, op: { kind, from: reader.text(), to: reader.text() } };
    case 'load':
      return { id, group, key, op: { kind, splitBytes: reader.count() } };
    case 'split':
      return {
        id,
        group,
        key,
        op: { kind, generation: reader.count(), at: reader.text(), child: reader.count() },
      };
    case 'createGroup':
      return { id, group, key, op: { kind, members: readNames(reader) } };
    case 'abandonMembers':
      return { id, group, key, op: { kind, members: readNames(reader), lost: readNames(reader) } };
    case 'reconfigure':
    case 'force': {
      const membership = {
        epoch: reader.count(),
        members: readNames(reader),
        storage: readNames(reader),
      };
      const op =
        kind === 'force'
          ? { kind, ...membership, lost: readNames(reader) }
          : { kind, ...membership };
      return { id, group, key, op };
    }
    default:
      throw new Malformed('malformed request');
  }
}

const readNames = (reader: ByteReader): string[] => reader.list((each) => each.text());

function readPut(reader: ByteReader): Request['op'] {
  return { kind: 'put', token: reader.strictText(), value: readOptionalStrictText(reader) };
}

function readCas(reader: ByteReader): Request['op'] {
  const [token, value] = [reader.strictText(), readOptionalStrictText(reader)];
  return { kind: 'cas', token, value, expected: readOptionalStrictText(reader) };
}

export function writeResponse(writer: ByteWriter, { id, status, value, leader }: Response): void {
  writer.count(id).byte(statuses.indexOf(status)).optional(value).text(leader);
}

export function readResponse(reader: ByteReader): Response {
  const id = reader.count();
  const status = statuses[reader.byte()];
  if (status === undefined) throw new Malformed('malformed response');
  return { id, status, value: reader.optional(), leader: reader.text() };
}
