/**
 * Tests `Variants`, which parses many edited copies of a spec (such as mutants) in one run of SANY,
 * the TLA+ parser. Each variant must behave as if it had been parsed alone.
 */
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import { UnsupportedError } from '../../../../conformance/tla/engine/errors.ts';
import type { Program } from '../../../../conformance/tla/engine/program.ts';
import { Variants, type Variant } from '../../../../conformance/tla/engine/variants.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

/**
 * A module that the counter instantiates, so that its definitions also exist under the instance's
 * names.
 */
const gateModule = `
EXTENDS Naturals
VARIABLES open
Flip(v) == IF v THEN FALSE ELSE TRUE
Toggle == open' = Flip(open)
`;

const counterModule = String.raw`
EXTENDS Naturals
VARIABLES count, door
Gate == INSTANCE Gate WITH open <- door
Sum[n \in Nat] == IF n = 0 THEN 0 ELSE n + Sum[n - 1]
Limit == LET Half(n) == n \div 2 IN Half(8)
Step == /\ count < Limit
        /\ count' = count + 1
        /\ UNCHANGED door
Back ==
  /\ Sum[count] > 5
  /\ count' = 0
  /\ UNCHANGED door
Turn == Gate!Toggle /\ UNCHANGED count
Init == count = 0 /\ door = FALSE
Next == Step \/ Back \/ Turn
Spec == Init /\ [][Next]_<<count, door>>
SmallInv == count < 4
`;
const cfgText = 'SPECIFICATION Spec\nINVARIANT SmallInv\nCHECK_DEADLOCK FALSE\n';

const edits: readonly (readonly [
  title: string,
  file: string,
  find: string,
  replacement: string,
])[] = [
  ['a guard of aligned conjuncts', 'Counter', 'count < Limit', 'count < 3'],
  ['a conjunct and its line', 'Counter', '  /\\ Sum[count] > 5\n', ''],
  ['a function that calls itself', 'Counter', 'n + Sum[n - 1]', '2 * n + Sum[n - 1]'],
  ['a definition within another', 'Counter', 'n \\div 2', 'n \\div 4'],
  ['the invariant', 'Counter', 'count < 4', 'count # 2'],
  ['a definition of an instantiated module', 'Gate', 'ELSE TRUE', 'ELSE FALSE'],
];

/** Omits the positions of actions, which differ in the module that holds all variants. */
function stateSpaceOf(program: Program) {
  const { actions, ...result } = explore(program, { checkDeadlock: false });
  return { ...result, actions: actions.map(({ span: _, ...counts }) => counts) };
}

describe.skipIf(!hasJava)('variants of a spec', () => {
  let module = '';
  const originalTexts = new Map<string, string>();
  const variantOf = (name: string, find: string, replacement: string): Variant => {
    const before = originalTexts.get(name)!;
    return {
      file: join(dirname(module), `${name}.tla`),
      before,
      after: before.replace(find, replacement),
    };
  };
  beforeAll(async () => {
    await writeModule('Gate', gateModule);
    module = await writeModule('Counter', counterModule);
    for (const name of ['Counter', 'Gate'])
      originalTexts.set(name, await readFile(join(dirname(module), `${name}.tla`), 'utf8'));
  });

  it(
    'have the same state space as the edited files loaded on their own',
    { tags: 'full' },
    async () => {
      const edited = edits.map(([, ...edit]) => variantOf(...edit));
      const variants = new Variants({ module }, edited);
      const original = stateSpaceOf(await loadProgram({ module, cfgText }));
      for (const [i, [title]] of edits.entries()) {
        const { file, after } = edited[i]!;
        const modules = [{ name: file.endsWith('Gate.tla') ? 'Gate' : 'Counter', text: after }];
        const loadedSeparately = await loadProgram({ module, modules, cfgText });
        const expected = stateSpaceOf(loadedSeparately);
        const actual = stateSpaceOf(await variants.program(i, cfgText));
        expect([title, actual]).toEqual([title, expected]);
        expect([title, actual]).not.toEqual([title, original]);
      }
    },
  );

  it('are refused individually if SANY rejects them or they change more than a definition', async () => {
    const variants = new Variants({ module }, [
      variantOf('Counter', 'count < 4', 'counted < 4'),
      variantOf('Counter', 'VARIABLES count, door', 'VARIABLES door, count'),
      variantOf('Counter', 'count < 4', 'count < 2'),
    ]);
    await expect(variants.program(0, cfgText)).rejects.toThrow(UnsupportedError);
    await expect(variants.program(1, cfgText)).rejects.toThrow(UnsupportedError);
    const validResult = explore(await variants.program(2, cfgText), { checkDeadlock: false });
    expect([validResult.verdict, validResult.property, validResult.trace.length]).toEqual([
      'violated',
      'SmallInv',
      3,
    ]);
  });
});
