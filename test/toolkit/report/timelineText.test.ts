import { describe, expect, it } from 'vitest';
import { historyOf } from '../../../conformance/project/binding/operation.ts';
import type { HistoryEvent, Status } from '../../../conformance/project/binding/operation.ts';
import { timelineLines } from '../../../conformance/report/text/timelineText.ts';

const put = (process: string, value: number) =>
  ({ type: 'invoke', process, op: 'put', value }) as const;
const get = (process: string) => ({ type: 'invoke', process, op: 'get' }) as const;
const done = (process: string, result?: unknown, status: Status = 'ok') =>
  ({ type: 'return', process, result, status }) as const;
const draw = (...events: HistoryEvent[]) => timelineLines(historyOf(events));

describe('the timeline of a terminal', () => {
  it('overlaps the bars of concurrent operations only', () => {
    expect(draw(put('a', 1), get('b'), done('a'), done('b', 1), get('a'), done('a', 2))).toEqual([
      'a  |-- put 1 --|     |-- get = 2 --|',
      'b    |-- get = 1 --|',
    ]);
  });

  it('draws an unknown outcome to the end, in a row of its own', () => {
    expect(draw(put('a', 1), done('a', null, 'info'), get('a'), done('a', 1))).toEqual([
      'a    |-- get = 1 --|',
      'a  |-- put 1 ------...',
    ]);
  });

  it("shows no control character of a client's name", () => {
    expect(draw(put('a\u001B[2J', 1)).join('')).not.toContain('\u001B');
  });
});
