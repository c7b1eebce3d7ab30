import type { Operation } from '../context.ts';
import { validation } from '../errors.ts';
import { updateActiveDestination } from '../kinesis/destinations.ts';

export const updateKinesisStreamingDestination: Operation = async (input, context) => {
  const precision = input
    .nested('UpdateKinesisStreamingConfiguration')
    ?.text('ApproximateCreationDateTimePrecision');
  const identifiers = await updateActiveDestination(context, input, {
    operation: 'UPDATE',
    change(table, live) {
      if (precision === undefined || precision === (live.precision ?? 'MILLISECOND'))
        throw validation(
          'UpdateKinesisStreamingConfiguration must specify a precision different from the current one',
        );
      return { ...table, destinations: table.destinations!.with(-1, { ...live, precision }) };
    },
  });
  return {
    ...identifiers,
    DestinationStatus: 'UPDATING',
    UpdateKinesisStreamingConfiguration: { ApproximateCreationDateTimePrecision: precision },
  };
};
