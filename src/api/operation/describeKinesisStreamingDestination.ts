import type { Operation } from '../context.ts';
import { tableNotFound } from '../errors.ts';

export const describeKinesisStreamingDestination: Operation = async (input, { tables }) => {
  const name = input.requiredText('TableName');
  const table = await tables.find(name);
  if (table === undefined) throw tableNotFound(name);
  return {
    TableName: table.name,
    KinesisDataStreamDestinations: (table.destinations ?? []).map((each) => ({
      StreamArn: each.arn,
      DestinationStatus: each.status,
      DestinationStatusDescription: each.failure,
      ApproximateCreationDateTimePrecision: each.precision,
    })),
  };
};
