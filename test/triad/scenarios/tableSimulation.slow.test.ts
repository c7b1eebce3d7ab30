/**
 * DynamoDB clients in simulated regions under faults. See tables/tableWorkload.ts and `npm run storm --
 * --tables`.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { runSimulation } from '../../simulation/simulation.ts';
import type { SimulationOptions, SimulationResult } from '../../simulation/simulationOptions.ts';
import { TableName } from '../../simulation/tables/items.ts';
import { TableWorkload } from '../../simulation/tables/tableWorkload.ts';
import { isLong, scaled } from '../../tier.ts';

const firstSeed = Number(process.env['BISIM_SEED'] ?? 1);
/**
 * A seed costs about 10 CPU seconds. Without BISIM_LONG=1 only one seed runs. It is even, because
 * even seeds also split groups.
 */
const seeds = (length: number): number[] =>
  isLong ? Array.from({ length: scaled(length) }, (_, i) => firstSeed + i) : [2 * firstSeed];

/** Runs seeds, and repeats the shortest run to check that it is deterministic. */
class SeedRunner {
  readonly #optionsOf: (seed: number) => SimulationOptions;
  #shortest: SimulationResult | undefined;

  constructor(optionsOf: (seed: number) => SimulationOptions) {
    this.#optionsOf = optionsOf;
  }

  async run(seed: number): Promise<SimulationResult> {
    const result = await runSimulation(this.#optionsOf(seed));
    if (result.events < (this.#shortest?.events ?? Infinity)) this.#shortest = result;
    return result;
  }

  async isDeterministic(): Promise<boolean> {
    const { seed, digest } = this.#shortest ?? (await this.run(firstSeed));
    return (await this.run(seed)).digest === digest;
  }
}

describe('a table in a simulated region', () => {
  const [seedsPerSplitRun, seedsPerCheckedRun] = isLong ? [4, 8] : [2, 2];
  const runner = new SeedRunner((seed) => ({
    seed,
    clients: isLong ? 2 : 1,
    ...(!isLong && { briefUs: 2_000_000 }),
    tables: true,
    splits: seed % seedsPerSplitRun === 0,
    // `held` checks each step of a replica against the specs.
    held: seed % seedsPerCheckedRun === 0,
  }));

  it.each(seeds(1_000))(
    'matches what its clients wrote, as do its indexes, with seed %i',
    { tags: 'full' },
    async (seed) => {
      const { failure, held: stepCounts } = await runner.run(seed);
      expect(failure).toBeUndefined();
      expect(stepCounts.map(({ judged }) => judged > 0)).toEqual(
        seed % seedsPerCheckedRun === 0 ? [true, true] : [],
      );
    },
  );

  it('is deterministic', { tags: 'full' }, async () => {
    expect(await runner.isDeterministic()).toBe(true);
  });

  it(
    'fails the check if it loses an item after the last client call',
    { tags: 'full' },
    async () => {
      const finalCheckSpy = vi.spyOn(TableWorkload.prototype, 'checkConvergence');
      onTestFinished(() => finalCheckSpy.mockRestore());
      finalCheckSpy.mockImplementationOnce(async function (this: TableWorkload) {
        const { Items } = await this.endpoints.askUntilDone('Scan', {
          TableName,
          ConsistentRead: true,
        });
        const [{ k, s }] = Items as [{ k: object; s: object }];
        await this.endpoints.askUntilDone('DeleteItem', { TableName, Key: { k, s } });
        return this.checkConvergence();
      });

      const options = { seed: 2, tables: true, clients: 1, briefUs: 100_000, only: [] };
      const { failure } = await runSimulation(options);

      expect(failure).toMatch(/the history of the table is invalid: violation.* part-\d+[^]*Query/);
    },
  );
});

describe('a bank in a simulated region', () => {
  const bank = { clients: 1, transactions: true };
  const runner = new SeedRunner((seed) => ({ seed, ...bank, splits: seed % 2 === 0 }));

  it.each(seeds(10_000))(
    'conserves money, is serializable, leaves no lock and follows the spec, with seed %i',
    async (seed) => {
      const { failure, held: stepCounts } = await runner.run(seed);
      expect(failure).toBeUndefined();
      expect(stepCounts).toMatchObject([{ spec: 'Transaction', skipped: 0 }]);
      expect(stepCounts[0]!.judged).toBeGreaterThan(0);
    },
  );

  it('is deterministic', { tags: 'full' }, async () => {
    expect(await runner.isDeterministic()).toBe(true);
  });
});

describe('the seeded bugs that the simulator must find', () => {
  const bugs = [
    'nodeBugs.json',
    'dutyBugs.json',
    'costBugs.json',
    'fleetBugs.json',
    'failoverBugs.json',
    'tableBugs.json',
    'bankBugs.json',
    'disasterBugs.json',
  ].flatMap((name) => {
    const text = readFileSync(join(import.meta.dirname, '../../simulation', name), 'utf8');
    return JSON.parse(text) as { title: string; file: string; find: string }[];
  });

  it.each(bugs)('can be applied: $title', ({ file, find }) => {
    const code = readFileSync(join(import.meta.dirname, '../../..', file), 'utf8');
    expect(code.split(find)).toHaveLength(2);
  });
});
