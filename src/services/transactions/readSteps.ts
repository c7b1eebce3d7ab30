/**
 * Parses and validates the transaction steps that a node receives, treating them as untrusted
 * input.
 *
 * Invariant: Every field of a step has a validator.
 *
 * The validators are plain functions, because a transaction has seven steps and a schema library
 * takes longer to validate a step than the node takes to execute it.
 */
import { hasPlace } from '../../storage/placement.ts';
import { copySchema } from '../global/copies.ts';
import { keyBytesMax } from '../requests/texts.ts';
import { stepsMax } from './steps.ts';
import type { Asks, Step } from './steps.ts';

type Check = (value: unknown) => boolean;

function record(fields: Readonly<Record<string, Check>>): Check {
  const all = Object.entries(fields);
  return (value) =>
    typeof value === 'object' &&
    value !== null &&
    all.every(([name, check]) => check((value as Readonly<Record<string, unknown>>)[name]));
}

function optional(check: Check): Check {
  return (value) => value === undefined || check(value);
}

function list(check: Check): Check {
  return (value) => Array.isArray(value) && value.every(check);
}

const wordForm = /^[\w-]{1,64}$/;
const versionSchema = copySchema.pick({ time: true, region: true });

const text: Check = (value) => typeof value === 'string';
const flag: Check = (value) => typeof value === 'boolean';
const count: Check = (value) => Number.isInteger(value) && (value as number) >= 0;
const word: Check = (value) => typeof value === 'string' && wordForm.test(value);
const key: Check = (value) =>
  typeof value === 'string' && value.length <= keyBytesMax && hasPlace(value);
const decision: Check = (value) => value === 'commit' || value === 'cancel';
const copy: Check = (value) => copySchema.safeParse(value).success;
const sent: Check = (value) => versionSchema.safeParse(value).success;
const toll = optional(record({ cost: count, share: count, isHeld: flag }));
/**
 * `indexing` is not validated here. A malformed one is detected when it is used, and fails only its
 * own step.
 */
const shape = record({ version: count });
const holder = { token: word, stamp: word };

const fieldsOf: { readonly [K in keyof Asks]: Readonly<Record<keyof Asks[K], Check>> } = {
  prepare: { ...holder, key, shape, toll, change: text, isCheck: flag, tellsSeen: flag },
  release: { stamp: word, key, shape, decision },
  read: { key, toll },
  confirm: { key, position: count },
  begin: { ...holder, digest: optional(word), parts: list(record({ table: text, key })) },
  decide: { ...holder, isAgreed: flag },
  recover: holder,
  finish: holder,
  look: { token: word },
  forget: { token: word },
  advance: { fromMs: count, byMs: count },
  copy: { key, shape, to: word },
  merge: { key, shape, copy, marks: list(word) },
  unmark: { key, shape, to: word, sent },
  vote: { key, shape, ballot: optional(count), proposal: optional(copy) },
  mark: {},
};

function stepCheck(fields: Readonly<Record<string, Check>>): Check {
  // A node routes a step by `key` and charges for it by `toll`, so a step whose kind lacks these
  // fields must not carry them.
  const none: Check = (value) => value === undefined;
  return record({ key: none, toll: none, ...fields });
}

const checks = new Map<unknown, Check>(
  Object.entries(fieldsOf).map(([kind, fields]) => [kind, stepCheck(fields)]),
);

/** Parses the output of `stepsText`, and throws on anything else. */
export function readSteps(given: string): readonly Step[] {
  const { steps } = JSON.parse(given) as { readonly steps?: unknown };
  if (!Array.isArray(steps) || steps.length > stepsMax)
    throw new Error(`expected a list of at most ${stepsMax} steps`);
  const wrong = steps.findIndex((step: Step | null) => checks.get(step?.is)?.(step) !== true);
  if (wrong >= 0) throw new Error(`step ${wrong + 1} of ${steps.length} is not well formed`);
  return steps as readonly Step[];
}
