import { expect, it } from 'vitest';
import { createTokenizer } from '../../../../conformance/tla/modules/tokenizer.ts';
import { highlightLines } from '../../../../conformance/ui/explore/page/sourceText.ts';

const tokenize = createTokenizer(/\w+/);

it.each([
  ['a + "(* \\" *)" b', ['lexeme a', 'string "(* \\" *)"', 'lexeme b']],
  ['(* " (* \\* *)\n*) a', ['comment (* " (* \\* *)\n*)', 'lexeme a']],
  ['\\* (* "\r\na', ['comment \\* (* "', 'lexeme a']],
  ['(*) a', ['comment (*) a']],
  ['"a \\" b\n"c"', ['stray "', 'lexeme a', 'stray "', 'lexeme b', 'string "c"']],
  ['"\\\n"\\\\"', ['stray "', 'string "\\\\"']],
])('finds the strings and comments of %j', (source, expected) => {
  expect([...tokenize(source)].map(({ kind, text }) => `${kind} ${text}`)).toEqual(expected);
});

it('highlights a comment on each of its lines, and keywords only as whole words', () => {
  expect(highlightLines(['IF INIT (* IF', '', '*)"IN"'])).toEqual([
    [{ text: 'IF', kind: 'keyword' }, { text: ' INIT ' }, { text: '(* IF', kind: 'comment' }],
    [],
    [
      { text: '*)', kind: 'comment' },
      { text: '"IN"', kind: 'string' },
    ],
  ]);
});
