/**
 * The key-value and register models, with get, put, append, cas (compare-and-set) and delete on
 * independent keys. A missing key reads as null, unless the store returns something else for it
 * (see `inferMissingValue`). A cas whose result is false is a read that saw a value other than its
 * `from`. The results of put, append and delete are not compared, nor is that of an operation with
 * the status `info`, whose outcome is unknown. An append concatenates strings, and otherwise builds
 * a list.
 */
import { INFO, OK, type Columns } from '../columns.ts';
import { sameValue } from '../interner.ts';
import type { Model, RegisterKind, Registers, ValueSteps } from '../model.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import { compared, writeUse } from './resultUse.ts';
import { builtIn } from './builtIn.ts';
import { commonInitialValue, InitByKey, initialValue } from './initByKey.ts';

const kvKinds = {
  get: 'get',
  put: 'put',
  append: 'append',
  cas: 'cas',
  delete: 'delete',
} as const satisfies Record<string, RegisterKind>;

const registerKinds = {
  read: 'get',
  write: 'put',
  cas: 'cas',
  get: 'get',
  put: 'put',
} as const satisfies Record<string, RegisterKind>;

type RequiredFields = Readonly<Record<string, readonly ('key' | 'value' | 'result')[]>>;

const kvRequired: RequiredFields = {
  get: ['key', 'result'],
  put: ['key', 'value'],
  append: ['key', 'value'],
  cas: ['key', 'value', 'result'],
  delete: ['key'],
};

/** A single register needs no key. */
const registerRequired: RequiredFields = {
  read: ['result'],
  write: ['value'],
  cas: ['value', 'result'],
  get: ['key', 'result'],
  put: ['key', 'value'],
};

function createStep(kinds: Readonly<Record<string, RegisterKind>>, missing: unknown) {
  return (state: unknown, operation: Operation): unknown => {
    const { value, status } = operation;
    const kind = kinds[operation.op];
    if (kind === 'put') return value ?? null;
    if (kind === 'delete') return missing;
    if (kind === 'append') return appendValue(state, value ?? null);
    if (kind === 'get') {
      return status === 'info' || sameValue(state, operation.result) ? state : undefined;
    }
    const [from, to] = value as [unknown, unknown];
    const matchesExpected = sameValue(state, from);
    if (status !== 'info' && matchesExpected !== (operation.result === true)) return undefined;
    return matchesExpected ? (to ?? null) : state;
  };
}

function createRegisterModel(
  name: string,
  { init, missing }: Omit<Registers, 'kinds'>,
  kinds: Readonly<Record<string, RegisterKind>>,
  required: RequiredFields,
): Model {
  const model: Model = {
    name,
    operations: Object.keys(kinds),
    init,
    step: createStep(kinds, missing),
    pure: (operation) =>
      kinds[operation.op] === 'get' || (operation.op === 'cas' && operation.result === false),
    requires: (op) => required[op] ?? [],
    resultUse: (operation) =>
      kinds[operation.op] === 'get' || operation.op === 'cas' ? compared : writeUse(operation),
    partition: (operation) => operation.key,
  };
  return builtIn(model, { kinds, missing });
}

/** Creates a {@link kv} model in which keys start as `init` and deleted keys read as `missing`. */
export function kvModel(init: unknown = null, missing: unknown = null): Model {
  return createRegisterModel('kv', { init, missing }, kvKinds, kvRequired);
}

/** Creates a {@link register} model in which every register starts as `init`. */
export function registerModel(init: unknown = null): Model {
  return createRegisterModel('register', { init, missing: null }, registerKinds, registerRequired);
}

/** A key-value store with `get`, `put`, `append`, `cas` and `delete`. Keys start as null. */
export const kv: Model = kvModel();
/** A register per key, initially null, with `read`, `write` and `cas`. */
export const register: Model = registerModel();

const impossible = -1;
/**
 * The longest string or list that `valueStepsOf` appends to. Building a longer one costs more than
 * the search that it would avoid, so such an append is treated as impossible and left to the
 * search.
 */
const lengthMax = 512;

/**
 * Returns the transition function on interned values, which suits a single pass over the operations
 * in a given order. A full search takes so many steps that it compiles the model instead (see
 * kvMachine.ts).
 */
export function valueStepsOf(columns: Columns, { kinds, init, missing }: Registers): ValueSteps {
  const { op, value, to, result, status, table } = columns;
  const kindOf = columns.names.map((name) => kinds[name]);
  const missingId = table.intern(missing);
  const [trueId, falseId] = [table.intern(true), table.intern(false)];

  const append = (state: number, suffixId: number): number => {
    const current = table.value(state);
    const isLong =
      (typeof current === 'string' || Array.isArray(current)) && current.length > lengthMax;
    return isLong ? impossible : table.intern(appendValue(current, table.value(suffixId)));
  };

  return {
    initial: table.intern(initialValue(init, null)),
    ...(init instanceof InitByKey && {
      initialOf: (key: number) => table.intern(initialValue(init, table.value(key))),
    }),
    reads: (row) => {
      const kind = kindOf[op[row] as number];
      return kind === 'get' || (kind === 'cas' && result[row] === falseId && status[row] !== INFO);
    },
    after: (state, row) => {
      const kind = kindOf[op[row] as number];
      if (kind === 'get') return state === result[row] ? state : impossible;
      if (kind === 'put') return value[row] as number;
      if (kind === 'delete') return missingId;
      if (kind === 'append') return append(state, value[row] as number);
      const matchesExpected = state === value[row];
      if (status[row] === INFO || result[row] === trueId) {
        return matchesExpected ? (to[row] as number) : impossible;
      }
      return result[row] === falseId && !matchesExpected ? state : impossible;
    },
  };
}

/**
 * Returns the value that a deleted key reads as: null if any read returns null (the interned ID 0),
 * otherwise the initial value. Stores without null return 0 or the empty string for both.
 */
export function inferMissingValue(columns: Columns, init: unknown): unknown {
  const { count, names, op, status, result } = columns;
  const getOpIndex = names.indexOf('get');
  if (!names.includes('delete')) return null;
  for (let row = 0; row < count; row += 1) {
    if (op[row] === getOpIndex && status[row] === OK && result[row] === 0) return null;
  }
  return commonInitialValue(init);
}

/**
 * The result of `append`, shared with kvMachine.ts. Strings are joined and lists grow; null is the
 * empty value of both.
 */
export function appendValue(current: unknown, suffix: unknown): unknown {
  if (typeof suffix === 'string' && typeof current === 'string') return current + suffix;
  if (current === null || current === undefined)
    return typeof suffix === 'string' ? suffix : [suffix];
  return Array.isArray(current) ? [...(current as unknown[]), suffix] : [current, suffix];
}
