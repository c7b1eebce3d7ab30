/**
 * A vector index stays consistent with its table through splits, kills, a backfill and a restore.
 * Search results are compared with a brute-force search.
 */
import { expect, it } from 'vitest';
import { placeAfter } from '../../../src/storage/placement.ts';
import { inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';
import { SeededRandom } from '../seededRandom.ts';

const TableName = 'points';
const dimensions = 3;

const index = (IndexName: string, Dimensions = dimensions): object => ({
  IndexName,
  VectorAttribute: { AttributeName: 'v' },
  Projection: { ProjectionType: 'ALL' },
  Dimensions,
  DistanceFunction: 'DOT_PRODUCT',
});
const table = (...VectorIndexes: object[]): object => ({
  TableName,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  VectorIndexes,
});
const numbers = (vector: readonly number[]): object[] => vector.map((each) => ({ N: `${each}` }));

interface Result {
  readonly Item: { readonly k: { readonly S: string } };
  readonly Score: number;
}

/**
 * Writes random vectors, and keeps a reference copy. Components are integers, so that every score
 * is exact.
 */
class Points {
  readonly #calm: Calm;
  readonly #random = new SeededRandom(1);
  readonly #vectors = new Map<string, readonly number[]>();

  constructor(calm: Calm) {
    this.#calm = calm;
  }

  #vector(): readonly number[] {
    return Array.from({ length: dimensions }, () => this.#random.between(-1_000, 1_000));
  }

  async change(count: number): Promise<void> {
    const { endpoints } = this.#calm;
    for (let i = 0; i < count; i += 1) {
      const [k, vector] = [`p${this.#random.below(40)}`, this.#vector()];
      const Key = { k: { S: k } };
      const kind = this.#random.below(6);
      this.#vectors.delete(k);
      if (kind === 0) await endpoints.insist('DeleteItem', { TableName, Key });
      else if (kind === 1) await endpoints.insist('PutItem', { TableName, Item: Key });
      else {
        await endpoints.insist('PutItem', {
          TableName,
          Item: { ...Key, v: { L: numbers(vector) } },
        });
        this.#vectors.set(k, vector);
      }
    }
  }

  /**
   * Retries a search until the index has caught up, and compares the result with the reference
   * copy.
   */
  async expectFound(name: string, IndexName: string, TopK: number): Promise<void> {
    const sought = this.#vector();
    const score = (vector: readonly number[]): number =>
      vector.reduce((sum, each, i) => sum + each * sought[i]!, 0);
    const all = [...this.#vectors].map(([k, vector]) => [k, score(vector)] as const);
    const expected = all.sort((a, b) => b[1] - a[1]).slice(0, TopK);
    const request = { TableName: name, IndexName, TopK, SearchVector: numbers(sought) };
    let found: unknown;
    for (let tries = 0; tries < 120 && String(found) !== String(expected); tries += 1) {
      await this.#calm.seconds(0.25);
      const { json } = await this.#calm.endpoints.ask('SearchVectors', request);
      const results = json?.['SearchResults'] as readonly Result[] | undefined;
      found = results?.map(({ Item, Score }) => [Item.k.S, Score]);
    }
    expect(found).toEqual(expected);
  }
}

it('finds the nearest items after splits, kills, a backfill and a restore', { timeout: 300_000 }, () =>
  inCalmRegion(async (calm) => {
    const ask = calm.endpoints.insist.bind(calm.endpoints);
    const points = new Points(calm);
    await ask('CreateTable', table(index('first')));
    for (let round = 1; round <= 3; round += 1) {
      await points.change(25);
      if (round === 2)
        await ask('UpdateTable', { TableName, VectorIndexUpdates: [{ Create: index('later') }] });
      for (const endpoint of calm.endpoints.all) {
        endpoint.kill();
        endpoint.start();
      }
      expect(await calm.region.controls[0]!.split(TableName, placeAfter(round, 7))).toBe(true);
      await points.expectFound(TableName, 'first', 100);
    }
    await points.expectFound(TableName, 'later', 100);
    await points.expectFound(TableName, 'later', 5);

    const { BackupDetails } = await ask('CreateBackup', { TableName, BackupName: 'kept' });
    const backup = { BackupArn: (BackupDetails as { BackupArn: string }).BackupArn };
    await calm.seconds(10);
    expect(await ask('DescribeBackup', backup)).toMatchObject({
      BackupDescription: {
        SourceTableFeatureDetails: { VectorIndexes: [index('first'), index('later')] },
      },
    });
    const restore = (kept: object): object => {
      return { ...backup, TargetTableName: 'restored', VectorIndexOverride: [kept] };
    };
    const other = await calm.first.ask('RestoreTableFromBackup', restore(index('later', 4)));
    expect(other.error).toBe('Validation');
    expect(await ask('RestoreTableFromBackup', restore(index('later')))).toMatchObject({
      TableDescription: { VectorIndexes: [index('later')] },
    });
    await points.expectFound('restored', 'later', 100);

    await ask('UpdateTable', {
      TableName,
      VectorIndexUpdates: [{ Delete: { IndexName: 'first' } }],
    });
    await calm.seconds(10);
    expect(await ask('DescribeTable', { TableName })).toMatchObject({
      Table: { VectorIndexes: [{ IndexName: 'later', IndexStatus: 'ACTIVE' }] },
    });
  }),
);
