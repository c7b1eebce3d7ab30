// The expected values are those that Apalache's manual gives for its operators.
import { describe, expect, it } from 'vitest';
import { reportedCheck } from '../../reportedCheck.ts';
import { hasJava } from '../../tlcPresent.ts';
import { createSpecFolder } from '../spec/specFolder.ts';

const { writeModule } = createSpecFolder();

const spec = String.raw`EXTENDS Integers, Sequences, Option
VARIABLES value, seen
Double(n) == 2 * n
Init == value := 0 /\ seen := {}
Next == \E m \in {Variant("Number", 1), Variant("Text", "a"), None} :
          /\ seen' := seen \cup {m}
          /\ value' := ApaFoldSet(LAMBDA sum, n : sum + n, 0, VariantFilter("Number", seen'))
Counted == value = 1 <=> Variant("Number", 1) \in seen
Symbolic == value' = OptionGuess({0, 1}) /\ UNCHANGED seen
Unused == Gen(3)
ASSUME SetAsFun({<<1, 2>>, <<3, 4>>})[3] = 4 /\ MkSeq(2, Double) = <<2, 4>> /\ MkSeq(0, Double) = <<>>
ASSUME FunAsSeq([i \in 1..5 |-> i], 4, 2) = <<1, 2>> /\ FunAsSeq(<<7>>, 1, 3) = <<7>>
ASSUME ApaFoldSeqLeft(Append, <<>>, <<5, 4>>) = <<5, 4>> /\ ApaFoldSet(Append, <<>>, {3}) = <<3>>
ASSUME Repeat(Append, 3, <<9>>) = <<9, 1, 2, 3>> /\ Repeat(Append, 0, <<9>>) = <<9>>
ASSUME Some(1) = [value |-> 1, tag |-> "Some"]
ASSUME Skolem(\E n \in Expand({1}) : ConstCardinality(n = 1))
ASSUME VariantTag(None) = "None" /\ VariantGetUnsafe("None", None) = UNIT /\ IsNone(None) /\ ~IsSome(None)
ASSUME OptionMap(Double, Some(2)) = Some(4) /\ OptionMap(Double, None) = None
ASSUME OptionFlatMap(Some, Some(2)) = Some(2) /\ OptionCase(None, Double, LAMBDA u : 7) = 7
ASSUME OptionGetOrElse(None, 1) = 1 /\ OptionToSeq(Some(1)) = <<1>> /\ OptionToSet(None) = {}
ASSUME OptionGuess({}) = None /\ OptionFunApp(<<5>>, Some(1)) = Some(5)
ASSUME OptionPartialFun(<<5>>, {2}) = <<Some(5), None>>`;

async function check(cfg: string) {
  const { signal } = new AbortController();
  const module = await writeModule('Typed', spec);
  const limits = { timeoutMs: 120_000, memoryMb: 256, signal };
  return reportedCheck({ module, cfg, libraryPaths: [] }, limits);
}

describe.skipIf(!hasJava)('a spec for Apalache', () => {
  it('has the documented meaning in both checkers', async () => {
    expect(await check('INIT Init NEXT Next INVARIANT Counted')).toMatchObject({
      verdict: 'ok',
      secondOpinion: { status: 'agreed', distinct: 8 },
    });
  });

  it('is an error if it evaluates a symbolic operator', async () => {
    expect(await check('INIT Init NEXT Symbolic')).toMatchObject({
      verdict: 'error',
      message: expect.stringContaining('Guess of module Apalache'),
    });
  });
});
