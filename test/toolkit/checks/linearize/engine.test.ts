/**
 * Tests the cost of the linearizability search. Cost is measured in steps and yields, which are
 * deterministic for a seed, never in elapsed time. `switches` turns individual optimizations off.
 */
import { describe, expect, it } from 'vitest';
import { generate } from '../../../../bench/history/generate.ts';
import { kv } from '../../../../conformance/history.ts';
import {
  searchLinearizable,
  searchLinearizableAsync,
} from '../../../../conformance/checks/linearize/linearizability.ts';
import { toColumns } from '../../../../conformance/checks/linearize/columns.ts';
import type { Operation, Switches } from '../../../../conformance/history.ts';
import { searchLinearizableYielding } from '../../../../conformance/checks/linearize/linearizability.ts';

/**
 * A history of puts, appends, cas and deletes on one key. `infoPercent` percent of the outcomes are
 * unknown.
 */
function mixedHistory(clients: number, infoPercent: number): Operation[] {
  const options = { kind: 'mixed', operations: 1000, keys: 1, bug: 'none', seed: 7 } as const;
  return generate({ ...options, clients, info: infoPercent }).map(
    (line) => JSON.parse(line) as Operation,
  );
}

function check(history: Operation[], switches: Partial<Switches>) {
  return searchLinearizable(history, kv, { switches, maxSteps: 40_000, explainMs: 0 });
}

describe('search optimizations', () => {
  it(
    'interval narrowing saves steps on appends of unknown outcome that a get has seen',
    { tags: 'slow' },
    () => {
      const history = mixedHistory(50, 5);

      const optimized = check(history, {});

      expect(optimized.verdict).toBe('ok');
      expect(optimized.steps).toBeLessThan(check(history, { narrowing: false }).steps / 4);
    },
  );

  it('saves steps by never overwriting a value that is still needed and cannot be written again in time', () => {
    const history = mixedHistory(20, 0);

    const optimized = check(history, {});

    expect(optimized.verdict).toBe('ok');
    expect(optimized.steps).toBeLessThan(check(history, { lastMaker: false }).steps / 2);
  });

  it('keys that are legal in response order need no search', () => {
    const options = { kind: 'mixed', clients: 10, operations: 1000, keys: 100 } as const;
    const lines = generate({ ...options, info: 5, bug: 'none', seed: 7 });
    const history = lines.map((line) => JSON.parse(line) as Operation);

    const optimized = check(history, {});

    expect(optimized.verdict).toBe('ok');
    expect(optimized.steps).toBeLessThan(check(history, { timeOrder: false }).steps / 4);
  });

  it(
    'keys with few operations need no search, however many clients append to them',
    { tags: 'slow' },
    () => {
      const options = { kind: 'mixed', clients: 50, operations: 10_000, keys: 100 } as const;
      const lines = generate({ ...options, info: 5, bug: 'none', seed: 7 });
      const history = lines.map((line) => JSON.parse(line) as Operation);

      const optimized = check(history, {});

      expect(optimized.verdict).toBe('ok');
      expect(optimized.steps).toBeLessThan(500);
    },
  );

  it('appends that are never read are interchangeable, whatever their values', () => {
    const append = (process: number): Operation => ({
      process,
      op: 'append',
      key: 'k',
      value: `x${process};`,
      result: null,
      invoke: 0,
      return: 100,
      status: 'ok',
    });
    const appends = Array.from({ length: 30 }, (_, process) => append(process));
    // Without symmetry reduction there are 2^30 subsets of appends. The get is illegal after each
    // of them.
    const read: Operation = { ...append(99), op: 'get', value: null, result: null, invoke: 100 };
    const laterRead: Operation = { ...read, process: 98, invoke: 101, return: 102 };

    const result = searchLinearizable([...appends, read, laterRead], kv, {
      maxSteps: 10_000,
      explainMs: 0,
      switches: { staleReads: false, uniqueValues: false },
    });

    expect(result.verdict).toBe('violation');
  });
});

describe('a long-running check', () => {
  it('yields at least once per thousand search steps', () => {
    const coroutine = searchLinearizableYielding(mixedHistory(50, 0), kv, { maxSteps: 50_000 });
    let yields = 0;
    for (;;) {
      const { done, value } = coroutine.next();
      if (done === true) {
        expect(value.verdict).toBe('unknown');
        expect(value.steps).toBeGreaterThanOrEqual(50_000);
        expect(yields).toBeGreaterThanOrEqual(value.steps / 1000 - 1);
        return;
      }
      yields += 1;
    }
  });

  it(
    'also yields while it explains a violation, and lists few operations in the explanation',
    { tags: 'slow' },
    () => {
      const options = { kind: 'unique', operations: 5000, keys: 1, bug: 'stale', seed: 7 } as const;
      const lines = generate({ ...options, clients: 20, info: 1 });
      let accesses = 0;
      const columns = toColumns(lines.map((line) => JSON.parse(line) as Operation));
      const status = new Proxy(columns.status, {
        get: (target, name) => {
          accesses += 1;
          const value: unknown = Reflect.get(target, name);
          return typeof value === 'function' ? (value.bind(target) as unknown) : value;
        },
      });
      const coroutine = searchLinearizableYielding({ ...columns, status }, kv, {});
      const accessesPerSlice: number[] = [];

      let step = coroutine.next();
      for (; step.done !== true; step = coroutine.next()) {
        accessesPerSlice.push(accesses);
        accesses = 0;
      }

      expect(step.value.verdict).toBe('violation');
      expect(step.value.operationsInvolved?.length).toBeLessThan(50);
      // Between two yields, each operation is accessed at most a few times.
      expect(Math.max(...accessesPerSlice, accesses)).toBeLessThan(100_000);
    },
  );

  it('lets other tasks run, which can abort it', async () => {
    const controller = new AbortController();
    const casOperations = Array.from({ length: 60 }, (_, process): Operation => {
      const value = [process === 0 ? null : process % 7, (process * 5) % 11];
      const call = { process, op: 'cas', key: 'k', value, result: true, invoke: 0, return: 100 };
      return { ...call, status: 'ok' };
    });
    setImmediate(() => controller.abort(new Error('enough')));

    const pending = searchLinearizableAsync([...casOperations, ...mixedHistory(50, 0)], kv, {
      signal: controller.signal,
    });

    await expect(pending).rejects.toThrow('enough');
  });

  it('returns unknown when the search reaches its memory limit', () => {
    // `spent` names the limit that was reached.
    const { verdict, spent } = searchLinearizable(mixedHistory(50, 0), kv, {
      maxMemoryBytes: 200_000,
    });

    expect([verdict, spent]).toEqual(['unknown', 'memory']);
  });
});
