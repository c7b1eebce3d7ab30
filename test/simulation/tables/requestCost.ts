/**
 * What a whole request costs when it runs alone, by DynamoDB's rules as tableModel.ts states them.
 * Nothing here uses the database's code.
 */
import { sum } from './items.ts';
import type { Item } from './items.ts';
import { isApplied } from './plan.ts';
import type { Plan } from './plan.ts';
import { applyCall, isRead, readUnits } from './tableModel.ts';
import type { Units } from './tableModel.ts';

export interface RequestCost {
  readonly kind: 'read' | 'write';
  readonly charged: Units;
  /** Undefined if the request fails. A batch reports nothing for a statement that fails. */
  readonly reported: Units | undefined;
  /** The table afterwards. */
  readonly items: readonly Item[];
}

export function addUnits(all: readonly Units[]): Units {
  const names = ['table', 'local', 'global'] as const;
  return Object.fromEntries(names.map((name) => [name, sum(all.map((each) => each[name] ?? 0))]));
}

export function costOfRead(items: readonly Item[], units: Units): RequestCost {
  return { kind: 'read', charged: units, reported: units, items };
}

export function costOfRequest(
  before: readonly Item[],
  { calls, scan }: Plan,
  isBatch: boolean,
): RequestCost {
  if (scan !== undefined) return costOfRead(before, applyCall(before, scan).units());
  let items = before;
  const effects = calls.map((call) => {
    const effect = applyCall(
      items.filter(({ k }) => k === call.k),
      call,
    );
    items = [...items.filter(({ k }) => k !== call.k), ...effect.items];
    return effect;
  });
  const charged = addUnits(effects.map(({ units }) => units()));
  if (calls.every(isRead)) return costOfRead(before, charged);
  const applied = effects.filter(isApplied);
  if (isBatch || applied.length === calls.length)
    return {
      kind: 'write',
      charged,
      reported: addUnits(applied.map(({ units }) => units())),
      items,
    };
  // A cancelled transaction pays for all its members, but never reaches a global index.
  return { kind: 'write', charged: { ...charged, global: 0 }, reported: undefined, items: before };
}

/** A transaction that is sent again with its token costs as much as reading its items. */
export function costOfRepetition(items: readonly Item[], { calls }: Plan): RequestCost {
  const found = calls.map((call) =>
    items.find(({ k, s }) => k === call.k && 's' in call && s === call.s),
  );
  return costOfRead(items, { table: sum(found.map((item) => readUnits([item], 'transactional'))) });
}
