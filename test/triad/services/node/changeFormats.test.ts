/**
 * Tests which data format a write requires before a node accepts it. Formats are named after the
 * feature that introduced them. A write's `indexing` describes its table's indexes, stream and
 * Kinesis destination. Each case lists the indexing, the format of a single write, and that of a
 * transaction.
 */
import { expect, it } from 'vitest';
import { encodeChange } from '../../../../src/item/change.ts';
import type { Indexing } from '../../../../src/item/indexes.ts';
import { formatOfChange } from '../../../../src/services/node/serving/changeFormats.ts';
import { encodeSteps } from '../../../../src/services/transactions/stepCodec.ts';

const baseIndexing: Indexing = { key: 'k', end: '', local: [], global: [], marks: '', atMs: 0 };
const streamSettings = { records: 'r', view: 'KEYS_ONLY', keys: [], since: 0 } as const;
/** An item whose text resembles a change to a table with a stream. */
const item = new Map([['a', { type: 'S', value: '{"indexing":{"stream"' } as const]]);

it.each([
  [undefined, undefined, 'transactions'],
  [baseIndexing, 'secondary indexes', 'transactions'],
  [{ stream: streamSettings, ...baseIndexing }, 'streams', 'streams'],
  [
    { destination: streamSettings, ...baseIndexing },
    'Kinesis destinations',
    'Kinesis destinations',
  ],
] as const)(
  'derives the required format from the table, for a single write and in a transaction: %#',
  (indexing, singleFormat, transactionFormat) => {
    const change = encodeChange({ kind: 'put', item, values: new Map(), indexing });
    const step = JSON.stringify({ is: 'prepare', shape: { version: 0, indexing }, change });
    expect([change, encodeSteps([step])].map(formatOfChange)).toEqual([
      singleFormat,
      transactionFormat,
    ]);
  },
);
