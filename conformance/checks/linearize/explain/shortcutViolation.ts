/**
 * Describes in one sentence a linearizability violation that one of the checker's shortcuts found.
 * That is a read of a value that was already overwritten (stale), never written (phantom) or
 * written only later (future), or else two unique values whose lifetimes overlap.
 *
 * Invariant: every sentence is true of the history, and names only operations that are reported
 * with it.
 */
import { locatedAt, type Columns } from '../columns.ts';
import type { PartitionDecision } from '../search/decidePartition.ts';
import type { Partition } from '../model.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import type { StaleRead } from '../search/staleReads.ts';
import type { ZoneClash } from '../search/zones.ts';

export type Describe = (operation: Operation) => string;

/**
 * Returns the sentence and the rows that it refers to, or undefined if no shortcut explains the
 * violation. A shortcut is a test that refutes a key without a search. It records either a bad read
 * (`staleRead`) or two values whose lifetimes overlap (`zoneClash`).
 */
export function describeShortcutViolation(
  columns: Columns,
  decision: PartitionDecision,
  describe: Describe,
): { reason: string; rows: number[] } | undefined {
  const { staleRead, zoneClash } = decision;
  const reason =
    staleRead !== undefined
      ? describeStaleRead(columns, decision, staleRead, describe)
      : zoneClash && describeZoneClash(columns, decision, zoneClash, describe);
  if (reason === undefined) return undefined;
  const futureWrite =
    staleRead?.kind === 'future' ? producersOf(decision, staleRead.state).slice(0, 1) : [];
  const involved =
    staleRead === undefined
      ? zoneClash?.operations
      : [staleRead.producer, staleRead.overwriter, staleRead.read];
  const rows = [...(involved ?? []), ...futureWrite]
    .filter((op) => op !== -1)
    .map((op) => decision.partition.rows[op] as number);
  rows.sort((a, b) => (columns.invoke[a] as number) - (columns.invoke[b] as number));
  return { reason, rows };
}

function describeStaleRead(
  columns: Columns,
  { partition, machine }: PartitionDecision,
  staleRead: StaleRead,
  describe: Describe,
): string | undefined {
  const describeOp = (op: number): string => {
    return describe(locatedAt(columns, partition.rows[op] as number));
  };
  // The shortcut treats an append as a bad read only because a later read implies the state before
  // it. The general explanation shows that case better.
  if (locatedAt(columns, partition.rows[staleRead.read] as number).op === 'append')
    return undefined;
  const value = machine.show(staleRead.state);
  // Appends can build a value that no single operation wrote, so "never written" would be
  // misleading.
  if (staleRead.kind !== 'stale' && canBuildFromAppends(columns, partition, value))
    return undefined;
  const read = describeOp(staleRead.read);
  if (staleRead.kind === 'phantom') return `${read} is impossible: nothing ever wrote ${value}`;
  if (staleRead.kind === 'future') {
    const futureWrites = producersOf({ partition, machine }, staleRead.state).map(describeOp);
    const writerText = futureWrites.length === 1 ? `, by ${futureWrites[0]}` : '';
    return `${read} is impossible: ${value} was written only later${writerText}`;
  }
  const overwrite = describeOp(staleRead.overwriter);
  if (staleRead.producer === -1) {
    return `${read} is stale: ${overwrite} had completed, so the initial ${value} was gone`;
  }
  return `${read} is stale: ${overwrite} had completed, after ${describeOp(staleRead.producer)} ended`;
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
  const appendedValues = new Set<unknown>();
  const reachableLengths = new Set([0]);
  for (const row of rows) {
    const written = table.value(value[row] as number);
    if (op[row] === append) appendedValues.add(written);
    else
      for (const each of [written].flat())
        if (startsWithValue(valueText, each)) reachableLengths.add(each.length);
  }
  // A long value is truncated for display and cannot be parsed, so assume that appends could build
  // it.
  if (!valueText.endsWith('"') || appendedValues.size * valueText.length > appendWorkMax)
    return appendedValues.size > 0;
  const targetValue = JSON.parse(valueText) as string;
  for (const offset of reachableLengths) {
    for (const appendedValue of appendedValues) {
      if (typeof appendedValue === 'string' && targetValue.startsWith(appendedValue, offset))
        reachableLengths.add(offset + appendedValue.length);
    }
  }
  return appendedValues.size > 0 && targetValue !== '' && reachableLengths.has(targetValue.length);
}

const startsWithValue = (valueText: string, value: unknown): value is string =>
  typeof value === 'string' && valueText.startsWith(JSON.stringify(value).slice(0, -1));

/**
 * Returns the operations that can produce `state`. `known.made` lists the states that each kind of
 * operation can produce; without that table, the result is empty.
 */
function producersOf(
  { partition, machine }: Pick<PartitionDecision, 'partition' | 'machine'>,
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
  { partition, machine }: PartitionDecision,
  { operations, state, other }: ZoneClash,
  describe: Describe,
): string {
  const operationsOnState = (wantedState: number): Operation[] =>
    operations
      .filter((op) => {
        const effect = machine.effect[op] as number;
        return (
          machine.known?.needs[effect] === wantedState ||
          machine.known?.sets[effect] === wantedState
        );
      })
      .map((op) => locatedAt(columns, partition.rows[op] as number));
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
  const startText =
    hasWrite && first !== undefined
      ? `from ${from} (end of ${describe(first)})`
      : 'from the beginning';
  return `${startText} to ${to} (call of ${last === undefined ? '?' : describe(last)})`;
}
