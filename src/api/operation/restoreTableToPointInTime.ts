import { checkSource, pointNow } from '../backup/backups.ts';
import { checkTime, earliestMs, notRecoverable } from '../backup/recovery.ts';
import { beginRestore } from '../backup/restoredTable.ts';
import type { Operation } from '../context.ts';
import { invalidValues } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import { nameOfResource } from '../table/tags.ts';

function sourceIn(given: Parameters): string {
  const [name, arn] = [given.text('SourceTableName'), given.text('SourceTableArn')];
  if ((name === undefined) === (arn === undefined))
    throw invalidValues('One of SourceTableName and SourceTableArn must be specified');
  return name ?? nameOfResource(arn!);
}

export const restoreTableToPointInTime: Operation = async (given, context) => {
  const name = sourceIn(given);
  const source = await context.tables.findMade(name);
  checkSource(source, name);
  const lastMs = context.nowMs();
  if (earliestMs(context, source) === undefined) throw notRecoverable(name);
  const atMs = given.timeMs('RestoreDateTime');
  if ((given.flag('UseLatestRestorableTime') === true) === (atMs !== undefined))
    throw invalidValues('One of RestoreDateTime and UseLatestRestorableTime must be specified');
  const asked = { parameter: 'RestoreDateTime', error: 'InvalidRestoreTimeException' };
  if (atMs !== undefined) await checkTime(context, source, { ...asked, atMs });
  const from = { ...(await pointNow(context, source)), ...(atMs !== undefined && { atMs }) };
  return beginRestore(context, given, { source, from, atMs: atMs ?? lastMs, isFilling: true });
};
