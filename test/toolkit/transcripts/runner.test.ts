/** Shows that the checks of a transcript can fail, and that an update approves nothing. */
import { describe, expect, it } from 'vitest';
import { differencesFromReleases } from './runner/compareReleases.ts';
import { formatTranscript, parseTranscript, releases } from './runner/format.ts';
import { problemsOf } from './runner/testTranscripts.ts';

const text = `uses: ../base
recorded: 0123456789ab

# A comment.
$ cat > a.txt <<'END'
> text
>
> END

$ bisim check A.tla
exit: 4
gaps: no-spec, tautology (fails)
3d5b59af: exit 4, fails on tautology
e0f6f556: exit 0
  wrong: it did not look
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
  const step = stepOf('exit: 4', 'gaps: tautology (fails)');

  it('passes with its exit code and gaps', () => {
    expect(problemsOf(step, exitingWith(4, ['tautology']), false)).toEqual([]);
  });

  it.each([
    ['another exit code', exitingWith(0, ['tautology'])],
    ['another gap', exitingWith(4, ['no-spec'])],
    ['a gap that no longer fails', { ...exitingWith(4), gaps: ['tautology'] }],
  ])('fails with %s', (_, result) => {
    expect(problemsOf(step, result, false)).toHaveLength(1);
  });

  it('fails if it calls bisim and expects nothing', () => {
    expect(problemsOf(stepOf(), exitingWith(0), false)).toHaveLength(1);
  });
});

describe("today's pass", () => {
  const same = '56a2622f: exit 0\n3d5b59af: exit 0';

  it.each([
    ['agrees with every release', 0, [same, 'e0f6f556: exit 0']],
    ['differs without a reason', 1, [same, 'e0f6f556: exit 1']],
    ['was never compared', 3, []],
    ['corrects a wrong result', 0, [same, 'e0f6f556: exit 1', '  wrong: a false alarm']],
    ['has a reason, but no difference', 1, [same, 'e0f6f556: exit 0', '  wrong: a false alarm']],
    ['accepts what was refused', 0, [same, 'e0f6f556: exit 2', '  refused: a new flag']],
    ['calls a violation a refusal', 1, [same, 'e0f6f556: exit 1', '  refused: a new flag']],
    ['sides with one release', 0, [same, 'e0f6f556: exit 1', '  disagree: both are released']],
    [
      'sides with no release',
      3,
      releases.map((release) => `${release}: exit 1\n  disagree: all are released`),
    ],
  ])('%s, which gives %i problems', (_, count, lines) => {
    const { released } = stepOf('exit: 0', ...lines);
    expect(differencesFromReleases(released, exitingWith(0))).toHaveLength(count);
  });
});
