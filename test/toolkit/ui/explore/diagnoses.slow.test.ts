/** Each kind of bug and each kind of attachment. The long tier has their other combinations. */
import { describe, it } from 'vitest';
import { hasJava } from '../../tlcPresent.ts';
import { expectSameDiagnosis, firstCases } from './diagnoses.ts';

describe.skipIf(!hasJava)('the explorer gives the same diagnosis as replay', () => {
  it.each(firstCases)('$kind: $bug', expectSameDiagnosis);
});
