/** Unit tests of src/protocol/logRepair.ts, one describe per action. */
import { describe, expect, it } from 'vitest';
import { init, invariants, patch, receive, retire } from '../../src/protocol/logRepair.ts';

const first = { position: 10, copy: { body: 'first', sum: 1 } };
const second = { position: 20, copy: { body: 'second', sum: 3 } };
const damaged = init<string>(
  new Map([
    [10, [1]],
    [20, [2, 3]],
  ]),
);
const partial = receive(damaged, first)!.state;
const complete = receive(partial, second)!.state;

describe('Receive', () => {
  it('accepts a copy with any of the candidate checksums', () => {
    expect([...complete.found.values()]).toEqual([first.copy, second.copy]);
    expect(invariants.ExactInv(complete)).toBe(true);
  });

  it('rejects another checksum, an intact record and a second copy', () => {
    expect(receive(damaged, { ...first, copy: second.copy })).toBeUndefined();
    expect(receive(damaged, { ...first, position: 30 })).toBeUndefined();
    expect(receive(partial, first)).toBeUndefined();
    expect(invariants.ExactInv({ ...damaged, found: new Map([[10, second.copy]]) })).toBe(false);
  });
});

describe('Patch', () => {
  it('waits until every record was found', () => {
    expect(patch(partial, first)).toBeUndefined();
  });

  it('writes each record once', () => {
    const { state, outputs } = patch(complete, first)!;
    expect(outputs).toEqual([{ kind: 'write', ...first }]);
    expect(patch(state, first)).toBeUndefined();
    expect(patch(state, second)?.state).toEqual(init(new Map()));
  });
});

describe('Retire', () => {
  it('prevents any later write', () => {
    expect(patch(retire(complete).state, first)).toBeUndefined();
  });
});
