import type { Operation } from '../context.ts';
import { tableNotFound } from '../errors.ts';

export const describeTimeToLive: Operation = async (input, { tables }) => {
  const name = input.requiredText('TableName');
  const table = await tables.find(name);
  if (table === undefined) throw tableNotFound(name);
  const attribute = table.timeToLive?.attribute;
  return {
    TimeToLiveDescription: {
      TimeToLiveStatus: attribute === undefined ? 'DISABLED' : 'ENABLED',
      ...(attribute !== undefined && { AttributeName: attribute }),
    },
  };
};
