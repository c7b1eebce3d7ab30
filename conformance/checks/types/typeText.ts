/**
 * Renders TLA+ types as TypeScript types and as zod schemas.
 *
 * Invariant: The type and the schema admit the same values, in the representation that bindings
 * receive. The generated file uses `satisfies`, so that the compiler checks this.
 */
import { areDisjoint, type FunctionType, type TlaType } from './tlaType.ts';
import { type Doc, list } from './layout.ts';

/**
 * The JavaScript representation of a TLA+ function, which depends on its domain (see
 * value/value.ts). `either` means that it is not known statically.
 */
type FunctionRepresentation = 'object' | 'array' | 'map' | 'empty' | 'either';

function representationOf({ domain }: FunctionType): FunctionRepresentation {
  const { of: elementType } = domain;
  if (elementType.kind === 'none') return 'empty';
  if (elementType.kind === 'string' || elementType.kind === 'literals') return 'object';
  if (elementType.kind === 'integer') {
    if (domain.oneTo === undefined) return 'either';
    return domain.oneTo ? 'array' : 'map';
  }
  const isAmbiguous = elementType.kind === 'unknown' || elementType.kind === 'union';
  return isAmbiguous ? 'either' : 'map';
}

const isIdentifier = (name: string): boolean => /^[A-Za-z_$][\w$]*$/.test(name);
export const quoteString = (text: string): string =>
  text.includes("'") && !text.includes('"')
    ? JSON.stringify(text)
    : `'${JSON.stringify(text).slice(1, -1).replace(/\\"/g, '"').replace(/'/g, "\\'")}'`;
export const propertyKey = (name: string): string =>
  isIdentifier(name) ? name : quoteString(name);

export function typeDoc(type: TlaType): Doc {
  switch (type.kind) {
    case 'boolean':
      return 'boolean';
    case 'integer':
      return 'number';
    case 'string':
      return 'string';
    case 'model':
      return 'ModelValue';
    case 'none':
      return 'never';
    case 'unknown':
      return 'TlaValue';
    case 'literals':
      return union(type.values.map(quoteString));
    case 'set':
      return list('ReadonlySet<', [typeDoc(type.of)], '>');
    case 'sequence':
      return arrayDoc(type.of);
    case 'tuple':
      return type.parts.length === 0
        ? 'readonly []'
        : list('readonly [', type.parts.map(typeDoc), ']');
    case 'record':
      return recordDoc(type.fields);
    case 'function':
      return functionDoc(type);
    case 'union':
      return union(type.parts.map(typeDoc));
  }
}

function union(members: readonly Doc[]): Doc {
  // Broken over lines, a union within a union would have two bars in a row.
  const parts = members.flatMap((each) =>
    typeof each === 'object' && 'kind' in each && each.kind === 'union' ? each.parts : [each],
  );
  return parts.length === 1 ? parts[0]! : { kind: 'union', parts };
}

const arrayDoc = (elementType: TlaType): Doc => list('ReadonlyArray<', [typeDoc(elementType)], '>');

function recordDoc(fields: Readonly<Record<string, TlaType>>): Doc {
  const fieldDocs = Object.entries(fields).map(([name, type]): Doc => [
    'readonly ',
    propertyKey(name),
    ': ',
    typeDoc(type),
  ]);
  return list('{', fieldDocs, '}', { spaced: true, separator: ';' });
}

function functionDoc(type: FunctionType): Doc {
  const { domain, range } = type;
  const map: Doc = list('ReadonlyMap<', [typeDoc(domain.of), typeDoc(range)], '>');
  const isTotal = domain.part !== true;
  const representation = representationOf(type);
  if (representation === 'empty') return 'readonly []';
  if (representation === 'array') return arrayDoc(range);
  if (representation === 'map') return isTotal ? map : union([map, 'readonly []']);
  if (representation === 'object') {
    if (isTotal && domain.of.kind === 'literals') {
      return recordDoc(Object.fromEntries(domain.of.values.map((v) => [v, range])));
    }
    const object = readonlyRecord(typeDoc(domain.of), range);
    if (isTotal) return object;
    const partial = list('Partial<', [readonlyRecord(typeDoc(domain.of), range)], '>');
    return union([domain.of.kind === 'literals' ? partial : object, 'readonly []']);
  }
  const object: Doc[] = mayBeObject(domain.of) ? [readonlyRecord('string', range)] : [];
  return union([...object, arrayDoc(range), map]);
}

const readonlyRecord = (name: Doc, range: TlaType): Doc =>
  list('Readonly<', [list('Record<', [name, typeDoc(range)], '>')], '>');

const mayBeObject = (elementType: TlaType): boolean =>
  elementType.kind === 'unknown' ||
  (elementType.kind === 'union' &&
    elementType.parts.some(({ kind }) => kind === 'string' || kind === 'literals'));

export function schemaDoc(type: TlaType): Doc {
  switch (type.kind) {
    case 'boolean':
      return 'z.boolean()';
    case 'integer':
      return `z.int()${boundCall('min', type.min)}${boundCall('max', type.max)}`;
    case 'string':
      return 'z.string()';
    case 'model':
      return 'z.custom<ModelValue>(isModelValue)';
    case 'none':
      return 'z.never()';
    case 'unknown':
      return 'anyValue';
    case 'literals':
      return type.values.length === 1
        ? `z.literal(${quoteString(type.values[0]!)})`
        : call('z.enum', [list('[', type.values.map(quoteString), ']')]);
    case 'set':
      return call('z.set', [schemaDoc(type.of)]);
    case 'sequence':
      return call('z.array', [schemaDoc(type.of)]);
    case 'tuple':
      return call('z.tuple', [list('[', type.parts.map(schemaDoc), ']')]);
    case 'record':
      return objectSchema(type.fields);
    case 'function':
      return functionSchema(type);
    case 'union':
      return unionSchema(type.parts);
  }
}

const call = (name: string, parts: readonly Doc[]): Doc => list(`${name}(`, parts, ')');
const boundCall = (name: string, value: number | undefined): string =>
  value === undefined ? '' : `.${name}(${value})`;

export function objectSchema(fields: Readonly<Record<string, TlaType>>): Doc {
  const fieldDocs = Object.entries(fields).map(([n, each]): Doc => [
    propertyKey(n),
    ': ',
    schemaDoc(each),
  ]);
  const body = list('{', fieldDocs, '}', { spaced: true });
  return ['z.strictObject(', body, ')'];
}

function functionSchema(type: FunctionType): Doc {
  const { domain, range } = type;
  const value = schemaDoc(range);
  const map = call('z.map', [schemaDoc(domain.of), value]);
  const isTotal = domain.part !== true;
  const orEmpty = (doc: Doc): Doc => call('z.union', [list('[', [doc, 'z.tuple([])'], ']')]);
  switch (representationOf(type)) {
    case 'empty':
      return 'z.tuple([])';
    case 'array':
      return call('z.array', [value]);
    case 'map':
      return isTotal ? map : orEmpty(map);
    case 'object': {
      if (domain.of.kind === 'literals') {
        const record = isTotal ? 'z.record' : 'z.partialRecord';
        const recordSchema = call(record, [schemaDoc(domain.of), value]);
        return isTotal ? recordSchema : orEmpty(recordSchema);
      }
      const recordSchema = call('z.record', ['z.string()', value]);
      return isTotal ? recordSchema : orEmpty(recordSchema);
    }
    case 'either': {
      const object = mayBeObject(domain.of) ? [call('z.record', ['z.string()', value])] : [];
      return call('z.union', [list('[', [...object, call('z.array', [value]), map], ']')]);
    }
  }
}

function unionSchema(parts: readonly TlaType[]): Doc {
  const tag = findDiscriminator(parts);
  const memberSchemas = list('[', parts.map(schemaDoc), ']');
  return tag === undefined
    ? call('z.union', [memberSchemas])
    : call('z.discriminatedUnion', [quoteString(tag), memberSchemas]);
}

/** Finds a discriminator: a field of string literals that distinguishes all records of a union. */
function findDiscriminator(parts: readonly TlaType[]): string | undefined {
  const records = parts.flatMap((each) => (each.kind === 'record' ? [each] : []));
  const [first] = records;
  if (!first || records.length !== parts.length) return undefined;
  return Object.keys(first.fields).find((name) => {
    const types = records.map(({ fields }) => fields[name]);
    return types.every(
      (type, index) =>
        type?.kind === 'literals' &&
        types.every((other, i) => i === index || (other !== undefined && areDisjoint(type, other))),
    );
  });
}
