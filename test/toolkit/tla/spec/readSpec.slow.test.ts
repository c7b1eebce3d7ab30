import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readSpec } from '../../../../conformance/tla/spec/declarations.ts';
import { hasJava, specs } from '../../tlcPresent.ts';
import { createSpecFolder } from './specFolder.ts';

const voting = join(specs, 'MCVoting.tla');

const { folder, writeModule } = createSpecFolder();

describe.skipIf(!hasJava)('readSpec', () => {
  it('lists what the spec declares', async () => {
    const spec = await readSpec({ module: voting });
    expect(spec).toMatchObject({
      module: 'MCVoting',
      constants: ['Servers', 'Ballots', 'None'],
      variables: ['promised', 'msgs', 'chosen'],
    });
    expect(spec.operators.find(({ name }) => name === 'Answer')).toEqual({
      name: 'Answer',
      arity: 2,
      params: ['s', 'b'],
      level: 2,
      module: 'Voting',
      location: { file: 'Voting.tla', line: 38, column: 1 },
    });
  });

  it.each([
    [
      'Syntax',
      "VARIABLE x\nInit == x = 0\nNext == x' = x + + 1",
      4,
      /is missing between \+ and \+/,
    ],
    ['Meaning', "VARIABLE x\nInit == x = 0\nNext == x' = y", 4, /y is not defined/],
  ])('reports the location and message of a SANY error: %s', async (name, body, line, pattern) => {
    await expect(readSpec({ module: await writeModule(name, body) })).rejects.toMatchObject({
      code: 'parse',
      location: { file: `${name}.tla`, line },
      message: expect.stringMatching(pattern),
    });
  });

  it('reads a spec with proofs even if TLAPS is not installed', async () => {
    const body = [
      'EXTENDS Naturals, TLAPS',
      'VARIABLE x',
      'Init == x = 0',
      "Next == x' = 1 - x",
      'Spec == Init /\\ [][Next]_x',
      'THEOREM Spec => [](x < 2)',
      '<1>1. Init => x < 2 BY SMTT(30) DEF Init',
      '<1> QED BY <1>1, PTL, IsaM("blast")',
    ].join('\n');
    const { variables } = await readSpec({ module: await writeModule('Proved', body) });
    expect(variables).toHaveLength(1);
  });

  it('reports a missing module and a missing spec file', { tags: 'full' }, async () => {
    await expect(readSpec({ module: await writeModule('Lacks', 'EXTENDS Nope') })).rejects.toThrow(
      /Nope/,
    );
    await expect(readSpec({ module: join(folder, 'Absent.tla') })).rejects.toMatchObject({
      code: 'no-spec',
    });
  });
});
