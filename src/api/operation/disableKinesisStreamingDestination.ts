import type { Operation } from '../context.ts';
import { changeActive, disabling } from '../kinesis/destinations.ts';

export const disableKinesisStreamingDestination: Operation = async (given, context) => ({
  ...(await changeActive(context, given, {
    operation: 'DISABLE',
    change: (table) => disabling(table, context.nowMs()),
  })),
  DestinationStatus: 'DISABLING',
});
