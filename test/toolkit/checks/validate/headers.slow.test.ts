/**
 * Tests that the constants and the initial state in a recording's header are checked against the
 * spec, just like its steps.
 */
import { writeFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import { specFiles } from '../../../../conformance/project/config/specFiles.ts';
import { validateTraces } from '../../../../conformance/checks/validate/validateTraces.ts';
import type { ValidateOutcome } from '../../../../conformance/checks/validate/validateTraces.ts';
import { hasJava } from '../../tlcPresent.ts';
import { header, Recordings, type Line } from './voting.ts';

const recordings = new Recordings();
afterAll(() => recordings.remove());

const spec = `---- MODULE Jar ----
EXTENDS Naturals
CONSTANT Size
ASSUME Size < 5
VARIABLE sweets
Init == sweets \\in 0..Size
Fill == sweets < Size /\\ sweets' = sweets + 1
Next == Fill
====
`;

async function validateHeaders(headers: readonly Line[]): Promise<ValidateOutcome> {
  writeFileSync(recordings.path('Jar.tla'), spec);
  writeFileSync(recordings.path('Jar.cfg'), 'INIT Init\nNEXT Next\nCONSTANT Size = 3\n');
  const files = headers.map((fields, i) => {
    const steps = i === 0 ? [{ action: 'Fill', changed: { sweets: 2 } }] : [];
    return recordings.write(`${i}`, [
      { ...header, process: `p${i}`, run: 'r', ...fields },
      ...steps,
    ]);
  });
  const modelFiles = await specFiles({ spec: recordings.path('Jar.tla'), from: recordings.folder });
  return validateTraces({ files: modelFiles }, files, { from: recordings.folder, explain: false });
}

describe.skipIf(!hasJava)('a recorded run', () => {
  it('is refused if its constants violate an ASSUME of the spec', async () => {
    expect((await validateHeaders([{ constants: { Size: 4 } }])).verdict).toBe('ok');
    await expect(validateHeaders([{ constants: { Size: 7 } }])).rejects.toThrow(
      /Assumption .* is false/,
    );
  });

  it('is rejected if two processes disagree about the initial state', async () => {
    const state = (sweets: number): Line => ({ state: { sweets } });
    expect((await validateHeaders([state(1), state(1)])).verdict).toBe('ok');
    expect((await validateHeaders([state(0), state(1)])).verdict).toBe('violation');
  });
});
