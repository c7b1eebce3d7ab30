/**
 * Calls and answers as Go writes its structs: every field is there, the unused ones as zero, and a
 * flag often says what was done, as in `{Put: true, Key: "a", Value: "x"}`. A read of zero may have
 * found nothing, so that is what keys begin with.
 */
import type { Fields } from './adapter.ts';
import { fieldsNamed } from './fieldNames.ts';
import { asking } from '../lineReader.ts';
import { operationNamed } from './operationNames.ts';

/** By flag what it says when it is set, and when it is not. */
const flags: Readonly<Record<string, readonly [set: string, unset: string]>> = {
  write: ['write', 'read'],
  iswrite: ['write', 'read'],
  read: ['read', 'write'],
  isread: ['read', 'write'],
  put: ['put', 'get'],
  isput: ['put', 'get'],
  get: ['get', 'put'],
  isget: ['get', 'put'],
};

const unknowns = ['unknown', 'indeterminate', 'timeout', 'timedout', 'pending', 'ambiguous'];
const founds = ['found', 'exists', 'present', 'ok'];

export const isZero = (value: unknown): boolean => value === '' || value === 0;

/** What was done by its name, and for a read no value that it never had. */
export function calledIn(input: Fields): Fields {
  const named = fieldsNamed(Object.keys(input));
  const flag = Object.keys(input).find((name) => {
    return flags[name.toLowerCase()] !== undefined && typeof input[name] === 'boolean';
  });
  const isNamed = named.has('op') || named.has('type');
  const call = isNamed || flag === undefined ? input : withoutFlag(input, flag);
  const { op, type } = Object.fromEntries(fieldsNamed(Object.keys(call)));
  const value = named.get('value');
  const asks = asking.includes(operationNamed(String(call[op ?? type ?? '']).toLowerCase()));
  if (!asks || value === undefined || !isZero(call[value])) return call;
  return Object.fromEntries(Object.entries(call).filter(([name]) => name !== value));
}

function withoutFlag(input: Fields, flag: string): Fields {
  const { [flag]: isSet, ...others } = input;
  const [set, unset] = flags[flag.toLowerCase()] as readonly [string, string];
  return { op: isSet === true ? set : unset, ...others };
}

/** The value among the fields of an answer, or nothing; `status` where nobody knows the outcome. */
export function answeredIn(output: Fields): Fields {
  const names = Object.keys(output);
  const isSet = (some: readonly string[], is: boolean): boolean =>
    names.some((name) => some.includes(name.toLowerCase()) && output[name] === is);
  if (isSet(unknowns, true)) return { status: 'info' };
  const fields = fieldsNamed(names);
  const name = fields.get('value') ?? fields.get('result') ?? names[0] ?? '';
  return { result: isSet(founds, false) ? null : output[name] };
}
