/** Clients of DynamoDB in regions under faults; see tableWorkload.ts and `npm run storm -- --tables`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { checkLinearizable } from '../../../conformance/history.ts';
import type { Operation } from '../../../conformance/history.ts';
import { storm } from '../storm.ts';
import type { StormOptions, StormResult } from '../stormOptions.ts';
import { TableName } from '../tableCalls.ts';
import { done, partitionModel } from '../tableModel.ts';
import type { Call } from '../tableModel.ts';
import { TableWorkload } from '../tableWorkload.ts';
import { isLong } from '../../tier.ts';

const first = Number(process.env['BISIM_SEED'] ?? 1);
/** A seed costs about 10 CPU seconds. The short tier runs an even one, which also splits groups. */
const seeds = (length: number): number[] =>
  isLong ? Array.from({ length }, (_, i) => first + i) : [2 * first];

/** Runs seeds, and the shortest of them a second time. */
class Storms {
  readonly #optionsOf: (seed: number) => StormOptions;
  #shortest: StormResult | undefined;

  constructor(optionsOf: (seed: number) => StormOptions) {
    this.#optionsOf = optionsOf;
  }

  async run(seed: number): Promise<StormResult> {
    const result = await storm(this.#optionsOf(seed));
    if (result.events < (this.#shortest?.events ?? Infinity)) this.#shortest = result;
    return result;
  }

  async isSameTwice(): Promise<boolean> {
    const { seed, digest } = this.#shortest ?? (await this.run(first));
    return (await this.run(seed)).digest === digest;
  }
}

describe('a table in a simulated region', () => {
  const [splitEvery, heldEvery] = isLong ? [4, 8] : [2, 2];
  const storms = new Storms((seed) => ({
    seed,
    clients: 2,
    tables: true,
    splits: seed % splitEvery === 0,
    held: seed % heldEvery === 0,
  }));

  it.each(seeds(1_000))(
    'is as its clients left it, and so are its indexes, with seed %i',
    async (seed) => {
      const { failure, held } = await storms.run(seed);
      expect(failure).toBeUndefined();
      expect(held.map(({ judged }) => judged > 0)).toEqual(
        seed % heldEvery === 0 ? [true, true] : [],
      );
    },
  );

  it('is the same twice', async () => {
    expect(await storms.isSameTwice()).toBe(true);
  });

  it('is found out where it loses an item after the last call of its clients', async () => {
    const uneven = vi.spyOn(TableWorkload.prototype, 'uneven');
    onTestFinished(() => uneven.mockRestore());
    uneven.mockImplementationOnce(async function (this: TableWorkload) {
      const { Items } = await this.endpoints.insist('Scan', { TableName, ConsistentRead: true });
      const [{ k, s }] = Items as [{ k: object; s: object }];
      await this.endpoints.insist('DeleteItem', { TableName, Key: { k, s } });
      return this.uneven();
    });

    const { failure } = await storm({ seed: 2, tables: true, clients: 1, only: [] });

    expect(failure).toContain('the history of the table is no right one: violation');
  });
});

describe('a bank in a simulated region', () => {
  const bank = { clients: 1, transactions: true };
  const storms = new Storms((seed) => ({ seed, ...bank, splits: seed % 2 === 0 }));

  it.each(seeds(10_000))(
    'keeps its money, its order and no lock, by steps of the spec alone, with seed %i',
    async (seed) => {
      const { failure, held } = await storms.run(seed);
      expect(failure).toBeUndefined();
      expect(held).toMatchObject([{ spec: 'Transaction', skipped: 0 }]);
      expect(held[0]!.judged).toBeGreaterThan(0);
    },
  );

  it('is the same twice', async () => {
    expect(await storms.isSameTwice()).toBe(true);
  });
});

describe('the bugs that tables in simulated regions are held to', () => {
  const bugs = ['tableBugs.json', 'bankBugs.json', 'disasterBugs.json'].flatMap((name) => {
    const text = readFileSync(join(import.meta.dirname, '..', name), 'utf8');
    return JSON.parse(text) as { title: string; file: string; find: string }[];
  });

  it.each(bugs)('can be planted: $title', ({ file, find }) => {
    const code = readFileSync(join(import.meta.dirname, '../../..', file), 'utf8');
    expect(code.split(find)).toHaveLength(2);
  });
});

describe('the table that they are held to', () => {
  const item = (s: number, v: string) => ({ s, n: 0, v });
  const judged = (...all: readonly (readonly [Call, string, number?])[]): string => {
    const history = all.map(([value, result, invoke], i): Operation => {
      const times = { invoke: invoke ?? 2 * i, return: 2 * i + 1 };
      return { process: `p${i}`, op: value.kind, key: 'a', value, status: 'ok', result, ...times };
    });
    return checkLinearizable(history, partitionModel).verdict;
  };
  const puts = [
    [{ kind: 'put', item: item(1, 'one') }, done],
    [{ kind: 'put', item: item(2, 'two') }, done],
  ] as const;
  const all = { kind: 'query', by: 's', isReverse: false } as const;

  it('takes a query of all that was written', () => {
    expect(judged(...puts, [all, '1::0:one 2::0:two'])).toBe('ok');
  });

  it('takes a stale query of a beginning, and of nothing else', () => {
    expect(judged(...puts, [all, '1::0:one', 0])).toBe('ok');
    expect(judged(...puts, [all, '2::0:two', 0])).toBe('violation');
    expect(judged(...puts, [all, '1::0:one'])).toBe('violation');
  });

  it('refuses a lost update', () => {
    const update = { kind: 'update', item: { s: 1, v: 'three' } } as const;
    expect(judged(...puts, [update, '1::1:three'])).toBe('ok');
    expect(judged(...puts, [update, '1::1:three'], [update, '1::1:three'])).toBe('violation');
  });
});
