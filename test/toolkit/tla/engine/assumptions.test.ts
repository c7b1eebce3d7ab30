/** The engine must evaluate the same ASSUMEs as TLC. */
import { describe, expect, it } from 'vitest';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

describe.skipIf(!hasJava)('the engine', () => {
  it('evaluates each ASSUME of the extended modules once, but no AXIOM and no ASSUME of an INSTANCE', async () => {
    await writeModule('Bare', 'ASSUME 1 = 2');
    await writeModule('Left', 'EXTENDS Bare');
    await writeModule('Right', 'EXTENDS Bare\nAXIOM FALSE\nASSUME TRUE');
    await writeModule('Other', 'ASSUME 3 = 4\nOne == 1');
    const body = 'EXTENDS Left, Right\nINSTANCE Other\nVARIABLE x\nInit == x = One\nNext == FALSE';
    const module = await writeModule('Root', body);
    const { assumptions } = await loadProgram({ module, cfgText: 'INIT Init\nNEXT Next\n' });
    expect(assumptions.map(({ span, holds }) => [span.module, span.line, holds()])).toEqual([
      ['Bare', 2, false],
      ['Right', 4, true],
    ]);
  });
});
