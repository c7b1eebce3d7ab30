/** The engine must give expressions the same values as TLC. */
import { describe, expect, it } from 'vitest';
import { equal, show } from '../../../../conformance/tla/engine/value/value.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';
import { moduleOf, valuesByEngine, valuesByTlc } from './valuesByTlc.ts';

const { writeModule } = createSpecFolder();

async function expectAgreement(
  name: string,
  expressions: readonly string[],
  definitions = '',
  cfg = '',
) {
  const module = await writeModule(name, moduleOf(expressions, definitions));
  const model = { module, cfg, count: expressions.length };
  const [tlcValues, engineValues] = [await valuesByTlc(model), await valuesByEngine(model)];
  expect(tlcValues).toHaveLength(expressions.length);
  const differing = expressions.flatMap((expression, i) =>
    engineValues[i] !== undefined && equal(engineValues[i], tlcValues[i]!)
      ? []
      : [
          `${expression}: ${engineValues[i] === undefined ? 'nothing' : show(engineValues[i])}, not ${show(tlcValues[i]!)}`,
        ],
  );
  expect(differing).toEqual([]);
}

// `Order` lists a set in enumeration order. The other definitions mention some of the test's
// strings first, because TLC orders strings by their first appearance.
const orderDefinitions = String.raw`
RECURSIVE Order(_)
Order(T) == IF T = {} THEN <<>> ELSE LET e == CHOOSE e \in T : TRUE IN <<e>> \o Order(T \ {e})
alpha == 1
later == "three"
`;

describe.skipIf(!hasJava)('the engine', () => {
  it(
    'enumerates sets in the same order as TLC, which CHOOSE makes visible',
    { tags: 'full' },
    async () => {
      const sets = [
        '{"zeta", "mid", "alpha", "beta", "at", "value", "zz", "aa", "CHOOSE", "later", "Naturals"}',
        '{"b", "a", "c", "seq", "s", "n", "m", "Len"}',
        'S \\cup {"next2", "kk"}',
        'M',
        '{<<1, 2>>, <<1>>, <<2>>, <<0, 5, 6>>}',
        '{{1, 2}, {3}, {}, {0, 9}, {0, 5, 6}}',
        '{[a |-> 1, b |-> 2], [a |-> 2, b |-> 1], [b |-> 0, c |-> 0], [a |-> 9], [z |-> 1]}',
        '{(3 :> 9 @@ 4 :> 0), (3 :> 0 @@ 5 :> 0), (4 :> 0 @@ 5 :> 0), (3 :> 5 @@ 4 :> 1), (7 :> 1)}',
        '[{1, 2} -> {1, 2}]',
        'SUBSET {1, 2, 3}',
        '[u : {1, 2}, t : {"three", "two"}]',
        '{TRUE, FALSE}',
        '{-3, 5, 0}',
      ];
      await expectAgreement(
        'Orders',
        sets.map((expression) => `Order(${expression})`),
        `CONSTANTS S, M\n${orderDefinitions}`,
        'CONSTANTS S = {"s3", "s1", "s2"} M = {m3, m1, m2}',
      );
    },
  );

  it('evaluates every operator as TLC does', async () => {
    await expectAgreement(
      'Operators',
      [
        '-7 \\div 2',
        '-7 % 2',
        '2 ^ 10',
        '7 - 9',
        '-(-3)',
        '1..3',
        '3..1',
        '{x \\in 1..9 : x % 3 = 0}',
        '{x * y : x \\in 1..3, y \\in 2..4}',
        '[x \\in 1..3 |-> x * x]',
        '[x \\in {"a", "b"} |-> x]',
        '[x, y \\in 1..2 |-> x + y]',
        '[x, y \\in 1..2 |-> x - y][2, 1]',
        '[f EXCEPT ![2] = @ + 1, ![9] = 0]',
        '[r EXCEPT !.a.b = @ + 1, !.c = 2]',
        'r.a.b',
        'DOMAIN r',
        'DOMAIN f',
        'f @@ (7 :> 1)',
        '<<1, 2>> \\o <<3>>',
        'Append(<<>>, 1)',
        'Head(<<4, 5>>)',
        'Tail(<<4, 5>>)',
        'SubSeq(<<1, 2, 3, 4>>, 2, 3)',
        'SelectSeq(<<1, 2, 3, 4>>, LAMBDA q : q > 2)',
        'Cardinality(SUBSET (1..4))',
        'UNION {{1}, {2, 3}}',
        '{1, 2} \\cup {3}',
        '{1, 2} \\cap {2}',
        '(1..4) \\ {2}',
        '{1} \\subseteq (1..2)',
        '3 \\notin Nat',
        '-3 \\in Int',
        '[1..2 -> {0, 1}]',
        '[a : {1}, b : {2, 3}]',
        '{1, 2} \\X {3}',
        'f \\in [1..3 -> Nat]',
        '<<1>> \\in Seq(Nat)',
        'CASE 1 = 2 -> 0 [] 2 = 2 -> 5 [] OTHER -> 6',
        'IF 1 = 1 THEN "y" ELSE 3',
        'LET g(n) == n + 1 IN g(g(1))',
        'Sum(1..5)',
        'fact[5]',
        'Twice(LAMBDA q : q * 3, 2)',
        '\\A x \\in 1..3 : \\E y \\in 1..3 : x = y',
        '(1 = 2) => (1 \\div 0 = 1)',
        'Permutations({1, 2})',
        '\\E <<x, y>> \\in {<<1, 2>>} : x < y',
        '{t[1] : t \\in {<<1, 2>>, <<3, 4>>}}',
        'ToString(12)',
        '(TRUE \\equiv FALSE) \\/ ~FALSE',
        '"a" /= "b"',
        '<<>> = [x \\in {} |-> x]',
        'Inner!Get(2)',
        '"ab" \\o "c"',
        'Len("abc")',
        'SubSeq("abcd", 2, 3)',
        'Tail("abc")',
        'outer[2]',
        '[n \\in Nat |-> n + 1][3]',
        'None \\in [a : Nat]',
        'Cardinality(1..2000000)',
        'First(<<>>)',
        '[r EXCEPT !.a = [@ EXCEPT !.b = @ + 5]]',
        'Inner!Least({4, 2})',
        'CHOOSE x \\in {None, 1, 2} : TRUE',
        '[x \\in 1..2 |-> x] = <<1, 2>>',
        'Lazy(1 \\div 0)',
        'IsFiniteSet({1})',
        'TLCEval(3)',
        '{n \\in {1, 4} : n \\in {m \\in Nat : m > 2}}',
        'IsFiniteSet(SUBSET Nat)',
        '-1 \\in (Nat \\cup {-1}) \\ {0}',
        'BagToSet(SetToBag({4, 5}) (+) SetToBag({4}))',
        '[x \\in {1}, <<y, z>> \\in {<<2, 3>>} |-> x + y + z][1, <<2, 3>>]',
        'Ends({4, -2, 9, 0})',
        'Ends(3..3)',
        'Unlike({1, 5, 7}, {4, 5})',
        'FilterHead(<<>>)',
        'FilterHead(<<{1, 2, 3}>>)',
        '{None, 1, 2} \\cup {2, 3, None}',
        '{[a |-> 1], [b |-> 1]} \\cup {[b |-> 1], [a |-> 2], [a |-> 1]}',
      ],
      String.raw`
f == [x \in 1..3 |-> 0]
r == [a |-> [b |-> 1], c |-> 0]
RECURSIVE Sum(_)
Sum(T) == IF T = {} THEN 0 ELSE LET e == CHOOSE e \in T : TRUE IN e + Sum(T \ {e})
fact[n \in Nat] == IF n = 0 THEN 1 ELSE n * fact[n - 1]
Twice(Op(_), n) == Op(Op(n))
Lazy(n) == IF TRUE THEN 1 ELSE n
outer[n \in 0..3] ==
  LET inner[m \in 0..3] == IF m = 0 THEN 100 ELSE outer[m - 1] + inner[m - 1]
  IN IF n = 0 THEN 1 ELSE inner[n]
First(q) == LET h == Head(q) IN CASE q # <<>> -> h [] OTHER -> 0
Ends(S) == <<CHOOSE x \in S : \A y \in S : x <= y, CHOOSE x \in S : \A y \in S : x >= y,
             CHOOSE x \in S : \A y \in S : y <= x, CHOOSE x \in S : \A y \in S : y >= x>>
Unlike(S, T) == <<CHOOSE x \in S : \A y \in T : x >= y, CHOOSE x \in S : \A y \in S : x >= x>>
FilterHead(q) == LET big == {n \in Head(q) : n > 1}
            IN <<q # <<>> /\ 2 \in big, IF q = <<>> THEN {} ELSE big \cup {n + 1 : n \in big}>>
---- MODULE Within ----
CONSTANT N
Get(n) == <<N, n>>
Max == 9
Least(S) == IF 2 \in S THEN Max ELSE 0
====
Inner == INSTANCE Within WITH N <- 7
CONSTANTS None, Max
`,
      'CONSTANTS None = None Max = 5',
    );
  });

  it('lists no large set that TLC does not list', async () => {
    const expressions = String.raw`
<<{1} \in (SUBSET Big) \ {{}}, {} \in (SUBSET Big) \ {{}}, {25} \notin (SUBSET Big) \ {{}}>>
<<{1} \in (SUBSET Big) \cap SUBSET (2..40), {2} \in (SUBSET Big) \cap SUBSET (2..40)>>
(SUBSET Big) \cap {{1}, {25}}
<<{1, 2} \in Pairs, {1} \in Pairs, {1} \in Sized(one), {1} \in Sized(1 + 1)>>
<<{{1}, {2}} \subseteq Sized(one), {{1}, {}} \in SUBSET Sized(one)>>
<<<<{1}>> \in Seq(Sized(one)), <<{1}, {}>> \in [1..2 -> Sized(one)], <<1, {1}>> \in Big \X Sized(one)>>
[a |-> {1}, b |-> {1, 2}] \in [a : Sized(one), b : Sized(one) \cup Pairs]
{1} \in (IF one = 1 THEN Sized(one) ELSE {}) \ (CASE one = 2 -> {} [] OTHER -> Pairs)
<<{1} \in {q \in Sized(one) : 2 \in q}, {1} \in Where(SUBSET Big, LAMBDA q : one \in q)>>
<<Has(Sized(one), {1}), Has(Pairs, {1}), LET S == Sized(one) IN {2} \in S>>
<<{1} \in UNION {Sized(one)}, <<1, 2>> \in UNION {[1..n -> 1..7] : n \in 0..3}>>
<<1 \in UNION {Nat}, 3 \in {n \in Nat \ {0} : n > one}>>
{2} \in {q \in SUBSET (1..3) : (CHOOSE e \in q : TRUE) > 1} \ {{3}}
[n \in Big |-> 0] \in {f \in [Big -> 0..1] : f[one] = 0} \ {[n \in Big |-> 1]}
<<Cardinality(SUBSET Big), Cardinality([Big -> BOOLEAN]), Cardinality([a : 1..2000, b : 1..2000])>>
<<Cardinality((SUBSET (1..9)) \ {{}}), IsFiniteSet(SUBSET Big), Cardinality({} \X Big)>>
<<SUBSET Big \subseteq SUBSET (0..24), 1..2000000 \subseteq 2..3000000, Pairs \subseteq {{1}}>>
<<SUBSET Big = SUBSET (1..24), SUBSET Big = SUBSET (2..25), 1..2000000 = 1..2000001, [Big -> 0..1] = [Big -> {0, 1}]>>
<<\E q \in SUBSET Big : Cardinality(q) = 2, \A q \in SUBSET Big : 3 \notin q, \E n \in 1..2000000000 : n = 7>>
<<\E f \in [Big -> 0..1] : f[24] = 1, \A <<a, b>> \in (1..2000) \X (1..2000) : a >= b>>
<<\E p, q \in Pairs : p # q, \E q \in Sized(one) : 9 \in q, \E q \in (SUBSET Big) \cup {{0}} : 1 \in q>>
<<\A p, q \in SUBSET (1..9) : p # {1, 9} \/ q # {3}, \A q \in SUBSET (1..9) : 0 \notin q>>
CHOOSE q \in SUBSET Big : Cardinality(q) = 3 /\ \E a, b \in q : a + b = 31
CHOOSE q \in {q \in SUBSET (1..9) : one \notin q} : \E a, b \in q : a + b = 11
CHOOSE r \in [zz : 1..20, b : 1..20, a : {"y", "x"}] : r.zz + r.b = 25
CHOOSE f \in [{5, 3, 9} -> 1..7] : f[3] + f[5] + f[9] = 12
CHOOSE q \in (SUBSET (5..13)) \cup SUBSET (1..9) : q # {}
<<[q \in SUBSET Big |-> Cardinality(q)][{1}], [n \in 0..1 |-> 1 \div n][one], double[4]>>
{n \in 1..9 : <<n, {one}>> \in {<<2 * k, {k % 2}>> : k \in 1..9}}
<<Plain, Above(1)!Holds, Above(0)!Holds, Above(one)!Assumed>>`;
    await expectAgreement(
      'Lazy',
      expressions.trim().split('\n'),
      String.raw`
Big == 1..24
one == at - at + 1
Sized(n) == {q \in SUBSET Big : Cardinality(q) = n}
Pairs == {q \in SUBSET (1..10) : Cardinality(q) = 2}
Where(S, P(_)) == {e \in S : P(e)}
Has(S, e) == e \in S
double == [n \in Nat \ {0} |-> 2 * n]
THEOREM Plain == 1 \in Big
---- MODULE Claims ----
CONSTANT K
Least == 0
ASSUME Assumed == K > 1
THEOREM Holds == K > Least
====
Above(k) == INSTANCE Claims WITH K <- k
`,
    );
  });

  it('on recursive operators that take operators', { tags: 'full', timeout: 120_000 }, async () => {
    await expectAgreement(
      'HigherOrder',
      [
        'Fold(+, 1..4, at)',
        'Fold(Add, 1..60, 0)',
        'Fold(LAMBDA e, s : s + e * at, 1..3, 0)',
        'Fold(LAMBDA e, s : s + Fold(LAMBDA d, t : t + d * e, 1..e, 0), 1..3, 0)',
        '{Fold(LAMBDA e, s : s \\cup {e + k}, {1, 2}, {}) : k \\in {at, 10}}',
        'Fold(LAMBDA e, s : e, {7}, 1 \\div 0)',
        'Fold(Append, {}, <<>>)',
        'Via(Add)',
        'Best(>, [n \\in 1..8 |-> 100 - n])',
        'Map(LAMBDA n : n * at, <<1, 2, 3>>)',
        'LET RECURSIVE Rep(_, _) Rep(F(_), n) == IF n = 0 THEN at ELSE F(Rep(F, n - 1)) IN Rep(LAMBDA n : 2 * n, 3)',
        "Fold(LAMBDA e, s : s + e * at', 1..3, 0)",
        "Fold(LAMBDA e, s : s + at, 1..3, 0)'",
        'Scaled(at)!Total(Add, 3)',
      ],
      String.raw`
RECURSIVE Fold(_, _, _), Best(_, _), Map(_, _)
Fold(Op(_, _), S, acc) ==
  IF S = {} THEN acc ELSE LET e == CHOOSE e \in S : TRUE IN Fold(Op, S \ {e}, Op(e, acc))
Add(a, b) == a + b
Via(G(_, _)) == Fold(G, 1..3, at)
Best(Better(_, _), q) ==
  IF Len(q) = 1 THEN q[1]
  ELSE LET rest == Best(Better, Tail(q)) IN IF Better(q[1], rest) THEN q[1] + rest - rest ELSE rest
Map(F(_), q) == IF q = <<>> THEN q ELSE <<F(Head(q))>> \o Map(F, Tail(q))
---- MODULE Scale ----
CONSTANT K
RECURSIVE Total(_, _)
Total(F(_, _), n) == IF n = 0 THEN K ELSE F(K * n, Total(F, n - 1))
====
Scaled(k) == INSTANCE Scale WITH K <- k
`,
    );
  });

  it('evaluates a recursion that composes its operator, on which TLC overflows its stack', async () => {
    const definitions = `RECURSIVE Square(_, _)
Square(F(_), n) == IF n = 0 THEN F(0) ELSE Square(LAMBDA k : F(F(k)), n - 1)`;
    const module = await writeModule(
      'Square',
      moduleOf(['Square(LAMBDA n : n + 1, 4)'], definitions),
    );
    expect(await valuesByEngine({ module, count: 1 })).toEqual([16]);
  });
});
