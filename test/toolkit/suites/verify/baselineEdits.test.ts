import { describe, expect, it } from 'vitest';
import { branchItems } from '../../../../conformance/base/codeCoverage/branchItems.ts';
import {
  unrunBranches,
  type CodeCoverage,
} from '../../../../conformance/base/codeCoverage/codeCoverage.ts';
import { sourceBlocks } from '../../../../conformance/base/codeCoverage/sourceBlocks.ts';
import {
  entriesOf,
  type BaselineFunctions,
} from '../../../../conformance/base/verdict/baseline.ts';
import { gap, type Gap } from '../../../../conformance/base/verdict/findings.ts';
import { fatesOf } from '../../../../conformance/suites/verify/baselineEdits.ts';
import {
  noLongerCalled,
  recordFunctions,
} from '../../../../conformance/suites/verify/baselineFunctions.ts';
import { SourceTree } from '../../base/userCode/sourceTree.ts';

const file = 'main.ts';

/** A run in which each block ran, unless it begins on a line that ends with `// unrun`. */
function runOf(source: string): { root: string; code: CodeCoverage; gaps: Gap[] } {
  const tree = new SourceTree({ [file]: source });
  const lines = source.split('\n');
  const blocks = sourceBlocks(source, '.ts').map(({ block }) => {
    const isMarked = lines[block.line - 1]!.endsWith('// unrun');
    return { ...block, file, ran: !(isMarked && block.sharesLine) };
  });
  const code: CodeCoverage = { blocks, files: { [file]: 'source' }, unmeasured: [] };
  const items = branchItems(unrunBranches(code), blocks, tree.path(file));
  const gaps = items.length === 0 ? [] : [gap('unrun-code', '', { name: file, items })];
  return { root: tree.path('.'), code, gaps };
}

const guard = 'if (closed) return;';
const unrun = `${guard} // unrun`;
const inFunction = (...lines: string[]): string => `function f() {\n${lines.join('\n')}\n}`;

describe.each([
  ['with a site', true],
  ['of release 0.5.0', false],
])('an unrun branch in a baseline %s', (_title, hasSite) => {
  it.each([
    ['is left alone if its function is moved', `wait();\n${inFunction(unrun)}`, []],
    ['is checked if it runs', inFunction(guard), ['checked']],
    ['is changed if it is deleted', inFunction('wait();'), ['changed']],
    ['is changed if it runs under another condition', inFunction('if (a) return;'), ['changed']],
    ['is uncalled with its function', `function f() { // unrun\n${unrun}\n}`, ['uncalled']],
  ])('%s', async (_behaviour, source, expected) => {
    const listed = entriesOf(runOf(inFunction(unrun)).gaps).map((entry) =>
      hasSite ? entry : { ...entry, site: undefined },
    );
    const after = runOf(source);
    const fates = await fatesOf(listed, after, after.root);
    const names = (['changed', 'checked', 'uncalled'] as const).filter((it) => fates[it].length);
    expect(names).toEqual(expected);
  });
});

it.each([
  ['is deleted, although a copy of it runs', [guard, 'wait();', unrun], [guard, 'wait();']],
  [
    'loses a clause on another line',
    ['if (a &&', 'b &&', 'c) return; // unrun'],
    ['if (a &&', 'c) return; // unrun'],
  ],
  ['is moved below the write that it guards', [unrun, 'write();'], ['write();', unrun]],
  ['is moved behind a return', [unrun, 'return 1;'], ['return 1;', unrun]],
  ['is put under a further condition', [unrun], ['if (a) {', unrun, '}']],
  [
    'reads another value',
    ['const last = log.at(-1);', 'const closed = last === 0;', unrun],
    ['const last = log.at(0);', 'const closed = last === 0;', unrun],
  ],
  ['is put in a loop that never runs', [unrun], ['while (a) {', unrun, '}']],
  ['is put in a case', [unrun], ['switch (a) { case 1:', unrun, '}']],
  ['is put in a catch', [unrun], ['try { wait(); } catch {', unrun, '}']],
  [
    'is moved behind the break of its case',
    ['switch (a) { case 1:', unrun, 'break; }'],
    ['switch (a) { case 1: break;', unrun, '}'],
  ],
  [
    'is put behind a further operand',
    ['return closed ? stop() // unrun', ': go();'],
    ['return a && (closed ? stop() // unrun', ': go());'],
  ],
  [
    'is put in another arm of ?:',
    ['return a ? closed && stop() // unrun', ': go();'],
    ['return b ? closed && stop() // unrun', ': go();'],
  ],
  [
    'reads a variable that is assigned another value',
    ['let closed;', 'closed = log.at(-1);', unrun],
    ['let closed;', 'closed = log.at(0);', unrun],
  ],
  [
    'reads the variable of another loop',
    ['for (const closed of gates) {', unrun, '}'],
    ['for (const closed of gates.slice(1)) {', unrun, '}'],
  ],
  [
    'reads another member',
    ['const { isClosed: closed } = gate;', unrun],
    ['const { isOpen: closed } = gate;', unrun],
  ],
])('notices an unrun branch that %s', async (_title, before, edited) => {
  const listed = entriesOf(runOf(inFunction(...before)).gaps);
  const after = runOf(inFunction(...edited));
  expect((await fatesOf(listed, after, after.root)).changed).toEqual(listed);
});

it.each([
  ['has the name of a member that it reads', ['const term = X;', 'if (log.term) return; // unrun']],
  ['has its name in another block', ['if (a) {', 'const closed = X;', '}', unrun]],
  ['is taken from the same object', ['const { closed, X } = gate;', unrun]],
  ['is assigned after it', ['let closed = a;', unrun, 'closed = X;']],
])(
  "keeps a stored branch without its function's syntax after an edit of a variable that %s",
  async (_title, lines) => {
    const listed = entriesOf(runOf(inFunction(...lines)).gaps).map((entry) => ({
      ...entry,
      site: { syntax: entry.site!.syntax },
    }));
    const after = runOf(inFunction(...lines).replace('X', 'Y'));
    expect(listed).toHaveLength(1);
    expect((await fatesOf(listed, after, after.root)).changed).toEqual([]);
  },
);

describe('the functions of a baseline', () => {
  const called = 'on(() => a);';
  const uncalled = 'on(() => b); // unrun';
  const recorded = (): BaselineFunctions =>
    recordFunctions(runOf(inFunction(called, uncalled)).code, 'fast')!;

  it.each([
    ['a callback that is no longer called', inFunction(`${called} // unrun`, uncalled), 2],
    ['a deleted callback', inFunction(uncalled), 0],
    ['a new callback that is not called', inFunction(called, uncalled, uncalled), 0],
    ['a new function that is not called', 'function g() {} // unrun', 0],
  ])('are compared with %s', async (_title, source, count) => {
    expect(await noLongerCalled(recorded(), runOf(source))).toHaveLength(count);
  });

  it('are no longer called if their file is no longer loaded', async () => {
    const { root } = runOf(inFunction());
    const code = { blocks: [], files: {}, unmeasured: [] };
    expect(await noLongerCalled(recorded(), { root, code })).toMatchObject([{ text: 'f' }]);
  });
});
