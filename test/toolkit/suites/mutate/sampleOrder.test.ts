import { expect, it } from 'vitest';
import type { CodeBlock } from '../../../../conformance/base/codeCoverage/codeCoverage.ts';
import { codeEdits } from '../../../../conformance/suites/mutate/codeEdits.ts';
import { mutantsOf } from '../../../../conformance/suites/mutate/edit.ts';
import { mutantRow } from '../../../../conformance/suites/mutate/findings.ts';
import { inSampleOrder } from '../../../../conformance/suites/mutate/sampleOrder.ts';

function survivorsOf(text: string, blocks: CodeBlock[] = []) {
  const code = { files: { 'f.ts': 'source' }, blocks, unmeasured: [] as never[] } as const;
  const sources = { root: '/', seed: 1, code, texts: new Map([['/f.ts', text]]) };
  const hole = { verdict: 'hole', by: '', reason: '', seconds: 0, cached: false } as const;
  const mutants = mutantsOf('code', codeEdits('/f.ts', text), sources);
  return inSampleOrder(mutants, sources).map((mutant) => mutantRow(mutant, hole, sources));
}

const functions = (...names: string[]): string =>
  names.map((name) => `function ${name}(s) {\nif (s.x > 1) {\ns.y++;\n}\ns.z++;\n}\n`).join('');

it('spreads the sample over functions, in an order that other functions do not change', () => {
  const order = (text: string) => survivorsOf(text).map(({ inside, after }) => ({ inside, after }));
  const before = order(functions('a', 'b', 'c'));
  expect(new Set(before.slice(0, 3).map(({ inside }) => inside)).size).toBe(3);
  expect(order(functions('d', 'c', 'a', 'b')).filter(({ inside }) => inside !== 'd')).toEqual(
    before,
  );
});

it('leaves a branch that never ran, and its condition, to coverage', () => {
  const block = { file: 'f.ts', id: '3:1', line: 3, endLine: 3, text: '', ran: false };
  expect(survivorsOf(functions('a'), [block]).map(({ line }) => line)).toEqual([5]);
});

it('tries events and clean-up last', () => {
  const text = `function f(s) {\ns.emit('x');\nclearTimeout(s.t);\nconst y = s.a + s.b;\n}`;
  expect(survivorsOf(text)[0]!.line).toBe(4);
});

it('leaves out a function that ran only in start, but not the callbacks that it created', () => {
  const text = 'function create(s) {\ns.x++;\nconst f = () => s.a + s.b;\n}';
  const ran = { file: 'f.ts', text: '', ran: true };
  const blocks: CodeBlock[] = [
    { ...ran, id: '1:20()', line: 1, column: 20, endLine: 4, endColumn: 2, onlyInStart: true },
    { ...ran, id: '3:17()', line: 3, column: 17, endLine: 3, endColumn: 26 },
  ];
  expect(survivorsOf(text, blocks).map(({ line }) => line)).toEqual([3, 3]);
});

it.each([
  ['f(); // bisim-accept-mutant: why', 'why', ''],
  ['/* bisim-accept-mutant logic, drop-statement: why */\r\n// more\r\nf();', 'why', ''],
  ['// Stryker disable next-line all: why\nf();', 'why', ''],
  ['let a; // bisim-accept-mutant: why\nf();', undefined, ''],
  ['// bisim-accept-mutant\nf();', undefined, 'line 1 needs a colon and a reason'],
  ['/* bisim-accept-mutant: */\nf();', undefined, 'line 1 needs a colon and a reason'],
  ['// bisim-accept-mutant logic: why\nf();', undefined, 'does not name drop-statement'],
])('reads the comment in %j', (text, accepted, problem) => {
  const [row] = survivorsOf(text);
  expect([row!.accepted, row!.reason]).toEqual([accepted, expect.stringContaining(problem)]);
});
