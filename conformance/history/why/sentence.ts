/**
 * Describes in one sentence a violation that one of the checker's shortcuts found: a stale, phantom
 * or future read, or two unique values whose lifetimes overlap.
 *
 * Invariant: every sentence is true of the history, and names only operations that are reported
 * with it.
 */
import { operationAt } from '../columns.ts';
import type { Columns } from '../columns.ts';
import type { Decision } from '../search/decide.ts';
import type { Partition } from '../model.ts';
import type { Operation } from '../operation.ts';
import type { StaleRead } from '../search/staleReads.ts';
import type { ZoneClash } from '../search/zones.ts';

export type Describe = (operation: Operation) => string;

/**
 * Returns the sentence and the rows that it refers to, or undefined if no shortcut explains the
 * violation.
 */
export function sentence(
  columns: Columns,
  decision: Decision,
  describe: Describe,
): { reason: string; rows: number[] } | undefined {
  const { stale, clash } = decision;
  const reason =
    stale !== undefined
      ? staleText(columns, decision, stale, describe)
      : clash && clashText(columns, decision, clash, describe);
  if (reason === undefined) return undefined;
  const later = stale?.kind === 'future' ? makersOf(decision, stale.state).slice(0, 1) : [];
  const few = stale === undefined ? clash?.operations : [stale.maker, stale.over, stale.read];
  const rows = [...(few ?? []), ...later]
    .filter((op) => op !== -1)
    .map((op) => decision.partition.rows[op] as number);
  rows.sort((a, b) => (columns.invoke[a] as number) - (columns.invoke[b] as number));
  return { reason, rows };
}

function staleText(
  columns: Columns,
  { partition, machine }: Decision,
  stale: StaleRead,
  describe: Describe,
): string | undefined {
  const text = (op: number): string => {
    return describe(operationAt(columns, partition.rows[op] as number));
  };
  // An append requires a state only because of a later read, which the general explanation shows
  // better.
  if (operationAt(columns, partition.rows[stale.read] as number).op === 'append') return undefined;
  const value = machine.show(stale.state);
  // Appends can build a value that no single operation wrote, so "never written" would be
  // misleading.
  if (stale.kind !== 'stale' && isMadeOf(columns, partition, value)) return undefined;
  const read = text(stale.read);
  if (stale.kind === 'phantom') return `${read} is impossible: nothing ever wrote ${value}`;
  if (stale.kind === 'future') {
    const later = makersOf({ partition, machine }, stale.state).map(text);
    const by = later.length === 1 ? `, by ${later[0]}` : '';
    return `${read} is impossible: ${value} was written only later${by}`;
  }
  const over = text(stale.over);
  if (stale.maker === -1) {
    return `${read} is stale: ${over} had completed, so the initial ${value} was gone`;
  }
  return `${read} is stale: ${over} had completed, after ${text(stale.maker)} ended`;
}

/**
 * The work limit for reconstructing a value from appends. Beyond it, the general explanation is
 * used.
 */
const triesMax = 100_000;

/**
 * Whether the appends could have built this value, in some order and on top of some written value.
 */
function isMadeOf(
  { names, op, table, value }: Columns,
  { rows }: Partition,
  shown: string,
): boolean {
  const append = names.indexOf('append');
  const parts = new Set<unknown>();
  const made = new Set([0]);
  for (const row of rows) {
    const written = table.value(value[row] as number);
    if (op[row] === append) parts.add(written);
    else for (const each of [written].flat()) if (isIn(shown, each)) made.add(each.length);
  }
  // A long value is truncated for display and cannot be parsed, so assume that appends could build
  // it.
  if (!shown.endsWith('"') || parts.size * shown.length > triesMax) return parts.size > 0;
  const whole = JSON.parse(shown) as string;
  for (const at of made) {
    for (const part of parts) {
      if (typeof part === 'string' && whole.startsWith(part, at)) made.add(at + part.length);
    }
  }
  return parts.size > 0 && whole !== '' && made.has(whole.length);
}

const isIn = (shown: string, value: unknown): value is string =>
  typeof value === 'string' && shown.startsWith(JSON.stringify(value).slice(0, -1));

function makersOf(
  { partition, machine }: Pick<Decision, 'partition' | 'machine'>,
  state: number,
): number[] {
  const { known } = machine;
  if (known === undefined) return [];
  return [...partition.rows.keys()].filter((op) => {
    const effect = machine.effect[op] as number;
    if (effect < 0) return false;
    return known.made.subarray(known.offset[effect], known.offset[effect + 1]).includes(state);
  });
}

/** Describes two values, each written once, that would both have to be current at the same time. */
function clashText(
  columns: Columns,
  { partition, machine }: Decision,
  { operations, state, other }: ZoneClash,
  describe: Describe,
): string {
  const of = (wanted: number): Operation[] =>
    operations
      .filter((op) => {
        const effect = machine.effect[op] as number;
        return machine.known?.needs[effect] === wanted || machine.known?.sets[effect] === wanted;
      })
      .map((op) => operationAt(columns, partition.rows[op] as number));
  const [first, second] = [of(state), of(other)];
  const [value, meanwhile] = [machine.show(state), machine.show(other)];
  if (state === other) return `${value} is read too early: ${first.map(describe).join(', ')}`;
  const held = `${value} must be the current value ${spanText(first, describe)}`;
  const inner = spanOf(second);
  if (inner.from < inner.to) {
    return (
      `${held}, and ${meanwhile} ${spanText(second, describe)}: ` +
      'each was written once, and these intervals overlap'
    );
  }
  const seen = (second.find(({ op }) => op === 'get' || op === 'read') ?? second[0]) as Operation;
  return `${held}, but ${describe(seen)} took place meanwhile; neither value was written twice`;
}

function spanOf(operations: readonly Operation[]): { from: number; to: number } {
  let [from, to] = [Infinity, -Infinity];
  for (const operation of operations) {
    from = Math.min(from, operation.return ?? Infinity);
    if (operation.status !== 'info') to = Math.max(to, operation.invoke);
  }
  return { from, to };
}

/** Describes the interval from the first return of a value's operations to their last call. */
function spanText(operations: readonly Operation[], describe: Describe): string {
  const { from, to } = spanOf(operations);
  const first = operations.find((o) => o.return === from);
  const last = operations.find((o) => o.invoke === to);
  const written = operations.some(({ op }) => op !== 'get' && op !== 'read');
  const begin =
    written && first !== undefined
      ? `from ${from} (end of ${describe(first)})`
      : 'from the beginning';
  return `${begin} to ${to} (call of ${last === undefined ? '?' : describe(last)})`;
}
