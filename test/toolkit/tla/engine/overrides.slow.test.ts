/**
 * The engine and the SMT translation share one reading of a cfg's overrides, which must be TLC's.
 * TLC confirms each expected result, those of `resultCases` in overrides.long.test.ts.
 */
import { beforeAll, describe, expect, it } from 'vitest';
import { Evaluator } from '../../../../conformance/checks/prove/counterexample/evaluator.ts';
import { rereadWith } from '../../../../conformance/checks/prove/suggest/terms.ts';
import { UnsupportedError } from '../../../../conformance/tla/engine/errors.ts';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import { readProgram } from '../../../../conformance/tla/engine/readProgram.ts';
import { FALSE, TRUE } from '../../../../conformance/tla/smt/logic/expr.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { runTlc } from '../../../../conformance/tla/tlc/run.ts';
import { hasJava } from '../../tlcPresent.ts';
import {
  engineVerdict,
  parse,
  programOf,
  translationOf,
  type ParsedModule,
} from '../smt/harness.ts';
import { SymbolicSpec } from '../smt/symbolicSpec.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { cfgOf, innerSpec, resultCases, rootSpec } from './overriddenSpec.ts';

const { writeModule } = createSpecFolder();

describe.skipIf(!hasJava)('an override', () => {
  let spec: ParsedModule;
  beforeAll(async () => {
    await writeModule('Inner', innerSpec);
    spec = await parse(await writeModule('Overridden', rootSpec));
  });
  const tlc = (cfg: string) =>
    runTlc({ module: spec.module, cfg, tiny: true, workers: 1, timeoutMs: 150_000, memoryMb: 512 });

  it.each(resultCases)('%s', async (_, cfg) => {
    expect(await engineVerdict(spec, cfg)).toBe('ok');
    expect(new SymbolicSpec(spec.syntax, cfg).holds('IsExpected')).toBe(TRUE);
  });

  it('within a module leaves the invariant of that name as it is', { tags: 'full' }, async () => {
    const cfg = cfgOf('Never <- [Inner] Always', 'NEXT Next INVARIANT Never');
    expect((await tlc(cfg)).verdict).not.toBe('ok');
    expect(await engineVerdict(spec, cfg)).toBe('violated');
    expect(new SymbolicSpec(spec.syntax, cfg).holds('Never')).toBe(FALSE);
  });

  it.each(['Offset <- Two Offset = 7', 'Unit <- [Inner] Double Unit <- [Inner] Triple'])(
    'is refused beside another of the same name: %s',
    (constants) => {
      expect(() => parseCfg(cfgOf(constants))).toThrow('the cfg gives both');
    },
  );

  it('is refused if its substitute is overridden in turn', { tags: 'full' }, async () => {
    const cfg = cfgOf('Offset <- Two Two <- Three');
    expect((await tlc(cfg)).verdict).toBe('error');
    await expect(programOf(spec, cfg)).rejects.toThrow(UnsupportedError);
  });

  it('is left to TLC if two modules override the same definition', async () => {
    const cfg = cfgOf('Unit <- [Overridden] Triple Unit <- [Inner] Double');
    await expect(programOf(spec, cfg)).rejects.toThrow(UnsupportedError);
  });

  it('of a predicate by a number is an error', { tags: 'full' }, async () => {
    const cfg = cfgOf('Flag = 3', 'NEXT Flagged');
    expect((await tlc(cfg)).verdict).toBe('error');
    expect(await engineVerdict(spec, cfg)).toBe('error');
  });

  it(
    'of a constant by a disjunction generates a step for each way in which it holds',
    { tags: 'full' },
    async () => {
      const cfg = cfgOf('', 'NEXT Guarded');
      expect(await tlc(cfg)).toMatchObject({ generated: 13 });
      expect(explore(await programOf(spec, cfg), { checkDeadlock: false }).generated).toBe(13);
    },
  );

  it('of an action keeps its name in a proof and in a given step, but not in the counts', async () => {
    const cfgText = cfgOf('Up <- Jump Reset = FALSE', 'NEXT Next INVARIANT TypeOK');
    const source = { module: spec.module, cfgText, withStepCheck: true };
    const { program } = await readProgram(source, spec.syntax);
    expect(program.judge([0], [3])?.action).toBe('Up');
    expect(program.nextActions.map(({ name }) => name)).toEqual(['Jump', 'Reset']);
    expect(translationOf(spec, cfgText).actions.map(({ name }) => name)).toEqual(['Up', 'Moves']);
  });

  it('is replaced by that of another cfg when a term is read again', () => {
    const evaluatorOf = (constants: string): Evaluator =>
      new Evaluator(spec.syntax, parseCfg(cfgOf(constants)), { words: [], isDomainFirst: false });
    const [first, second] = [evaluatorOf('K <- Two Offset = 7'), evaluatorOf('K = 4 Total <- Sum')];
    const { body } = first.reader.named('Result')!;
    expect(first.compile(body)([])).toBe(28);
    expect(second.compile(rereadWith(second.reader, body))([])).toBe(47);
  });
});
