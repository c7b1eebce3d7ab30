/** Every form of action in which TLC assigns variables must give the engine the same steps. */
import { describe, expect, it } from 'vitest';
import { UnsupportedError } from '../../../../conformance/tla/engine/errors.ts';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import {
  defaultMemoPolicy,
  type MemoStatistics,
} from '../../../../conformance/tla/engine/memo/searchMemo.ts';
import { show, type Value } from '../../../../conformance/tla/engine/value/value.ts';
import { runTlc } from '../../../../conformance/tla/tlc/run.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

const actions = String.raw`
Add(1..2, x) /\ y' = x'
y' = 1 /\ Add(1..2, y')
Any(2) /\ UNCHANGED y
Even(x) /\ Odd(x + 1) /\ y' = 0
After(2, x' = y \/ x' = 3) /\ After(1, UNCHANGED y)
Each(LAMBDA n : IF n = 1 THEN x' \in {1, 2} ELSE y' = x, 2)
\E k \in 1..2 : Each(LAMBDA n : x' = k /\ y' \in 0..n, 2)
x' = 1 /\ y' \in 0..3 /\ All(9, TRUE)
\E k \in 1..2 : LET RECURSIVE L(_) L(n) == IF n = 0 THEN x' = k ELSE y' = k /\ L(n - 1) IN L(2)
Wrap(1, Wrap(2, x' = 1))
Outer(2, 0)
Swap(9, x', y')
Show(<<1, 1>> \in ((1..x) \X Nat) \ {<<2, 1>>} /\ <<1, 1>> \in UNION {(1..y) \X Nat})
ViaLet(2) /\ y' = x
I!Down(2) /\ \E k \in {x} : J(k)!Down(1)
\E n \in 1..2 : set[n] /\ y' = n
count[2] /\ UNCHANGED y
pair[y, 2]
[n \in 1..2 |-> x' = n][2] /\ y' = 0
LET f[n \in 0..3] == x' = n /\ y' = x IN f[y]
At(set, 1) /\ Setter(y)[2]
Bump(x, <<y>>) \/ Bump(y, x)
LET rest == <<y>> IN Bump(x, <<rest, <<>>>>)
LET both == <<x, y>> alias == both IN UNCHANGED alias
UNCHANGED <<x, alsoY>>
LET v == x p == y' IN v' = 1 /\ p = 2
nextX \in {1, 2} /\ alsoY' = 1
Set(x', 1) /\ Set(y', x')
Through(LAMBDA A : A, x' = 1) /\ Through(LAMBDA v : v' = 2, y)
Box(x' = 1 /\ y' = 1, <<x, y>>)
Show(ENABLED \E a, b, c, d \in 1..1000 : x' = a + b + c + d)
Show(ENABLED (x' \in 1..1000000000 /\ x' > x))
Show(ENABLED (x' \in SUBSET Big /\ Cardinality(x') = x))
Show(ENABLED \E q \in Small(x + 1) : y' = q)
Show(ENABLED (x' = 1 \/ x' = Head(<<>>)))
Show(ENABLED (Add(1..2, x) /\ x' = 0))
Show(Can(set[1] /\ x' > x))
Show({1, 2} \in Small(x) /\ {{y + 1}} \subseteq Few)
Show(x > 0 /\ \E q \in Few : Cardinality(q) = x)
Show(LET S == Few IN {1} \in S /\ Has(S, {1, 2}))
Show({1} \in Few) /\ {1} \notin Few'
\E q \in {q \in SUBSET (1..9) : Cardinality(q) = x} \ {{1}} : x' = Cardinality(q \cap 1..3) /\ y' = 0`
  .trim()
  .split('\n');

const spec = String.raw`EXTENDS Integers, Sequences, FiniteSets
T == INSTANCE TLC
---- MODULE Part ----
CONSTANT K
VARIABLE w
RECURSIVE Down(_)
Down(n) == IF n = 0 THEN w' = K ELSE Down(n - 1)
====
VARIABLES form, from, x, y
I == INSTANCE Part WITH K <- 2, w <- y
J(k) == INSTANCE Part WITH K <- k, w <- x
RECURSIVE Add(_, _), Any(_), Even(_), Odd(_), After(_, _)
RECURSIVE Each(_, _), All(_, _), ViaLet(_), Start(_, _), Outer(_, _), Swap(_, _, _)
Wrap(k, A) == LET RECURSIVE L(_) L(n) == IF n = 0 THEN A /\ y' \in k..3 ELSE L(n - 1) IN L(1)
Outer(n, v) == LET RECURSIVE L(_) L(k) == IF k = 0 THEN x' = v /\ y' = n ELSE Outer(0, x + 1) IN L(n)
Swap(n, a, b) == IF n = 0 THEN a = 3 /\ b = 0 ELSE Swap(n - 1, b, a)
Add(S, sum) == IF S = {} THEN x' = sum % 4 ELSE \E e \in S : Add(S \ {e}, sum + e)
Any(n) == x' = n \/ (n > 0 /\ Any(n - 1))
Even(n) == IF n = 0 THEN x' = 0 ELSE Odd(n - 1)
Odd(n) == CASE n = 0 -> x' = 1 [] OTHER -> Even(n - 1)
After(n, A) == IF n = 0 THEN A ELSE After(n - 1, A)
Each(A(_), n) == n > 0 => A(n) /\ Each(A, n - 1)
All(n, A) == IF n = 0 THEN A ELSE All(n - 1, A /\ y' # n)
ViaLet(n) == LET rest == ViaLet(n - 1) Go(k) == x' = k \/ rest IN n > 0 /\ Go(n)
Start(v, n) == v = n \/ (n > 0 /\ Start(v, n - 1))
set[n \in 1..2] == x' = n
count[n \in Nat] == x' = n \/ (n > 0 /\ count[n - 1])
pair[a, b \in 0..3] == x' = a /\ y' = b
At(f, n) == f[n]
Setter(v) == [n \in 1..2 |-> v' = n]
Bump(v, others) == v' = v + 1 /\ UNCHANGED others
nextX == x'
alsoY == y
Set(v, n) == v = n
Through(F(_), a) == F(a)
Box(A, vs) == [A]_vs
Can(A) == ENABLED A
Cannot(A) == LET B == A IN ~Can(B)
Show(b) == x' = (IF b THEN 1 ELSE 0) /\ y' = 0
Big == 1..24
Small(n) == {q \in SUBSET Big : Cardinality(q) <= n}
Few == {q \in SUBSET Big : Cardinality(q) <= x}
Has(S, e) == e \in S
Init == form = 0 /\ from = <<>> /\ Start(x, 2) /\ LET v == y A == v \in 0..1 IN A
Step(n) == form = 0 /\ form' = n /\ from' = <<x, y>>
Next ==
${actions.map((action, i) => `  \\/ Step(${i + 1}) /\\ (${action})`).join('\n')}
Inv == /\ T!PrintT(<<form, from, x, y>>)
       /\ Can(x > 0 /\ Any(1)) = (x > 0)
       /\ Cannot(x = 1 /\ y' = 0) = (x # 1)
       /\ ({1} \in Small(x)) = (x > 0)
Accumulating == Step(1) /\ All(9, x' = 0 /\ y' = 0)`;

describe.skipIf(!hasJava)('the engine', () => {
  it('finds the steps that TLC finds, with and without the memo', { tags: 'full' }, async () => {
    const module = await writeModule('Forms', spec);
    const cfg = 'INIT Init NEXT Next INVARIANT Inv CHECK_DEADLOCK FALSE';
    const tlc = await runTlc({ module, cfg, timeoutMs: 150_000, memoryMb: 512, tiny: true });
    expect(tlc.verdict, tlc.message).toBe('ok');
    const program = await loadProgram({ module, cfgText: cfg });
    for (const warmUpStates of [Infinity, 0]) {
      const states = new Set<string>();
      let memo: MemoStatistics | undefined;
      const result = explore(program, {
        checkDeadlock: false,
        memoPolicy: { ...defaultMemoPolicy, warmUpStates },
        onMemo: (statistics) => (memo = statistics),
        onComplete: (reached) => {
          for (let i = 0, state: Value[] = []; i < reached.size; i++) {
            reached.read(i, state);
            states.add(`<<${state.map(show).join(', ')}>>`);
          }
        },
      });
      expect(states).toEqual(new Set(tlc.prints));
      expect(result).toMatchObject({ verdict: 'ok', generated: tlc.generated });
      expect([memo!.states > 0, memo!.failures]).toEqual([warmUpStates === 0, 0]);
    }
  });

  it('calls a recursion that accumulates its assignments unsupported', async () => {
    const module = await writeModule('Forms', spec);
    const program = await loadProgram({ module, cfgText: 'INIT Init NEXT Accumulating' });
    expect(() => explore(program, { checkDeadlock: false })).toThrow(UnsupportedError);
  });
});
