/**
 * Converts the nodes' JSON views to TLA+ records. Each field of a shipped spec has a type, under
 * which null or an absent field is the type's empty value, as Go and Protocol Buffers encode it. In
 * any other field, it is the model value None.
 */
import { BadValueError, decodeValue, integerMax } from '../../../project/recording/decodeValue.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { isObject } from '../../../base/collections/isObject.ts';
import { shorten } from '../../../base/text/shorten.ts';
import { modelValue, type TlaValue } from '../../../tla/value/value.ts';
import type { View } from '../rules.ts';

export const none = modelValue('None');

interface Owner {
  readonly node: string;
  readonly nodes: readonly string[];
  readonly view: View;
  /** The fields that the views had at the start. */
  readonly given: readonly string[];
  /** The fields that have been read so far. */
  readonly record: Readonly<Record<string, TlaValue>>;
}

interface FieldType {
  readonly expected: string;
  /** Returns undefined if the JSON, which is null for an absent field, is not of this type. */
  readonly read: (json: unknown, owner: Owner) => TlaValue | undefined;
  /** A field that serves instead if the views lack this one. */
  readonly alternative?: { readonly field: string; readonly type: FieldType };
  /** Whether rules that read the field run even if the views lack it. */
  readonly isOptional?: boolean;
}

const readNatural = (json: unknown): number | undefined =>
  typeof json === 'number' && json === (json | 0) && json >= 0 ? json : undefined;

function readList(
  json: unknown,
  readItem: (item: unknown) => TlaValue | undefined,
): TlaValue[] | undefined {
  if (json === null) return [];
  if (!Array.isArray(json)) return undefined;
  const items = json.map(readItem);
  return items.includes(undefined) ? undefined : (items as TlaValue[]);
}

function readEntry(json: unknown): TlaValue | undefined {
  if (!isObject(json)) return undefined;
  const term = readNatural(json['term']);
  const value = readNatural(json['value'] ?? 0);
  return term === undefined || value === undefined ? undefined : { term, value };
}

function readNode(json: unknown, { nodes }: Owner): TlaValue | undefined {
  if (json === null || json === '') return none;
  if (typeof json !== 'string' && typeof json !== 'number') return undefined;
  if (nodes.includes(String(json))) return String(json);
  return json === 0 ? none : undefined;
}

const natural: FieldType = {
  expected: `an integer from 0 to ${integerMax}`,
  read: (json) => readNatural(json ?? 0),
};
const base: FieldType = { ...natural, isOptional: true };

const role: FieldType = {
  expected: 'a string such as "leader"',
  read: (json) =>
    json === null ? none : typeof json === 'string' ? json.toLowerCase() : undefined,
};

const roleFromLeader: FieldType = {
  expected: "a boolean, a node's name or null",
  read: (json, owner) => {
    const leader = typeof json === 'boolean' ? json : readNode(json, owner);
    if (leader === undefined) return undefined;
    return leader === true || leader === owner.node ? 'leader' : 'follower';
  },
};

const indexByPeer: FieldType = {
  expected: "an object from nodes' names to indexes",
  read: (json, { nodes }) => {
    const given = json ?? {};
    if (!isObject(given) || Object.keys(given).some((key) => !nodes.includes(key)))
      return undefined;
    const indexes: Record<string, TlaValue> = {};
    for (const peer of nodes) {
      const index = (given[peer] ?? null) === null ? none : readNatural(given[peer]);
      if (index === undefined) return undefined;
      indexes[peer] = index;
    }
    return indexes;
  },
};

const readInteger = (json: unknown): number | undefined =>
  typeof json === 'number' && json === (json | 0) ? json : undefined;

const ballot: FieldType = {
  expected: 'an integer, or a list of integers with the most significant first',
  read: (json) => readList(typeof json === 'number' ? [json] : json, readInteger),
};

const nodeSet: FieldType = {
  expected: "a list of nodes' names",
  isOptional: true,
  read: (json, owner) => {
    const names = readList(json, (item) => readNode(item, owner));
    return names === undefined || names.includes(none) ? undefined : new Set(names);
  },
};

const voters: FieldType = {
  ...nodeSet,
  read: (json, owner) => {
    if (owner.given.includes('voters')) return nodeSet.read(json, owner);
    const learners = nodeSet.read(owner.view['learners'] ?? null, owner);
    return new Set(owner.nodes.filter((name) => !(learners instanceof Set && learners.has(name))));
  },
};

function readMarkedEntry(json: unknown): TlaValue | undefined {
  const entry = readEntry(json);
  const change = entry && ((json as View)['change'] ?? false);
  return typeof change === 'boolean'
    ? { ...(entry as Record<string, TlaValue>), change }
    : undefined;
}

const vote: FieldType = { expected: "a node's name or null", read: readNode };

const markedLog: FieldType = {
  expected: 'a list of entries {"term": integer, "value": integer or null, "change": boolean}',
  read: (json) => readList(json, readMarkedEntry),
};

const decided: FieldType = {
  expected: 'a list of non-negative integers, with null for a hole',
  read: (json) => readList(json, (item) => (item === null ? none : readNatural(item))),
};

const promised: FieldType = { ...ballot, alternative: { field: 'ballot', type: ballot } };

/**
 * A part that `durable` omits is as the view shows it, unless it is `volatile`: then it is empty. An
 * unknown part is an error, because a misspelt one would make volatile state pass for durable.
 */
function durable(parts: Readonly<Record<string, FieldType>>, volatile?: string): FieldType {
  const types = Object.entries(parts).map(([name, type]) => ({
    name,
    type,
    sources: type.alternative ? [name, type.alternative.field] : [name],
  }));
  const known = types.flatMap(({ sources }) => sources);
  return {
    expected: `an object with any of ${known.join(', ')}, each of the same type as in the view`,
    isOptional: true,
    read: (json, owner) => {
      const own = json ?? {};
      if (!isObject(own) || Object.keys(own).some((key) => !known.includes(key))) return undefined;
      const record: Record<string, TlaValue> = {};
      for (const { name, type, sources } of types) {
        const isOwn = name === volatile || sources.some((each) => own[each] !== undefined);
        const holder = isOwn ? own : owner.view;
        const value =
          (isOwn ? undefined : owner.record[name]) ??
          type.read(holder[name] ?? holder[sources.at(-1)!] ?? null, owner);
        if (value === undefined) return undefined;
        record[name] = value;
      }
      // See IsCandidate in RaftMembershipRules.
      if ('log' in parts && own['log'] === undefined) record['logIsImplied'] = true;
      return record;
    },
  };
}

/** The types of the fields, by shipped module. A later module overrides an earlier one. */
const typesByModule: Readonly<Record<string, Readonly<Record<string, FieldType>>>> = {
  ElectionRules: { role, term: natural },
  AppliedRules: {
    applied: {
      expected: "a list of the clients' values, which are positive integers",
      read: (json) => readList(json, (item) => (item === 0 ? undefined : readNatural(item))),
    },
  },
  RaftRules: {
    vote,
    commit: natural,
    base,
    log: {
      expected: 'a list of entries {"term": integer, "value": integer or null}',
      read: (json) => readList(json, readEntry),
    },
    next: indexByPeer,
    match: indexByPeer,
  },
  LogRules: { base, decided, promised },
  MembershipRules: {
    voters,
    outgoingVoters: nodeSet,
    learners: nodeSet,
    witnesses: nodeSet,
    configIndex: natural,
  },
  RaftMembershipRules: {
    log: markedLog,
    durable: durable({ term: natural, vote, base, log: markedLog }),
  },
  LogMembershipRules: { durable: durable({ promised, base, decided }, 'decided') },
  LeaseRules: {
    role: { ...role, alternative: { field: 'leader', type: roleFromLeader } },
    term: { ...natural, alternative: { field: 'token', type: natural } },
    leaseUntil: {
      expected: `milliseconds of the cluster's virtual time, at most ${integerMax}`,
      read: (json) =>
        typeof json === 'number' ? readInteger(Math.floor(json)) : json === null ? 0 : undefined,
    },
  },
};

/** The shipped modules that have rules, with each after those that it extends. */
export const shippedModules = Object.keys(typesByModule);

export const isShippedModule = (module: string): boolean =>
  module === 'ClusterRules' || shippedModules.includes(module);

interface Field {
  readonly name: string;
  /** The field's name in the JSON. */
  readonly source: string;
  readonly type: FieldType | undefined;
}

const previewLengthMax = 200;

export class ViewReader {
  readonly #fields = new Map<string, Field>();
  readonly #alternativeByField = new Map<string, string>();
  #forbidden: readonly string[] = [];
  readonly #given: readonly string[];
  readonly #nodes: readonly string[];
  readonly #modelValues: ReadonlySet<string>;

  constructor(
    modules: readonly string[],
    given: readonly string[],
    nodes: readonly string[],
    modelValues: ReadonlySet<string>,
  ) {
    this.#given = given;
    this.#nodes = nodes;
    this.#modelValues = modelValues;
    for (const name of given) this.#fields.set(name, { name, source: name, type: undefined });
    for (const [name, type] of modules.flatMap((each) => Object.entries(typesByModule[each]!))) {
      const { alternative, isOptional } = type;
      if (alternative) this.#alternativeByField.set(name, alternative.field);
      // `durable` reads other fields, which must come first so that an error names the right one.
      if (name === 'durable') this.#fields.delete(name);
      if (given.includes(name) || isOptional) this.#fields.set(name, { name, source: name, type });
      else if (alternative && given.includes(alternative.field))
        this.#fields.set(name, { name, source: alternative.field, type: alternative.type });
    }
  }

  has(field: string): boolean {
    return this.#fields.has(field);
  }

  /** The name in the JSON of a field that the reader has. */
  sourceOf(field: string): string {
    return this.#fields.get(field)!.source;
  }

  /** Omits all other fields from the records, so that they may hold any JSON. */
  retain(fields: ReadonlySet<string>): void {
    for (const name of this.#fields.keys()) if (!fields.has(name)) this.#fields.delete(name);
  }

  /** Rules were skipped for lack of these fields, so a view that shows one later is an error. */
  forbid(fields: readonly string[]): void {
    const alternatives = fields.flatMap((name) => this.#alternativeByField.get(name) ?? []);
    this.#forbidden = [...new Set([...this.#forbidden, ...fields, ...alternatives])];
  }

  read(node: string, view: View): TlaValue {
    const late = this.#forbidden.find((name) => Object.hasOwn(view, name));
    if (late !== undefined)
      throw badView(
        node,
        `${late} appears only after the start, when the rules were chosen; give it from the start, with null or an empty list`,
      );
    const record: Record<string, TlaValue> = {};
    const owner = { node, nodes: this.#nodes, view, given: this.#given, record };
    for (const { name, source, type } of this.#fields.values()) {
      const json = view[source] ?? null;
      const value = type ? type.read(json, owner) : this.#decode(node, source, json);
      if (value === undefined) {
        const preview = shorten(JSON.stringify(json), previewLengthMax);
        throw badView(node, `${source} is ${preview}, but must be ${type!.expected}`);
      }
      record[name] = value;
    }
    return record;
  }

  #decode(node: string, field: string, json: unknown): TlaValue {
    try {
      return decodeValue(json, field, { modelValues: this.#modelValues, nullValue: none });
    } catch (error) {
      throw error instanceof BadValueError ? badView(node, error.message) : error;
    }
  }
}

const badView = (node: string, problem: string): UsageError =>
  new UsageError(
    'bad-view',
    `in the view of node ${node}, the field ${problem}`,
    "Correct the adapter's view. docs/bisim/reference/fuzz.md lists the fields and their types.",
  );
