import type { BatchResult } from './batch.ts';
import type { Tables } from './expander.ts';
import type { RecordSet } from './recordTable.ts';
import { idOfRecord, isRecordId, recordIndexOf } from './valueCodec.ts';

/**
 * Adds a worker's findings to the tables. The states that are still new get the indexes and parents
 * that they would have got had this thread expanded the batch.
 */
export function mergeBatch(
  { records, firstProvisionalIndex, origins }: BatchResult,
  { values, states, classes }: Tables,
  onNewState: (parent: number, action: number) => void,
): void {
  const firstProvisionalId = idOfRecord(firstProvisionalIndex);
  const permanentIds: number[] = [];
  /** Renumbers the record whose length is at `log[at]`, adds it, and returns its index. */
  const add = (table: RecordSet, log: Int32Array, at: number): number => {
    const end = at + 1 + log[at]!;
    for (let i = at + 1; i < end; i++) {
      const id = log[i]!;
      if (id >= firstProvisionalId && isRecordId(id))
        log[i] = permanentIds[recordIndexOf(id) - firstProvisionalIndex]!;
    }
    return table.add(log, at + 1, end);
  };
  // A value follows its parts in the log.
  for (let at = 0; at < records.values.length; at += 1 + records.values[at]!)
    permanentIds.push(idOfRecord(add(values, records.values, at)));
  const hasClasses = records.classes.length > 0;
  for (let i = 0, stateAt = 0, classAt = 0; i < origins.length; i += 2) {
    const isFirstOfClass = !hasClasses || classes.size === add(classes, records.classes, classAt);
    if (isFirstOfClass && states.size === add(states, records.states, stateAt))
      onNewState(origins[i]!, origins[i + 1]!);
    stateAt += 1 + records.states[stateAt]!;
    if (hasClasses) classAt += 1 + records.classes[classAt]!;
  }
}
