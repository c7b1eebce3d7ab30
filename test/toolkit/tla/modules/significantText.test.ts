/** Tests which edits of a module or cfg change its hashes. */
import { expect, it } from 'vitest';
import {
  positionedText,
  significantLines,
  significantText,
} from '../../../../conformance/tla/modules/significantText.ts';

const moduleOf = (body: string): string => `---- MODULE M ----\n${body}\n====\n`;

it.each([
  ['A == 1', '\\* "why\n\n(* a (* nested *)\n comment *)\nA == 1 \\* (*'],
  ['A == 1 + 2', 'A == 1 (* one *) + 2'],
  ['A == /\\ B\n     /\\ C', 'A == /\\ B\r\n(*c*)/\\ C'],
  ['(* --algorithm A *)', '\\* why\n(* --algorithm A *)'],
])('treats %j like %j', (a, b) => {
  expect(significantText(moduleOf(a))).toBe(significantText(moduleOf(b)));
});

it.each([
  ['A == (* a *) /\\ B', 'A == (* ab *) /\\ B'],
  ['(* a *) B', '(* ab *) B'],
  ['(* *) /\\ B', '(*\t*) /\\ B'],
  ['  /\\ B', '   /\\ B'],
  ['A == "(* a *)"', 'A == "(* b *)"'],
  ['A == "\\" \\* a"', 'A == "\\" \\* b"'],
  ['AB', 'A(**)B'],
  ['A', 'A *)'],
  ['A', 'A (* (* *)'],
  ['A', 'A\u00a0'],
  ['A', 'A\0'],
  ['(* --fair algorithm A x := 1 *)', '(* --fair algorithm A x := 2 *)'],
  ['\\* PlusCal options (\n\\* wf)', '\\* PlusCal options (\n\\* sf)'],
  ['\\* BEGIN TRANSLATION (chksum(pcal) = "1")', '\\* BEGIN TRANSLATION (chksum(pcal) = "2")'],
])('tells %j from %j', (a, b) => {
  for (const reduce of [significantText, positionedText])
    expect(reduce(moduleOf(a))).not.toBe(reduce(moduleOf(b)));
});

it('ignores the text around a module, and finds its lines', () => {
  const text = `Prose (*\n${moduleOf('\\* why\nA')}History`;
  expect(significantText(text)).toBe(significantText(moduleOf('A')));
  expect(significantLines(text)).toEqual([2, 4, 5]);
});

it('ignores the comments of a cfg, unless one is not closed', () => {
  const reduce = (text: string): string => significantText(text, { isCfg: true });
  expect(reduce('(* a *) INIT I \\* ---- MODULE M\n(* b *)')).toBe('INIT I');
  expect(reduce('INIT I (* (* b *)')).not.toBe('INIT I');
});
