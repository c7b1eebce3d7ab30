import type { Operation } from '../context.ts';
import { unsupportedOnStrongTable, tableNotFound, validation } from '../errors.ts';
import { isStrong } from '../table/replication.ts';
import { withChangesStamped } from '../global/settings.ts';
import { recordSettingChange } from '../table/quotas.ts';
import { requireActive } from '../table/tables.ts';
import type { Table } from '../table/table.ts';

function withTimeToLive(
  { timeToLive, ...table }: Table,
  attribute: string,
  isEnabled: boolean,
): Table {
  if (isEnabled && timeToLive !== undefined) throw validation('TimeToLive is already enabled');
  // `lookedMs` is the start of the latest scan for expired items, and 0 means never.
  if (isEnabled) return { ...table, timeToLive: { attribute, lookedMs: 0 } };
  if (timeToLive === undefined) throw validation('TimeToLive is already disabled');
  if (timeToLive.attribute !== attribute)
    throw validation(
      `TimeToLive is active on a different AttributeName: current AttributeName is ${timeToLive.attribute}`,
    );
  return table;
}

export const updateTimeToLive: Operation = async (input, context) => {
  const { tables, nowMs } = context;
  const name = input.requiredText('TableName');
  const specification = input.nested('TimeToLiveSpecification')!;
  const isEnabled = specification.flag('Enabled')!;
  const attribute = specification.requiredText('AttributeName');
  const table = await tables.update(name, (before) => {
    requireActive(before);
    if (isStrong(before)) throw unsupportedOnStrongTable('Time to live is');
    const after = recordSettingChange(
      withTimeToLive(before, attribute, isEnabled),
      'timeToLive',
      nowMs(),
    );
    return withChangesStamped(after, context);
  });
  if (table === undefined) throw tableNotFound(name);
  return { TimeToLiveSpecification: { Enabled: isEnabled, AttributeName: attribute } };
};
