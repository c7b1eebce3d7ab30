/**
 * Validates a request against its operation's input schema. This is the first check of every
 * request.
 *
 * Invariant: all types are checked before any value.
 */
import { validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import { findViolations } from './violations.ts';
import { inputs } from './inputs.ts';
import type { Structure } from './shape.ts';
import { checkTypes } from './types.ts';

/**
 * For these operations, DynamoDB reports a missing table name with a message of its own instead of
 * in the list of violations.
 */
const tableOperations = ['CreateTable', 'DeleteTable', 'DescribeTable', 'UpdateTable'];

function checkTableName(name: string | null | undefined): void {
  if (name === undefined || name === null)
    throw validation("The parameter 'TableName' is required but was not present in the request");
}

/** Enough for the largest batch to report one violation per item. */
const violationsMax = 100;

function firstViolations(input: Structure, json: Json): readonly string[] {
  const violations: string[] = [];
  for (const violation of findViolations(input, json))
    if (violations.push(violation) === violationsMax) break;
  return violations;
}

/** Throws `JsonShapeError` for a wrong type, or a validation error that lists the first violations. */
export function checkInput(operation: string, json: Json): void {
  const input = inputs.get(operation);
  if (input === undefined) return;
  checkTypes(input, json);
  if (tableOperations.includes(operation)) checkTableName(json['TableName'] as string | undefined);
  const violations = firstViolations(input, json);
  if (violations.length === 0) return;
  const errors = violations.length === 1 ? 'error' : 'errors';
  throw validation(`${violations.length} validation ${errors} detected: ${violations.join('; ')}`);
}
