/**
 * Steps as a node reads them, which trusts nobody. What must hold: each field of a step has its check. They
 * are plain functions, since a transaction has seven steps and a schema takes longer to read one than to take it.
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
/** What is wrong with its indexing shows when that is used, and fails this step alone. */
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
  // By these two a node tells whose step it is, and who pays: a kind that has none may bring none.
  const none: Check = (value) => value === undefined;
  return record({ key: none, toll: none, ...fields });
}

const checks = new Map<unknown, Check>(
  Object.entries(fieldsOf).map(([kind, fields]) => [kind, stepCheck(fields)]),
);

/** Throws where it is no text of `stepsText`. */
export function readSteps(given: string): readonly Step[] {
  const { steps } = JSON.parse(given) as { readonly steps?: unknown };
  if (!Array.isArray(steps) || steps.length > stepsMax)
    throw new Error(`expected a list of at most ${stepsMax} steps`);
  const wrong = steps.findIndex((step: Step | null) => checks.get(step?.is)?.(step) !== true);
  if (wrong >= 0) throw new Error(`step ${wrong + 1} of ${steps.length} is not well formed`);
  return steps as readonly Step[];
}
