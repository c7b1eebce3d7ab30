/** The first check of every request. What must hold: all types are checked before any value. */
import { validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import { faultsOf } from './faults.ts';
import { inputs } from './inputs.ts';
import type { Structure } from './shape.ts';
import { checkTypes } from './types.ts';

/** Of these the service tells in a sentence what the others tell in a list. */
const ofTables = ['CreateTable', 'DeleteTable', 'DescribeTable', 'UpdateTable'];

function checkTableName(name: string | null | undefined): void {
  if (name === undefined || name === null)
    throw validation("The parameter 'TableName' is required but was not present in the request");
}

/** A batch of the most items has no more, if each has one. */
const faultsMax = 100;

function firstFaults(input: Structure, json: Json): readonly string[] {
  const faults: string[] = [];
  for (const fault of faultsOf(input, json)) if (faults.push(fault) === faultsMax) break;
  return faults;
}

/** Throws WrongShape, or the list of the first faults. */
export function checkInput(operation: string, json: Json): void {
  const input = inputs.get(operation);
  if (input === undefined) return;
  checkTypes(input, json);
  if (ofTables.includes(operation)) checkTableName(json['TableName'] as string | undefined);
  const faults = firstFaults(input, json);
  if (faults.length === 0) return;
  const errors = faults.length === 1 ? 'error' : 'errors';
  throw validation(`${faults.length} validation ${errors} detected: ${faults.join('; ')}`);
}
