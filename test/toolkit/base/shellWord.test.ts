/** Tests shell quoting. Users must be able to paste the commands that Bisim prints into a shell. */
import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { verifyOnlyCommand } from '../../../conformance/results/verify/labels.ts';
import { shellWord } from '../../../conformance/base/text/shellWord.ts';

const words = [
  'Two-phase.cfg',
  '',
  'two phase',
  'a;echo b',
  "it's",
  '$(id)',
  '`id`',
  '~',
  '*',
  'a\nb',
];

it('passes each word through a shell unchanged, including spaces and quotes', () => {
  const command = `printf '%s\\0' ${words.map(shellWord).join(' ')}`;
  const output = execFileSync('/bin/sh', ['-c', command], { encoding: 'utf8' });
  expect(output.split('\0').slice(0, -1)).toEqual(words);
});

it('quotes a model name with spaces in the command that reruns it', () => {
  expect(verifyOnlyCommand('TwoPhase')).toBe('bisim verify --only TwoPhase');
  expect(verifyOnlyCommand('two phase; ls')).toBe("bisim verify --only 'two phase; ls'");
});
