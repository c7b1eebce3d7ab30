/**
 * Converts the requests and responses in a report of etcd's robustness tests to operations of the
 * etcd model. Go writes every field of a struct, and the unused ones hold their zero values.
 *
 * Invariant: a field that is set is either converted or refused, because etcd adds options such as
 * `KeysOnly` that change what a reply means. So each struct is destructured once, and the rest of
 * it goes to `refuseOthers`.
 */
import { isObject } from '../../../../base/collections/isObject.ts';
import { HistoryError } from '../../../../base/errors/historyError.ts';
import { isUnset, type Fields } from './adapter.ts';

interface Outcome {
  readonly status: 'ok' | 'fail' | 'info';
  readonly result: unknown;
}

/** The field of a request, and of its response, that has the details of each type. */
const detailsByType: ReadonlyMap<unknown, string> = new Map([
  ['range', 'Range'],
  ['txn', 'Txn'],
  ['leaseGrant', 'LeaseGrant'],
  ['leaseRevoke', 'LeaseRevoke'],
  ['defragment', 'Defragment'],
  ['compact', 'Compact'],
]);

export const isEtcdRequest = (input: unknown): input is Fields =>
  isObject(input) && detailsByType.has(input['Type']);

/** Returns the call and the outcome of an operation, without its process and times. */
export function convertEtcdOperation(input: Fields, output: unknown): Fields & Outcome {
  const detailsName = detailsByType.get(input['Type'])!;
  const { Type, [detailsName]: details, ...others } = input;
  refuseOthers(others, 'a request');
  const call = convertRequest(Type, structOf(details));
  return asSingleWrite({ ...call, ...convertResponse(call, detailsName, structOf(output)) });
}

function refuseOthers(others: Fields, place: string): void {
  const name = Object.keys(others).find((each) => !isUnset(others[each]));
  if (name === undefined) return;
  throw new HistoryError(
    `field "${name}" of ${place} is not known to the etcd model, and may change its meaning: ` +
      'if it does not, remove it from the report',
  );
}

function structOf(value: unknown): Fields {
  if (isObject(value)) return value;
  if (value === undefined || value === null) return {};
  throw new HistoryError(`expected an object in etcd's report, found ${JSON.stringify(value)}`);
}

function listOf(value: unknown): readonly Fields[] {
  if (Array.isArray(value)) return value.map(structOf);
  if (value === undefined || value === null) return [];
  throw new HistoryError(`expected a list in etcd's report, found ${JSON.stringify(value)}`);
}

/** Zero or less stands for the latest revision, or for none. */
const isPositive = (number: unknown): boolean => typeof number === 'number' && number > 0;

function convertRequest(type: unknown, details: Fields): Fields {
  if (type === 'range') return convertRange(details);
  if (type === 'txn') return convertTransaction(details);
  if (type === 'defragment') {
    refuseOthers(details, 'a defragmentation');
    return { op: 'defragment', key: null, value: null };
  }
  if (type === 'compact') {
    const { Revision = 0, ...others } = details;
    refuseOthers(others, 'a compaction');
    return { op: 'compact', key: null, value: Revision };
  }
  const { LeaseID, ...others } = details;
  refuseOthers(others, 'a lease');
  return { op: type === 'leaseGrant' ? 'grant' : 'revoke', key: null, value: LeaseID };
}

/** Older reports have `Key` and `WithPrefix` in place of `Start` and `End`. */
function convertRange(range: Fields): Fields {
  const { Key, Start = Key, End, WithPrefix, Limit, KeysOnly, Revision, ...others } = range;
  refuseOthers(others, 'a range');
  const options = {
    ...(KeysOnly === true && { keysOnly: true }),
    ...(isPositive(Revision) && { revision: Revision }),
  };
  if (!End && WithPrefix !== true)
    return { op: 'get', key: Start, value: isUnset(options) ? null : options };
  const keys = WithPrefix === true ? { prefix: Start } : { from: Start, to: End };
  const limit = isPositive(Limit) && { limit: Limit };
  return { op: 'range', key: null, value: { ...keys, ...limit, ...options } };
}

function convertTransaction(transaction: Fields): Fields {
  const { Conditions, OperationsOnSuccess, OperationsOnFailure, ...others } = transaction;
  refuseOthers(others, 'a transaction');
  const conditions = listOf(Conditions).map(convertCondition);
  const then = listOf(OperationsOnSuccess).map(convertStep);
  const otherwise = listOf(OperationsOnFailure).map(convertStep);
  return { op: 'commit', key: null, value: { if: conditions, then, else: otherwise } };
}

function convertCondition(condition: Fields): Fields {
  const { Key, ExpectedRevision = 0, ExpectedVersion, ...others } = condition;
  refuseOthers(others, 'a condition');
  return isPositive(ExpectedVersion)
    ? { key: Key, version: ExpectedVersion }
    : { key: Key, modRevision: ExpectedRevision };
}

function convertStep({ Type, ...step }: Fields): Fields {
  const type = String(Type).replace('-operation', '');
  if (type === 'range') return convertRange(optionsOfStep(step, 'Range'));
  if (type === 'put') return convertPut(optionsOfStep(step, 'Put'));
  if (type !== 'delete')
    throw new HistoryError(`a transaction has a step ${type}: expected put, range or delete`);
  const { Key, ...others } = optionsOfStep(step, 'Delete');
  refuseOthers(others, 'a delete');
  return { op: 'delete', key: Key, value: null };
}

/** Older reports have the options of a step beside its type. */
function optionsOfStep(step: Fields, name: string): Fields {
  if (!(name in step)) return step;
  const { [name]: options, ...others } = step;
  refuseOthers(others, 'a step');
  return structOf(options);
}

function convertPut({ Key, Value, LeaseID, ...others }: Fields): Fields {
  refuseOthers(others, 'a put');
  const lease = !isUnset(LeaseID) && { lease: LeaseID };
  return { op: 'put', key: Key, value: convertValue(Value), ...lease };
}

/** etcd's tests record a long value as its hash. */
function convertValue(value: unknown): unknown {
  const { Value = '', Hash, ...others } = structOf(value);
  refuseOthers(others, 'a value');
  return Hash ? { hash: Hash } : Value;
}

function convertResponse(call: Fields, detailsName: string, response: Fields): Outcome {
  const { Error: error, ClientError, Persisted, PersistedRevision, ...observed } = response;
  // The member that answered does not change what it may answer.
  const { PartialResponse, Revision, 'member-id': _member, ...replies } = observed;
  const { [detailsName]: reply = null, ...others } = replies;
  refuseOthers(others, 'a response');
  if (error) return { status: 'info', result: null };
  // The client did not receive the response, but the server's log contains the request.
  if (Persisted === true) return { status: 'ok', result: revisionOf(PersistedRevision) };
  if (PartialResponse === true) return { status: 'ok', result: revisionOf(Revision) };
  if (call['op'] === 'compact') {
    refuseOthers(structOf(reply), 'the reply to a compaction');
    return { status: 'ok', result: { error: ClientError || null, ...revisionOf(Revision) } };
  }
  if (ClientError) return { status: 'fail', result: null };
  if (reply === null && (detailsName === 'Range' || detailsName === 'Txn'))
    throw new HistoryError(`the response has neither an "Error" nor a "${detailsName}"`);
  // A member defragments its own file, at whatever revision it has reached.
  const revision = call['op'] !== 'defragment' && revisionOf(Revision);
  return { status: 'ok', result: { ...convertReply(call, structOf(reply)), ...revision } };
}

const revisionOf = (revision: unknown): Fields => (isPositive(revision) ? { revision } : {});

/** `call` may also be a step of a transaction. */
function convertReply(call: Fields, reply: Fields): Fields {
  const { op, value } = call;
  if (op === 'get' || op === 'range') return convertEntries(call, reply);
  if (op === 'commit') return convertResults(value as Fields, reply);
  if (op === 'delete') {
    const { Deleted = 0, ...others } = reply;
    refuseOthers(others, 'the reply to a delete');
    return { deleted: Deleted };
  }
  // A grant may repeat the lease of its request.
  const { LeaseID: _lease, ...others } = reply;
  refuseOthers(others, `the reply to a ${String(op)}`);
  return {};
}

/** A result without a step is empty. The model rejects it by their number. */
function convertResults(commit: Fields, { Failure = false, Results, ...others }: Fields): Fields {
  refuseOthers(others, 'the reply to a transaction');
  const steps = commit[Failure === true ? 'else' : 'then'] as readonly Fields[];
  const results = listOf(Results).map((result, at) => {
    const step = steps[at];
    return step === undefined ? {} : convertReply(step, result);
  });
  return { failed: Failure, results };
}

function convertEntries({ op, key }: Fields, { KVs, Count = 0, ...others }: Fields): Fields {
  refuseOthers(others, 'the reply to a range');
  const entries = listOf(KVs).map(convertEntry);
  if (op === 'range') return { kvs: entries, count: Count };
  const { key: found = key, ...entry } = entries[0] ?? { key, value: null, modRevision: 0 };
  const isExpected = found === key && entries.length <= 1 && Number(Count) <= entries.length;
  // The model reports the fields that a get cannot have.
  return isExpected ? entry : { ...entry, kvs: entries, count: Count };
}

function convertEntry({ Key, Value, ModRevision = 0, Version, ...others }: Fields): Fields {
  refuseOthers(others, 'an entry');
  const version = isPositive(Version) && { version: Version };
  return { key: Key, value: convertValue(Value), modRevision: ModRevision, ...version };
}

/** etcd's tests record a put or a delete as a transaction of one step, which a report need not show. */
function asSingleWrite(operation: Fields & Outcome): Fields & Outcome {
  const { op, value, status, result } = operation;
  if (op !== 'commit') return operation;
  const { if: conditions, then: steps } = value as Record<'if' | 'then', readonly Fields[]>;
  const [step] = steps;
  if (step === undefined || steps.length > 1 || conditions.length > 0) return operation;
  const isWrite = step['op'] === 'delete' || (step['op'] === 'put' && !('lease' in step));
  const { failed, results = [{}], ...revision } = structOf(result);
  const stepResults = results as readonly Fields[];
  if (!isWrite || failed === true || stepResults.length !== 1) return operation;
  return { ...step, status, result: result === null ? null : { ...stepResults[0], ...revision } };
}
