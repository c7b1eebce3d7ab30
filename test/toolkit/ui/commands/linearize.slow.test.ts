/**
 * Tests `bisim linearize`, which checks a history of client operations against a consistency model.
 */
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { linearize } from '../../../../conformance/ui/commands/runLinearize.ts';
import type { LinearizeRequest } from '../../../../conformance/ui/commands/runLinearize.ts';
import { checkLinearizable, kv } from '../../../../conformance/history.ts';
import { searchLinearizableAsync } from '../../../../conformance/checks/linearize/linearizability.ts';
import type { Model, Operation, Switches } from '../../../../conformance/history.ts';
import { readHistoryFile } from '../../../../conformance/checks/linearize/file/historyFile.ts';
import { searchLinearizableYielding } from '../../../../conformance/checks/linearize/linearizability.ts';
import { allOn } from '../../../../conformance/checks/linearize/search/switches.ts';
import { linearizeReportSchema } from '../../../../conformance/results/schemas/linearizeReport.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const histories = fileURLToPath(new URL('../../checks/linearize/histories/', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'bisim-linearize-'));
afterAll(() => rmSync(folder, { recursive: true }));

const run = (files: string[], overrides: Partial<LinearizeRequest> = {}) =>
  linearize({
    files,
    model: 'kv',
    consistency: 'linearizable',
    recover: false,
    cwd: folder,
    signal: new AbortController().signal,
    ...overrides,
  });

function writeFile(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return name;
}

const put = {
  process: 1,
  op: 'put',
  key: 'k',
  value: 'a',
  result: null,
  invoke: 0,
  return: 1,
  status: 'ok',
};
const staleRead = {
  ...put,
  process: 2,
  op: 'get',
  value: null,
  result: null,
  invoke: 2,
  return: 3,
};
const freshRead = { ...staleRead, result: 'a' };
const toJsonLines = (...records: unknown[]): string =>
  records.map((record) => `${JSON.stringify(record)}\n`).join('');

describe('bisim linearize', () => {
  it('returns a report that matches its schema', async () => {
    const good = await run([writeFile('good.jsonl', toJsonLines(put, freshRead))]);
    const bad = await run([writeFile('bad.jsonl', toJsonLines(put, staleRead))]);

    expect([good.exitCode, bad.exitCode]).toEqual([0, 1]);
    const report = linearizeReportSchema.parse(JSON.parse(JSON.stringify(bad.report)));
    expect(report).toMatchObject({ verdict: 'violation', operations: 2 });
    expect(report.operationsInvolved).toHaveLength(2);
  });

  it('writes the timeline of the first file that is not ok, with faults as bands', async () => {
    writeFile('faults.jsonl', toJsonLines({ from: 1, to: 3, label: 'partition of 2' }));
    await run(['good.jsonl', 'bad.jsonl'], { html: 'out.html', faults: 'faults.jsonl' });
    const page = readFileSync(join(folder, 'out.html'), 'utf8');
    expect(page).toContain('bad.jsonl: failed');
    expect(page).toContain('partition of 2');
    expect(page).toContain('bisim linearize bad.jsonl');
  });

  it("describes operations in the timeline with the custom model's describe function", async () => {
    const path = join(folder, writeFile('told.jsonl', toJsonLines(put, staleRead)));
    const customModel = {
      ...kv,
      describe: ({ op }: Operation) => `${op}, said the model`,
    } as Model;

    const { timeline } = (await linearizeFiles([path], { model: customModel, timeline: {} }))
      .files[0]!;

    expect(timeline).toContain('<code>get, said the model</code>');
    expect(timeline).toContain('<code>put, said the model</code>');
  });

  it('keeps a violation that it was explaining when its signal was aborted', async () => {
    const controller = new AbortController();
    const read = { process: 1, op: 'get', key: 'k', result: 1, invoke: 0, return: 1, status: 'ok' };
    const path = join(folder, writeFile('unwritten.jsonl', `${JSON.stringify(read)}\n`));
    const { files } = await linearizeFiles([path, path], {
      model: 'kv',
      signal: controller.signal,
      known: ({ verdict }) => void (verdict === 'violation' && controller.abort()),
    });
    expect(files).toMatchObject([{ verdict: 'violation' }, { gaps: [{ id: 'unfinished' }] }]);
  });

  it('stops when its signal is aborted', async () => {
    const signal = AbortSignal.abort(new Error('interrupted'));
    await expect(run(['good.jsonl'], { signal })).rejects.toThrow('interrupted');
  });
});

describe('histories with a known verdict', () => {
  const names = readdirSync(histories).filter((name) => name.endsWith('.jsonl'));

  it.each(names)(
    'give the verdict in the name of %s, with each optimization disabled in turn and with another seed',
    { tags: 'full' },
    async (name) => {
      const expected = name.split('-')[0];
      const columns = await readHistoryFile(join(histories, name), { model: kv });
      expect(checkLinearizable(columns, kv, { seed: 99 }).verdict).toBe(expected);
      for (const disabled of Object.keys(allOn) as (keyof Switches)[]) {
        expect(checkLinearizable(columns, kv, { switches: { [disabled]: false } }).verdict).toBe(
          expected,
        );
      }
    },
  );
});

describe('the asynchronous checker', () => {
  const count = 200_000;
  const longHistory = Array.from({ length: count }, (_, index): Operation => {
    const isWrite = index % 2 === 0;
    const value = `v${index - (index % 2)}`;
    return {
      process: index % 2,
      op: isWrite ? 'put' : 'get',
      key: 'k',
      value: isWrite ? value : null,
      result: isWrite ? null : value,
      invoke: 10 * index,
      return: 10 * index + 5,
      status: 'ok',
    };
  });

  it('splits the work on a large key into bounded steps', { tags: 'full' }, () => {
    let steps = 0;
    const work = searchLinearizableYielding(longHistory, kv, {});
    for (let step = work.next(); step.done !== true; step = work.next()) steps += 1;
    expect(steps).toBeGreaterThan(count / 8192);
  });

  it('yields to the event loop, and can be aborted', async () => {
    const controller = new AbortController();
    setImmediate(() => controller.abort(new Error('enough')));
    const check = searchLinearizableAsync(longHistory, kv, { signal: controller.signal });
    await expect(check).rejects.toThrow('enough');
  });
});
