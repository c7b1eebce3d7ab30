/**
 * Describes in one sentence a violation that one of the checker's shortcuts found: a stale, phantom
 * or future read, or two unique values whose lifetimes overlap.
 *
 * Invariant: every sentence is true of the history, and names only operations that are reported
 * with it.
 */
import { operationAt } from '../columns.ts';
import type { Columns } from '../columns.ts';
import type { Decision } from '../search/decidePartition.ts';
import type { Partition } from '../model.ts';
import type { Operation } from '../operation.ts';
import type { StaleRead } from '../search/staleReads.ts';
import type { ZoneClash } from '../search/zones.ts';

export type Describe = (operation: Operation) => string;

/**
 * Returns the sentence and the rows that it refers to, or undefined if no shortcut explains the
 * violation. A shortcut is a test that refutes a key without a search. It records either a bad read
 * (`stale`) or two values whose lifetimes overlap (`clash`).
 */
export function describeShortcutViolation(
  columns: Columns,
  decision: Decision,
  describe: Describe,
): { reason: string; rows: number[] } | undefined {
  const { staleRead: stale, zoneClash: clash } = decision;
  const reason =
    stale !== undefined
      ? describeStaleRead(columns, decision, stale, describe)
      : clash && describeZoneClash(columns, decision, clash, describe);
  if (reason === undefined) return undefined;
  const futureWrite =
    stale?.kind === 'future' ? producersOf(decision, stale.state).slice(0, 1) : [];
  const involved =
    stale === undefined ? clash?.operations : [stale.producer, stale.overwriter, stale.read];
  const rows = [...(involved ?? []), ...futureWrite]
    .filter((op) => op !== -1)
    .map((op) => decision.partition.rows[op] as number);
  rows.sort((a, b) => (columns.invoke[a] as number) - (columns.invoke[b] as number));
  return { reason, rows };
}

function describeStaleRead(
  columns: Columns,
  { partition, machine }: Decision,
  stale: StaleRead,
  describe: Describe,
): string | undefined {
  const text = (op: number): string => {
    return describe(operationAt(columns, partition.rows[op] as number));
  };
  // An append is flagged only because a later read implies the state before it. The general
  // explanation shows that case better.
  if (operationAt(columns, partition.rows[stale.read] as number).op === 'append') return undefined;
  const value = machine.show(stale.state);
  // Appends can build a value that no single operation wrote, so "never written" would be
  // misleading.
  if (stale.kind !== 'stale' && canBuildFromAppends(columns, partition, value)) return undefined;
  const read = text(stale.read);
  if (stale.kind === 'phantom') return `${read} is impossible: nothing ever wrote ${value}`;
  if (stale.kind === 'future') {
    const futureWrites = producersOf({ partition, machine }, stale.state).map(text);
    const writerText = futureWrites.length === 1 ? `, by ${futureWrites[0]}` : '';
    return `${read} is impossible: ${value} was written only later${writerText}`;
  }
  const overwrite = text(stale.overwriter);
  if (stale.producer === -1) {
    return `${read} is stale: ${overwrite} had completed, so the initial ${value} was gone`;
  }
  return `${read} is stale: ${overwrite} had completed, after ${text(stale.producer)} ended`;
}

/**
 * The work limit for reconstructing a value from appends. Beyond it, the general explanation is
 * used.
 */
const appendWorkMax = 100_000;

/**
 * Whether the appends could have built this value, in some order and on top of some written value.
 */
function canBuildFromAppends(
  { names, op, table, value }: Columns,
  { rows }: Partition,
  valueText: string,
): boolean {
  const append = names.indexOf('append');
  const parts = new Set<unknown>();
  const reachableLengths = new Set([0]);
  for (const row of rows) {
    const written = table.value(value[row] as number);
    if (op[row] === append) parts.add(written);
    else
      for (const each of [written].flat())
        if (startsWithValue(valueText, each)) reachableLengths.add(each.length);
  }
  // A long value is truncated for display and cannot be parsed, so assume that appends could build
  // it.
  if (!valueText.endsWith('"') || parts.size * valueText.length > appendWorkMax)
    return parts.size > 0;
  const whole = JSON.parse(valueText) as string;
  for (const offset of reachableLengths) {
    for (const part of parts) {
      if (typeof part === 'string' && whole.startsWith(part, offset))
        reachableLengths.add(offset + part.length);
    }
  }
  return parts.size > 0 && whole !== '' && reachableLengths.has(whole.length);
}

const startsWithValue = (valueText: string, value: unknown): value is string =>
  typeof value === 'string' && valueText.startsWith(JSON.stringify(value).slice(0, -1));

/** Returns the operations that can produce `state`, if the model lists the states that each produces. */
function producersOf(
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
function describeZoneClash(
  columns: Columns,
  { partition, machine }: Decision,
  { operations, state, other }: ZoneClash,
  describe: Describe,
): string {
  const operationsOnState = (wanted: number): Operation[] =>
    operations
      .filter((op) => {
        const effect = machine.effect[op] as number;
        return machine.known?.needs[effect] === wanted || machine.known?.sets[effect] === wanted;
      })
      .map((op) => operationAt(columns, partition.rows[op] as number));
  const [first, second] = [operationsOnState(state), operationsOnState(other)];
  const [value, otherValue] = [machine.show(state), machine.show(other)];
  if (state === other) return `${value} is read too early: ${first.map(describe).join(', ')}`;
  const firstSpanText = `${value} must be the current value ${spanText(first, describe)}`;
  const otherSpan = spanOf(second);
  if (otherSpan.from < otherSpan.to) {
    return (
      `${firstSpanText}, and ${otherValue} ${spanText(second, describe)}: ` +
      'each was written once, and these intervals overlap'
    );
  }
  const witness = (second.find(({ op }) => op === 'get' || op === 'read') ??
    second[0]) as Operation;
  return `${firstSpanText}, but ${describe(witness)} took place meanwhile; neither value was written twice`;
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
  const first = operations.find((operation) => operation.return === from);
  const last = operations.find((operation) => operation.invoke === to);
  const hasWrite = operations.some(({ op }) => op !== 'get' && op !== 'read');
  const begin =
    hasWrite && first !== undefined
      ? `from ${from} (end of ${describe(first)})`
      : 'from the beginning';
  return `${begin} to ${to} (call of ${last === undefined ? '?' : describe(last)})`;
}
