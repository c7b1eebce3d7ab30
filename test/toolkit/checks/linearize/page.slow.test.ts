// Runs the examples in the manual's pages on histories, and compares their output with them.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { linearize } from '../../../../conformance/ui/commands/runLinearize.ts';
import { outcomeText } from '../../../../conformance/report/text/outcomeText.ts';

const pages = ['history.md', 'reference/histories.md']
  .map((page) => readFileSync(new URL(`../../../../docs/bisim/${page}`, import.meta.url), 'utf8'))
  .join('\n');
const entry = fileURLToPath(new URL('../../../../conformance/history.ts', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'bisim-history-page-'));
afterAll(() => rmSync(folder, { recursive: true }));

const codeBlocks = (language: string): string[] =>
  [...pages.matchAll(new RegExp(`\`\`\`${language}(?: .*)?\n([^]*?)\`\`\``, 'g'))].map(
    ([, text]) => text ?? '',
  );

describe('the pages on histories', () => {
  it.each(codeBlocks('ts').map((text, at) => [at + 1, text]))(
    'example %i prints the output that its comments show',
    async (at, text) => {
      const expected = [...String(text).matchAll(/console\.log\(.*\); \/\/ (.*)$/gm)].map(
        ([, value]) => {
          return JSON.parse(String(value)) as unknown;
        },
      );
      const code = String(text)
        .replaceAll("'bisim/history'", JSON.stringify(entry))
        .replaceAll("'recorded.jsonl'", JSON.stringify(join(folder, 'recorded.jsonl')))
        .replaceAll('console.log(', 'printed.push(');
      const path = join(folder, `example${at}.ts`);
      writeFileSync(path, `export const printed: unknown[] = [];\n${code}`);

      const { printed } = (await import(/* @vite-ignore */ path)) as { printed: unknown[] };

      expect(expected.length).toBeGreaterThan(0);
      expect(printed).toEqual(expected);
    },
  );

  it.each([
    ['events.jsonl', codeBlocks('jsonl')[1], {}],
    ['stock.csv', codeBlocks('csv')[0], { field: ['key=sku'], init: ['tea=3'] }],
  ])('has an example %s that passes without a gap', async (file, text, flags) => {
    writeFileSync(join(folder, file), text ?? '');
    const { signal } = new AbortController();
    const request = { files: [file], consistency: 'linearizable', recover: false, cwd: folder };
    const { report } = await linearize({ ...request, ...flags, signal });
    expect(report).toMatchObject({ verdict: 'ok', gaps: [] });
  });

  it('has an example spec that rejects a double allocation', { tags: 'full' }, async () => {
    const allocate = (process: number): string =>
      JSON.stringify({ process, op: 'allocate', result: 7, invoke: 0, return: 1, status: 'ok' });
    writeFileSync(join(folder, 'Pool.tla'), codeBlocks('tla')[0] ?? '');
    writeFileSync(join(folder, 'Pool.cfg'), 'INIT Init NEXT Next');
    writeFileSync(join(folder, 'pool.jsonl'), [1, 2].map(allocate).join('\n'));
    const { signal } = new AbortController();
    const { text } = await linearize({
      files: ['pool.jsonl'],
      spec: 'Pool.tla',
      consistency: 'linearizable',
      recover: false,
      cwd: folder,
      signal,
    });
    expect(text).toContain('Allocate(7) requires id \\in free (Pool.tla:5)');
  });

  it('shows what the command prints, and the command that reproduces it', async () => {
    writeFileSync(join(folder, 'run.jsonl'), codeBlocks('jsonl')[0] ?? '');
    const request = {
      files: ['run.jsonl'],
      model: 'kv',
      consistency: 'linearizable',
      timeout: '10s',
    };
    const { signal } = new AbortController();
    const html = 'run.html';
    const outcome = await linearize({ ...request, html, recover: false, cwd: folder, signal });

    expect(outcomeText(outcome)).toBe(codeBlocks('text')[0]);
    expect(pages).toContain('bisim linearize run.jsonl --model kv --timeout 10s --html run.html');
    expect(readFileSync(join(folder, html), 'utf8')).toContain('run.jsonl: failed');
  });
});
