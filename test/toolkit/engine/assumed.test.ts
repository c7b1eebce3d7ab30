/** The engine must evaluate the same ASSUMEs as TLC. */
import { describe, expect, it } from 'vitest';
import { loadProgram } from '../../../conformance/engine/loadProgram.ts';
import { writtenSpecs } from '../spec/writtenSpecs.ts';
import { hasJava } from '../tlcPresent.ts';

const { specIn } = writtenSpecs();

describe.skipIf(!hasJava)('the engine', () => {
  it('evaluates each ASSUME of the extended modules once, but no AXIOM and no ASSUME of an INSTANCE', async () => {
    await specIn('Bare', 'ASSUME 1 = 2');
    await specIn('Left', 'EXTENDS Bare');
    await specIn('Right', 'EXTENDS Bare\nAXIOM FALSE\nASSUME TRUE');
    await specIn('Other', 'ASSUME 3 = 4\nOne == 1');
    const body = 'EXTENDS Left, Right\nINSTANCE Other\nVARIABLE x\nInit == x = One\nNext == FALSE';
    const module = await specIn('Root', body);
    const { assumptions } = await loadProgram({ module, cfgText: 'INIT Init\nNEXT Next\n' });
    expect(assumptions.map(({ span, holds }) => [span.module, span.line, holds()])).toEqual([
      ['Bare', 2, false],
      ['Right', 4, true],
    ]);
  });
});
