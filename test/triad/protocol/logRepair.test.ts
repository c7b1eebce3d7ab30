/**
 * Unit tests of src/protocol/logRepair.ts, one describe per action. A replica repairs its damaged
 * log records from copies held elsewhere: `Receive` accepts a copy whose checksum (`sum`) is right,
 * `Patch` writes it back, and `Retire` abandons the replica.
 */
import { describe, expect, it } from 'vitest';
import { init, invariants, patch, receive, retire } from '../../../src/protocol/logRepair.ts';

const firstRecord = { position: 10, copy: { body: 'first', sum: 1 } };
const secondRecord = { position: 20, copy: { body: 'second', sum: 3 } };
/** Two damaged records, by position, each with the checksums that its intact copy may have. */
const damaged = init<string>(
  new Map([
    [10, [1]],
    [20, [2, 3]],
  ]),
);
const oneCopyFound = receive(damaged, firstRecord)!.state;
const bothCopiesFound = receive(oneCopyFound, secondRecord)!.state;

describe('Receive', () => {
  it('accepts a copy with any of the candidate checksums', () => {
    expect([...bothCopiesFound.found.values()]).toEqual([firstRecord.copy, secondRecord.copy]);
    expect(invariants.ExactInv(bothCopiesFound)).toBe(true);
  });

  it('rejects a copy with a wrong checksum, a copy of an undamaged record, and a second copy', () => {
    expect(receive(damaged, { ...firstRecord, copy: secondRecord.copy })).toBeUndefined();
    expect(receive(damaged, { ...firstRecord, position: 30 })).toBeUndefined();
    expect(receive(oneCopyFound, firstRecord)).toBeUndefined();
    expect(invariants.ExactInv({ ...damaged, found: new Map([[10, secondRecord.copy]]) })).toBe(
      false,
    );
  });
});

describe('Patch', () => {
  it('waits until every record was found', () => {
    expect(patch(oneCopyFound, firstRecord)).toBeUndefined();
  });

  it('writes each record once', () => {
    const { state, outputs } = patch(bothCopiesFound, firstRecord)!;
    expect(outputs).toEqual([{ kind: 'write', ...firstRecord }]);
    expect(patch(state, firstRecord)).toBeUndefined();
    expect(patch(state, secondRecord)?.state).toEqual(init(new Map()));
  });
});

describe('Retire', () => {
  it('prevents any later write', () => {
    expect(patch(retire(bothCopiesFound).state, firstRecord)).toBeUndefined();
  });
});
