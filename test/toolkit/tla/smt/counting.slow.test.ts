// Tests counting and summing over sets of unknown size. Bisim's own evaluator (the engine) decides
// each statement on small instances, and the SMT solver must never prove one that is false there.
import { beforeAll, describe, expect, it } from 'vitest';
import { Untranslatable } from '../../../../conformance/tla/smt/translation.ts';
import { functionFolds } from '../../../../conformance/tla/tlc/javaDefinitions.ts';
import { folds } from '../../../../conformance/tla/tlc/proofLibrary/operators.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';
import {
  catchUntranslatable,
  engineVerdict,
  parse,
  proofResult,
  solverForTests,
  translationOf,
  type ParsedModule,
} from './harness.ts';
import { isLong } from '../../../tier.ts';

const tla = String.raw;

const header = tla`EXTENDS Integers, FiniteSets
CONSTANTS S, T, Unbounded, N
ASSUME IsFiniteSet(S) /\ IsFiniteSet(T) /\ N \in Nat
VARIABLES A, B, C, f, g
Size(X) == Cardinality(X)
Majorities(X) == {Q \in SUBSET X : 2 * Size(Q) > Size(X)}
RECURSIVE Sum(_, _), Onto(_, _), Alternating(_), Weighted(_), Until(_), Doubling(_, _), Endless(_)
Sum(h, X) == IF X = {} THEN 0 ELSE LET x == CHOOSE x \in X : TRUE IN h[x] + Sum(h, X \ {x})
Any(X) == CHOOSE x \in X : TRUE
Onto(X, sum) == IF X # {} THEN Onto(X \ {Any(X)}, sum + f[Any(X)]) ELSE sum
ByFunction[X \in SUBSET S] == IF Cardinality(X) = 0 THEN 1 ELSE ByFunction[X \ {Any(X)}] + f[Any(X)]
Alternating(X) == IF X = {} THEN 0 ELSE f[Any(X)] - Alternating(X \ {Any(X)})
Weighted(X) == IF X = {} THEN 0 ELSE Size(X) + Weighted(X \ {Any(X)})
Until(X) == IF X = {} THEN 0 ELSE IF f[Any(X)] = 0 THEN 0 ELSE 1 + Until(X \ {Any(X)})
Doubling(X, sum) == IF X = {} THEN sum ELSE Doubling(X \ {Any(X)}, sum + sum)
Again(x) == Endless({x})
Endless(X) == IF X = {} THEN 0 ELSE Again(Any(X)) + Endless(X \ {Any(X)})
${[...folds, ...functionFolds].join('\n')}
Stay == UNCHANGED <<A, B, C, f, g>>`;

/**
 * Each statement has a part `«true|false»`. It holds with the first alternative and must be proved,
 * and the engine refutes it with the second.
 */
const statements = [
  tla`IsFiniteSet({2 * i : i \in 1..N}) /\ Size({2 * i : i \in 1..N}) «>=|>» 0`,
  tla`Size(A) «>=|>» 0 /\ (Size(A) = 0 <=> A = {})`,
  tla`Size(A) <= «1|2» <=> \A a, b \in A : a = b`,
  tla`A \subseteq B => Size(A) «<=|<» Size(B)`,
  tla`A \subseteq B /\ Size(A) «>=|<=» Size(B) => A = B`,
  tla`\A a \in «S \ A|S» : Size(A \cup {a}) = Size(A) + 1`,
  tla`\A a \in «A|S» : Size(A \ {a}) = Size(A) - 1`,
  tla`Size(A \cup B) «+ Size(A \cap B)|» = Size(A) + Size(B)`,
  tla`Size(S \cup T) «<=|=» Size(S) + Size(T)`,
  tla`Size(A) + Size(B) «>|>=» Size(S) => A \cap B # {}`,
  tla`Size(A) > Size(S) \div 2 /\ Size(B) «>|>=» Size(S) \div 2 => A \cap B # {}`,
  tla`\A P, Q \in Majorities(«S|A») \cup Majorities(S) : P \cap Q # {}`,
  tla`\A P \in Majorities(A), Q \in Majorities(«A|B») : P \cap Q # {}`,
  tla`«A # {}|TRUE» => Majorities(A) # {}`,
  tla`\A P, Q \in Majorities(1..N) : Size(P \cap Q) >= «1|2»`,
  tla`(\A Q \in Majorities(S) : Q \cap A # {}) /\ 2 * Size(B) «>|>=» Size(S) => A \cap B # {}`,
  tla`Size(C) <= N /\ Size(A) >= N «+ 1|» => A \ C # {}`,
  tla`Size(S) = 3 * N + 1 /\ Size(C) <= N /\ Size(A) >= 2 * N + 1 /\ Size(B) >= 2 * N «+ 1|»
        => (A \cap B) \ C # {}`,
  tla`3 * Size(A) > 2 * Size(S) /\ 3 * Size(B) > 2 * Size(S) /\ 3 * Size(C) > «2 *|» Size(S)
        => A \cap B \cap C # {}`,
  tla`\A i, j \in Nat \cap 0..N : (\A k \in {i, j} : 2 * Size({a \in S : f[a] = k}) «>|>=» Size(S)) => i = j`,
  tla`Size({m \in [from : S, ok : BOOLEAN] : m.from \in A /\ m.ok}) = 0 <=> «A|B» = {}`,
  tla`Size({a \in S : Size({b \in S : f[b] >= f[a]}) «>= 1|> 1»}) = Size(S)`,
  tla`Sum(f, A) «<=|<» Sum(f, S)`,
  tla`\A a \in «A|S» : f[a] <= Sum(f, A)`,
  tla`\A a \in S : Sum([f EXCEPT ![a] = @ + 2], «S|A») = Sum(f, «S|A») + 2`,
  tla`\A a, b \in S : «a # b|TRUE» => Sum([f EXCEPT ![a] = f[a] - 1, ![b] = f[b] + 1], S) = Sum(f, S)`,
  tla`Sum([a \in S |-> f[a] + g[a]], A) = Sum(f, A) + Sum(g, «A|B»)`,
  tla`(\A a \in A : f[a] <= N) => Sum(f, A) «<=|>=» N * Size(A)`,
  tla`Sum([a \in S |-> «0|1»], A) = 0`,
  tla`Onto(A, 5) = Sum(f, A) + «5|4»`,
  tla`ByFunction[A] = Sum(f, A) «+ 1|»`,
  tla`FoldFunctionOnSet(LAMBDA n, sum : sum + n, 2, f, A) = Sum(f, A) «+ 2|»`,
  tla`FoldFunction(+, 0, f) = Sum(f, «S|A»)`,
  tla`FoldFunctionOnSet(+, 0, f, A) = Sum(f, «A|S»)`,
  tla`MapThenFoldSet(+, 0, LAMBDA a : f[a], Any, A) = Sum(«f|g», A)`,
  tla`MapThenFoldSet(+, 0, LAMBDA n : n, Any, 1..N) «>=|>» N`,
];

/** Expressions without a translation, with a part of the message. */
const refused = [
  [tla`Size({2 * i : i \in Nat})`, 'not known to be finite'],
  [tla`Size({n \in Nat : \E i \in 1..n : n = 2 * i})`, 'not known to be finite'],
  [tla`Size({n \in Nat : \E i \in 1..N : n > 2 * i})`, 'not known to be finite'],
  [tla`Size(Unbounded)`, 'without ASSUME IsFiniteSet(Unbounded)'],
  [tla`Sum([u \in Unbounded |-> 2], Unbounded)`, 'without ASSUME IsFiniteSet(Unbounded)'],
  [tla`Size({n \in Nat : n > N})`, 'not known to be finite'],
  [tla`Alternating(A)`, 'the recursion of Alternating'],
  [tla`Weighted(A)`, 'the recursion of Weighted'],
  [tla`Until(A)`, 'the recursion of Until'],
  [tla`Doubling(A, 1)`, 'the recursion of Doubling'],
  [tla`Endless({1, 2})`, 'does not end within 64 levels'],
] as const;

/** The elements are numbers, because the engine needs their order for CHOOSE. */
const instances = [
  'S = {1, 2} T = {1} N = 1',
  'S = {1} T = {2} N = 0',
  'S = {1, 2, 3} T = {4} N = 3',
  'S = {1, 2, 3, 4} T = {5} N = 1',
];

const definitions: string[] = [];

/** Adds the statement to the module, and returns its cfg without the constants. */
function declare(statement: string): string {
  const n = definitions.length;
  // Only the variables that the statement mentions vary, which keeps the instances small.
  const varies = (name: string): boolean => new RegExp(tla`\b${name}\b`).test(statement);
  const sets = ['A', 'B', 'C'].map((x) => (varies(x) ? tla`${x} \in SUBSET S` : `${x} = {}`));
  const functions = ['f', 'g'].map((x) => tla`${x} \in [S -> ${varies(x) ? '0..1' : '{0}'}]`);
  definitions.push(tla`Init${n} == ${[...sets, ...functions].join(' /\\ ')}
Claim${n} == ${statement}`);
  return `INIT Init${n} NEXT Stay CONSTANT Unbounded = {u1} INVARIANT Claim${n}`;
}

const { writeModule } = createSpecFolder();
const check = await solverForTests(300_000);
const checkBriefly = await solverForTests(isLong ? 300_000 : 10_000);

describe.skipIf(!hasJava)('counting', () => {
  let spec: ParsedModule;
  beforeAll(async () => {
    const types = tla`TypeOK == A \subseteq S /\ B \subseteq S /\ C \subseteq S /\ f \in [S -> Nat] /\ g \in [S -> Nat]`;
    spec = await parse(await writeModule('Counting', [header, types, ...definitions].join('\n')));
  });

  /** Translates the obligation that the statement follows from the types. */
  const translated = (cfg: string): ReturnType<typeof translationOf> => {
    const cfgText = `${cfg.replace('INVARIANT', 'INVARIANT TypeOK PROPERTY')} CONSTANTS S = {s1} T = {t1} N = 0`;
    return translationOf(spec, cfgText, ['S', 'T', 'Unbounded', 'N']);
  };

  const verdicts = async (cfg: string): Promise<string[]> => {
    const results: string[] = [];
    for (const each of instances)
      results.push(await engineVerdict(spec, `${cfg} CONSTANTS ${each}`));
    return results;
  };

  for (const statement of statements) {
    const [valid, invalid] = ['$1', '$2'].map((part) => statement.replace(/«(.*?)\|(.*?)»/g, part));
    const [validCfg, invalidCfg] = [declare(valid!), declare(invalid!)];
    it(`proves ${valid}`, async () => {
      expect(new Set(await verdicts(validCfg))).toEqual(new Set(['ok']));
      expect(await proofResult(translated(validCfg), check)).toBe('proved');
      expect(await verdicts(invalidCfg)).toContain('violated');
      expect(await proofResult(translated(invalidCfg), checkBriefly)).not.toBe('proved');
    });
  }

  for (const [expression, message] of refused) {
    const cfg = declare(`${expression} >= 0`);
    it(`refuses ${expression}`, { tags: 'full' }, () => {
      const error = catchUntranslatable(() => translated(cfg));
      expect(error).toBeInstanceOf(Untranslatable);
      expect(error).toMatchObject({
        message: expect.stringContaining(message) as string,
        span: { module: 'Counting' },
      });
    });
  }
});
