/**
 * The second readings that need no second pass over a file. Each is skipped only where it would
 * search the same history again, or cannot mend a violation because it only adds constraints.
 */
import { OK, operationAt, type Columns } from '../columns.ts';
import { dependsOnRealTime } from '../consistency.ts';
import { doubtTexts, type FormChoice, type HistoryForm } from '../file/form.ts';
import { sameValue } from '../interner.ts';
import { toModelOperation } from '../models/bigInts.ts';
import { compileModel } from '../models/compileModel.ts';
import { guardModel } from '../models/guardedModel.ts';
import { plainWrites } from '../models/refusals.ts';
import { withOneSpelling } from './names.ts';
import { outcomeReadings } from './outcomes.ts';
import type { Check, Reading, Searched } from './reading.ts';
import {
  repliesSeemPrevious,
  unreadWrites,
  withPreviousValues,
  withRefusedWrites,
} from './replies.ts';
import { withOneType } from './types.ts';

/** A choice of `--form` whose usual value is assumed. */
interface Choice {
  readonly name: FormChoice;
  readonly usual: string;
  readonly other: string;
  readonly evidence: string;
  /** Returns what the other value changes, or undefined if it changes nothing. */
  readonly change: (check: Check) => Partial<Check> | undefined;
}

const ofColumns = (columns: Columns | undefined): Partial<Check> | undefined =>
  columns && { columns };

const choices: readonly Choice[] = [
  {
    name: 'names',
    usual: 'exact',
    other: 'merged',
    evidence: 'some keys or processes differ only in type, case or white space',
    change: (check) => ofColumns(withOneSpelling(check)),
  },
  {
    name: 'types',
    usual: 'exact',
    other: 'converted',
    evidence: 'a value occurs both as a number and as a string',
    change: ({ columns }) => ofColumns(withOneType(columns)),
  },
  {
    name: 'positions',
    usual: 'trusted',
    other: 'ignored',
    evidence: 'the positions of writes contradict their times',
    change: withoutPositions,
  },
  {
    name: 'partitions',
    usual: 'model',
    other: 'keys',
    evidence: "the model's partition separates operations on one key",
    change: withWholeKeys,
  },
];

const refusals: Choice = {
  name: 'replies',
  usual: 'ignored',
  other: 'refusals',
  evidence: 'a write with the status ok has a result that may report a refusal',
  change: ({ columns }) => ofColumns(withRefusedWrites(columns, plainWrites)),
};

const previousValues: Choice = {
  name: 'replies',
  usual: 'ignored',
  other: 'previous',
  evidence: 'writes seem to return the values that they replaced',
  change: (check) => ofColumns(withPreviousValues(check)),
};

/** Applies the choices that the user has declared to have their other value. */
export function asDeclared(check: Check, form: HistoryForm): Check {
  let declared = check;
  for (const { name, other, change } of [...choices, refusals, previousValues])
    if (form[name] === other) declared = { ...declared, ...change(declared) };
  return declared;
}

/** The readings that could change the verdict of `result`. */
export function* otherReadings(
  check: Check,
  form: HistoryForm,
  result: Searched,
): Iterable<Reading> {
  const writes = form.replies === undefined ? unreadWrites(result) : [];
  const refused = ofColumns(withRefusedWrites(check.columns, writes));
  if (refused !== undefined) yield readingOf(refusals, { ...check, ...refused });
  yield* outcomeReadings(check, result);
  // Comparing more is no excuse: a read of "7" for 7 is wrong if other reads return 7.
  if (result.verdict !== 'ok') return;
  const mayBePrevious = writes.length > 0 && repliesSeemPrevious(check.columns);
  for (const choice of mayBePrevious ? [...choices, previousValues] : choices) {
    const change = form[choice.name] === undefined ? choice.change(check) : undefined;
    if (change !== undefined) yield readingOf(choice, { ...check, ...change });
  }
  yield* lineOrderReadings(check);
  yield* unmarkedReadReadings(check);
}

function readingOf({ name, usual, other, evidence }: Choice, check: Check): Reading {
  const texts = doubtTexts({ chosen: { [name]: usual }, other: { [name]: other } });
  const id = name === 'replies' ? 'ignored-result' : 'ambiguous-form';
  return { id, name, evidence, ...texts, check };
}

/** If all calls have one time, the times were not recorded, and only the lines give an order. */
function lineOrderReadings(check: Check): Reading[] {
  const { columns, consistency } = check;
  const { count, invoke, end, process } = columns;
  const [time] = invoke;
  if (!dependsOnRealTime(consistency) || invoke.some((each) => each !== time)) return [];
  // Clients may start together, but then each makes one call, which takes some time.
  const areInstant = end.every((each) => each === time || each === Infinity);
  if (count < 2 || (!areInstant && new Set(process).size === count)) return [];
  const inOrder = {
    ...columns,
    invoke: invoke.map((_, row) => 2 * row),
    end: end.map((each, row) => (each === Infinity ? each : 2 * row + 1)),
  };
  return [
    {
      id: 'mixed-clocks',
      name: 'times',
      evidence: 'all calls have the same time',
      chosen: 'if they all overlap',
      other: 'in the order of its lines',
      next: 'Record the times of calls and responses.',
      check: { ...check, columns: inOrder },
    },
  ];
}

/** A read that is not marked promises more than one that is, so it must meet the bound too. */
function unmarkedReadReadings(check: Check): Reading[] {
  const { columns, consistency } = check;
  if (consistency.kind !== 'staleness') return [];
  const { names, op, status } = columns;
  const isRead = names.map((name) => name === 'get' || name === 'read');
  const eventual = columns.eventual.map((mark, row) =>
    isRead[op[row]!] && status[row] === OK ? 1 : mark,
  );
  if (eventual.every((mark, row) => mark === columns.eventual[row])) return [];
  return [
    {
      id: 'ignored-result',
      name: 'unmarked reads',
      evidence: 'some reads are not marked "eventual"',
      chosen: 'without them',
      other: 'with them',
      next: 'Check those reads with --consistency linearizable, or mark them "eventual".',
      check: { ...check, columns: { ...columns, eventual } },
    },
  ];
}

function withoutPositions({ columns, consistency: { kind } }: Check): Partial<Check> | undefined {
  const { position, ...others } = columns;
  const usesPositions = position !== undefined && (kind === 'session' || kind === 'staleness');
  return usesPositions ? { columns: others } : undefined;
}

/** Partitions by key, if a user's model splits a key and takes no notice of which key it is. */
function withWholeKeys({ columns, model, consistency }: Check): Partial<Check> | undefined {
  const usesModel = consistency.kind === 'linearizable' || consistency.kind === 'sequential';
  if (!usesModel || model.isKeyed || model.partition === undefined) return undefined;
  const guarded = guardModel(model);
  const partitions = new Map<number, unknown>();
  for (let row = 0; row < columns.count; row += 1) {
    const [key, operation] = [columns.key[row]!, toModelOperation(operationAt(columns, row))];
    if (operation.key === null || operation.status === 'fail') continue;
    const partition = guarded.partition!(operation);
    if (!partitions.has(key)) partitions.set(key, partition);
    if (sameValue(partitions.get(key), partition)) continue;
    if (!sameValue(guarded.partition!({ ...operation, key: '?' }), partition)) return undefined;
    return { model: compileModel({ ...guarded, partition: (each) => each.key }) };
  }
  return undefined;
}
