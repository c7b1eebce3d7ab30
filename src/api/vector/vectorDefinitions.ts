/**
 * Parses, validates and describes the definitions of vector indexes.
 *
 * Invariants: A vector index is a global index with a single key, which is the `HASH` attribute of
 * its search schema or else the table's partition key. Indexes on the same vector attribute have
 * the same number of dimensions.
 */
import { definedOf, filtersOf } from '../../item/indexes.ts';
import type { DistanceFunction } from '../../item/vectors.ts';
import { invalidValues } from '../errors.ts';
import type { Json } from '../errors.ts';
import { checkProjection, checkTogether, projectionIn } from '../table/indexDefinitions.ts';
import type { GivenProjection, KeyElement } from '../table/indexDefinitions.ts';
import type { Parameters } from '../input/parameters.ts';
import type { Index, KeyType, Table, VectorIndex } from '../table/table.ts';

const indexesMax = 5;
const dimensionsMax = 4_096;
const elementsMax = { HASH: 1, INLINE_FILTER: 18 };

export interface GivenVectorIndex extends GivenProjection {
  readonly name: string;
  readonly attribute: string;
  readonly dimensions: number;
  readonly distance: DistanceFunction;
  readonly schema: readonly KeyElement[];
}

export const isVectorIndex = (index: Index): index is VectorIndex => index.vector !== undefined;

export const readVectorIndex = (given: Parameters): GivenVectorIndex => ({
  name: given.neededText('IndexName'),
  attribute: given.inner('VectorAttribute')!.neededText('AttributeName'),
  dimensions: given.whole('Dimensions')!,
  distance: given.neededText('DistanceFunction') as DistanceFunction,
  schema: given.each('SearchSchema').map((each) => ({
    name: each.neededText('AttributeName'),
    kind: each.neededText('SearchSchemaElementType'),
  })),
  ...projectionIn(given),
});

type Types = ReadonlyMap<string, KeyType>;

/** Validates one index on its own. `types` holds the table's attribute definitions. */
export function checkVectorIndex(index: GivenVectorIndex, types: Types): void {
  const { name, dimensions, schema } = index;
  if (dimensions > dimensionsMax)
    throw invalidValues(
      `Number of dimensions must be between 1 and ${dimensionsMax} inclusive. IndexName: ${name}`,
    );
  for (const [kind, max] of Object.entries(elementsMax))
    if (schema.filter((each) => each.kind === kind).length > max)
      throw invalidValues(
        `Number of ${kind} elements in SearchSchema exceeds the limit of ${max}. IndexName: ${name}`,
      );
  if (new Set(schema.map((each) => each.name)).size < schema.length)
    throw invalidValues(`SearchSchema contains a duplicate AttributeName. IndexName: ${name}`);
  if (schema.some((each) => !types.has(each.name)))
    throw invalidValues('One element in SearchSchema is not defined in attribute definitions');
  checkProjection(index);
}

interface MadeWith {
  readonly id: string;
  readonly types: Types;
  readonly table: Pick<Table, 'partition'>;
}

export function vectorIndexOf(given: GivenVectorIndex, { id, types, table }: MadeWith): Index {
  const { attribute, dimensions, distance, included } = given;
  const schema = given.schema.map(({ name, kind }) => ({
    name,
    type: types.get(name)!,
    isHash: kind === 'HASH',
  }));
  const { name, type } = schema.find(({ isHash }) => isHash) ?? table.partition;
  return {
    name: given.name,
    id,
    partition: { name, type },
    projection: given.projection as Index['projection'],
    ...(included && { included }),
    vector: { attribute, dimensions, distance, schema },
  };
}

/** Validates all indexes of a table together. Pass the table as it will be after the change. */
export function checkVectorIndexes(
  table: Pick<Table, 'partition' | 'sort' | 'local' | 'global'>,
): void {
  const { local = [], global = [] } = table;
  const all = global.filter(isVectorIndex);
  if (all.length === 0) return;
  if (all.length > indexesMax)
    throw invalidValues(`VectorIndex count exceeds the per-table limit of ${indexesMax}`);
  const defined = [table, ...local, ...global].flatMap(definedOf);
  for (const { attribute, dimensions } of all.map(({ vector }) => vector)) {
    if (defined.some(({ name }) => name === attribute))
      throw invalidValues(
        `The vector attribute ${attribute} cannot be a key attribute or an element of a SearchSchema`,
      );
    if (
      all.some(({ vector }) => vector.attribute === attribute && vector.dimensions !== dimensions)
    )
      throw invalidValues(
        `Vector indexes on the same attribute must use the same number of dimensions. Attribute: ${attribute}`,
      );
  }
  // The vector and each filter count as one projected attribute.
  checkTogether(
    [...local, ...global],
    all.reduce((sum, index) => sum + 1 + filtersOf(index).length, 0),
  );
}

export function isSameVectorIndex(index: VectorIndex, asked: GivenVectorIndex): boolean {
  const { attribute, dimensions, distance, schema } = index.vector;
  const isAsked = ({ name, isHash }: (typeof schema)[number]): boolean =>
    asked.schema.some((each) => each.name === name && (each.kind === 'HASH') === isHash);
  return (
    attribute === asked.attribute &&
    dimensions === asked.dimensions &&
    distance === asked.distance &&
    schema.length === asked.schema.length &&
    schema.every(isAsked) &&
    index.projection === asked.projection &&
    index.included?.toSorted().join() === asked.included?.toSorted().join()
  );
}

/** Describes a vector index in the API's format, except for its name and projection. */
export function vectorSettings({ vector }: VectorIndex): Json {
  const schema = vector.schema.map(({ name, isHash }) => ({
    AttributeName: name,
    SearchSchemaElementType: isHash ? 'HASH' : 'INLINE_FILTER',
  }));
  return {
    ...(schema.length > 0 && { SearchSchema: schema }),
    VectorAttribute: { AttributeName: vector.attribute },
    Dimensions: vector.dimensions,
    DistanceFunction: vector.distance,
  };
}
