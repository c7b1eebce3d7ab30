/**
 * Tests the rules that determine the verdict of trace validation, and the text of a rejection.
 * `negativeControls` counts the deliberately corrupted copies of traces, which the validator must reject to
 * prove that it can detect violations.
 */
import { describe, expect, it } from 'vitest';
import { bareRejection } from '../../../../conformance/checks/validate/rejection.ts';
import { rejectionLines } from '../../../../conformance/report/text/rejectionText.ts';
import {
  doubtGaps,
  traceFindings,
  vacuityOf,
} from '../../../../conformance/checks/validate/verdict.ts';
import { conclude } from '../../../../conformance/base/verdict/conclude.ts';

type Input = Parameters<typeof traceFindings>[0];

const accepted = { name: 'a', events: 3, matched: 3 };
const rejected = { name: 'r', events: 3, matched: 1, rejection: bareRejection() };

function verdictOf(input: Partial<Input>): string {
  const defaults = {
    subject: 'M',
    traces: [accepted],
    negativeControls: { rejected: 1, total: 1 },
    gaps: [],
  };
  return conclude(traceFindings({ ...defaults, ...input })).verdict;
}

describe('the verdict of a validation', () => {
  it('is ok if all traces were accepted and their corrupted copies were rejected', () => {
    expect(verdictOf({})).toBe('ok');
  });

  it.each([
    { rejected: 0, total: 1 },
    { rejected: 2, total: 3 },
    { rejected: 0, total: 0 },
  ])('is an error if a corrupted copy was accepted, or none was run', (negativeControls) => {
    expect(verdictOf({ negativeControls })).toBe('error');
  });

  it('is unknown if there is no trace, or one has no events', () => {
    expect(verdictOf({ traces: [], negativeControls: { rejected: 0, total: 0 } })).toBe('unknown');
    const traces = [accepted, { name: 'e', events: 0, matched: 0 }];
    const gaps = doubtGaps('e', { vacuous: vacuityOf('e', 0, false) });
    expect(verdictOf({ traces, gaps })).toBe('unknown');
  });

  it('is unknown if a limit was reached, unless a trace was rejected', () => {
    const gaps = doubtGaps('a', { unfinished: ['timeout'] });
    expect(verdictOf({ gaps })).toBe('unknown');
    expect(verdictOf({ traces: [accepted, rejected], gaps })).toBe('violation');
  });
});

describe('the text of a rejection', () => {
  const differences = [
    {
      variable: 'chosen',
      recorded: '1',
      expected: '2',
      parts: ['chosen: 1, expected 2'],
      isWhole: true,
    },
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
