/**
 * The JSON encoding of transaction steps and their answers (steps.ts). A node treats the steps that
 * it receives as untrusted input.
 *
 * The validators are plain functions, because a transaction has seven steps and a schema library
 * takes longer to validate a step than the node takes to execute it.
 *
 * Invariant: Every field of a step has a validator.
 */
import { fieldSwapper } from '../../platform/fieldSwapper.ts';
import { hasKeyHash } from '../../storage/placement.ts';
import { copySchema } from '../global/copies.ts';
import { keyBytesMax } from '../requests/requestLimits.ts';
import { stepsMax } from './steps.ts';
import type { Answer, StepArguments, Step } from './steps.ts';

const swapStepFields = fieldSwapper(
  { kind: 'is', charge: 'toll', returnsItem: 'tellsSeen' },
  { charge: fieldSwapper({ isEnforced: 'isHeld' }) },
);
const swapAnswerFields = fieldSwapper({ kind: 'is' });

export const encodeStep = (step: Step): string => JSON.stringify(swapStepFields(step));

/** Joins the results of `encodeStep` into a batch. */
export const encodeSteps = (steps: readonly string[]): string => `{"steps":[${steps.join()}]}`;

export const isStepBatch = (text: string): boolean => text.startsWith('{"steps"');

export const encodeAnswer = (answer: Answer): string => JSON.stringify(swapAnswerFields(answer));

/** Parses a JSON list of the results of `encodeAnswer`. */
export const parseAnswers = (json: string): readonly Answer[] =>
  swapAnswerFields(JSON.parse(json)) as readonly Answer[];

type Validator = (value: unknown) => boolean;

function record(fields: Readonly<Record<string, Validator>>): Validator {
  const entries = Object.entries(fields);
  return (value) =>
    typeof value === 'object' &&
    value !== null &&
    entries.every(([name, check]) => check((value as Readonly<Record<string, unknown>>)[name]));
}

function optional(check: Validator): Validator {
  return (value) => value === undefined || check(value);
}

function list(check: Validator): Validator {
  return (value) => Array.isArray(value) && value.every(check);
}

const identifierPattern = /^[\w-]{1,64}$/;
const versionSchema = copySchema.pick({ time: true, region: true });

const text: Validator = (value) => typeof value === 'string';
const flag: Validator = (value) => typeof value === 'boolean';
const count: Validator = (value) => Number.isInteger(value) && (value as number) >= 0;
const identifier: Validator = (value) => typeof value === 'string' && identifierPattern.test(value);
const key: Validator = (value) =>
  typeof value === 'string' && value.length <= keyBytesMax && hasKeyHash(value);
const decision: Validator = (value) => value === 'commit' || value === 'cancel';
const itemCopy: Validator = (value) => copySchema.safeParse(value).success;
/** The version of an item that was sent to another region of a global table. */
const itemVersion: Validator = (value) => versionSchema.safeParse(value).success;
const capacityCharge = optional(record({ cost: count, share: count, isEnforced: flag }));
/**
 * A `TableShape`: the version and indexes of the table's definition. Its `indexing` is not
 * validated here. A malformed one is detected when it is used, and fails only its own step.
 */
const tableDefinition = record({ version: count });
const transactionIdFields = { token: identifier, stamp: identifier };

const fieldValidators: {
  readonly [K in keyof StepArguments]: Readonly<Record<keyof StepArguments[K], Validator>>;
} = {
  prepare: {
    ...transactionIdFields,
    key,
    shape: tableDefinition,
    charge: capacityCharge,
    change: text,
    isCheck: flag,
    returnsItem: flag,
  },
  release: { stamp: identifier, key, shape: tableDefinition, decision },
  read: { key, charge: capacityCharge },
  confirm: { key, position: count },
  begin: {
    ...transactionIdFields,
    digest: optional(identifier),
    parts: list(record({ table: text, key })),
  },
  decide: { ...transactionIdFields, isAgreed: flag },
  recover: transactionIdFields,
  finish: transactionIdFields,
  look: { token: identifier },
  forget: { token: identifier },
  advance: { fromMs: count, byMs: count },
  copy: { key, shape: tableDefinition, to: identifier },
  merge: { key, shape: tableDefinition, copy: itemCopy, marks: list(identifier) },
  unmark: { key, shape: tableDefinition, to: identifier, sent: itemVersion },
  vote: { key, shape: tableDefinition, ballot: optional(count), proposal: optional(itemCopy) },
  mark: {},
};

function stepValidator(fields: Readonly<Record<string, Validator>>): Validator {
  // A node routes a step by `key` and charges capacity by `charge`, so a step whose kind does not
  // define these fields must not carry them.
  const absent: Validator = (value) => value === undefined;
  return record({ key: absent, charge: absent, ...fields });
}

const validators = new Map<unknown, Validator>(
  Object.entries(fieldValidators).map(([kind, fields]) => [kind, stepValidator(fields)]),
);

/** Parses the output of `encodeSteps`, and throws on anything else. */
export function parseSteps(json: string): readonly Step[] {
  const steps = swapStepFields((JSON.parse(json) as { readonly steps?: unknown }).steps);
  if (!Array.isArray(steps) || steps.length > stepsMax)
    throw new Error(`expected a list of at most ${stepsMax} steps`);
  const invalidIndex = steps.findIndex(
    (step: Step | null) => validators.get(step?.kind)?.(step) !== true,
  );
  if (invalidIndex >= 0)
    throw new Error(`step ${invalidIndex + 1} of ${steps.length} is not well formed`);
  return steps as readonly Step[];
}
