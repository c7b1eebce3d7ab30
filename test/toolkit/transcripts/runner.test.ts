/** Shows that the checks of a transcript can fail, and that an update approves nothing. */
import { describe, expect, it } from 'vitest';
import { formatTranscript, parseTranscript } from './runner/format.ts';
import { problemsOf } from './runner/testTranscripts.ts';

const text = `uses: ../base

# A comment.
$ cat > a.txt <<'END'
> text
>
> END

$ bisim check A.tla
exit: 4
gaps: ineffective-formula (fails), no-spec
! progress
| output
|
`;

const stepOf = (...lines: string[]) =>
  parseTranscript(['$ bisim check A.tla', ...lines].join('\n'), 'a.transcript').steps[0]!;

const exitingWith = (exitCode: number, failingGaps: string[] = []) => ({
  exitCode,
  gaps: failingGaps,
  failingGaps,
  stdout: '',
  stderr: '',
});

describe('a transcript', () => {
  it('is written as it was read', () => {
    expect(formatTranscript(parseTranscript(text, 'a.transcript'))).toBe(text);
  });

  it('keeps all but the output in an update', () => {
    const transcript = parseTranscript(text, 'a.transcript');
    transcript.steps[1]!.output = ['| ok (exit 0)'];
    expect(formatTranscript(transcript)).toBe(text.replace(/! progress[^]*/, '| ok (exit 0)\n'));
  });

  it('may not have a line without a meaning', () => {
    expect(() => stepOf('exit 0')).toThrow('a.transcript:2');
  });
});

describe('a step', () => {
  const step = stepOf('exit: 4', 'gaps: ineffective-formula (fails)');

  it('passes with its exit code and gaps', () => {
    expect(problemsOf(step, exitingWith(4, ['ineffective-formula']))).toEqual([]);
  });

  it.each([
    ['another exit code', exitingWith(0, ['ineffective-formula'])],
    ['another gap', exitingWith(4, ['no-spec'])],
    ['a gap that no longer fails', { ...exitingWith(4), gaps: ['ineffective-formula'] }],
  ])('fails with %s', (_, result) => {
    expect(problemsOf(step, result)).toHaveLength(1);
  });

  it('fails if it calls bisim and expects nothing', () => {
    expect(problemsOf(stepOf(), exitingWith(0))).toHaveLength(1);
  });
});
