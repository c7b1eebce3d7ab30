import { expect, it } from 'vitest';
import { branchItems } from '../../../../conformance/base/codeCoverage/branchItems.ts';
import { sourceBlocks } from '../../../../conformance/base/codeCoverage/sourceBlocks.ts';
import { SourceTree } from '../userCode/sourceTree.ts';

/** The key in a baseline of each branch of a function with this body. */
function keysOf(body: string): string[] {
  const source = `function f() {\n${body}\n}`;
  const blocks = sourceBlocks(source, '.ts').map(({ block }) => ({
    ...block,
    file: 'main.ts',
    ran: false,
  }));
  const path = new SourceTree({ 'main.ts': source }).path('main.ts');
  const items = branchItems(blocks.slice(1), { blocks, files: {}, unmeasured: [] }, path);
  return items.map(({ content }) => content);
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
