import { expect, it } from 'vitest';
import { branchItems } from '../../../../conformance/base/codeCoverage/branchItems.ts';
import { sourceBlocks } from '../../../../conformance/base/codeCoverage/sourceBlocks.ts';
import type { GapItem } from '../../../../conformance/base/verdict/findings.ts';
import { SourceTree } from '../userCode/sourceTree.ts';

/** The item of each branch of a function with this body. */
function itemsOf(body: string): GapItem[] {
  const source = `function f() {\n${body}\n}`;
  const blocks = sourceBlocks(source, '.ts').map(({ block }) => ({
    ...block,
    file: 'main.ts',
    ran: false,
  }));
  const path = new SourceTree({ 'main.ts': source }).path('main.ts');
  return branchItems(blocks.slice(1), blocks, path);
}

const keysOf = (body: string): string[] => itemsOf(body).map(({ content }) => content);

/** The part of the site that identifies the branch. */
function firstSiteOf(body: string): GapItem['site'] {
  const { functionSyntax: _, ...site } = itemsOf(body)[0]!.site!;
  return site;
}

it.each([
  'if (full) return;',
  'if (full)\n  return;',
  'if (full) { // Refuse.\n  return;\n}',
  'if (\n  full\n) {\n  return;\n}',
  'switch (n) {\n  case full: {\n    return;\n  }\n}',
])('keys a branch by its condition, and not by comments or other code: %j', (body) => {
  expect(keysOf(body.replace('full', 'closed'))).not.toEqual(keysOf(body));
  const commented = body.replace(/^ +return/m, '  /*\n   * Why.\n   */\n\n$&');
  expect(keysOf(`count();\n${commented}`)).toEqual(keysOf(body));
});

it('tells apart the branches of one line', () => {
  expect(new Set(keysOf('return full ? 0 : 1;')).size).toBe(2);
});

it.each([
  [
    'if (a || b && c) stop("full", n);',
    "if (\r\n a ||\r\n (b && c)\r\n) {\n stop('full', n,) // Why.\n}",
  ],
  [
    'if (a) return { "b": 1.0, c: x => x };',
    'if (a)\n return {\n b: 1,\n c: (x: number) => x,\n };',
  ],
  ['for (const a of b) use(a)', 'for (const a of b) {\n use(a);\n}'],
  ['if (a) return `x\n${a}`;', 'if (a) return `x\r\n${ a }`;'],
  ['try { a(); } catch { stop(); }', 'try { b(); } catch { stop(); }'],
])('gives %j the site of %j', (body, other) => {
  expect(firstSiteOf(other)).toEqual(firstSiteOf(body));
});

it.each([
  ['if (a &&\n b) return;', 'if (c &&\n b) return;'],
  ['if ((a || b) && c) return;', 'if (a || b && c) return;'],
  ['if (a) {} else stop();', 'if (a) stop();'],
  ['if (a) return b;', "if (a) return 'b';"],
  ['if (a) return b;', 'if (a) return b();'],
  ['if (a) i++;', 'if (a) ++i;'],
  ['return a ?? 0;', 'return a || 0;'],
  ['while (a) stop();', 'while (b) stop();'],
  ['switch (n) { case 1: return; }', 'switch (n) { case 2: return; }'],
])('gives %j another site than %j', (body, other) => {
  expect(firstSiteOf(other)).not.toEqual(firstSiteOf(body));
});

it('keeps the site that baselines have stored, and counts its copies', () => {
  expect(firstSiteOf('if (closed) return;\nwait();\nif (closed) return;')).toMatchInlineSnapshot(`
    {
      "copies": 2,
      "syntax": "f#8e901531",
    }
  `);
});
