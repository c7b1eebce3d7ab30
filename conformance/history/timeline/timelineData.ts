/** Converts a history and the result of its check into the data of a timeline. */
import { operationsOf } from '../columns.ts';
import type { Columns } from '../columns.ts';
import { Interner, showValue } from '../interner.ts';
import type { HistoryResult } from '../linearizability.ts';
import type { Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import { printable } from '../printable.ts';
import type { Turns } from '../turns.ts';
import { callText, operationText } from '../why/operationText.ts';
import type { Describe } from '../why/sentence.ts';
import { outcomes } from './data.ts';
import type { Band, TimelineData } from './data.ts';
import { keyOrders } from './keyOrders.ts';
import type { KeyOrders } from './keyOrders.ts';

interface DataOptions {
  readonly bands?: readonly Band[];
  readonly describe?: Describe | undefined;
  /** Enables linearization points, for a history in columns. */
  readonly model?: Model | undefined;
  /** Time to spend on finding them. */
  readonly limitMs?: number;
  readonly operationsMax?: number;
}

export const orderLimitMs = 10_000;
/** About 30 MB of HTML. */
const defaultOperationsMax = 500_000;

export function* timelineData(
  history: Columns | readonly Operation[],
  result: HistoryResult,
  options: DataOptions,
): Turns<TimelineData> {
  const { model, limitMs = orderLimitMs, operationsMax = defaultOperationsMax } = options;
  const all = 'table' in history ? operationsOf(history) : history;
  const table = 'table' in history ? history.table : new Interner();
  if (all.length > operationsMax) {
    const shown = excerpt(all, result, operationsMax);
    const data = assemble(shown, table, result, options);
    const note = `Only ${shown.length} of ${all.length} operations are shown, without linearization points.`;
    return { ...data, notes: [note, ...data.notes] };
  }
  if (model === undefined || !('table' in history)) return assemble(all, table, result, options);
  const found = yield* keyOrders(history, model, result, limitMs);
  return assemble(all, table, result, { ...options, found });
}

/** The operations of the violation and those around its end, or else the first ones. */
function excerpt(all: readonly Operation[], result: HistoryResult, size: number): Operation[] {
  const refused = result.longestPrefix?.refused.map(({ operation }) => operation) ?? [];
  const rows = locate(all, [...(result.operationsInvolved ?? []), ...refused]);
  const centre = rows.reduce((a, b) => Math.max(a, b), 0);
  const from = Math.max(0, Math.min(centre - (size >> 1), all.length - size));
  const required = new Set(rows.slice(-size));
  return all.filter((_, row) => required.has(row) || (row >= from && row < from + size));
}

function assemble(
  operations: readonly Operation[],
  table: Interner,
  result: HistoryResult,
  { bands = [], describe = callText, found }: DataOptions & { readonly found?: KeyOrders },
): TimelineData {
  const keyIds = operations.map(({ key }, row) =>
    found === undefined ? table.intern(key) : (found.partitionOf?.[row] ?? 0),
  );
  const keys = enumerate(keyIds, (id) => showValue(table.value(id)));
  const processes = operations.map(({ process }) => process);
  const clients = enumerate(processes, String);
  const involved = locate(operations, result.operationsInvolved ?? []).filter((row) => row >= 0);
  const reported = result.key === undefined ? -1 : table.intern(result.key);
  const isOneKey = involved.every((row) => keyIds[row] === reported);
  const refused = result.longestPrefix?.refused ?? [];
  const refusedOperations = refused.map(({ operation }) => operation);
  const refusals = locate(operations, refusedOperations)
    .map((operation, at) => ({ operation, why: refused[at]?.why ?? '' }))
    .filter(({ operation }) => operation >= 0);
  return {
    clients: clients.entries.map(({ name }) => name),
    keys: keys.entries.map(({ value, name }) => {
      const order = found?.orders.get(value);
      return { name, ...(order && { order }) };
    }),
    label: operations.map((operation) => describe(operation)),
    client: processes.map((process) => clients.index.get(process) as number),
    key: keyIds.map((id) => keys.index.get(id) as number),
    outcome: operations.map(({ status, eventual }) =>
      outcomes.indexOf(status === 'ok' && eventual === true ? 'eventual' : status),
    ),
    invoke: operations.map(({ invoke }) => invoke),
    end: operations.map((operation) => (operation.status === 'info' ? null : operation.return)),
    involved,
    refusals: found?.orders.get(reported)?.refusals ?? refusals,
    firstKey: isOneKey ? keys.index.get(reported) : undefined,
    // JSON has no infinity.
    bands: bands.map(({ from, to, label }) => ({
      from: Math.max(from, -Number.MAX_VALUE),
      to: Math.min(to, Number.MAX_VALUE),
      label,
    })),
    notes: [...(result.notes ?? []), ...(found?.notes ?? [])],
  };
}

/** Numbers the distinct values in the natural order of their names. */
function enumerate<T>(
  values: readonly T[],
  nameOf: (value: T) => string,
): { entries: { value: T; name: string }[]; index: Map<T, number> } {
  const collator = new Intl.Collator('en', { numeric: true });
  const entries = [...new Set(values)]
    .map((value) => ({ value, name: printable(nameOf(value)) }))
    .sort((a, b) => collator.compare(a.name, b.name));
  return { entries, index: new Map(entries.map(({ value }, at) => [value, at])) };
}

/** The row of each wanted operation, or -1. Results hold copies, with retries merged. */
function locate(all: readonly Operation[], wanted: readonly Operation[]): number[] {
  const times = new Set(wanted.map(({ invoke }) => invoke));
  const call = ({ process, invoke, op }: Operation): string =>
    JSON.stringify([process, invoke, op]);
  const whole = (operation: Operation): string =>
    `${call(operation)} ${operation.status} ${operationText(operation)}`;
  const rows = new Map<string, number>();
  all.forEach((operation, row) => {
    if (times.has(operation.invoke)) rows.set(call(operation), row).set(whole(operation), row);
  });
  return wanted.map((operation) => rows.get(whole(operation)) ?? rows.get(call(operation)) ?? -1);
}
