/**
 * A vector index stays consistent with its table through splits, kills, a backfill and a restore.
 * Search results are compared with a brute-force search.
 */
import { expect, it } from 'vitest';
import { keyHashAtFraction } from '../../../src/storage/placement.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { SeededRandom } from '../../simulation/seededRandom.ts';

const TableName = 'points';
const dimensions = 3;

const indexDefinition = (IndexName: string, Dimensions = dimensions): object => ({
  IndexName,
  VectorAttribute: { AttributeName: 'v' },
  Projection: { ProjectionType: 'ALL' },
  Dimensions,
  DistanceFunction: 'DOT_PRODUCT',
});
const tableDefinition = (...VectorIndexes: object[]): object => ({
  TableName,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  VectorIndexes,
});
const toNumberAttributes = (vector: readonly number[]): object[] =>
  vector.map((each) => ({ N: `${each}` }));

interface SearchResult {
  readonly Item: { readonly k: { readonly S: string } };
  readonly Score: number;
}

/**
 * Writes random vectors, and keeps a reference copy. Components are integers, so that every score
 * is exact.
 */
class VectorWriter {
  readonly #fixture: RegionFixture;
  readonly #random = new SeededRandom(1);
  readonly #vectors = new Map<string, readonly number[]>();

  constructor(fixture: RegionFixture) {
    this.#fixture = fixture;
  }

  #randomVector(): readonly number[] {
    return Array.from({ length: dimensions }, () => this.#random.between(-1_000, 1_000));
  }

  async writeRandomItems(count: number): Promise<void> {
    const { endpoints } = this.#fixture;
    for (let i = 0; i < count; i += 1) {
      const [k, vector] = [`p${this.#random.below(40)}`, this.#randomVector()];
      const Key = { k: { S: k } };
      const kind = this.#random.below(6);
      this.#vectors.delete(k);
      if (kind === 0) await endpoints.askUntilDone('DeleteItem', { TableName, Key });
      else if (kind === 1) await endpoints.askUntilDone('PutItem', { TableName, Item: Key });
      else {
        await endpoints.askUntilDone('PutItem', {
          TableName,
          Item: { ...Key, v: { L: toNumberAttributes(vector) } },
        });
        this.#vectors.set(k, vector);
      }
    }
  }

  /**
   * Retries a search until the index has caught up, and compares the result with the reference
   * copy.
   */
  async expectSearchResults(name: string, IndexName: string, TopK: number): Promise<void> {
    const queryVector = this.#randomVector();
    const score = (vector: readonly number[]): number =>
      vector.reduce((sum, each, i) => sum + each * queryVector[i]!, 0);
    const scored = [...this.#vectors].map(([k, vector]) => [k, score(vector)] as const);
    const expected = scored.sort((a, b) => b[1] - a[1]).slice(0, TopK);
    const request = {
      TableName: name,
      IndexName,
      TopK,
      SearchVector: toNumberAttributes(queryVector),
    };
    let found: unknown;
    for (let tries = 0; tries < 120 && String(found) !== String(expected); tries += 1) {
      await this.#fixture.seconds(0.25);
      const { json } = await this.#fixture.endpoints.ask('SearchVectors', request);
      const results = json?.['SearchResults'] as readonly SearchResult[] | undefined;
      found = results?.map(({ Item, Score }) => [Item.k.S, Score]);
    }
    expect(found).toEqual(expected);
  }
}

it(
  'finds the nearest items after splits, kills, a backfill and a restore',
  { timeout: 300_000 },
  () =>
    withRegionFixture(async (fixture) => {
      const ask = fixture.endpoints.askUntilDone.bind(fixture.endpoints);
      const vectorWriter = new VectorWriter(fixture);
      await ask('CreateTable', tableDefinition(indexDefinition('first')));
      for (let round = 1; round <= 3; round += 1) {
        await vectorWriter.writeRandomItems(25);
        if (round === 2)
          await ask('UpdateTable', {
            TableName,
            VectorIndexUpdates: [{ Create: indexDefinition('later') }],
          });
        for (const endpoint of fixture.endpoints.all) {
          endpoint.kill();
          endpoint.start();
        }
        expect(
          await fixture.region.controls[0]!.split(TableName, keyHashAtFraction(round, 7)),
        ).toBe(true);
        await vectorWriter.expectSearchResults(TableName, 'first', 100);
      }
      await vectorWriter.expectSearchResults(TableName, 'later', 100);
      await vectorWriter.expectSearchResults(TableName, 'later', 5);

      const { BackupDetails } = await ask('CreateBackup', { TableName, BackupName: 'kept' });
      const backup = { BackupArn: (BackupDetails as { BackupArn: string }).BackupArn };
      await fixture.seconds(10);
      expect(await ask('DescribeBackup', backup)).toMatchObject({
        BackupDescription: {
          SourceTableFeatureDetails: {
            VectorIndexes: [indexDefinition('first'), indexDefinition('later')],
          },
        },
      });
      const restoreRequest = (indexOverride: object): object => {
        return { ...backup, TargetTableName: 'restored', VectorIndexOverride: [indexOverride] };
      };
      const wrongDimensionsResponse = await fixture.first.ask(
        'RestoreTableFromBackup',
        restoreRequest(indexDefinition('later', 4)),
      );
      expect(wrongDimensionsResponse.error).toBe('Validation');
      expect(
        await ask('RestoreTableFromBackup', restoreRequest(indexDefinition('later'))),
      ).toMatchObject({
        TableDescription: { VectorIndexes: [indexDefinition('later')] },
      });
      await vectorWriter.expectSearchResults('restored', 'later', 100);

      await ask('UpdateTable', {
        TableName,
        VectorIndexUpdates: [{ Delete: { IndexName: 'first' } }],
      });
      await fixture.seconds(10);
      expect(await ask('DescribeTable', { TableName })).toMatchObject({
        Table: { VectorIndexes: [{ IndexName: 'later', IndexStatus: 'ACTIVE' }] },
      });
    }),
);
