import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { linearize } from '../../../../conformance/ui/commands/runLinearize.ts';
import { type LinearizeOptions, type Operation } from '../../../../conformance/history.ts';
import { calls, type Call } from './calls.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-planted-'));
afterAll(() => rmSync(folder, { recursive: true }));

function write(name: string, history: readonly Operation[]): string {
  writeFileSync(join(folder, name), history.map((each) => JSON.stringify(each)).join('\n'));
  return join(folder, name);
}

describe('planted stale reads', () => {
  const rounds = (length: number): Operation[] =>
    calls(
      ...Array.from({ length }, (_, n): Call[] => [
        ['put', n + 1],
        ['get', null, n + 1],
      ]).flat(),
    );
  const plantedIn = async (
    history: Operation[],
    options: LinearizeOptions = {},
  ): Promise<unknown> =>
    (await linearizeFiles([write('h', history)], options)).files[0]!.plantedReads;

  it.each([
    [3, 3],
    [1000, 20],
  ])('are all exposed by %d sequential rounds', async (length, planted) => {
    expect(await plantedIn(rounds(length))).toEqual({ planted, exposed: planted, undecided: 0 });
  });

  it('do not depend on the order of the lines', async () => {
    const byOperation = rounds(300).toSorted((a, b) => a.op.localeCompare(b.op));
    expect(await plantedIn(byOperation)).toMatchObject({ planted: 20, exposed: 20 });
  });

  it.each([30, 300])(
    'stay hidden if %d reads are timed too early, which is no gap',
    async (length) => {
      const early = rounds(length).map((each, n) =>
        each.op === 'get' ? { ...each, process: n + 1, invoke: 0 } : each,
      );
      const { text, report } = await linearize({
        files: [write('early', early)],
        consistency: 'linearizable',
        recover: false,
        cwd: folder,
        signal: new AbortController().signal,
      });
      expect(text).toContain('caught 0 of 20 stale reads planted in copies of this history');
      expect(report).toMatchObject({
        verdict: 'ok',
        gaps: [],
        files: [{ plantedReads: { exposed: 0 } }],
      });
    },
  );

  it('are not reported for other levels and models, or for a violation', async () => {
    expect(await plantedIn(rounds(3), { consistency: 'sequential' })).toBeUndefined();
    expect(await plantedIn(calls(['add', 1], ['read', null, [1]]))).toBeUndefined();
    expect(await plantedIn(calls(['put', 1], ['get', null, 2]))).toBeUndefined();
  });
});
