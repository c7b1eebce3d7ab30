/** A field lookup must return the right value, however many field names and record shapes exist. */
import { describe, expect, it } from 'vitest';
import { fromTla } from '../../../../conformance/tla/engine/fromTla.ts';
import { EvaluationError } from '../../../../conformance/tla/engine/errors.ts';
import { apply, field } from '../../../../conformance/tla/engine/value/functions.ts';
import { string } from '../../../../conformance/tla/engine/value/value.ts';

describe('the key index cache', () => {
  it('stays correct with more names and shapes than it can hold', () => {
    const count = 700;
    const records = Array.from({ length: count }, (_, i) =>
      fromTla({ shared: -1 - i, [`own${i}`]: i }),
    );
    for (const [i, record] of [...records.entries(), ...records.entries()]) {
      const [earlier, ownKey] = [i >> 1, string(`own${i}`)];
      expect([field(record, ownKey), apply(record, ownKey)]).toEqual([i, i]);
      expect(field(records[earlier]!, string('shared'))).toBe(-1 - earlier);
      expect(field(records[earlier]!, string(`own${earlier}`))).toBe(earlier);
      expect(() => field(records[(i + 1) % count]!, ownKey)).toThrow(EvaluationError);
    }
  });
});
