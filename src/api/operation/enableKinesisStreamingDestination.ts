import { KinesisFailed } from '../../services/kinesis/kinesis.ts';
import type { Context, Operation } from '../context.ts';
import { tableNotThere, validation } from '../errors.ts';
import { activate, checkNodes, dataStreamIn, liveDestination } from '../kinesis/destinations.ts';
import type { Destination, Table } from '../table/table.ts';
import { refuseDeleted } from '../table/tables.ts';

/** The most ended destinations to retain, because they are stored in the table's metadata. */
const endedMax = 10;

function checkFree(table: Table): void {
  refuseDeleted(table);
  if (liveDestination(table) !== undefined)
    throw validation(
      'Table is not in a valid state to enable Kinesis Streaming Destination: ' +
        'EnableKinesisStreamingDestination must be DISABLED or ENABLE_FAILED to perform ENABLE operation.',
    );
}

/** Returns the reason why the data stream is unusable, or undefined if it exists. */
async function failureOf({ kinesis }: Context, stream: string): Promise<string | undefined> {
  if (kinesis === undefined)
    throw validation('Kinesis is not configured for this region. Set `kinesis` in its region.json');
  try {
    await kinesis.check(stream);
    return undefined;
  } catch (error) {
    if (!(error instanceof KinesisFailed)) throw error;
    return error.message;
  }
}

function withDestination(table: Table, asked: Omit<Destination, 'since' | 'status'>): Table {
  checkFree(table);
  const ended = (table.destinations ?? []).filter(({ arn }) => arn !== asked.arn).slice(-endedMax);
  const since = (table.version ?? 0) + 1;
  return asked.failure === undefined
    ? {
        ...table,
        version: since,
        destinations: [...ended, { ...asked, since, status: 'ENABLING' }],
      }
    : { ...table, destinations: [...ended, { ...asked, since, status: 'ENABLE_FAILED' }] };
}

export const enableKinesisStreamingDestination: Operation = async (given, context) => {
  const [name, arn] = [given.neededText('TableName'), given.neededText('StreamArn')];
  const precision = given
    .inner('EnableKinesisStreamingConfiguration')
    ?.text('ApproximateCreationDateTimePrecision');
  const stream = dataStreamIn(arn);
  if (stream === undefined)
    throw validation(`Invalid StreamArn: ${arn} is not a Kinesis data stream`);
  const found = await context.tables.findMade(name);
  if (found === undefined) throw tableNotThere(name);
  checkFree(found);
  const asked = { id: context.newId(), arn, precision, failure: await failureOf(context, stream) };
  await checkNodes(context);
  const table = await context.tables.update(name, (before) => withDestination(before, asked));
  if (table === undefined) throw tableNotThere(name);
  // Activate before responding, so that every later write is forwarded. If a group is unavailable,
  // a background worker finishes the activation.
  await activate(context, table).catch(() => undefined);
  return {
    TableName: table.name,
    StreamArn: arn,
    DestinationStatus: 'ENABLING',
    EnableKinesisStreamingConfiguration: { ApproximateCreationDateTimePrecision: precision },
  };
};
