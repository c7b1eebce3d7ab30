/**
 * The violation in one sentence, where a shortcut of the engine or a look at the few operations
 * that are left tells what is wrong. What must hold: every sentence is true of the history and
 * names operations that are shown beside it.
 */
import { operationAt } from '../columns.ts';
import type { Columns } from '../columns.ts';
import type { Decision } from '../search/decide.ts';
import type { Partition } from '../model.ts';
import type { Operation } from '../operation.ts';
import type { StaleRead } from '../search/staleReads.ts';
import type { ZoneClash } from '../search/zones.ts';

export type Describe = (operation: Operation) => string;

/** What a shortcut found, and its rows; undefined where nothing but the search can tell. */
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
  // An append needs a state only because of who read later: the search says it better.
  if (operationAt(columns, partition.rows[stale.read] as number).op === 'append') return undefined;
  const value = machine.show(stale.state);
  // Appends may make a value that none of them wrote: what keeps them from it has to be shown.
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

/** So much is tried; beyond, the search is left to say what is wrong. */
const triesMax = 100_000;

/** May appends make this value, in another order or over another beginning? */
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
  // What is shown is cut short where it is long.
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

/** Two values, each written once, that both have to be there at one time. */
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

/** From the first return of a value's operations to their last call. */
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
