import type { Operation } from '../context.ts';
import { validation } from '../errors.ts';
import { changeActive } from '../kinesis/destinations.ts';

export const updateKinesisStreamingDestination: Operation = async (given, context) => {
  const precision = given
    .inner('UpdateKinesisStreamingConfiguration')
    ?.text('ApproximateCreationDateTimePrecision');
  const named = await changeActive(context, given, {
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
    ...named,
    DestinationStatus: 'UPDATING',
    UpdateKinesisStreamingConfiguration: { ApproximateCreationDateTimePrecision: precision },
  };
};
