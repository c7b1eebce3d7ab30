/** Finds where two values that differ have different types, such as "1" and 1, or <<1>> and {1}. */
import { entriesOf, isModelValue, type TlaValue } from './value.ts';

const collectionTypes = ['set', 'sequence', 'record', 'function'] as const;
export const valueTypes = [
  'string',
  'number',
  'boolean',
  'model value',
  ...collectionTypes,
] as const;
export type ValueType = (typeof valueTypes)[number];

export interface TypeMismatch {
  readonly at: string;
  readonly code: ValueType;
  readonly model: ValueType;
  /** How the code spells the value, without quotes. Absent for a collection. */
  readonly spelling?: string;
}

interface Pair {
  readonly at: string;
  readonly left?: TlaValue;
  readonly right?: TlaValue;
}

function typeOf(value: TlaValue): ValueType {
  if (typeof value === 'string') return 'string';
  if (typeof value === 'boolean') return 'boolean';
  if (typeof value !== 'object') return 'number';
  if (isModelValue(value)) return 'model value';
  if (Array.isArray(value)) return 'sequence';
  return value instanceof Set ? 'set' : value instanceof Map ? 'function' : 'record';
}

/** The types of the scalars in a value, keys included, for each spelling. */
function scalarsOf(value: TlaValue, found = new Map<string, Set<ValueType>>()): typeof found {
  if (typeof value !== 'object' || isModelValue(value)) {
    const spelling = typeof value === 'boolean' ? String(value).toUpperCase() : String(value);
    return found.set(spelling, (found.get(spelling) ?? new Set()).add(typeOf(value)));
  }
  const hasKeys = !Array.isArray(value) && !(value instanceof Set);
  for (const part of hasKeys ? entriesOf(value)!.flat() : (value as Iterable<TlaValue>))
    scalarsOf(part, found);
  return found;
}

function collectionMismatch({ at, left, right }: Pair): TypeMismatch[] {
  if (left === undefined || right === undefined) return [];
  const [code, model] = [typeOf(left), typeOf(right)];
  const types = collectionTypes.filter((type) => type === code || type === model);
  // All but sets are functions, which may differ only in their keys. An empty one is a sequence.
  const hasItems = [left, right].some((each) => Array.isArray(each) && each.length > 0);
  return types.length === 2 && (hasItems || types.includes('set')) ? [{ at, code, model }] : [];
}

/** `left` is the code's value and `right` the model's. `parts` are their innermost differences. */
export function findTypeMismatch(
  whole: Required<Pair>,
  parts: readonly Pair[],
): TypeMismatch | undefined {
  const [ofCollections] = [whole, ...parts].flatMap(collectionMismatch);
  if (ofCollections !== undefined) return ofCollections;
  const { at } = whole;
  const modelScalars = scalarsOf(whole.right);
  for (const [spelling, inCode] of scalarsOf(whole.left)) {
    const inModel = modelScalars.get(spelling);
    if (inModel === undefined || inCode.has('string') === inModel.has('string')) continue;
    const [code, model] = [inCode, inModel].map((types) =>
      types.has('string') ? 'string' : [...types][0],
    );
    return { at, code: code!, model: model!, spelling };
  }
  const bit = parts.find(({ left, right }) => typeof right === 'boolean' && left === Number(right));
  return bit && { at, code: 'number', model: 'boolean', spelling: bit.right ? '1' : '0' };
}
