/**
 * The engine and the SMT translation share one reading of a cfg's overrides, which must be TLC's.
 * TLC confirms each expected result.
 */
import { beforeAll, describe, expect, it } from 'vitest';
import { Evaluator } from '../../../../conformance/checks/prove/counterexample/evaluator.ts';
import { rereadWith } from '../../../../conformance/checks/prove/suggest/terms.ts';
import { UnsupportedError } from '../../../../conformance/tla/engine/errors.ts';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import { readProgram } from '../../../../conformance/tla/engine/readProgram.ts';
import { FALSE, TRUE } from '../../../../conformance/tla/smt/logic/expr.ts';
import { resolveOverride } from '../../../../conformance/tla/spec/behaviourSpec.ts';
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

const { writeModule } = createSpecFolder();

const innerSpec = String.raw`EXTENDS Integers
CONSTANT K
Tens == 10 * K
Unit(n) == n
Units == Unit(1)
Never == K # K`;

const rootSpec = String.raw`EXTENDS Inner
CONSTANTS Expected, Guard(_)
VARIABLE x
I == INSTANCE Inner WITH K <- 5
Two == 2
Three == 3
Double(n) == 2 * n
Triple(n) == 3 * n
Always == TRUE
Offset == 0
Total(n) == 0
Sum(n) == IF n = 0 THEN 0 ELSE n + Total(n - 1)
Shift(a, b) == 0
Result == Tens + Units + Offset + Total(3) + Shift(2, 2) + (I!Tens - 50)
IsExpected == Result = Expected
Flag == TRUE
Either(n) == x < 3 \/ n > 0
TypeOK == x \in 0..3
Init == x = 0
Up(n) == x < 3 /\ x' = x + n
Jump(m) == x = 0 /\ x' = 3 * m
Reset == x = 3 /\ x' = 0
Moves == Up(1) \/ Reset
Next == Moves
Flagged == Flag /\ Up(1)
Guarded == (\A n \in {1, 2} : Guard(n)) /\ Up(1)`;

const cfgOf = (constants: string, sections = 'NEXT Next'): string =>
  `INIT Init\n${sections}\nCHECK_DEADLOCK FALSE\nCONSTANTS K = 0 Expected = 0 Guard <- Either\n${constants}\n`;

describe.skipIf(!hasJava)('an override', () => {
  let spec: ParsedModule;
  beforeAll(async () => {
    await writeModule('Inner', innerSpec);
    spec = await parse(await writeModule('Overridden', rootSpec));
  });
  const tlc = (cfg: string) =>
    runTlc({ module: spec.module, cfg, tiny: true, workers: 1, timeoutMs: 150_000, memoryMb: 512 });

  it.each([
    ['yields to an INSTANCE', 'K <- Two', 21],
    ['may call the definition that it replaces', 'Total <- Sum', 7],
    ['may be an operator of a standard module', 'Shift <- +', 5],
    ['of a definition takes the value of its substitute', 'Offset <- Two Two = 7', 8],
    ['of a constant takes the value of its substitute', 'K <- Two Two = 7', 71],
    ['of a definition prevails over a later value', 'Offset <- Two Offset = 7', 3],
    ['of a constant prevails over a later value', 'K <- Two K = 7', 21],
    ['yields to a later one', 'Offset <- Two Offset <- Three', 4],
    ['within a module does not affect a substitute', 'Total <- Unit Unit <- [Inner] Triple', 6],
    ['within a module yields to a later one', 'Unit <- [Inner] Double Unit <- [Inner] Triple', 3],
    ['within a module yields to one in the root', 'Unit <- Double Unit <- [Inner] Triple', 2],
    ['within a module follows one in the root', 'Unit <- [Inner] Double Double <- Triple', 3],
  ])('%s', async (_, constants, result) => {
    const cfg = cfgOf(`Expected = ${result} ${constants}`, 'NEXT Next INVARIANT IsExpected');
    expect((await tlc(cfg)).verdict).toBe('ok');
    expect(await engineVerdict(spec, cfg)).toBe('ok');
    expect(new SymbolicSpec(spec.syntax, cfg).holds('IsExpected')).toBe(TRUE);
  });

  it('within a module leaves the invariant of that name as it is', async () => {
    const cfg = cfgOf('Never <- [Inner] Always', 'NEXT Next INVARIANT Never');
    expect((await tlc(cfg)).verdict).not.toBe('ok');
    expect(await engineVerdict(spec, cfg)).toBe('violated');
    expect(new SymbolicSpec(spec.syntax, cfg).holds('Never')).toBe(FALSE);
  });

  it('yields to a later one in the modules that are generated for TLC too', () => {
    const cfg = parseCfg(cfgOf('Next <- Guarded Next <- Flagged'));
    expect(resolveOverride(spec.syntax, spec.syntax.named('Next')!, cfg).name).toBe('Flagged');
  });

  it('is refused if its substitute is overridden in turn', async () => {
    const cfg = cfgOf('Offset <- Two Two <- Three');
    expect((await tlc(cfg)).verdict).toBe('error');
    await expect(programOf(spec, cfg)).rejects.toThrow(UnsupportedError);
  });

  it('of a predicate by a number is an error', async () => {
    const cfg = cfgOf('Flag = 3', 'NEXT Flagged');
    expect((await tlc(cfg)).verdict).toBe('error');
    expect(await engineVerdict(spec, cfg)).toBe('error');
  });

  it('of a constant by a disjunction generates a step for each way in which it holds', async () => {
    const cfg = cfgOf('', 'NEXT Guarded');
    expect(await tlc(cfg)).toMatchObject({ generated: 13 });
    expect(explore(await programOf(spec, cfg), { checkDeadlock: false }).generated).toBe(13);
  });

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
