import type { Operation } from '../context.ts';
import { inUse, notOfStrong, tableNotThere, validation } from '../errors.ts';
import { isStrong } from '../table/replication.ts';
import { removeItems } from '../maintenance/removal.ts';
import { deletionDescription } from '../tableDescription.ts';
import type { Table } from '../table/table.ts';

/** An index build that has made no progress for this long no longer blocks deleting the table. */
const silentMs = 60_000;

function refuseGrowing({ name, global = [] }: Table, nowMs: number): void {
  // Another endpoint's clock may have been ahead.
  const isSilent = (atMs: number): boolean => Math.abs(nowMs - atMs) >= silentMs;
  const growing = global.find(
    ({ work }) => work !== undefined && work.phase !== 'gone' && !isSilent(work.atMs),
  );
  if (growing === undefined) return;
  throw inUse(
    `Attempt to change a resource which is still in use: Index is being created.  Table: ${name} Index: ${growing.name}`,
  );
}

export const deleteTable: Operation = async (given, context) => {
  const name = given.neededText('TableName');
  let isBegun = false;
  const table = await context.tables.update(name, (before) => {
    isBegun = before.status !== 'DELETING';
    if (!isBegun) return before;
    if (before.isProtected)
      throw validation(
        'Resource cannot be deleted as it is currently protected against deletion. Disable deletion protection first.',
      );
    if (isStrong(before))
      throw notOfStrong('Remove both other regions with UpdateTable first: deleting a single replica is');
    refuseGrowing(before, context.nowMs());
    return { ...before, status: 'DELETING' };
  });
  if (table === undefined) throw tableNotThere(name);
  if (isBegun) context.later((signal) => removeItems(context, table, signal));
  return { TableDescription: deletionDescription(table) };
};
