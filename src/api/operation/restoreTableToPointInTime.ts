import { checkSource, currentLogPoint } from '../backup/backups.ts';
import {
  checkRestorableTime,
  earliestRestorableMs,
  recoveryNotEnabled,
} from '../backup/recovery.ts';
import { startRestore } from '../backup/restoredTable.ts';
import type { Operation } from '../context.ts';
import { invalidValues } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import { nameOfResource } from '../table/tags.ts';

function parseSourceName(input: Parameters): string {
  const [name, arn] = [input.text('SourceTableName'), input.text('SourceTableArn')];
  if ((name === undefined) === (arn === undefined))
    throw invalidValues('One of SourceTableName and SourceTableArn must be specified');
  return name ?? nameOfResource(arn!);
}

export const restoreTableToPointInTime: Operation = async (input, context) => {
  const name = parseSourceName(input);
  const source = await context.tables.findWhenCreated(name);
  checkSource(source, name);
  const latestMs = context.nowMs();
  if (earliestRestorableMs(context, source) === undefined) throw recoveryNotEnabled(name);
  const atMs = input.timeMs('RestoreDateTime');
  if ((input.flag('UseLatestRestorableTime') === true) === (atMs !== undefined))
    throw invalidValues('One of RestoreDateTime and UseLatestRestorableTime must be specified');
  const errorDetails = { parameter: 'RestoreDateTime', error: 'InvalidRestoreTimeException' };
  if (atMs !== undefined) await checkRestorableTime(context, source, { ...errorDetails, atMs });
  const from = { ...(await currentLogPoint(context, source)), ...(atMs !== undefined && { atMs }) };
  return startRestore(context, input, { source, from, atMs: atMs ?? latestMs, isFilling: true });
};
