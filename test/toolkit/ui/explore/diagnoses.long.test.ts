/** The combinations of a bug and an attachment that diagnoses.slow.test.ts lacks. */
import { describe, it } from 'vitest';
import { hasJava } from '../../tlcPresent.ts';
import { expectSameDiagnosis, furtherCases } from './diagnoses.ts';

describe.skipIf(!hasJava)('the explorer gives the same diagnosis as replay', () => {
  it.each(furtherCases)('$kind: $bug', expectSameDiagnosis);
});
