/** Destinations while groups split, endpoints are killed, and Kinesis fails. */
import { expect, it, vi } from 'vitest';
import { keyOfItem } from '../../../src/api/table/itemKeys.ts';
import { KinesisFailed } from '../../../src/services/kinesis/kinesis.ts';
import type { Kinesis } from '../../../src/services/kinesis/kinesis.ts';
import { Unavailable } from '../../../src/services/requests/client.ts';
import { placeAfter } from '../../../src/storage/placement.ts';
import { bankTable as TableName, booking, createBank } from '../bankCalls.ts';
import { inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';
import type { ProcessLife } from '../processLife.ts';
import { StreamReader } from '../streamReader.ts';
import type { Changed } from '../streamReader.ts';

const destination = { TableName, StreamArn: 'arn:aws:kinesis:local:000000000000:stream/changes' };

async function forwarded(calm: Calm) {
  const taken: Changed<unknown>[] = [];
  const warned: unknown[] = [];
  /** `silent`: it takes records, and its answers are lost. `busy`: it takes the first ones alone. It `refuses` records with that text. */
  const service = { is: 'well' as 'well' | 'away' | 'silent' | 'busy', refuses: '\n' };
  const kinesisOf = (life: ProcessLife): Kinesis => ({
    check: () => Promise.resolve(),
    async put(_, records) {
      await life.wait(20_000);
      if (service.is === 'away') throw new KinesisFailed('ECONNREFUSED');
      if (Buffer.from(records[0]!.Data).includes(service.refuses)) return records;
      const count = service.is === 'busy' ? 2 : records.length;
      for (const { Data } of records.slice(0, count))
        taken.push(JSON.parse(Buffer.from(Data).toString()) as Changed<unknown>);
      await life.wait(20_000);
      if (service.is === 'silent') throw new KinesisFailed('no answer');
      return records.slice(count);
    },
    close: () => undefined,
  });
  // Endpoints use the earlier of this time and their own.
  const regionTime = { ms: Infinity };
  const restart = (): void => {
    for (const endpoint of calm.endpoints.all) {
      endpoint.kill();
      endpoint.more = (life) => ({ kinesis: kinesisOf(life), regionMs: async () => regionTime.ms });
      endpoint.start();
      vi.spyOn(endpoint.context, 'failed').mockImplementation((error) => warned.push(error));
    }
  };
  const ask = calm.endpoints.insist.bind(calm.endpoints);
  const told = async () =>
    JSON.stringify(await calm.first.ask('DescribeKinesisStreamingDestination', { TableName }));
  const until = async (text: string): Promise<void> => {
    while (!(await told()).includes(text)) await calm.seconds(1);
  };
  restart();
  await ask('CreateTable', { ...createBank, StreamSpecification: undefined });
  await ask('EnableKinesisStreamingDestination', destination);
  return { ask, taken, warned, service, restart, told, until, regionTime };
}

it('sends each change at least once, and first in its order, up to the deletion of its table', () =>
  inCalmRegion(async (calm) => {
    const { ask, taken, service, restart, until } = await forwarded(calm);
    let written = 0;
    for (const [i, is] of (['well', 'away', 'silent', 'away', 'busy'] as const).entries()) {
      service.is = is;
      for (let k = 0; k < 20; k += 1)
        await ask('UpdateItem', booking(`a${k % 15}`, (written += 1), 0));
      expect(
        await calm.region.controls[0]!.split(TableName, placeAfter(1 + ((i * 4) % 10), 11)),
      ).toBe(true);
      await calm.seconds(3);
      if (is === 'silent') restart();
    }
    await ask('TransactWriteItems', {
      TransactItems: ['a1', 'a2'].map((k) => ({ Update: booking(k, (written += 1), 0) })),
    });
    const { Items } = await ask('Scan', { TableName, ConsistentRead: true });
    await ask('DeleteTable', { TableName });
    await until('ResourceNotFound');
    const reader = new StreamReader(ask, '');
    reader.records.push(...new Map(taken.map((record) => [record.eventID, record])).values());
    expect(taken.length).toBeGreaterThan(written);
    expect(reader.records).toHaveLength(written);
    expect(reader.judge(Items as unknown[])).toBeUndefined();
  }));

it('tells why Kinesis takes nothing, and can be disabled all the same', () =>
  inCalmRegion(async (calm) => {
    const { ask, taken, warned, service, told, until } = await forwarded(calm);
    service.is = 'away';
    await ask('UpdateItem', booking('a', 1, 0));
    await until('ECONNREFUSED');
    await calm.seconds(5);
    expect(warned).toHaveLength(1);
    await ask('DisableKinesisStreamingDestination', destination);
    await calm.seconds(5);
    expect(await told()).toContain('DISABLING');
    for (const endpoint of calm.endpoints.all) endpoint.aheadMs = 60_000;
    await until('"DISABLED"');
    expect(await told()).toContain('given up');
    expect(taken).toEqual([]);
  }));

it('gives nothing up for one failure, long after it was disabled', () =>
  inCalmRegion(async (calm) => {
    const { ask, taken, service, until } = await forwarded(calm);
    // So few are taken at once that they last for a minute.
    service.is = 'busy';
    const written = 400;
    for (let k = 1; k <= written; k += 1) await ask('UpdateItem', booking('a', k, 0));
    await ask('DisableKinesisStreamingDestination', destination);
    await calm.seconds(61);
    expect(taken.length).toBeLessThan(written);
    service.is = 'away';
    await until('ECONNREFUSED');
    service.is = 'well';
    await until('"DISABLED"');
    expect(new Set(taken.map(({ eventID }) => eventID)).size).toBe(written);
  }));

it('gives up no records of other groups for one that is refused', () =>
  inCalmRegion(async (calm) => {
    const { ask, taken, service, told, until } = await forwarded(calm);
    const { items, tables } = calm.first.context;
    const table = await tables.get(TableName);
    const groupOf = (value: string): number =>
      items.groupOf(keyOfItem(table, new Map([['k', { type: 'S', value }]])));
    const other = [...'abcdefgh'].find((k) => groupOf(k) !== groupOf('refused'))!;
    Object.assign(service, { is: 'away', refuses: 'refused' });
    await ask('UpdateItem', booking('refused', 0, 0));
    const written = 300;
    for (let k = 1; k <= written; k += 1) await ask('UpdateItem', booking(other, k, 0));
    await ask('DisableKinesisStreamingDestination', destination);
    service.is = 'busy';
    await until('"DISABLED"');
    expect(await told()).toContain('given up');
    expect(new Set(taken.map(({ eventID }) => eventID)).size).toBe(written);
  }));

it('gives nothing up by clocks that are ahead of the region', () =>
  inCalmRegion(async (calm) => {
    const { ask, taken, service, until, regionTime } = await forwarded(calm);
    service.is = 'away';
    await ask('UpdateItem', booking('a', 1, 0));
    await until('ECONNREFUSED');
    await ask('DisableKinesisStreamingDestination', destination);
    regionTime.ms = calm.first.context.nowMs();
    for (const endpoint of calm.endpoints.all) endpoint.aheadMs = 8 * 86_400_000;
    await calm.seconds(3);
    service.is = 'well';
    await until('"DISABLED"');
    expect(taken.length).toBeGreaterThan(0);
  }));

it('sends the records of other groups while one is away, and its own when it is back', () =>
  inCalmRegion(async (calm) => {
    const { ask, taken, service, until } = await forwarded(calm);
    await until('"ACTIVE"');
    const [away] = (await calm.first.context.tables.get(TableName)).parts!;
    service.is = 'away';
    const accounts = [...'abcdefgh'];
    for (const account of accounts) await ask('UpdateItem', booking(account, 1, 0));
    const spies = calm.endpoints.all.map(({ context: { items } }) => {
      const get = items.get.bind(items);
      return vi
        .spyOn(items, 'get')
        .mockImplementation((key, isEventual, group, toll) =>
          group === away!.group
            ? Promise.reject(new Unavailable('away'))
            : get(key, isEventual, group, toll),
        );
    });
    await calm.seconds(0.5);
    service.is = 'well';
    await calm.seconds(3);
    expect(taken.length).toBeGreaterThan(0);
    expect(taken.length).toBeLessThan(accounts.length);
    for (const spy of spies) spy.mockRestore();
    await calm.seconds(2);
    expect(taken).toHaveLength(accounts.length);
  }));
