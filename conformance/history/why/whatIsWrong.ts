/**
 * Which operation is wrong, in one sentence, and the few that show it. What must hold: the
 * sentence is true of the whole history, not only of the operations beside it, as leaving out a
 * write makes a read of it illegal that was right.
 */
import { OK, operationAt } from '../columns.ts';
import type { Columns } from '../columns.ts';
import type { Model } from '../model.ts';
import type { Decision } from '../search/decide.ts';
import type { Turns } from '../turns.ts';
import type { Beginning } from './beginning.ts';
import { CoreFinder, tailMax, verdictOn } from './contradiction.ts';
import type { Core } from './contradiction.ts';
import { operationText } from './operationText.ts';
import type { LongestPrefix } from './explain.ts';
import { failedAfterAll } from './failedAfterAll.ts';
import type { Frontier } from './frontier.ts';
import { lostAppend } from './lostAppend.ts';
import { sentence } from './sentence.ts';
import type { Describe } from './sentence.ts';
import { withSources } from './sources.ts';

export interface Wrong {
  readonly reason: string;
  /** Rows that are on their own a violation, in call order. */
  readonly rows: readonly number[];
  /** False where they are many, and only the last ones are here. */
  readonly minimal: boolean;
}

export interface Violation {
  readonly columns: Columns;
  readonly failed: Decision;
  readonly model: Model;
  readonly describe: Describe;
  readonly frontier: Frontier;
  readonly beginning: Beginning;
}

export function* whatIsWrong(violation: Violation): Turns<Wrong> {
  const { columns, model, frontier, beginning } = violation;
  const finder = yield* CoreFinder.of(columns, frontier, model, beginning.earlier);
  const after = yield* failedAfterAll(violation, finder);
  const wrong = yield* asRecorded(violation, finder);
  if (after === undefined) return wrong;
  const rows = [after.row, ...wrong.rows].sort((a, b) => columns.invoke[a]! - columns.invoke[b]!);
  return { ...wrong, rows, reason: `${wrong.reason}. ${after.reason}` };
}

/** Explains the violation on the assumption that every status was recorded correctly. */
function* asRecorded(violation: Violation, finder: CoreFinder): Turns<Wrong> {
  const { columns, failed, model, describe } = violation;
  const lost = model.registers && (yield* lostAppend(columns, failed.partition));
  const { key } = failed.partition;
  const rows = Int32Array.from(lost?.rows ?? []);
  if (lost && (yield* verdictOn(columns, { key, rows }, model)) === 'violation') {
    const [read, append] = [lost.read, lost.append].map((row) => textOf(violation, row));
    const reason = `${read} does not see ${append}, which had completed`;
    return { reason, rows: lost.rows, minimal: true };
  }
  const told = sentence(columns, failed, describe);
  if (told !== undefined) return { ...told, minimal: true };
  const core = yield* finder.find();
  const reason = yield* contradiction(violation, finder, core);
  return { reason, ...(yield* shown(violation, core)) };
}

function textOf({ columns, describe }: Violation, row: number): string {
  return describe(operationAt(columns, row));
}

/** So many operations are named in one sentence. */
const namedMax = 4;

function* contradiction(violation: Violation, finder: CoreFinder, core: Core): Turns<string> {
  const { frontier, beginning } = violation;
  const blocked = frontier.partition.rows[frontier.blocked] as number;
  const { state, placed } = beginning.prefix;
  const stuck = `${textOf(violation, blocked)} is impossible while the state is ${state}`;
  const only = placed === 0 ? ', the initial state' : `, after ${earlier(beginning.prefix)}`;
  if (core.suspects.length < 2) return stuck + only;
  const alone: number[] = [];
  for (const row of core.suspects) if (yield* finder.isAloneWrong(row)) alone.push(row);
  const [one] = alone;
  if (alone.length === 1 && one === blocked) return stuck + only;
  if (alone.length === 1) {
    const what = textOf(violation, one as number);
    return `${what} is wrong: without it all others are legal, and with it ${stuck}`;
  }
  const named = (alone.length === 0 ? core.suspects : alone).slice(-namedMax);
  const texts = named.map((row) => textOf(violation, row));
  const all = `${texts.slice(0, -1).join(', ')} and ${texts.at(-1)}`;
  return `${all} cannot ${named.length === 2 ? 'both' : 'all'} be correct: without one of them the others are legal`;
}

/** A few by name. */
function earlier({ placed, told, operations }: LongestPrefix): string {
  if (placed > 3) return `the ${placed} operations that can come before`;
  return (told ?? operations.map(operationText)).join(' and ');
}

/** More operations explain nothing. */
const shownMax = 12;

/** The core with what it read from; of a large one the last operations that are a violation alone. */
function* shown(
  { columns, model, frontier, beginning }: Violation,
  { rows, suspects }: Core,
): Turns<Pick<Wrong, 'rows' | 'minimal'>> {
  const { key } = frontier.partition;
  const blocked = frontier.partition.rows[frontier.blocked] as number;
  const until = columns.end[blocked] as number;
  for (let size = shownMax; ; size *= 2) {
    const few = rows.filter((row, at) => at >= rows.length - size || suspects.includes(row));
    const { last } = beginning;
    const told = last === undefined || few.includes(last) ? few : [...few, last];
    const some = yield* withSources(columns, frontier, told, Math.max(shownMax, told.length) + 2);
    const verdict = yield* verdictOn(columns, { key, rows: Int32Array.from(some) }, model);
    const minimal = few.length === rows.length;
    if (verdict === 'violation') return { rows: some, minimal };
    if (!minimal) continue;
    const before = [...frontier.partition.rows].filter((row) => {
      return columns.status[row] === OK && (columns.end[row] as number) <= until;
    });
    return { rows: before.slice(-tailMax), minimal: false };
  }
}
