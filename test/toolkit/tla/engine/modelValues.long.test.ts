/** TLC confirms the results that modelValues.test.ts expects of the engine. */
import { describe, expect, it } from 'vitest';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';
import { moduleOf, valuesByTlc } from './valuesByTlc.ts';
import { constants, typedCases } from './typedModelValues.ts';

const { writeModule } = createSpecFolder();

describe.skipIf(!hasJava)('the table of typed model values', () => {
  // Each failure ends a run of TLC, so this takes a JVM per case.
  it('expects what TLC gives', { timeout: 600_000 }, async () => {
    const results = [];
    for (const [expression] of typedCases) {
      const text = moduleOf([expression], 'CONSTANTS m, A1, A2, B1, Short, Long');
      const model = { module: await writeModule('One', text), cfg: constants, count: 1 };
      const [value = 'stops'] = await valuesByTlc(model).catch(() => []);
      results.push([expression, value]);
    }
    expect(results).toEqual(typedCases);
  });
});
