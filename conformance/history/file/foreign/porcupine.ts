/**
 * The adapter for operations in the format of Go's Porcupine: `{ClientId, Input, Call, Output,
 * Return}`. etcd's robustness tests use it in `operations.json`, and their requests become
 * operations of the etcd model. The inputs of other programs are supported if their fields have
 * recognizable names.
 */
import type { Suggested } from '../../columns.ts';
import { HistoryError } from '../../operation.ts';
import { asking } from '../lineReader.ts';
import type { Adapter, Fields } from './adapter.ts';
import { fieldsNamed, operationNamed } from './fieldNames.ts';
import { NamedRecords } from './namedFields.ts';

export function isPorcupine(record: Fields): boolean {
  return 'Input' in record && 'Call' in record && 'Return' in record;
}

export class PorcupineOperations implements Adapter {
  readonly #named = new NamedRecords();
  suggested: Suggested | undefined;

  get unread(): readonly string[] {
    return this.#named.unread;
  }

  take({ ClientId = 0, Input, Call, Output, Return }: Fields): readonly Fields[] {
    const times = { invoke: Call, return: Return };
    const [input, output] = [recordOf(Input), recordOf(Output)];
    if (isEtcdRequest(input)) {
      this.suggested ??= { model: 'etcd' };
      const { result, status } = answerOf(input, output);
      const end = status === 'info' ? null : Return;
      return [{ process: ClientId, ...requestOf(input), result, ...times, return: end, status }];
    }
    if (Object.keys(input).length === 0) {
      throw new HistoryError('field "Input": expected an object that names the operation');
    }
    const answer = Object.keys(output).length === 0 ? { result: Output } : answeredIn(output);
    const taken = this.#named.take({ process: ClientId, ...calledIn(input), ...answer, ...times });
    const zero = taken.find(({ op, result }) => asking.includes(String(op)) && isZero(result));
    if (zero !== undefined) this.suggested ??= { init: zero['result'] };
    return taken;
  }
}

function recordOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
    ? (value as Fields)
    : {};
}

const requests = ['range', 'txn', 'leaseGrant', 'leaseRevoke', 'defragment', 'compact'];

function isEtcdRequest({ Type }: Fields): boolean {
  return typeof Type === 'string' && requests.includes(Type);
}

function requestOf({ Type, Range, Txn, LeaseGrant, LeaseRevoke, Compact }: Fields): Fields {
  switch (Type) {
    case 'range':
      return rangeOf(recordOf(Range));
    case 'txn': {
      const { Conditions, OperationsOnSuccess, OperationsOnFailure } = recordOf(Txn);
      const [first] = listOf(OperationsOnSuccess).map(stepOf);
      if (isPlain(recordOf(Txn))) return first as Fields;
      const conditions = listOf(Conditions).map(conditionOf);
      const [then, otherwise] = [OperationsOnSuccess, OperationsOnFailure].map((steps) => {
        return listOf(steps).map(stepOf);
      });
      return { op: 'commit', key: null, value: { if: conditions, then, else: otherwise } };
    }
    case 'leaseGrant':
      return { op: 'grant', key: null, value: recordOf(LeaseGrant)['LeaseID'] };
    case 'leaseRevoke':
      return { op: 'revoke', key: null, value: recordOf(LeaseRevoke)['LeaseID'] };
    case 'compact':
      return { op: 'compact', key: null, value: recordOf(Compact)['Revision'] };
    default:
      return { op: 'defragment', key: null, value: null };
  }
}

const listOf = (value: unknown): readonly Fields[] =>
  Array.isArray(value) ? (value as Fields[]) : [];

function rangeOf({ Start, Key, End, WithPrefix, Limit, Revision }: Fields): Fields {
  const key = Start ?? Key;
  const isOne = !End && WithPrefix !== true;
  const at = Revision ? { revision: Revision } : {};
  if (isOne) return { op: 'get', key, value: Revision ? at : null };
  const span = WithPrefix === true ? { prefix: key } : { from: key, to: End };
  return { op: 'range', key: null, value: { ...span, ...(Limit ? { limit: Limit } : {}), ...at } };
}

function conditionOf({ Key, ExpectedRevision, ExpectedVersion }: Fields): Fields {
  const isVersion = !ExpectedRevision && ExpectedVersion;
  return {
    key: Key,
    ...(isVersion ? { version: ExpectedVersion } : { modRevision: ExpectedRevision ?? 0 }),
  };
}

/**
 * Converts one step of a transaction. Older files put its fields next to its type instead of
 * nesting them.
 */
function stepOf(step: Fields): Fields {
  const type = String(step['Type']).replace('-operation', '');
  if (type === 'range') return rangeOf('Range' in step ? recordOf(step['Range']) : step);
  if (type === 'delete') {
    return {
      op: 'delete',
      key: ('Delete' in step ? recordOf(step['Delete']) : step)['Key'],
      value: null,
    };
  }
  if (type !== 'put')
    throw new HistoryError(`a transaction has a step ${type}: expected put, range or delete`);
  const { Key, Value, LeaseID } = 'Put' in step ? recordOf(step['Put']) : step;
  return { op: 'put', key: Key, value: valueOf(Value), ...(LeaseID ? { lease: LeaseID } : {}) };
}

/** etcd's tests record a long value as its hash. */
function valueOf(value: unknown): unknown {
  const { Value = '', Hash } = recordOf(value);
  return Hash ? { hash: Hash } : Value;
}

/** Returns true for a transaction that is a single unconditional put or delete. */
function isPlain({ Conditions, OperationsOnSuccess }: Fields): boolean {
  const [first, ...others] = listOf(OperationsOnSuccess).map(stepOf);
  if (first === undefined || others.length > 0 || listOf(Conditions).length > 0) return false;
  return first['op'] === 'delete' || (first['op'] === 'put' && !('lease' in first));
}

interface Answer {
  readonly status: 'ok' | 'fail' | 'info';
  readonly result: unknown;
}

function answerOf(input: Fields, output: Fields): Answer {
  const { Error: error, ClientError, Persisted, PersistedRevision, PartialResponse } = output;
  // The client did not receive the response, but the server's log contains the request.
  if (Persisted === true) return { status: 'ok', result: revisionOf(PersistedRevision) };
  if (ClientError) return { status: 'fail', result: null };
  if (error) return { status: 'info', result: null };
  const revision = revisionOf(output['Revision']);
  if (PartialResponse === true) return { status: 'ok', result: revision };
  return { status: 'ok', result: { ...resultOf(input, output), ...revision } };
}

/** A revision of zero or less means that the revision is unknown. */
function revisionOf(revision: unknown): Fields {
  return typeof revision === 'number' && revision > 0 ? { revision } : {};
}

function resultOf({ Type, Range, Txn }: Fields, output: Fields): Fields {
  if (Type === 'range') return rangeResult(rangeOf(recordOf(Range)), recordOf(output['Range']));
  if (Type !== 'txn') return {};
  const { Failure = false, Results } = recordOf(output['Txn']);
  const results = listOf(Results);
  const [first = {}] = results;
  const { OperationsOnSuccess, OperationsOnFailure } = recordOf(Txn);
  const steps = listOf(Failure === true ? OperationsOnFailure : OperationsOnSuccess).map(stepOf);
  if (isPlain(recordOf(Txn))) return stepResult(steps[0], first);
  const answers = results.map((each, at) => stepResult(steps[at], each));
  return { failed: Failure, results: answers };
}

/** Converts the result of one step. A result without a matching step is empty. */
function stepResult(step: Fields | undefined, result: Fields): Fields {
  if (step === undefined || step['op'] === 'put') return {};
  if (step['op'] === 'delete') return { deleted: result['Deleted'] ?? 0 };
  return rangeResult(step, result);
}

function rangeResult({ op }: Fields, { KVs, Count = 0 }: Fields): Fields {
  const found = listOf(KVs).map(({ Key, Value, ModRevision = 0, Version }) => {
    const version = Version ? { version: Version } : {};
    return { key: Key, value: valueOf(Value), modRevision: ModRevision, ...version };
  });
  if (op === 'range') return { kvs: found, count: Count };
  const { key: _key, ...one } = found[0] ?? { key: null, value: null, modRevision: 0 };
  return one;
}

/** The operation that each flag selects when it is set, and when it is not. */
const flags: Readonly<Record<string, readonly [set: string, unset: string]>> = {
  write: ['write', 'read'],
  iswrite: ['write', 'read'],
  read: ['read', 'write'],
  isread: ['read', 'write'],
  put: ['put', 'get'],
  isput: ['put', 'get'],
  get: ['get', 'put'],
  isget: ['get', 'put'],
};

const unknowns = ['unknown', 'indeterminate', 'timeout', 'timedout', 'pending', 'ambiguous'];
const founds = ['found', 'exists', 'present', 'ok'];

/**
 * Go returns the zero value for a missing key, so a read of zero implies that keys start at zero.
 */
const isZero = (value: unknown): boolean => value === '' || value === 0;

/**
 * Normalizes a call that was written as a Go struct. All fields are present, unused ones as zero,
 * and a flag often selects the operation: `{Put: true, Key: "a", Value: "x"}`. The result names the
 * operation, and has no value for a read.
 */
function calledIn(input: Fields): Fields {
  const named = fieldsNamed(Object.keys(input));
  const flag = Object.keys(input).find((name) => {
    return flags[name.toLowerCase()] !== undefined && typeof input[name] === 'boolean';
  });
  const isNamed = named.has('op') || named.has('type');
  const call = isNamed || flag === undefined ? input : withoutFlag(input, flag);
  const { op, type } = Object.fromEntries(fieldsNamed(Object.keys(call)));
  const value = named.get('value');
  const asks = asking.includes(operationNamed(String(call[op ?? type ?? '']).toLowerCase()));
  if (!asks || value === undefined || !isZero(call[value])) return call;
  return Object.fromEntries(Object.entries(call).filter(([name]) => name !== value));
}

function withoutFlag(input: Fields, flag: string): Fields {
  const { [flag]: isSet, ...others } = input;
  const [set, unset] = flags[flag.toLowerCase()] as readonly [string, string];
  return { op: isSet === true ? set : unset, ...others };
}

/** Extracts the result of a Go struct, or a `status` if the outcome is unknown. */
function answeredIn(output: Fields): Fields {
  const names = Object.keys(output);
  const isSet = (some: readonly string[], is: boolean): boolean =>
    names.some((name) => some.includes(name.toLowerCase()) && output[name] === is);
  if (isSet(unknowns, true)) return { status: 'info' };
  const fields = fieldsNamed(names);
  const name = fields.get('value') ?? fields.get('result') ?? names[0] ?? '';
  return { result: isSet(founds, false) ? null : output[name] };
}
