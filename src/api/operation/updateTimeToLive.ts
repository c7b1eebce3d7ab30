import type { Operation } from '../context.ts';
import { notOfStrong, tableNotThere, validation } from '../errors.ts';
import { isStrong } from '../table/replication.ts';
import { withChangesStamped } from '../global/settings.ts';
import { withChange } from '../table/quotas.ts';
import { refuseDeleted } from '../table/tables.ts';
import type { Table } from '../table/table.ts';

function withTimeToLive({ timeToLive, ...table }: Table, attribute: string, is: boolean): Table {
  if (is && timeToLive !== undefined) throw validation('TimeToLive is already enabled');
  if (is) return { ...table, timeToLive: { attribute, lookedMs: 0 } };
  if (timeToLive === undefined) throw validation('TimeToLive is already disabled');
  if (timeToLive.attribute !== attribute)
    throw validation(
      `TimeToLive is active on a different AttributeName: current AttributeName is ${timeToLive.attribute}`,
    );
  return table;
}

export const updateTimeToLive: Operation = async (given, context) => {
  const { tables, nowMs } = context;
  const name = given.neededText('TableName');
  const specification = given.inner('TimeToLiveSpecification')!;
  const isEnabled = specification.flag('Enabled')!;
  const attribute = specification.neededText('AttributeName');
  const table = await tables.update(name, (before) => {
    refuseDeleted(before);
    if (isStrong(before)) throw notOfStrong('Time to live is');
    const after = withChange(withTimeToLive(before, attribute, isEnabled), 'timeToLive', nowMs());
    return withChangesStamped(after, context);
  });
  if (table === undefined) throw tableNotThere(name);
  return { TimeToLiveSpecification: { Enabled: isEnabled, AttributeName: attribute } };
};
