/**
 * Tests the rules that determine the verdict of trace validation, and the text of a rejection.
 * `knownBad` counts the deliberately corrupted copies of traces, which the validator must reject to
 * prove that it can detect violations.
 */
import { describe, expect, it } from 'vitest';
import { rejectionLines } from '../../../conformance/validate/rejection.ts';
import { verdictOf } from '../../../conformance/validate/verdict.ts';

const accepted = { name: 'a', verdict: 'accepted', events: 3 } as const;
const knownBad = { rejected: 1, total: 1 };

describe('the verdict of a validation', () => {
  it('is ok if all traces were accepted and their corrupted copies were rejected', () => {
    expect(verdictOf({ traces: [accepted], knownBad, interruption: undefined })).toEqual({
      verdict: 'ok',
      problems: [],
    });
  });

  it('is an error if a corrupted copy was accepted, or none was run', () => {
    for (const failedControls of [
      { rejected: 0, total: 1 },
      { rejected: 2, total: 3 },
      { rejected: 0, total: 0 },
    ]) {
      const { verdict, problems } = verdictOf({
        traces: [accepted],
        knownBad: failedControls,
        interruption: undefined,
      });
      expect(verdict).toBe('error');
      expect(problems.join()).toContain('cannot detect violations');
    }
  });

  it('is a violation if nothing was checked', () => {
    const noControls = { rejected: 0, total: 0 };
    const empty = { name: 'e', verdict: 'rejected', events: 0 } as const;
    expect(verdictOf({ traces: [], knownBad: noControls, interruption: undefined }).verdict).toBe(
      'violation',
    );
    expect(verdictOf({ traces: [empty], knownBad: noControls, interruption: undefined })).toEqual({
      verdict: 'violation',
      problems: ['e: no events: nothing was checked'],
    });
    expect(
      verdictOf({ traces: [accepted, empty], knownBad, interruption: undefined }).verdict,
    ).toBe('violation');
  });

  it('is unknown if a limit was reached, unless a trace was already rejected', () => {
    const unknown = { name: 'u', verdict: 'unknown', events: 3 } as const;
    const rejected = { name: 'r', verdict: 'rejected', events: 3 } as const;
    expect(
      verdictOf({ traces: [accepted, unknown], knownBad, interruption: 'timeout' }).verdict,
    ).toBe('unknown');
    expect(
      verdictOf({ traces: [rejected, unknown], knownBad, interruption: 'timeout' }).verdict,
    ).toBe('violation');
  });
});

describe('the text of a rejection', () => {
  const differences = [
    { variable: 'chosen', recorded: '1', expected: '2', parts: ['chosen: 1, expected 2'] },
  ];
  const rejection = { states: 1, enabled: [], fits: [], state: { chosen: 'None' }, differences };

  it('shows the recorded value next to the value that the spec expects', () => {
    const event = { file: 'run', line: 7, actions: ['Choose'], args: {} };
    const lines = rejectionLines({ ...rejection, event });
    expect(lines[0]).toBe(
      'run:7: Choose is not a step of the spec: the spec expects a different value of chosen',
    );
    expect(lines.slice(-3)).toEqual(['chosen differs', '  recorded: 1', '  the spec: 2']);
  });

  it('shows the nearest initial state if the recording does not start in one', () => {
    const lines = rejectionLines(rejection);
    expect(lines[0]).toContain('no initial state of the spec matches the start of this recording');
    expect(lines[1]).toBe('the nearest initial state of the spec:');
    expect(lines.slice(-3)).toEqual(['chosen differs', '  recorded: 1', '  the spec: 2']);
    expect(lines.join()).not.toContain('enabled there');
  });
});
