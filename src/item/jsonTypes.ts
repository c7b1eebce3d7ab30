/**
 * Checks that attribute values in a request have the right JSON types.
 *
 * Invariants: The error messages are DynamoDB's. The parser in json.ts reads only JSON that has
 * passed these checks.
 */
import { base64Fault } from './bytesText.ts';
import { nestingMax } from './value.ts';

/**
 * The JSON does not have the shape that the protocol requires. Clients get a
 * `SerializationException`.
 */
export class WrongShape extends Error {
  override readonly name = 'JsonShapeError';
}

export type JsonObject = Readonly<Record<string, unknown>>;

export const isObject = (json: unknown): json is JsonObject =>
  typeof json === 'object' && json !== null && !Array.isArray(json);

function shapeOf(json: unknown): string {
  if (typeof json === 'boolean') return `${json ? 'TRUE' : 'FALSE'}_VALUE`;
  return typeof json === 'number' ? 'NUMBER_VALUE' : 'STRING_VALUE';
}

const notExpected = 'Start of structure or map found where not expected';
const notField = 'Unexpected field type';
const notList = 'Start of list found where not expected';

const typeOf = { String: 'string', Boolean: 'boolean', Integer: 'number', Long: 'number' };
export type ScalarType = keyof typeof typeOf;

/** Throws `WrongShape`, as do all the checks below. */
export function checkScalar(json: unknown, type: ScalarType): void {
  if (typeof json === typeOf[type]) return;
  if (Array.isArray(json)) throw new WrongShape(notList);
  if (isObject(json)) throw new WrongShape(notExpected);
  if (type === 'Boolean' && typeof json === 'string')
    throw new WrongShape('Unexpected token received from parser');
  throw new WrongShape(`${shapeOf(json)} cannot be converted to ${type}`);
}

export function checkList(json: unknown): asserts json is readonly unknown[] {
  if (isObject(json)) throw new WrongShape(notExpected);
  if (!Array.isArray(json)) throw new WrongShape(notField);
}

export function checkObject(json: unknown): asserts json is JsonObject {
  if (Array.isArray(json)) throw new WrongShape(notList);
  if (!isObject(json)) throw new WrongShape(notField);
}

function checkBytes(json: unknown): void {
  if (Array.isArray(json)) throw new WrongShape(notList);
  if (isObject(json)) throw new WrongShape(notExpected);
  if (typeof json !== 'string')
    throw new WrongShape('only base-64-encoded strings are convertible to bytes');
  const fault = base64Fault(json);
  if (fault !== undefined) throw new WrongShape(fault);
}

function checkMember(type: string, json: unknown, depth: number): void {
  switch (type) {
    case 'S':
    case 'N':
      return checkScalar(json, 'String');
    case 'BOOL':
    case 'NULL':
      return checkScalar(json, 'Boolean');
    case 'B':
      return checkBytes(json);
    case 'M':
      return checkAttributeTypes(json, depth + 1);
    case 'SS':
    case 'NS':
    case 'BS':
    case 'L':
      checkList(json);
      for (const each of json)
        if (type === 'L') checkValueTypes(each, depth + 1);
        else checkMember(type.charAt(0), each, depth);
  }
}

export function checkValueTypes(json: unknown, depth = 0): void {
  if (json === null) return;
  if (Array.isArray(json)) throw new WrongShape(notList);
  if (!isObject(json)) throw new WrongShape('Unexpected value type in payload');
  // Stop here: the parser rejects a value that is nested this deeply.
  if (depth > nestingMax) return;
  for (const type in json) if (json[type] !== null) checkMember(type, json[type], depth);
}

export function checkAttributeTypes(json: unknown, depth = 0): void {
  checkObject(json);
  for (const each of Object.values(json)) checkValueTypes(each, depth);
}
