/**
 * Encodes an item change in the format that AWS writes to a Kinesis data stream.
 *
 * Invariant: a record that is sent again has the same `eventID`.
 */
import { hash } from 'node:crypto';
import { toBase64 } from '../../item/base64.ts';
import { attributesToJson } from '../../item/json.ts';
import { encodeStoredItem } from '../../item/storedText.ts';
import { recordBytes } from '../../item/streamRecord.ts';
import type { StreamRecord } from '../../item/streamRecord.ts';
import type { Attributes, Value } from '../../item/value.ts';
import type { KinesisRecord } from '../../services/kinesis/kinesis.ts';
import type { Destination } from '../table/table.ts';
import { regionInArn } from '../table/tableArn.ts';

/** The record size that every data stream accepts, minus space for the partition key. */
const dataBytesMax = (1 << 20) - 64;
const ttlIdentity = { type: 'Service', principalId: 'dynamodb.amazonaws.com' };

export interface RecordOrigin {
  readonly tableName: string;
  readonly destination: Destination;
  readonly group: number;
}

const uuidOf = (text: string): string =>
  hash('md5', text).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');

/** AWS encodes binary values twice on their way to Kinesis, and consumers decode them twice. */
function encodeBinaries(original: Value): Value {
  const { type, value } = original;
  if (type === 'B') return { type, value: toBase64(value) };
  if (type === 'BS') return { type, value: value.map(toBase64) };
  if (type === 'L') return { type, value: value.map(encodeBinaries) };
  return type === 'M' ? { type, value: encodeImage(value) } : original;
}

const encodeImage = (item: Attributes): Attributes =>
  new Map([...item].map(([name, value]) => [name, encodeBinaries(value)]));

function encodeData(
  record: StreamRecord,
  { tableName, destination, group }: RecordOrigin,
  imageNames: readonly string[],
): Buffer {
  const { sequence, event, atMs, images } = record;
  const { id, precision } = destination;
  const json = {
    awsRegion: regionInArn(destination.arn),
    eventID: uuidOf(`${id} ${group} ${sequence}`),
    eventName: event === 'EXPIRE' ? 'REMOVE' : event,
    userIdentity: event === 'EXPIRE' ? ttlIdentity : null,
    recordFormat: 'application/json',
    tableName,
    dynamodb: {
      ApproximateCreationDateTime: Math.floor(precision === 'MICROSECOND' ? atMs * 1_000 : atMs),
      ...Object.fromEntries(
        imageNames.map((name) => [name, attributesToJson(encodeImage(images.get(name)!))]),
      ),
      SizeBytes: recordBytes(record),
      ApproximateCreationDateTimePrecision: precision,
    },
    eventSource: 'aws:dynamodb',
  };
  return Buffer.from(JSON.stringify(json));
}

/**
 * An oversized record is sent with its keys only, because it would otherwise block all later
 * records. All changes to one item go to the same shard.
 */
export function toKinesisRecord(record: StreamRecord, origin: RecordOrigin): KinesisRecord {
  const fullData = encodeData(record, origin, [...record.images.keys()]);
  return {
    PartitionKey: hash('md5', encodeStoredItem(record.images.get('Keys')!)).toUpperCase(),
    Data: fullData.length <= dataBytesMax ? fullData : encodeData(record, origin, ['Keys']),
  };
}
