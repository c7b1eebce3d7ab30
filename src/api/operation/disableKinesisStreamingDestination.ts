import type { Operation } from '../context.ts';
import { updateActiveDestination, markDisabling } from '../kinesis/destinations.ts';

export const disableKinesisStreamingDestination: Operation = async (input, context) => ({
  ...(await updateActiveDestination(context, input, {
    operation: 'DISABLE',
    change: (table) => markDisabling(table, context.nowMs()),
  })),
  DestinationStatus: 'DISABLING',
});
