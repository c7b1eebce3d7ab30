// Some operators of the TLA+ CommunityModules are overridden by Java code. Bisim does not load that
// code, and substitutes equivalent TLA+ definitions, which are tested here. The expected values
// come from TLC 1.8 with the Java code.
import { describe, expect, it } from 'vitest';
import { reportedCheck } from '../../reportedCheck.ts';
import { withJavaDefinitions } from '../../../../conformance/tla/tlc/javaDefinitions.ts';
import { runTlc } from '../../../../conformance/tla/tlc/run.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

/**
 * Each body starts like the published definition so that it is recognized, but is deliberately
 * wrong otherwise.
 */
const modules = {
  Base: 'EXTENDS Integers, Sequences, FiniteSets, TLC\nMapThenFoldSet(v) == 0\nMapThenFoldBag(v) == 0',
  BagsExt: 'FoldBag(f(_,_), z, b) ==\n  (* A comment. *)\n  MapThenFoldBag(0)',
  Combinatorics: 'factorial == <<>>\nchoose(n, k) == factorial[n] \\div 1',
  FiniteSetsExt: 'FoldSet(f(_,_), z, s) == MapThenFoldSet(0)',
  Functions: 'FoldFunction(f(_,_), z, s) == MapThenFoldSet(0)',
  UndirectedGraphs: 'ConnectedComponents(g) == LET IsCC(s) == 0 IN 0',
  Bitwise: `RECURSIVE And(_,_,_,_), Or(_,_,_,_), Xor(_,_,_,_)
${['And', 'Or', 'Xor'].map((name) => `LOCAL ${name}(a,b,c,d) == LET exp == 0 IN 0`).join('\n')}
a & b == And(a, b, 0, 0)
a | b == Or(a, b, 0, 0)
a ^^ b == Xor(a, b, 0, 0)
shiftR(n, pos) == IF pos = 0 THEN n ELSE LET odd == 0 IN 0`,
  SequencesExt: String.raw`SubSeqs(s) == {}
FoldLeft(f(_,_), z, s) == MapThenFoldSet(0)
FoldRight(f(_,_), s, z) == MapThenFoldSet(0)
SelectInSeq(s, P(_)) == LET I == 9 IN I
SelectLastInSeq(s, P(_)) == LET I == 9 IN I
SelectInSubSeq(s, a, b, P(_)) == SelectInSeq(SubSeq(s, 1, 0), P)
SelectLastInSubSeq(s, a, b, P(_)) == SelectLastInSeq(SubSeq(s, 1, 0), P)
ReplaceFirstSubSeq(r, s, t) == IF s \in SubSeqs(t) THEN t ELSE t
ReplaceAllSubSeqs(r, s, t) == CASE s = t -> r`,
};

const root = String.raw`EXTENDS ${Object.keys(modules).join(', ')}
VARIABLE x
Cons(e, s) == <<e>> \o s
Init == x = 0
Next == x' = FoldSet(+, x, {1, 2}) % 4 /\ FoldLeft(LAMBDA a, b : a /\ b >= 0, TRUE, <<x, x'>>)
ASSUME FoldBag(Append, <<>>, 1 :> 2 @@ 5 :> 1) = <<1,1,5>>
ASSUME FoldSet(Cons, <<>>, {3,1,2}) = <<3,2,1>> /\ FoldFunction(Cons, <<>>, <<4,5>>) = <<5,4>>
ASSUME FoldLeft(Append, <<>>, <<4,5>>) = <<4,5>> /\ FoldRight(Cons, <<4,5>>, <<>>) = <<4,5>>
ASSUME SelectInSubSeq(<<1,2,1,1,1>>, 2, 4, LAMBDA e: e = 1) = 3 /\ SelectLastInSubSeq(<<1,2,1,1,1>>, 2, 4, LAMBDA e: e = 1) = 4
ASSUME SelectInSeq(<<>>, LAMBDA e: TRUE) = 0 /\ SelectLastInSeq(<<1,1,2>>, LAMBDA e: e = 1) = 2
ASSUME choose(0, 1) = 0 /\ choose(3, 0) = 1 /\ choose(5, 2) = 10 /\ choose(20, 17) = 1140
ASSUME FoldLeft(+, 0, [i \in 1..50 |-> 1]) = 50
ASSUME ReplaceAllSubSeqs("x", "ab", "cababd") = "cxxd" /\ ReplaceAllSubSeqs("x", "", "ab") = "xaxb" /\ ReplaceFirstSubSeq("x", "b", "abb") = "axb"
ASSUME (5 | (-8)) = -3 /\ ((-5) & (-2)) = -6 /\ (6 ^^ 3) = 5 /\ shiftR(-1, 28) = 15 /\ shiftR(9, 1) = 4
ASSUME ConnectedComponents([node |-> 1..3, edge |-> {{1,2}}]) = {{1,2},{3}}`;

describe('the definitions that replace Java code', () => {
  it('preserve line numbers, and do not replace other definitions of the same name', () => {
    expect(withJavaDefinitions('BagsExt', modules.BagsExt).split('\n')).toHaveLength(3);
    const userDefinition = 'FoldBag(f(_,_), z, b) == z';
    expect(withJavaDefinitions('BagsExt', userDefinition)).toBe(userDefinition);
  });

  it.skipIf(!hasJava)(
    'give the same values as the Java code, in TLC and in the engine',
    async () => {
      for (const [name, body] of Object.entries(modules))
        await writeModule(name, name === 'Base' ? body : `EXTENDS Base\n${body}`);
      const { signal } = new AbortController();
      const model = {
        module: await writeModule('Root', root),
        cfg: 'INIT Init NEXT Next',
        timeoutMs: 120_000,
        memoryMb: 256,
        signal,
      };
      const result = await runTlc({ ...model, tiny: true });
      expect(result, result.message).toMatchObject({ verdict: 'ok', distinct: 4 });
      const engine = await reportedCheck(
        { ...model, libraryPaths: [] },
        { ...model, checker: 'engine' },
      );
      expect(engine).toMatchObject({ verdict: 'ok', distinct: 4 });
    },
  );
});
