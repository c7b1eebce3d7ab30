/**
 * A model of etcd's key-value store. The store has one revision, which every change increments, and
 * each key records the revision of its last change. A result may include `revision` (the store's
 * revision after the operation) and any of the fields below. Fields that it omits are not checked,
 * and any other field is reported as ignored.
 *
 * - get returns value, modRevision and version. A read at an older revision is checked only for
 *   `revision`.
 * - put returns nothing else, and delete returns deleted.
 * - range `{from, to}` or `{prefix}` returns kvs and count. It has no end if `to` is "\0".
 * - With `keysOnly`, both reads return empty values.
 * - commit `{if: [{key, modRevision}], then: [...], else: [...]}` returns failed and results.
 * - grant and revoke take a lease ID.
 * - compact takes a revision, and returns etcd's error or null. Earlier revisions cannot be read.
 */
import { isObject } from '../../../base/collections/isObject.ts';
import { sameValue } from '../interner.ts';
import type { Model, ResultUse, Shape } from '../model.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import { writeUse } from './resultUse.ts';
import { builtIn } from './builtIn.ts';

type Fields = Readonly<Record<string, unknown>>;

interface Entry {
  readonly value: unknown;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: unknown;
}

interface Store {
  readonly revision: number;
  /** The revision of the last compaction. It starts at -1, because etcd lets a client compact 0. */
  readonly compacted: number;
  readonly keys: ReadonlyMap<string, Entry>;
  readonly leases: ReadonlySet<unknown>;
}

interface Step {
  readonly op: string;
  readonly key?: unknown;
  readonly value?: unknown;
  readonly lease?: unknown;
}

interface StepResult {
  readonly keys: ReadonlyMap<string, Entry>;
  readonly response: Fields;
}

const emptyStore: Store = { revision: 1, compacted: -1, keys: new Map(), leases: new Set() };

const writeOperations = ['put', 'delete', 'commit', 'grant', 'revoke', 'compact'];
const readOnlyOperations = ['get', 'range', 'defragment'];

function step(store: Store, operation: Operation): Store | undefined {
  const { result, status } = operation;
  const [nextStore, response] = applyOperation(store, operation);
  // The status `info` means that the outcome is unknown, so there is no result to check.
  if (status === 'info') return nextStore;
  const revision = readRevisionOf(operation);
  if (revision !== undefined && (revision < store.compacted || revision > store.revision))
    return undefined;
  return matchesResponse({ ...response, revision: nextStore.revision }, result)
    ? nextStore
    : undefined;
}

function readRevisionOf({ op, value }: Step): number | undefined {
  const isRead = op === 'get' || op === 'range';
  return isRead && isObject(value) ? (value['revision'] as number | undefined) : undefined;
}

/** Returns true if every field of the recorded result matches the model's response. */
function matchesResponse(response: Fields, result: unknown): boolean {
  return Object.entries((result ?? {}) as Fields).every(([name, actual]) => {
    if (!Object.hasOwn(response, name)) return true;
    const expected = response[name];
    if (name !== 'results' && name !== 'kvs') return sameValue(expected, actual);
    const [actualItems, expectedItems] = [(actual ?? []) as Fields[], expected as Fields[]];
    return (
      actualItems.length === expectedItems.length &&
      expectedItems.every((item, at) => matchesResponse(item, actualItems[at]))
    );
  });
}

function applyOperation(store: Store, operation: Step): readonly [Store, Fields] {
  const { op, value } = operation;
  if (op === 'grant') return [{ ...store, leases: new Set([...store.leases, value]) }, {}];
  if (op === 'revoke') return [revokeLease(store, value), {}];
  if (op === 'compact') return compact(store, Number(value));
  if (op === 'defragment') return [store, {}];
  if (op === 'commit') return applyCommit(store, value as Commit);
  const { keys, response } = applyStep(store, store.keys, operation);
  return [withKeys(store, keys), response];
}

function compact(store: Store, revision: number): readonly [Store, Fields] {
  if (revision <= store.compacted)
    return [store, { error: 'mvcc: required revision has been compacted' }];
  if (revision > store.revision)
    return [store, { error: 'mvcc: required revision is a future revision' }];
  return [{ ...store, compacted: revision }, { error: null }];
}

const withKeys = (store: Store, keys: Store['keys']): Store =>
  keys === store.keys ? store : { ...store, keys, revision: store.revision + 1 };

interface Commit {
  readonly if?: readonly Fields[];
  readonly then?: readonly Step[];
  readonly else?: readonly Step[];
}

function applyCommit(store: Store, commit: Commit): readonly [Store, Fields] {
  const conditionsHold = (commit.if ?? []).every(({ key, ...expectedFields }) => {
    const current = store.keys.get(String(key)) ?? missingEntry;
    return Object.entries(expectedFields).every(([name, expected]) =>
      sameValue(current[name as keyof Entry], expected),
    );
  });
  let { keys } = store;
  const results = ((conditionsHold ? commit.then : commit.else) ?? []).map((each) => {
    const { keys: next, response } = applyStep(store, keys, each);
    keys = next;
    return response;
  });
  return [withKeys(store, keys), { failed: !conditionsHold, results }];
}

const missingEntry: Entry = { value: null, modRevision: 0, version: 0, lease: undefined };

function applyStep(store: Store, keys: Store['keys'], { op, key, value, lease }: Step): StepResult {
  const name = String(key);
  const existing = keys.get(name);
  if (op === 'put') {
    // A put with an expired or revoked lease does nothing.
    if (lease !== undefined && !store.leases.has(lease)) return { keys, response: {} };
    const version = (existing?.version ?? 0) + 1;
    const entry = { value: value ?? null, modRevision: store.revision + 1, version, lease };
    return { keys: new Map(keys).set(name, entry), response: {} };
  }
  if (op === 'delete') {
    if (existing === undefined) return { keys, response: { deleted: 0 } };
    const remainingKeys = new Map(keys);
    remainingKeys.delete(name);
    return { keys: remainingKeys, response: { deleted: 1 } };
  }
  const readRevision = readRevisionOf({ op, value });
  if (readRevision !== undefined && readRevision !== store.revision) return { keys, response: {} };
  const options = (value ?? {}) as Fields;
  const response = op === 'get' ? visibleFields(existing, options) : readRange(keys, options);
  return { keys, response };
}

function visibleFields(entry: Entry | undefined, { keysOnly }: Fields): Fields {
  const { value, modRevision, version } = entry ?? missingEntry;
  return { value: keysOnly === true && entry !== undefined ? '' : value, modRevision, version };
}

function readRange(keys: Store['keys'], options: Fields): Fields {
  const { from = '', to = '\0', prefix, limit } = options;
  const isInRange = (name: string): boolean =>
    prefix === undefined
      ? name >= String(from) && (to === '\0' || name < String(to))
      : name.startsWith(String(prefix));
  const names = [...keys.keys()].filter(isInRange).sort();
  const namesWithinLimit = names.slice(
    0,
    typeof limit === 'number' && limit > 0 ? limit : undefined,
  );
  const kvs = namesWithinLimit.map((key) => ({ key, ...visibleFields(keys.get(key), options) }));
  return { kvs, count: names.length };
}

function revokeLease(store: Store, revokedLease: unknown): Store {
  const leases = new Set([...store.leases].filter((lease) => !sameValue(lease, revokedLease)));
  const remainingEntries = [...store.keys].filter(
    ([, { lease }]) => lease === undefined || !sameValue(lease, revokedLease),
  );
  const keys = remainingEntries.length === store.keys.size ? store.keys : new Map(remainingEntries);
  return { ...withKeys(store, keys), leases };
}

const optionNames: Readonly<Record<string, readonly string[]>> = {
  get: ['revision', 'keysOnly'],
  range: ['revision', 'keysOnly', 'from', 'to', 'prefix', 'limit'],
  commit: ['if', 'then', 'else'],
};
const conditionNames = ['key', 'value', 'modRevision', 'version', 'lease'];
const stepNames = ['op', 'key', 'value', 'lease'];

const namesBeyond = (fields: unknown, known: readonly string[]): string[] =>
  isObject(fields) ? Object.keys(fields).filter((name) => !known.includes(name)) : [];

/** The model would treat a call with one of these as if it were not there. */
function unknownOptions({ op, value }: Step): string[] {
  const known = optionNames[op];
  if (known === undefined || !isObject(value)) return [];
  if (op !== 'commit') return namesBeyond(value, known);
  const { if: conditions, then, else: otherwise } = value as Commit;
  const steps = [then ?? [], otherwise ?? []].flat();
  return [
    ...namesBeyond(value, known),
    ...[conditions ?? []].flat().flatMap((each) => namesBeyond(each, conditionNames)),
    ...steps.flatMap((each) => [...namesBeyond(each, stepNames), ...unknownOptions(each)]),
  ];
}

function validate({ op, value, result, status }: Shape): string | undefined {
  const [option] = unknownOptions({ op, value });
  if (option !== undefined) return `field "value": the model etcd has no "${option}" in a ${op}`;
  if (status !== 'ok' || result === null || result === undefined) return undefined;
  if (typeof result === 'object' && !Array.isArray(result)) return undefined;
  return `field "result": expected the response to ${op}, such as {revision: 7}`;
}

const entryFields = ['value', 'modRevision', 'version'];

const responseFields: Readonly<Record<string, readonly string[]>> = {
  get: entryFields,
  range: ['kvs', 'count'],
  delete: ['deleted'],
  compact: ['error'],
  commit: ['failed', 'results'],
};

/** The recorded fields that `matchesResponse` skips, or skips unless the revision read is current. */
function ignoredFields({ op, value }: Step, result: unknown): string[] {
  if (!isObject(result)) return [];
  const isAtRevision = readRevisionOf({ op, value }) !== undefined;
  return Object.entries(result).flatMap(([name, part]) => {
    if (responseFields[op]?.includes(name) !== true) return name;
    if (isAtRevision) return `${name} at an earlier revision`;
    if (!Array.isArray(part) || name === 'value') return [];
    if (name === 'kvs') {
      const names = part.flatMap((entry) => (isObject(entry) ? Object.keys(entry) : []));
      const unknown = names.filter((each) => each !== 'key' && !entryFields.includes(each));
      return [...new Set(unknown)].map((each) => `kvs.${each}`);
    }
    const commit = value as Commit;
    const steps = (result['failed'] === true ? commit.else : commit.then) ?? [];
    return steps.flatMap((each, at) => ignoredFields(each, part[at]).map((f) => `results.${f}`));
  });
}

function resultUse(operation: Shape): ResultUse {
  const { op, result } = operation;
  const names = isObject(result) ? Object.keys(result) : [];
  const ignored = isObject(result)
    ? ignoredFields(operation, result).filter((name) => name !== 'revision')
    : (writeUse(operation).ignored ?? []);
  if (names.some((name) => !ignored.includes(name))) return { role: 'observation', ignored };
  // Defragmentation changes nothing in this model, so later reads check it as they do a write.
  return { role: op === 'get' || op === 'range' ? 'none' : 'write', ignored };
}

export const etcd: Model<Store> = builtIn<Store>({
  name: 'etcd',
  operations: [...writeOperations, ...readOnlyOperations],
  init: emptyStore,
  step,
  pure: ({ op }) => readOnlyOperations.includes(op),
  requires: (op) =>
    op === 'get' || op === 'delete' ? ['key'] : op === 'put' ? ['key', 'value'] : [],
  refuses: validate,
  resultUse,
});
