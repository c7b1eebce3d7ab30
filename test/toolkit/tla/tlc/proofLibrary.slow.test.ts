// Tests the modules that Bisim supplies in the place of the library of TLAPS, the TLA+ proof
// system, so that TLC can check a spec with proofs without TLAPS being installed.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { libraryModules } from '../../../../conformance/tla/tlc/proofLibrary/modules.ts';
import { proofStandIns } from '../../../../conformance/tla/tlc/proofLibrary/standIns.ts';
import { runTlc } from '../../../../conformance/tla/tlc/run.ts';
import { hasJava } from '../../tlcPresent.ts';

const standIns = (sources: Record<string, string>): Map<string, string> =>
  proofStandIns(['Root'], (name) => sources[name]);

describe('proofStandIns (substitutes for the modules of the TLAPS proof library)', () => {
  it('supplies only what the spec imports and the user does not provide', () => {
    const found = standIns({
      Root: 'EXTENDS Base',
      Base: 'EXTENDS SequenceTheorems',
      Functions: '',
      Unrelated: 'EXTENDS TLAPS',
    });
    expect([...found.keys()]).toEqual(['SequenceTheorems']);
  });

  it('leaves SequencesExt to the CommunityModules unless the library imports it', () => {
    expect(standIns({ Root: 'EXTENDS SequencesExt' }).has('SequencesExt')).toBe(false);
    expect(standIns({ Root: 'EXTENDS SequencesExtTheorems' }).has('SequencesExt')).toBe(true);
  });

  it.each([
    ['EXTENDS FiniteSetTheorems\nRange(n) == 1..n', false],
    ['EXTENDS FiniteSetTheorems, Base', false],
    ['EXTENDS FiniteSetTheorems\nB == INSTANCE Base', true],
    ['EXTENDS FiniteSetTheorems\n(* Range(n) == 1..n *)', true],
    ['EXTENDS Functions\nUSE DEF Range\n====\nRange(n) == 1..n', true],
    ['F == INSTANCE Functions\nRange(f) == F!Range(f)', true],
  ])("omits an operator only where it would replace the spec's own: %j", (Root, isDefined) => {
    const text = standIns({ Root, Base: 'Range(n) == 1..n' }).get('Functions');
    expect(text?.includes('\nRange(')).toBe(isDefined);
  });
});

/** Each line becomes an ASSUME, which TLC evaluates. */
const expectedIdentities = String.raw`
Range(<<3, 4, 3>>) = {3, 4} /\ Restrict(<<3, 4>>, {1}) = <<3>>
RestrictDomain(<<3, 1>>, LAMBDA k : k = 1) = <<3>> /\ RestrictValues(<<2, 1>>, LAMBDA v : v = 2) = <<2>>
IsRestriction(<<3>>, <<3, 4>>) /\ ~IsRestriction(<<3, 4>>, <<3>>) /\ ~IsRestriction(<<4>>, <<3>>)
Pointwise(<<5, 7>>, <<1, 2>>, LAMBDA a, b : a - b) = <<4, 5>>
Inverse(<<2, 1>>, 1..2, 1..3) = <<2, 1, 1>> /\ AntiFunction(<<2, 3, 1>>) = <<3, 1, 2>>
IsInjective(<<1, 2>>) /\ ~IsInjective(<<1, 1>>)
Cardinality(Injection(1..2, 1..4)) = 12 /\ Cardinality(Surjection(1..4, 1..2)) = 14
Bijection(1..2, 3..4) = {<<3, 4>>, <<4, 3>>}
\A m, n \in 1..3 : ExistsInjection(1..m, 1..n) = (m <= n) /\ ExistsSurjection(1..m, 1..n) = (m >= n)
\A m, n \in 0..3 : ExistsBijection(1..m, 1..n) = (m = n)
FoldFunction(Cons, <<>>, <<5, 6>>) = <<6, 5>> /\ FoldFunctionOnSet(Cons, <<>>, <<5, 6, 7>>, {1, 3}) = <<7, 5>>
MapThenFoldSet(Cons, <<0>>, LAMBDA k : 2 * k, Cardinality, 1..2) = <<4, 2, 0>>
SumFunction(<<2, 2, 3>>) = 7 /\ SumFunctionOnSet(<<2, 2, 3>>, {1, 3}) = 5
FiniteNatInductiveDefConclusion(<<1, 2, 6>>, 1, LAMBDA v, k : v * k, 1, 3)
~FiniteNatInductiveDefConclusion(<<1, 2, 5>>, 1, LAMBDA v, k : v * k, 1, 3)
WFInductiveDefines(<<1, 2>>, 1..2, LAMBDA f, k : k) /\ ~WFInductiveDefines(<<2>>, {1}, LAMBDA f, k : k)
Below = {<<1, 2>>, <<1, 3>>, <<2, 3>>} /\ SetLessThan(3, Below, 2..3) = {2}
Cardinality({r \in SUBSET ((1..3) \X (1..3)) : IsTransitivelyClosedOn(r, 1..3)}) = 171
Cardinality({r \in SUBSET ((1..3) \X (1..3)) : IsWellFoundedOn(r, 1..3)}) = 25
TransitiveClosureOn({<<1, 2>>, <<2, 3>>, <<3, 4>>, <<4, 1>>}, 1..3) = Below
TransitiveClosureOn({<<1, 2>>, <<2, 1>>}, 1..3) = (1..2) \X (1..2)
PreImage(LAMBDA k : 3 - k, 1..2, Below) = {<<2, 1>>}
LexPairOrdering(Below, Below, 1..3, 1..3) = Decimal /\ LexProductOrdering(Below, 1..3, 2) = Decimal
FiniteSubsetsOf({1}) = {{}, {1}} /\ StrictSubsetOrdering({1}) = {<<{}, {1}>>}
Scaling(2, <<1, 3>>) = <<2, 6>> /\ Scaling(0, <<1>>) = EmptyBag /\ SeqToBag(<<2, 1, 2>>) = <<1, 2>>
InsertAt(<<1, 2>>, 2, 9) = <<1, 9, 2>> /\ RemoveAt(<<4, 5, 6>>, 2) = <<4, 6>>
Front(<<4, 5>>) = <<4>> /\ Front(<<>>) = <<>> /\ Last(<<4, 5>>) = 5 /\ Reverse(<<4, 5>>) = <<5, 4>>
Cardinality(Words) = 7 /\ BoundedSeq(1..2, 2) = Words /\ TupleOf({7}, 2) = {<<7, 7>>}
\A s, t \in Words : IsPrefix(s, t) = (\E u \in Words : s \o u = t) /\ IsSuffix(s, t) = (\E u \in Words : u \o s = t)
\A s, t \in Words : IsStrictPrefix(s, t) = (IsPrefix(s, t) /\ s # t)
\A s, t \in Words : IsStrictSuffix(s, t) = (IsSuffix(s, t) /\ s # t)
ToSet(<<4, 4>>) = {4} /\ Contains(<<4>>, 4) /\ ~Contains(<<4>>, 1) /\ Remove(<<4, 5, 4>>, 4) = <<5>>
ReplaceAll(<<4, 5, 4>>, 4, 1) = <<1, 5, 1>> /\ ReplaceAt(<<4, 5>>, 2, 1) = <<4, 1>>
<<SeqMod(0, 3), SeqMod(3, 3), SeqMod(4, 3)>> = <<3, 3, 1>>`;

describe.skipIf(!hasJava)('the substitute proof modules in TLC', () => {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-proofs-'));
  afterAll(() => rmSync(folder, { recursive: true }));

  it('all parse, and their operators have the right values', { tags: 'full' }, async () => {
    const module = join(folder, 'Root.tla');
    writeFileSync(join(folder, 'FiniteSetsExt.tla'), '---- MODULE FiniteSetsExt ----\n====\n');
    writeFileSync(
      module,
      String.raw`---- MODULE Root ----
EXTENDS BagsTheorems, SequencesExtTheorems, FunctionTheorems, FoldsTheorems
${[...libraryModules.keys()].map((name) => `Of${name} == INSTANCE ${name}`).join('\n')}
Below == OpToRel(LAMBDA a, b : a < b, 1..3)
Decimal == OpToRel(LAMBDA p, q : 10 * p[1] + p[2] < 10 * q[1] + q[2], (1..3) \X (1..3))
Words == SeqOf(1..2, 2)
${expectedIdentities.replaceAll('\n', '\nASSUME ')}
VARIABLE x
Init == x = 0
Next == x' = x
THEOREM Init => x = 0 BY FS_EmptySet, NatInduction, Fun_IsBij, SMTT(5) DEF IsWellFoundedOn
====`,
    );
    const result = await runTlc({
      module,
      cfg: 'INIT Init\nNEXT Next\n',
      timeoutMs: 120_000,
      memoryMb: 256,
      tiny: true,
    });
    expect(result, result.message).toMatchObject({ verdict: 'ok', distinct: 1, warnings: [] });
  });
});
