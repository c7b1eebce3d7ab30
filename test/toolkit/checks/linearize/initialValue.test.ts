// Tests the `init` setting of the history checker: the value of a key that was never written.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { initByKey } from '../../../../conformance/history.ts';
import type { Operation } from '../../../../conformance/history.ts';
import { corrupt, generate, randomFrom, smallShape } from './generator.ts';
import { seedOfTier } from '../../../tier.ts';
import { calls } from './calls.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-first-'));
afterAll(() => rmSync(folder, { recursive: true }));

type Settings = Parameters<typeof linearizeFiles>[1];

async function verdictOf(history: readonly object[], settings: Settings): Promise<string> {
  const file = join(folder, 'h.jsonl');
  writeFileSync(file, history.map((each) => JSON.stringify(each)).join('\n'));
  const { files } = await linearizeFiles([file], settings);
  return files[0]?.verdict as string;
}

/** The same history as seen on a store that returns 0 instead of null for a missing key. */
function withZeros(history: readonly Operation[]): Operation[] {
  const zeroIfMissing = (value: unknown): unknown => value ?? 0;
  return history.map((operation) => {
    if (operation.op === 'get') return { ...operation, result: zeroIfMissing(operation.result) };
    return operation.op === 'cas'
      ? { ...operation, value: (operation.value as unknown[]).map(zeroIfMissing) }
      : operation;
  });
}

describe('a store that reads missing keys as 0', () => {
  it(
    'gets the same verdict at every level as a store that reads them as null',
    { tags: 'slow' },
    async () => {
      const seed = seedOfTier;
      const verdictCounts = { ok: 0, violation: 0 } as Record<string, number>;
      for (let run = 0; run < 60; run += 1) {
        const random = randomFrom(seed + run);
        const kinds = [
          ['get', 'put'],
          ['get', 'get', 'put', 'delete', 'cas'],
        ][run % 2] as string[];
        const shape = { ...smallShape(random), operations: 9, fail: 0, unique: true, kinds };
        const generated = generate(shape, random).map((operation) => ({
          ...operation,
          process: (operation.process as number) % 3,
        }));
        const history = run % 3 === 0 ? generated : corrupt(generated, random);
        for (const consistency of ['linearizable', 'sequential', 'causal', 'session']) {
          const errorName = (cause: Error): string => cause.name;
          const expected = await verdictOf(history, { consistency }).catch(errorName);
          const actual = await verdictOf(withZeros(history), { consistency, init: 0 }).catch(
            errorName,
          );
          expect(actual, `seed ${seed + run} ${consistency} ${JSON.stringify(history)}`).toBe(
            expected,
          );
          verdictCounts[expected] = (verdictCounts[expected] ?? 0) + 1;
        }
      }
      expect(
        Math.min(verdictCounts['ok'] as number, verdictCounts['violation'] as number),
      ).toBeGreaterThan(10);
    },
  );

  it('is checked against the initial value even if the history is a single read', async () => {
    const read = { process: 1, op: 'read', status: 'ok', result: 0, invoke: 1, return: 2 };
    expect(await verdictOf([read], { init: 0 })).toBe('ok');
    expect(await verdictOf([read], { init: '0' })).toBe('violation');
  });

  it('may have keys that were prefilled with 0 and read null once deleted', async () => {
    const get = { process: 1, op: 'get', key: 'a', status: 'ok' };
    const deletion = { process: 1, op: 'delete', key: 'a', status: 'ok', invoke: 3, return: 4 };
    const initialRead = { ...get, result: 0, invoke: 1, return: 2 };
    const readAfterDelete = { ...get, result: null, invoke: 5, return: 6 };
    const staleRead = { ...get, result: 0, invoke: 7, return: 8 };
    expect(await verdictOf([initialRead, deletion, readAfterDelete], { init: 0 })).toBe('ok');
    expect(await verdictOf([initialRead, deletion, readAfterDelete, staleRead], { init: 0 })).toBe(
      'violation',
    );
  });
});

describe('a store whose keys start with their own values', () => {
  const start = (key: unknown): string => `start of ${String(key)}`;

  function prefilled(history: readonly Operation[]): Operation[] {
    return history.map((operation) => {
      const filled = (value: unknown): unknown => value ?? start(operation.key);
      if (operation.op === 'get') return { ...operation, result: filled(operation.result) };
      if (operation.op !== 'cas') return operation;
      return { ...operation, value: (operation.value as unknown[]).map(filled) };
    });
  }

  /** The generator gives each call a process of its own, which the weaker levels cannot order. */
  function withLastingProcesses(history: readonly Operation[]): Operation[] {
    const freeFrom: number[] = [];
    return history.map((operation) => {
      const free = freeFrom.findIndex((time) => time < operation.invoke);
      const process = free === -1 ? freeFrom.length : free;
      freeFrom[process] = operation.return ?? Infinity;
      return { ...operation, process };
    });
  }

  const asTransactions = (history: readonly Operation[]): Operation[] =>
    history.map(({ op, key, value, result, ...rest }) =>
      op === 'get'
        ? { ...rest, op: 'txn', value: [['r', key, null]], result: [result] }
        : { ...rest, op: 'txn', value: [['w', key, value]], result: [] },
    );

  it.each([
    ...['linearizable', 'sequential', 'causal', 'session'].map((level) => [level, false] as const),
    ...['strict-serializable', 'snapshot-isolation'].map((level) => [level, true] as const),
  ])(
    'gets the same verdict at %s as an empty one',
    { tags: 'slow' },
    async (consistency, hasTransactions) => {
      const verdicts = new Set<string>();
      for (let run = 0; run < 30; run += 1) {
        const random = randomFrom(seedOfTier + run);
        const kinds = hasTransactions || run % 2 === 0 ? ['get', 'put'] : ['get', 'put', 'cas'];
        const shape = {
          ...smallShape(random),
          operations: 9,
          keys: 2,
          fail: 0,
          unique: true,
          kinds,
        };
        const generated = withLastingProcesses(generate(shape, random));
        const history = run % 3 === 0 ? generated : corrupt(generated, random);
        const init = initByKey(
          Object.fromEntries(history.map(({ key }) => [String(key), start(key)])),
        );
        const verdict = (operations: readonly Operation[], settings: Settings): Promise<string> =>
          verdictOf(hasTransactions ? asTransactions(operations) : operations, settings).catch(
            (cause: Error) => cause.name,
          );
        const expected = await verdict(history, { consistency });
        const actual = await verdict(prefilled(history), { consistency, init, timeline: {} });
        expect(actual, `seed ${seedOfTier + run}`).toBe(expected);
        verdicts.add(expected);
      }
      expect([...verdicts]).toEqual(expect.arrayContaining(['ok', 'violation']));
    },
  );

  it('may be a queue for each key', async () => {
    const history = calls(['dequeue', null, 1], ['dequeue', null, null, { key: 'other' }]);
    expect(await verdictOf(history, { init: initByKey({ k: [1] }) })).toBe('ok');
    expect(await verdictOf(history, { init: initByKey({ other: [1] }) })).toBe('violation');
  });
});
