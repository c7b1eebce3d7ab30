/**
 * Requests of clients and their answers as bytes. What must hold: each is read back as it was
 * written, or `Malformed` is thrown; no key and no value is larger than a record of the log can hold.
 */
import { Malformed } from '../../world/bytes.ts';
import type { ByteReader, ByteWriter } from '../../world/bytes.ts';
import { readToll, writeToll } from '../admission/toll.ts';
import type { Toll } from '../admission/toll.ts';
import { isItemOp, readItemOp, writeItemOp } from './itemRequests.ts';
import type { ItemOp } from './itemRequests.ts';
import { refusalOf } from './texts.ts';

/** What the control plane alone asks for: see hosting.ts. */
export type Change =
  | { readonly kind: 'build'; readonly source: string }
  | {
      readonly kind: 'reconfigure';
      readonly epoch: number;
      readonly members: readonly string[];
      readonly storage: readonly string[];
    }
  /** Without a name, and of epoch 0: what remains of a damaged one. */
  | { readonly kind: 'retire'; readonly replica: string; readonly epoch: number }
  | Resume
  | HandOver
  /** A group is made, or goes for good: see protocol/placement.ts. */
  | { readonly kind: 'bear'; readonly members: readonly string[] }
  | { readonly kind: 'drop' }
  | Split
  | Force
  | Without;

/** `retire` and `build` in one, keeping the items. Only for nodes whose status says `resumes`. */
export interface Resume {
  readonly kind: 'resume';
  readonly replica: string;
  readonly epoch: number;
  readonly source: string;
}

/** Moves a group's leadership between two replicas. Only for nodes whose status says `handsOver`. */
export interface HandOver {
  readonly kind: 'handOver';
  readonly from: string;
  readonly to: string;
}

/** See node/serving/splitting.ts. */
export interface Split {
  readonly kind: 'split';
  /** Of the range that it is made for. */
  readonly generation: number;
  /** The first place that is the child's. */
  readonly at: string;
  /** The child's number. */
  readonly child: number;
}

/** What an operator alone asks for: see node/hosting/forcing.ts. */
export interface Force {
  readonly kind: 'force';
  readonly epoch: number;
  readonly members: readonly string[];
  readonly storage: readonly string[];
  /** Nodes that are not to come back with the data they had. */
  readonly lost: readonly string[];
}

/** The same, where most members are left and wait for the others: see node/hosting/doubts.ts. */
export interface Without {
  readonly kind: 'without';
  /** Those that are waited for no more. */
  readonly members: readonly string[];
  /** Nodes that are not to come back with the data they had. */
  readonly lost: readonly string[];
}

/** What `triad scrub` asks for: see scrubAnswers.ts. */
export type ScrubAsk =
  | { readonly kind: 'where' | 'archive' }
  /** The one who leads makes its copy a snapshot of the archive. */
  | { readonly kind: 'snapshot' }
  /** This replica's copy is not what it should be: it is to be built anew. */
  | { readonly kind: 'wrong'; readonly replica: string }
  /** These slots are damaged in the archive: whoever has them writes them there again. */
  | { readonly kind: 'again'; readonly first: number; readonly last: number }
  /** How much the one who leads has, and where it could split. */
  | { readonly kind: 'load'; readonly enough: number }
  /** Of the copy with exactly the slots up to this one; asked no longer than `waitMs`. */
  | { readonly kind: 'checksum'; readonly slot: number; readonly waitMs: number };

/**
 * For how long a request is good, in milliseconds of the node that it goes to. One that comes late
 * would be written after its client was told otherwise.
 */
export interface Validity {
  /** When the client made the call, or earlier. */
  readonly bornMs: number;
  /** Until then the client waits for this node's answer. */
  readonly untilMs: number;
}

/**
 * No group has this number: whoever asks a node for it is told the node's time, as a value. Nodes
 * that knew no validity tell none.
 */
export const timeGroup = 0;

export interface Request {
  /** The client's own number for it, on this link. */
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
    | Change
    | ScrubAsk;
  readonly key: string;
  /** Of a write; undefined: it never expires. */
  readonly valid?: Validity | undefined;
  /** Of what an endpoint asks for: see services/admission. */
  readonly toll?: Toll | undefined;
}

/** One frame carries several requests, or answers; with so much in it, it leaves. */
export const frameBytesEnough = 1 << 20;

/** A status's number on the wire is its place here: only ever add at the end. */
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
/** No request has this number: an answer of it is to the greeting of the link. */
export const greetingId = 0;

export interface Response {
  readonly id: number;
  /**
   * `failed`: the condition; `unknown`: it may have happened, or may still happen; `refused`: the
   * link is not taken, and the value is the node's region; `expired`: it came too late, and was not
   * taken; with a value, the leader cannot tell any more whether an earlier request did it;
   * `throttled`: the partition could not pay its toll, and it was not taken.
   */
  readonly status: (typeof statuses)[number];
  readonly value: string | null;
  /** The node that leads the group, as the answering one knows, or ''. */
  readonly leader: string;
}

/** A kind's number on the wire is its place here: only ever add at the end. */
const kinds = [
  'put',
  'cas',
  'get',
  'eventualGet',
  'build',
  'reconfigure',
  'retire',
  'where',
  'archive',
  'checksum',
  // The same with their validity.
  'validPut',
  'validCas',
  'force',
  'snapshot',
  'wrong',
  'again',
  // Of items of tables: see itemRequests.ts.
  'change',
  'item',
  'range',
  'bear',
  'drop',
  'split',
  // Any of these, after its toll.
  'toll',
  'load',
  'without',
  'resume',
  'handOver',
] as const;
const withValidity = { put: 'validPut', cas: 'validCas' } as const;

export function writeRequest(to: ByteWriter, request: Request): void {
  const { id, group, key, op, valid, toll } = request;
  const writes = op.kind === 'put' || op.kind === 'cas';
  const kind = writes && valid !== undefined ? withValidity[op.kind] : op.kind;
  to.count(id).count(group);
  if (toll === undefined) to.byte(kinds.indexOf(kind)).text(key);
  else {
    to.byte(kinds.indexOf('toll')).text(key);
    writeToll(to, toll);
    to.byte(kinds.indexOf(kind));
  }
  if (writes && valid !== undefined) to.count(valid.bornMs).count(valid.untilMs);
  if (isItemOp(op)) writeItemOp(to, op, valid);
  else if (op.kind === 'put') to.text(op.token).optional(op.value);
  else if (op.kind === 'cas') to.text(op.token).optional(op.value).optional(op.expected);
  else if (op.kind === 'build') to.text(op.source);
  else if (op.kind === 'retire') to.text(op.replica).count(op.epoch);
  else if (op.kind === 'resume') to.text(op.replica).count(op.epoch).text(op.source);
  else if (op.kind === 'handOver') to.text(op.from).text(op.to);
  else if (op.kind === 'checksum') to.count(op.slot).count(op.waitMs);
  else if (op.kind === 'wrong') to.text(op.replica);
  else if (op.kind === 'load') to.count(op.enough);
  else if (op.kind === 'split') to.count(op.generation).text(op.at).count(op.child);
  else if (op.kind === 'again') to.count(op.first).count(op.last);
  else if (op.kind === 'bear') to.list(op.members, (each, name) => each.text(name));
  else if (op.kind === 'reconfigure') {
    to.count(op.epoch);
    for (const names of [op.members, op.storage]) to.list(names, (each, name) => each.text(name));
  } else if (op.kind === 'force') {
    to.count(op.epoch);
    for (const names of [op.members, op.storage, op.lost])
      to.list(names, (each, name) => each.text(name));
  } else if (op.kind === 'without') {
    for (const names of [op.members, op.lost]) to.list(names, (each, name) => each.text(name));
  }
}

/** Of somebody who may be no client of ours. */
export function readRequest(from: ByteReader): Request {
  const request = anyRequest(from);
  const refusal = refusalOf(request.key, request.op);
  if (refusal !== undefined) throw new Malformed(refusal);
  return request;
}

const exactOrNull = (from: ByteReader): string | null => {
  return from.flag() ? from.exactText() : null;
};

function anyRequest(from: ByteReader): Request {
  const [id, group] = [from.count(), from.count()];
  const kind = kinds[from.byte()];
  const key = from.exactText();
  if (kind !== 'toll') return requestOf(kind, { id, group, key }, from);
  const toll = readToll(from);
  return Object.assign(requestOf(kinds[from.byte()], { id, group, key }, from), { toll });
}

function requestOf(
  kind: (typeof kinds)[number] | undefined,
  { id, group, key }: Pick<Request, 'id' | 'group' | 'key'>,
  from: ByteReader,
): Request {
  if (kind === 'validPut' || kind === 'validCas') {
    const valid = { bornMs: from.count(), untilMs: from.count() };
    const op = kind === 'validPut' ? readPut(from) : readCas(from);
    return { id, group, key, op, valid };
  }
  switch (kind) {
    case 'change':
    case 'item':
    case 'range':
      return { id, group, key, ...readItemOp(kind, from) };
    case 'put':
      return { id, group, key, op: readPut(from) };
    case 'cas':
      return { id, group, key, op: readCas(from) };
    case 'get':
    case 'eventualGet':
      return { id, group, key, op: { kind } };
    case 'where':
    case 'archive':
    case 'snapshot':
    case 'drop':
      return { id, group, key, op: { kind } };
    case 'wrong':
      return { id, group, key, op: { kind, replica: from.text() } };
    case 'again':
      return { id, group, key, op: { kind, first: from.count(), last: from.count() } };
    case 'checksum':
      return { id, group, key, op: { kind, slot: from.count(), waitMs: from.count() } };
    case 'build':
      return { id, group, key, op: { kind, source: from.text() } };
    case 'retire':
      return { id, group, key, op: { kind, replica: from.text(), epoch: from.count() } };
    case 'resume': {
      const op = { kind, replica: from.text(), epoch: from.count(), source: from.text() };
      return { id, group, key, op };
    }
    case 'handOver':
      return { id, group, key, op: { kind, from: from.text(), to: from.text() } };
    case 'load':
      return { id, group, key, op: { kind, enough: from.count() } };
    case 'split':
      return {
        id,
        group,
        key,
        op: { kind, generation: from.count(), at: from.text(), child: from.count() },
      };
    case 'bear':
      return { id, group, key, op: { kind, members: readNames(from) } };
    case 'without':
      return { id, group, key, op: { kind, members: readNames(from), lost: readNames(from) } };
    case 'reconfigure':
    case 'force': {
      const next = { epoch: from.count(), members: readNames(from), storage: readNames(from) };
      const op = kind === 'force' ? { kind, ...next, lost: readNames(from) } : { kind, ...next };
      return { id, group, key, op };
    }
    default:
      throw new Malformed('malformed request');
  }
}

const readNames = (from: ByteReader): string[] => from.list((each) => each.text());

function readPut(from: ByteReader): Request['op'] {
  return { kind: 'put', token: from.exactText(), value: exactOrNull(from) };
}

function readCas(from: ByteReader): Request['op'] {
  const [token, value] = [from.exactText(), exactOrNull(from)];
  return { kind: 'cas', token, value, expected: exactOrNull(from) };
}

export function writeResponse(to: ByteWriter, { id, status, value, leader }: Response): void {
  to.count(id).byte(statuses.indexOf(status)).optional(value).text(leader);
}

export function readResponse(from: ByteReader): Response {
  const id = from.count();
  const status = statuses[from.byte()];
  if (status === undefined) throw new Malformed('malformed response');
  return { id, status, value: from.optional(), leader: from.text() };
}
