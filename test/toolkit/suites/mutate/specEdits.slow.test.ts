import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { SourceText, specEdits } from '../../../../conformance/suites/mutate/specEdits.ts';
import { loadSyntax } from '../../../../conformance/tla/spec/loadSpec.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

const counter = String.raw`
EXTENDS Naturals
VARIABLE n
Below == n < 3
Up == Below /\ n' = n + 1
`;

const pair = String.raw`
VARIABLES x, y
X == INSTANCE Counter WITH n <- x
Y == INSTANCE Counter WITH n <- y
Next == (X!Below /\ X!Up /\ UNCHANGED y) \/ (Y!Up /\ UNCHANGED x)
`;

describe.skipIf(!hasJava)('the mutants of a spec', () => {
  it('edit an instantiated module as they edit an extended one, and only once', async () => {
    const path = await writeModule('Counter', counter);
    const sources = new Map([['Counter', new SourceText(path, readFileSync(path, 'utf8'))]]);
    const editsOf = async (name: string, text: string) => {
      const syntax = await loadSyntax({ module: await writeModule(name, text) });
      return specEdits(syntax, sources, syntax.named('Next')!);
    };
    const extended = await editsOf('Single', 'EXTENDS Counter\nNext == Below /\\ Up\n');
    expect(new Set(extended.map(({ inside }) => inside))).toEqual(new Set(['Below', 'Up']));
    expect(await editsOf('Pair', pair)).toEqual(extended);
  });
});
