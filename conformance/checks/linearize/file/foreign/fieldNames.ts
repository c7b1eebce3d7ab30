/**
 * The names that other programs give to fields (`client_id`, `start_ns`, `response`) and
 * operations. Fields are recognized by name only, never guessed from their values.
 */
import { shellWord } from '../../../../base/text/shellWord.ts';

export type Field =
  | ('process' | 'op' | 'key' | 'value' | 'from' | 'to' | 'result' | 'status')
  | ('type' | 'id' | 'time' | 'invoke' | 'return' | 'token' | 'position' | 'eventual');

/**
 * The aliases of each field, most likely first. They are matched ignoring case, spaces, dashes and
 * underscores.
 */
const fieldAliases: Readonly<Record<Field, string>> = {
  process:
    'process client clientid processid thread threadid worker workerid session sessionid pid',
  op: 'op operation f function method action command cmd optype operationtype kind',
  key: 'key k register object item',
  value: 'value val v arg args argument input written newvalue data',
  from: 'from expected expect oldvalue old',
  to: 'to new desired',
  result:
    'result output out returnvalue retval ret response answer got readvalue resultvalue observed observedvalue seen',
  status: 'status outcome ok success succeeded',
  type: 'type event eventtype phase',
  id: 'opid operationid callid requestid reqid correlationid id',
  time: 'time timestamp ts at timens t',
  invoke: 'invoke invocation invoked call called start started begin began requested',
  return:
    'return returned end ended finish finished complete completed respond responded stop ret response',
  token: 'token',
  position: 'position',
  eventual: 'eventual',
};

/** The suffixes that the name of a timestamp field may have, as in `start_time_ns`. */
const timeSuffix =
  /(?:time|timestamp|ts|at)?(?:ns|us|ms|s|sec|secs|seconds|nanos|micros|millis|nanoseconds|microseconds|milliseconds)?$/;

/** Names such as `timestamp_us`, which all count as the alias `timens`. */
const timeWithUnit =
  /^(?:time|timestamp|ts|t)(?:ns|us|ms|(?:nano|micro|milli)(?:s|seconds)?|secs?|seconds)$/;

const fieldsByAlias = new Map<string, { readonly field: Field; readonly rank: number }[]>();
for (const [field, aliases] of Object.entries(fieldAliases) as [Field, string][]) {
  for (const [rank, name] of aliases.split(' ').entries()) {
    fieldsByAlias.set(name, [...(fieldsByAlias.get(name) ?? []), { field, rank }]);
  }
}

/** The fields of Bisim's format that an operation may lack, or leave empty. */
export const optionalFields = ['token', 'position', 'eventual'] as const;

export const fieldRoles: readonly string[] = Object.keys(fieldAliases);

export type DeclaredFields = Readonly<Partial<Record<Field, string>>>;

/**
 * Recognizes fields among a record's keys. Returns a map from each recognized field to its key. A
 * declared role has no aliases, and its key has no other role.
 */
export function recognizeFields(
  keys: readonly string[],
  declared: DeclaredFields = {},
): ReadonlyMap<Field, string> {
  const declarations = Object.entries(declared) as [Field, string][];
  const best = new Map<Field, { readonly name: string; readonly rank: number }>();
  for (const name of keys) {
    if (declarations.some(([, each]) => each === name)) continue;
    // `t0` and `t1` are not the `t` of an event.
    if (/^t\d/i.test(name)) continue;
    const letters = name.toLowerCase().replace(/[^a-z]/g, '');
    const normalized = timeWithUnit.test(letters) ? 'timens' : letters;
    const withoutSuffix = normalized.replace(timeSuffix, '');
    const timeMatches = (fieldsByAlias.get(withoutSuffix) ?? []).filter(({ field }) =>
      isTime(field),
    );
    for (const { field, rank } of fieldsByAlias.get(normalized) ?? timeMatches) {
      if (field in declared) continue;
      const bestSoFar = best.get(field);
      if (bestSoFar === undefined || rank < bestSoFar.rank) best.set(field, { name, rank });
    }
  }
  const fields = new Map([...best].map(([field, { name }]) => [field, name]));
  for (const [field, name] of declarations) if (keys.includes(name)) fields.set(field, name);
  // `ret` and `response` are ambiguous. They are the end time if the record has a start time and no
  // better name for the end, and otherwise the result.
  if (fields.has('result') && fields.get('result') === fields.get('return')) {
    fields.delete(fields.has('invoke') ? 'result' : 'return');
  }
  return fields;
}

/** Counts the fields that suggest an operation. Anything may have an id. */
export function operationFieldCount(fields: ReadonlyMap<Field, string>): number {
  return fields.size - (fields.has('id') ? 1 : 0);
}

const candidatesMax = 8;

/**
 * The flag that gives a role to another of a record's keys. The keys that have no role are the
 * candidates, unless one has this role under another name.
 */
export function fieldFlagAdvice(
  field: Field,
  keys: Iterable<string> = [],
  declared: DeclaredFields = {},
): string {
  const names = [...keys];
  const alias = recognizeFields(names, declared).get(field);
  const candidates =
    alias !== undefined && alias !== field
      ? [alias]
      : names.filter((name) => recognizeFields([name], declared).size === 0);
  if (candidates.length === 1) return `--field ${shellWord(`${field}=${candidates[0]}`)}`;
  const choice = `, where NAME may be one of ${candidates.slice(0, candidatesMax).join(', ')}`;
  return `--field ${field}=NAME${candidates.length === 0 ? '' : choice}`;
}

/** The message for a role that no key has. `description` is such as "the start time". */
export function missingFieldText(
  description: string,
  field: Field,
  keys?: Iterable<string>,
  declared?: DeclaredFields,
): string {
  const flag = fieldFlagAdvice(field, keys, declared);
  return `no field contains ${description}: name it "${field}", or pass ${flag}`;
}

const isTime = (field: Field): boolean =>
  field === 'invoke' || field === 'return' || field === 'time';

/** Unambiguous aliases of operations. They are matched ignoring case, dashes and underscores. */
const operationAliases: Readonly<Record<string, string>> = {
  set: 'put',
  del: 'delete',
  compareandswap: 'cas',
  compareandset: 'cas',
  enq: 'enqueue',
  deq: 'dequeue',
  inc: 'increment',
  dec: 'decrement',
  incr: 'increment',
  decr: 'decrement',
  incrby: 'add',
};

export function canonicalOperation(name: string): string {
  return operationAliases[name.toLowerCase().replace(/[^a-z]/g, '')] ?? name;
}
