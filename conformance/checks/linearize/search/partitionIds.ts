/**
 * Returns the interned partition ID of each row, or undefined if the model has only one partition.
 */
import { operationAt, type Columns } from '../columns.ts';
import type { CompiledModel } from '../model.ts';
import { guardModel } from '../models/guardedModel.ts';
import { toModelOperation } from '../models/bigInts.ts';

export function partitionIds(columns: Columns, model: CompiledModel): Int32Array | undefined {
  if (model.shortcuts.registers !== undefined) return columns.key;
  const { partition } = guardModel(model);
  if (partition === undefined) return undefined;
  const ids = new Int32Array(columns.count);
  for (let row = 0; row < ids.length; row += 1) {
    ids[row] = columns.table.intern(partition(toModelOperation(operationAt(columns, row))));
  }
  return ids;
}
