/**
 * Finds the constraint violations of a request's individual parameters, such as lengths, ranges and
 * patterns. The types must already have been checked.
 *
 * Invariant: violations are reported in the order in which AWS's API model lists the parameters.
 */
import type { Json } from '../errors.ts';
import { cut, lowered, shownAs } from './shownAs.ts';
import type { Bounds, Shape, Structure, Text } from './shape.ts';

function lengthFaults(length: number, { min = 0, max = Infinity }: Bounds): string[] {
  if (length > max) return [`Member must have length less than or equal to ${max}`];
  return length < min ? [`Member must have length greater than or equal to ${min}`] : [];
}

const ofArns = { min: 1, max: 1_024 };

/** Needs no limit, because the patterns come from the input schemas and are few. */
const compiled = new Map<string, RegExp>();

function wholly(pattern: string): RegExp {
  if (!compiled.has(pattern)) compiled.set(pattern, new RegExp(`^${pattern}$`));
  return compiled.get(pattern)!;
}

function textFaults(text: string, shape: Text): string[] {
  const { pattern, oneOf, orArn = false } = shape;
  if (orArn && (text === '' || text.startsWith('arn:'))) return lengthFaults(text.length, ofArns);
  const faults: string[] = [];
  if (pattern !== undefined && !wholly(pattern).test(text))
    faults.push(`Member must satisfy regular expression pattern: ${pattern}`);
  faults.push(...lengthFaults(text.length, shape));
  if (oneOf?.includes(text) === false)
    faults.push(`Member must satisfy enum value set: [${oneOf.join(', ')}]`);
  return faults;
}

/**
 * Lists all constraints on an element of a list or map. DynamoDB reports the whole list if any
 * element violates one.
 */
function askedOf(shape: Text | Extract<Shape, { is: 'list' }>): string {
  const { min, max } = shape;
  const pattern = shape.is === 'text' ? shape.pattern : undefined;
  const asked = [
    ...(max === undefined ? [] : [`Member must have length less than or equal to ${max}`]),
    ...(min === undefined ? [] : [`Member must have length greater than or equal to ${min}`]),
    ...(pattern === undefined
      ? []
      : [`Member must satisfy regular expression pattern: ${pattern}`]),
  ];
  return `must satisfy constraint: [${asked.join(', ')}]`;
}

/** The most elements that are checked in a list or map that is already too long. */
const partsMax = 1_000;

function partsOf<T>(all: readonly T[], { max = Infinity }: Bounds): readonly T[] {
  return all.length > max ? all.slice(0, partsMax) : all;
}

function faultsOfEach(called: string, shape: Shape, all: readonly unknown[]): string[] {
  if (shape.is !== 'text' && shape.is !== 'list') return [];
  const isWrong = (each: unknown): boolean =>
    typeof each === 'string'
      ? textFaults(each, shape as Text).length > 0
      : Array.isArray(each) && lengthFaults(each.length, shape).length > 0;
  return all.some(isWrong) ? [`${called} ${askedOf(shape)}`] : [];
}

const none: readonly string[] = [];

function ownFaults(shape: Shape, json: unknown): readonly string[] {
  switch (shape.is) {
    case 'text':
      return textFaults(json as string, shape);
    case 'number': {
      const { min = -Infinity, max = Infinity } = shape;
      const number = Math.trunc(json as number);
      if (number > max) return [`Member must have value less than or equal to ${max}`];
      return number < min ? [`Member must have value greater than or equal to ${min}`] : [];
    }
    case 'list': {
      const list = json as readonly unknown[];
      return [...lengthFaults(list.length, shape), ...faultsOfEach('Member', shape.of, list)];
    }
    case 'map': {
      // Attribute values are validated elsewhere.
      if (shape.of.is === 'value') return none;
      const all = Object.keys(json as Json);
      const keys = partsOf(all, shape);
      const values = keys.map((key) => (json as Json)[key]);
      return [
        ...lengthFaults(all.length, shape),
        ...(shape.keys === undefined ? [] : faultsOfEach('Map keys', shape.keys, keys)),
        ...faultsOfEach('Map value', shape.of, values),
      ];
    }
    default:
      return none;
  }
}

const notNull = 'Member must not be null';
const isGiven = (json: unknown): boolean => json !== undefined && json !== null;

/** Whether the shape has nested values to check here. Attribute values are validated elsewhere. */
const hasParts = (shape: Shape): boolean =>
  shape.is === 'structure' ||
  ((shape.is === 'list' || shape.is === 'map') && shape.of.is !== 'value');

/** The longest map key shown in an error's path. No valid name or ARN is longer. */
const keyMax = 1_024;

/** For these members and their contents, DynamoDB keeps the case of names and does not echo values. */
const terseMembers = new Map([
  ['Query', 'Limit'],
  ['BatchGetItem', 'RequestItems'],
  ['BatchWriteItem', 'RequestItems'],
]);

export const isTerse = (operation: string, member: string): boolean =>
  terseMembers.get(operation) === member;

interface Location {
  readonly path: string;
  readonly isTerse: boolean;
}

const inside = (parent: Location, step: string): Location => ({
  path: `${parent.path}.${step}`,
  isTerse: parent.isTerse,
});

function memberLocation(structure: string, name: string, parent: Location | undefined): Location {
  if (parent !== undefined) return inside(parent, parent.isTerse ? name : lowered(name));
  return isTerse(structure, name)
    ? { path: name, isTerse: true }
    : { path: lowered(name), isTerse: false };
}

function* faultsIn(shape: Shape, json: unknown, at: Location): Generator<string> {
  if (!isGiven(json)) {
    yield faultText('null', at, notNull);
    return;
  }
  if (!hasParts(shape)) return;
  if (shape.is === 'list')
    for (const [i, each] of partsOf(json as unknown[], shape).entries())
      yield* faultsIn(shape.of, each, inside(at, `${i + 1}.member`));
  if (shape.is === 'map')
    for (const key of partsOf(Object.keys(json as Json), shape))
      yield* faultsIn(shape.of, (json as Json)[key], inside(at, `${cut(key, keyMax)}.member`));
  if (shape.is === 'structure') yield* faultsOf(shape, json as Json, at);
}

/** `parent` is undefined for the request itself. */
export function* faultsOf(structure: Structure, json: Json, parent?: Location): Generator<string> {
  for (const { name, shape, isNeeded } of structure.members.values()) {
    const member = json[name];
    if (isGiven(member)) {
      const own = ownFaults(shape, member);
      if (own.length === 0 && !hasParts(shape)) continue;
      const at = memberLocation(structure.name, name, parent);
      const shown = own.length === 0 || at.isTerse ? '' : `'${cut(shownAs(shape, member))}'`;
      for (const fault of own) yield faultText(shown, at, fault);
      if (hasParts(shape)) yield* faultsIn(shape, member, at);
    } else if (isNeeded)
      yield faultText('null', memberLocation(structure.name, name, parent), notNull);
  }
}

const faultText = (shown: string, at: Location, fault: string): string =>
  `Value ${at.isTerse ? '' : `${shown} `}at '${at.path}' failed to satisfy constraint: ${fault}`;
