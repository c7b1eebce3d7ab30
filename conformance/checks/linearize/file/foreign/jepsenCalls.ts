/** Interprets the `value` of one Jepsen event, as the arguments or the result of an operation. */
import { isObject } from '../../../../base/collections/isObject.ts';
import { HistoryError } from '../../../../base/errors/historyError.ts';
import { showValue } from '../../../../base/text/showValue.ts';
import { sameValue } from '../../interner.ts';
import { isSuccessWord } from '../../models/resultUse.ts';
import { completionResult, valueReturningOps } from '../lineReader.ts';
import { writeOperations, type Fields } from './adapter.ts';
import { canonicalOperation } from './fieldNames.ts';

export interface Call {
  readonly op: string;
  readonly key: unknown;
  readonly value: unknown;
  readonly isKeyed: boolean;
}

/**
 * Returns the value of a completion. Jepsen puts a read's result in `value`, but other programs use
 * `result` or `output`.
 */
export function completionValue(event: Fields): unknown {
  const { value, result, output } = event;
  if (!valueReturningOps.includes(operationOf(event))) return value;
  const candidates = [value, result, output].filter((each) => each !== undefined);
  return candidates.find((each) => each !== null) ?? candidates[0];
}

export const operationOf = ({ f }: Fields): string => canonicalOperation(String(stripColon(f)));

/** Removes the leading colon that a keyword keeps when EDN is converted to JSON. */
export function stripColon(word: unknown): unknown {
  return typeof word === 'string' && word.startsWith(':') ? word.slice(1) : word;
}

export function callOf(f: unknown, value: unknown, ownKey: unknown, mayBeKeyed: boolean): Call {
  if (f === 'txn' || isTransaction(value)) {
    const microOperations = Array.isArray(value) ? value.map(toInvokedMicroOperation) : value;
    return { op: 'txn', key: null, value: microOperations, isKeyed: false };
  }
  if (typeof f !== 'string') {
    const advice = f === undefined ? '; if it has another name, pass --field op=NAME' : '';
    throw new HistoryError(`field "f": expected the operation name${advice}`);
  }
  const op = canonicalOperation(f);
  const isKeyed = mayBeKeyed && ownKey === undefined && isKeyValueTuple(op, value);
  const [key, ...rest] = isKeyed ? value : [ownKey ?? null, value];
  const bareValue = rest.length === 1 ? rest[0] : rest;
  return { op, key, value: withStringAccounts(bareValue), isKeyed };
}

/**
 * Recognizes the tuples with which jepsen.independent stores many keys in one history. Each value
 * is `[key value]`. For a cas it is `[key [from to]]`, or sometimes `[key from to]`.
 */
export function isKeyValueTuple(op: string, value: unknown): value is unknown[] {
  if (!Array.isArray(value)) return false;
  if (op === 'cas') return value.length === 3 || (value.length === 2 && Array.isArray(value[1]));
  return value.length === 2;
}

/** `cas [1 nil]` replaces 1 by nil. In a file with keys, it is a cas of the key 1 without its argument. */
export function isOpenCas(op: string, value: unknown): value is [unknown, null] {
  return op === 'cas' && Array.isArray(value) && value.length === 2 && value[1] === null;
}

/** A transaction is a list of micro-operations, each of the form `[kind key value]`. */
const microOperationKinds = ['r', 'w', 'append'];

/** Normalizes a kind: Knossos writes `read` and `write`, and Elle `r` and `w`. */
function microOperationKind(word: unknown): unknown {
  const name = stripColon(word);
  return name === 'read' ? 'r' : name === 'write' ? 'w' : name;
}

export function isTransaction(value: unknown): value is unknown[][] {
  if (!Array.isArray(value) || value.length === 0) return false;
  return value.every(
    (microOperation) =>
      Array.isArray(microOperation) &&
      microOperationKinds.includes(microOperationKind(microOperation[0]) as string),
  );
}

function toInvokedMicroOperation(microOperation: unknown): unknown {
  if (!Array.isArray(microOperation)) return microOperation;
  if (microOperation.length > 3)
    throw new HistoryError(`expected a step [kind key value], found ${showValue(microOperation)}`);
  const [kind, key, value = null] = microOperation as unknown[];
  const name = microOperationKind(kind);
  return [name, key, name === 'r' ? null : value];
}

export const hasOtherKey = (reply: unknown, request: unknown): boolean =>
  isTransaction(reply) &&
  isTransaction(request) &&
  reply.some(([, key]) => !request.some((step) => sameValue(step[1], key)));

/** Orders a reply's steps like its request's. It may omit all writes, and reorder different keys. */
function inRequestOrder(reply: unknown[][], request: unknown): unknown[][] {
  if (!isTransaction(request)) return reply;
  const unmatched = isTransaction(reply) ? [...reply] : [];
  const hasWrites = unmatched.some(([kind]) => microOperationKind(kind) !== 'r');
  const expected = request.filter(([kind]) => hasWrites || kind === 'r');
  const steps = expected.flatMap(([kind, key, value]) => {
    let at = unmatched.findIndex((step) => sameValue(step[1], key));
    // A reply that was built from a JSON object has its numeric keys as strings.
    if (at < 0 && typeof key === 'number') at = unmatched.findIndex((step) => step[1] === `${key}`);
    if (microOperationKind(unmatched[at]?.[0]) !== kind) return [];
    const isMatch = kind === 'r' || sameValue(unmatched[at]![2] ?? value, value);
    return isMatch ? unmatched.splice(at, 1) : [];
  });
  if (steps.length === expected.length && steps.length === reply.length) return steps;
  const problem = `the reply ${showValue(reply)} does not match its request ${showValue(request)}`;
  throw new HistoryError(`${problem}: list the same steps, in the same order for each key`);
}

export function resultOf(event: Fields, value: unknown, pending: Call): unknown {
  const op = operationOf(event);
  if (op === 'txn' || pending.op === 'txn' || isTransaction(value)) {
    const microOperations = Array.isArray(value) ? (value as unknown[][]) : [];
    return inRequestOrder(microOperations, pending.value).flatMap(([kind, , observed = null]) =>
      microOperationKind(kind) === 'r' ? [observed] : [],
    );
  }
  const isRead = valueReturningOps.includes(op);
  const separateResult = event['result'] ?? event['output'] ?? null;
  if (!isRead && separateResult !== null) return separateResult;
  // A completion may omit the key of its call, as the last read of a set sometimes does.
  const repeatsKey =
    pending.isKeyed &&
    Array.isArray(value) &&
    value.length === 2 &&
    sameValue(value[0], pending.key);
  const observed = repeatsKey ? (value as unknown[])[1] : value;
  return completionResult(op, isRead ? observed : withStringAccounts(observed), pending.value);
}

/** Converts the accounts of a transfer to strings, like the keys of the balances that reads return. */
function withStringAccounts(value: unknown): unknown {
  if (!isObject(value) || !('from' in value && 'amount' in value)) return value;
  return { ...value, from: String(value['from']), to: String(value['to']) };
}

/** The completion of any other operation has its result, such as a count or a fencing token. */
const argumentOperations = new Set([...writeOperations, 'cas', 'txn', 'transfer', 'deposit']);

export const takesArgument = (op: string): boolean => argumentOperations.has(op);

/** Whether a call leaves all or part of its argument to its completion. */
export function lacksArgument({ op, value = null }: Call): boolean {
  if (!takesArgument(op)) return false;
  if (op === 'txn' && isTransaction(value))
    return value.some(([kind, , written]) => kind !== 'r' && written === null);
  return value === null || (typeof value === 'object' && Object.values(value).includes(null));
}

/** A call that failed or timed out often completes with the reason: a word, a list or a map. */
export function mayBeReason({ op, value = null }: Call, reply: unknown): boolean {
  if (typeof reply === 'string') return true;
  return typeof reply === 'object' && value === null && writeOperations.includes(op);
}

/**
 * The argument of a call, with its nils filled in from its completion, as Knossos does. With
 * `replaces`, the completion also wins where the call has another value.
 */
export function completedArgument(call: Call, reply: unknown, replaces: boolean): unknown {
  const { op, value = null } = call;
  if (reply === null || reply === undefined) return value;
  if (op === 'txn' && value !== null) return completedSteps(value, reply, replaces);
  // An acknowledgement, or the flag of a cas or a set, is no argument.
  if (isSuccessWord(reply) || typeof reply === 'boolean') return value;
  if (op === 'cas' && !Array.isArray(reply)) return value;
  return replaces || fillsNils(value, reply) ? reply : value;
}

function fillsNils(value: unknown, reply: unknown): boolean {
  if (value === null) return true;
  if (typeof value !== 'object' || typeof reply !== 'object' || reply === null) return false;
  const parts = Object.entries(value).map(([name, part]) => [part, (reply as Fields)[name]]);
  const isRepeated = parts.every(
    ([part, replied]) => replied !== undefined && (part === null || sameValue(part, replied)),
  );
  return isRepeated && parts.some(([part, replied]) => part === null && replied !== null);
}

function completedSteps(request: unknown, reply: unknown, replaces: boolean): unknown {
  if (!isTransaction(request) || !isTransaction(reply)) return request;
  const writes = reply.filter(([kind]) => kind !== 'r');
  return request.map(([kind, key, value]) => {
    const at = kind === 'r' ? -1 : writes.findIndex((write) => sameValue(write[1], key));
    const written = at < 0 ? null : writes.splice(at, 1)[0]![2];
    return [kind, key, replaces ? (written ?? value) : (value ?? written)];
  });
}
