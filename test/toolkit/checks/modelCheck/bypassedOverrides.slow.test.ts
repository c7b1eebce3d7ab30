/**
 * A cfg's override that misses the uses inside an INSTANCE is a gap, whose fix must work. The long
 * tier confirms with TLC that the override misses them, and that the fix reaches them.
 */
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { RuleLints } from '../../../../conformance/checks/fuzz/judge/ruleLints.ts';
import { bypassedOverrides } from '../../../../conformance/checks/modelCheck/lint/bypassedOverrides.ts';
import { SpecTerms } from '../../../../conformance/checks/modelCheck/lint/modelTerms.ts';
import { staticLints } from '../../../../conformance/checks/modelCheck/lint/staticLints.ts';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import { readProgram } from '../../../../conformance/tla/engine/readProgram.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { loadSyntax } from '../../../../conformance/tla/spec/loadSpec.ts';
import { hasJava } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';
import { bypasses, cfgOf, dialFiles, roomy } from './dialSpecs.ts';

const project = new ToyProject(dialFiles);
afterAll(() => project.remove());

const source = { module: join(project.root, 'Root.tla') };

async function fixesOf(cfgText: string): Promise<string[]> {
  const model = new SpecTerms(await loadSyntax(source), parseCfg(cfgText));
  return bypassedOverrides(model, []).map(({ fix }) => fix as string);
}
const lineOf = (fix: string): string => fix.split(': ').at(-1)!;

async function stateCount(cfgText: string): Promise<number> {
  const { program } = await readProgram({ ...source, cfgText }, await loadSyntax(source));
  return explore(program, { checkDeadlock: false }).distinct;
}

describe.skipIf(!hasJava)('an override', { timeout: 300_000 }, () => {
  it.each(bypasses)('of %s misses the original', async (_, next, constants, line) => {
    const cfg = cfgOf(`NEXT ${next}`, constants);
    expect((await fixesOf(cfg)).map(lineOf)).toEqual([line]);
    expect(await stateCount(cfg)).toBe(3);
    expect(await fixesOf(`${cfg} ${line}`)).toEqual([]);
    expect(await stateCount(`${cfg} ${line}`)).toBe(5);
  });

  it('by a value misses the original too', async () => {
    const cfg = cfgOf('NEXT Next', 'First = 1');
    expect((await fixesOf(cfg)).map(lineOf)).toEqual(['Start = [Dial] 1']);
    expect([await stateCount(cfg), await stateCount(`${cfg} Start = [Dial] 1`)]).toEqual([3, 2]);
  });

  it.each([
    ['that only a property bypasses', 'NEXT Stay PROPERTY Refines', 'Deep <- Roomy', [roomy]],
    ['of an unused wrapper', 'NEXT BoardNext', 'Turn <- Stay', ['Next <- [Dial] Stay']],
    ['of a wrapper that is used', 'NEXT Turn PROPERTY Refines', 'Turn <- Stay', []],
    ['of an alias that every use goes through', 'NEXT OwnNext', 'Alias <- Roomy', []],
    ['whose substitute alone uses the original', 'NEXT OwnNext', 'Alias <- Wrapping', []],
    ['of an alias into another INSTANCE', 'NEXT NamedNext', 'ShiftedAlias <- Roomy', []],
    ['of a definition that adds a condition', 'NEXT NamedNext', 'Stricter <- Roomy', []],
    ['of a definition that fixes an argument', 'NEXT NamedNext', 'FitsOne = TRUE', []],
    ['of a definition that both modules extend', 'NEXT NamedNext', 'Top <- Four', []],
  ])('%s', async (_, sections, constants, lines) => {
    expect((await fixesOf(cfgOf(sections, constants))).map(lineOf)).toEqual(lines);
  });

  it.each([
    ['that has no effect', 'NEXT NamedNext', 'Alias <- Roomy', 'bypassed'],
    ['that some uses of its name miss', 'NEXT CopyNext', 'Fits <- Roomy', 'bypassed'],
    ['that a section of the cfg misses', 'NEXT OwnNext', 'OwnNext <- [Root] Stay', 'bypassed'],
    ['of a setting with its own name', 'NEXT MixedNext', 'Alias <- Roomy', 'partial'],
    [
      'that is compared with the original',
      'NEXT OwnNext PROPERTY NamedSteps',
      'Alias <- Roomy',
      'partial',
    ],
  ])('%s (%s, %s) is %s', async (_, sections, constants, kind) => {
    const model = new SpecTerms(await loadSyntax(source), parseCfg(cfgOf(sections, constants)));
    const gap = kind === 'partial' ? 'replaced-definition' : 'bypassed-override';
    expect(bypassedOverrides(model, [])).toMatchObject([{ gap }]);
  });

  it('warns that a substitute which calls the original would call itself', async () => {
    const fixes = await fixesOf(cfgOf('NEXT NamedNext', 'Alias <- Wrapping'));
    expect(fixes).toEqual([expect.stringContaining('Wrapping calls the original')]);
  });

  it('cannot be directed at a nested module, which must get its own file', async () => {
    const fixes = await fixesOf(cfgOf('NEXT Step', 'Delta <- Four'));
    expect(fixes).toEqual([expect.stringContaining('nested module')]);
  });

  it('is a gap of the commands that do not search the model', async () => {
    const [syntax, cfg] = [await loadSyntax(source), parseCfg(cfgOf('NEXT Next', 'Fits <- Roomy'))];
    const lints = staticLints({ source, syntax, cfg });
    expect(lints.filter(({ gap }) => gap !== 'omitted-action')).toMatchObject([
      { gap: 'bypassed-override', property: 'Fits', span: { module: 'Dial', line: 7 } },
    ]);
    expect(new RuleLints(syntax, cfg, [], []).gaps(true)).toMatchObject([
      { id: 'bypassed-override', name: 'Fits' },
    ]);
  });
});
