/**
 * A model of etcd's key-value store. The store has one revision, which every change increments, and
 * each key records the revision of its last change. A result may include `revision` (the store's
 * revision after the operation) and any of the fields below. Fields that it omits are not checked.
 *
 * - get returns value, modRevision and version. A read at an older revision is checked only for
 *   `revision`.
 * - put returns nothing else, and delete returns deleted.
 * - range `{from, to}` or `{prefix}` returns kvs and count.
 * - commit `{if: [{key, modRevision}], then: [...], else: [...]}` returns failed and results.
 * - grant and revoke take a lease ID.
 */
import { sameValue } from '../interner.ts';
import type { Model, Shape } from '../model.ts';
import type { Operation } from '../operation.ts';

type Fields = Readonly<Record<string, unknown>>;

interface Entry {
  readonly value: unknown;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: unknown;
}

interface Store {
  readonly revision: number;
  readonly keys: ReadonlyMap<string, Entry>;
  readonly leases: ReadonlySet<unknown>;
}

interface Step {
  readonly op: string;
  readonly key?: unknown;
  readonly value?: unknown;
  readonly lease?: unknown;
}

interface Stepped {
  readonly keys: ReadonlyMap<string, Entry>;
  readonly told: Fields;
}

const empty: Store = { revision: 1, keys: new Map(), leases: new Set() };

const changes = ['put', 'delete', 'commit', 'grant', 'revoke'];
const others = ['get', 'range', 'compact', 'defragment'];

function step(store: Store, operation: Operation): Store | undefined {
  const { result, status } = operation;
  const [after, told] = applied(store, operation);
  if (status === 'info') return after;
  return agrees({ ...told, revision: after.revision }, result) ? after : undefined;
}

/** Returns true if every field of the recorded result matches the model's response. */
function agrees(told: Fields, result: unknown): boolean {
  return Object.entries((result ?? {}) as Fields).every(([name, seen]) => {
    if (!(name in told)) return true;
    const there = told[name];
    if (name !== 'results' && name !== 'kvs') return sameValue(there, seen);
    const [answers, all] = [(seen ?? []) as Fields[], there as Fields[]];
    return answers.length === all.length && all.every((one, at) => agrees(one, answers[at]));
  });
}

function applied(store: Store, operation: Step): readonly [Store, Fields] {
  const { op, value } = operation;
  if (op === 'grant') return [{ ...store, leases: new Set([...store.leases, value]) }, {}];
  if (op === 'revoke') return [revoked(store, value), {}];
  if (op === 'compact' || op === 'defragment') return [store, {}];
  if (op === 'commit') return committed(store, value as Commit);
  const { keys, told } = stepped(store, store.keys, operation);
  return [changed(store, keys), told];
}

const changed = (store: Store, keys: Store['keys']): Store =>
  keys === store.keys ? store : { ...store, keys, revision: store.revision + 1 };

interface Commit {
  readonly if?: readonly Fields[];
  readonly then?: readonly Step[];
  readonly else?: readonly Step[];
}

function committed(store: Store, commit: Commit): readonly [Store, Fields] {
  const holds = (commit.if ?? []).every(({ key, ...wanted }) => {
    const there = store.keys.get(String(key)) ?? absent;
    return Object.entries(wanted).every(([name, one]) =>
      sameValue(there[name as keyof Entry], one),
    );
  });
  let { keys } = store;
  const results = ((holds ? commit.then : commit.else) ?? []).map((each) => {
    const { keys: next, told } = stepped(store, keys, each);
    keys = next;
    return told;
  });
  return [changed(store, keys), { failed: !holds, results }];
}

const absent: Entry = { value: null, modRevision: 0, version: 0, lease: undefined };

function stepped(store: Store, keys: Store['keys'], { op, key, value, lease }: Step): Stepped {
  const name = String(key);
  const there = keys.get(name);
  if (op === 'put') {
    // A put with an expired or revoked lease does nothing.
    if (lease !== undefined && !store.leases.has(lease)) return { keys, told: {} };
    const version = (there?.version ?? 0) + 1;
    const entry = { value: value ?? null, modRevision: store.revision + 1, version, lease };
    return { keys: new Map(keys).set(name, entry), told: {} };
  }
  if (op === 'delete') {
    if (there === undefined) return { keys, told: { deleted: 0 } };
    const left = new Map(keys);
    left.delete(name);
    return { keys: left, told: { deleted: 1 } };
  }
  const at = (value as Fields | null)?.['revision'];
  if (at !== undefined && at !== store.revision) return { keys, told: {} };
  return {
    keys,
    told: op === 'get' ? visibleFields(there ?? absent) : ranged(keys, (value ?? {}) as Fields),
  };
}

const visibleFields = ({ value, modRevision, version }: Entry): Fields => ({ value, modRevision, version });

function ranged(keys: Store['keys'], { from, to, prefix, limit }: Fields): Fields {
  const isIn = (name: string): boolean =>
    prefix === undefined
      ? name >= String(from) && name < String(to)
      : name.startsWith(String(prefix));
  const names = [...keys.keys()].filter(isIn).sort();
  const shown = names.slice(0, typeof limit === 'number' && limit > 0 ? limit : undefined);
  const kvs = shown.map((key) => ({ key, ...visibleFields(keys.get(key) as Entry) }));
  return { kvs, count: names.length };
}

function revoked(store: Store, ended: unknown): Store {
  const leases = new Set([...store.leases].filter((lease) => !sameValue(lease, ended)));
  const left = [...store.keys].filter(
    ([, { lease }]) => lease === undefined || !sameValue(lease, ended),
  );
  const keys = left.length === store.keys.size ? store.keys : new Map(left);
  return { ...changed(store, keys), leases };
}

function refuses({ op, result, status }: Shape): string | undefined {
  if (status !== 'ok' || result === null || result === undefined) return undefined;
  if (typeof result === 'object' && !Array.isArray(result)) return undefined;
  return `field "result": expected the response to ${op}, such as {revision: 7}`;
}

export const etcd: Model<Store> = {
  name: 'etcd',
  operations: [...changes, ...others],
  init: empty,
  step,
  pure: ({ op }) => others.includes(op),
  requires: (op) =>
    op === 'get' || op === 'delete' ? ['key'] : op === 'put' ? ['key', 'value'] : [],
  refuses,
};
