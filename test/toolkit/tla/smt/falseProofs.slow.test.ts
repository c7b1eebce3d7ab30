// Tests small specs that an unsound translation from TLA+ to SMT would wrongly prove. Bisim's own
// evaluator (the engine) confirms that each violation or evaluation error is real.
import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { Untranslatable } from '../../../../conformance/tla/smt/translation.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';
import {
  engineVerdict,
  catchUntranslatable,
  parse,
  proofResult,
  solverForTests,
  translationOf,
  type ParsedModule,
} from './harness.ts';

const tla = String.raw;
const outsideDomain = 'applied outside its domain';

/** Each expression is defined for x = 1 and undefined for x = 0. */
const partialExpressions = [
  [tla`[i \in 1..2 |-> 0][x]`, outsideDomain],
  [tla`[i \in 1..100 |-> 0][x]`, outsideDomain],
  [tla`SubSeq(<<0>>, 1, x)[1]`, outsideDomain],
  [tla`(IF x = 1 THEN [a |-> 0] ELSE [b |-> 0]).a`, outsideDomain],
  [tla`LET f[i \in 0..1] == IF i = 1 - x THEN 0 ELSE f[i - 1] IN f[0]`, outsideDomain],
  [tla`Head(SubSeq(<<0>>, 1, x))`, 'the sequence is empty'],
  [tla`Tail(SubSeq(<<0>>, 1, x))`, 'the sequence is empty'],
  [tla`SubSeq(<<0>>, x, 1)`, 'SubSeq reaches outside'],
  [tla`SubSeq(<<0>>, 1, 2 - x)`, 'SubSeq reaches outside'],
  [tla`CHOOSE i \in 0..2 : i < x`, 'no element satisfies'],
  [tla`CASE x = 1 -> 0`, 'no arm'],
  [tla`CASE x = 2 -> 0 [] OTHER -> 1 % x`, 'divisor'],
  [tla`ENABLED (CASE x = 1 -> x' = 0)`, 'no arm'],
  [tla`0 \div x`, 'divisor'],
  [tla`0 % x`, 'divisor'],
  [tla`{i \div x : i \in 1..2}`, 'divisor'],
  [tla`[<<1>> EXCEPT ![1] = @ \div x]`, 'divisor'],
  [tla`LET q == 1 \div x IN (IF x = 1 THEN q ELSE 0) + q`, 'divisor'],
  [tla`0 ^ x`, '0^0'],
  [tla`2 ^ (x - 1)`, 'exponent is negative'],
  [tla`Assert(x = 1, "")`, 'assertion fails'],
  [tla`Mistyped(0) + 1`, 'not an integer'],
  [tla`~Mistyped(TRUE)`, 'not a Boolean'],
  [tla`Cardinality(Mistyped({}))`, 'not a set'],
  [tla`UNION {Mistyped({})}`, 'not a set'],
  [tla`DOMAIN Mistyped(<<>>)`, 'not a function'],
  [tla`[Mistyped(<<1>>) EXCEPT ![1] = 0]`, 'not a function'],
  [tla`Mistyped(<<1>>) @@ <<2>>`, 'not a function'],
  [tla`Len([i \in x..1 |-> 0])`, 'not a sequence'],
  [tla`Mistyped(0) = 0`, 'different types'],
  [tla`Mistyped(0) \in 0..1`, 'different types'],
  [tla`{a : <<a, b>> \in {SubSeq(<<0, 0>>, 1, x + 1)}}`, 'not a tuple'],
] as const;

interface Spec {
  readonly type?: string;
  readonly init?: string;
  readonly next?: string;
  readonly goal?: string;
}

/** The engine finds a violation in each of these specs. */
const violatedSpecs: Readonly<Record<string, Spec>> = {
  'the next state leaves the type': { next: "x' = x + 1" },
  'a range ends at the largest value of a type': {
    next: tla`x' = IF \E i \in 0..x : i = 1 THEN 2 ELSE 1`,
  },
  'the next state has another shape': {
    type: tla`x \in [a : {0}]`,
    init: 'x = [a |-> 0]',
    next: "x' = [a |-> 0, b |-> 0]",
  },
  'a CHOOSE from an empty set is never evaluated': {
    next: tla`x' = IF x = 0 THEN 2 ELSE CHOOSE i \in 0..1 : i < x`,
  },
  'a CHOOSE among undefined values is never evaluated': {
    next: tla`x' = IF x < 5 THEN x + 1 ELSE CHOOSE i \in {x, <<1>>[2]} : i < 1`,
  },
  'an element equals a choice that is never evaluated': {
    next: tla`LET A == {1, 2}
                  B == A \ {CHOOSE i \in A : TRUE}
                  C == IF 1 \notin B THEN {1} ELSE {CHOOSE i \in B : i = 1}
              IN x' = 2 * Cardinality(B \ C)`,
  },
  'two elements of one set of nested sets differ': {
    next: tla`\E a, b \in {{{0, i}} : i \in 0..200} \cup SUBSET {} : x' = IF a = {{0}} /\ b # {} /\ ~(a \subseteq b) THEN 2 ELSE x`,
  },
  'each instance of \\A has its own witness': {
    next: tla`\A i \in 0..1 : \E j \in 0..1 : x' = 2 /\ i = j`,
  },
  'an operator primes its argument': {
    next: tla`x' = 2 /\ LET Grows(e) == e' > e IN Grows(x + 1)`,
  },
  'two instances have different substitutions': { next: "x' = Of(3)!Value - Of(1)!Value" },
  'nested quantifiers share a definition': {
    goal: tla`LET Top(i) == \A j \in 0..200 : j <= i IN \A k \in 0..200 : Top(k)`,
  },
};

/**
 * These goals are false in general, although the engine cannot show that with the cfg's constants.
 */
const unprovableGoals = [
  tla`S # {}`,
  tla`N >= 0`,
  // TLC accepts the ASSUME for this value.
  tla`N # -2`,
  tla`\A a, b, c \in S : a = b \/ b = c \/ a = c`,
  tla`\A a, b \in STRING : a = b`,
  tla`(CHOOSE i \in 1..2 : TRUE) = 1`,
  tla`\A s \in Seq({0}) : Len(s) < 50`,
  tla`\E f \in [1..40 -> Seq({0}) \cup {<<>>}] : Len(f[1]) < 0`,
];

/**
 * Each row has an unsupported expression, a part of the error message, and the source text at the
 * reported location.
 */
const unsupportedExpressions = [
  [tla`CHOOSE i : i = x`, 'CHOOSE without a set', 'CHOOSE'],
  [tla`\E i : i = x`, tla`\E without a set`, tla`\E`],
  [tla`\A i : i = x`, tla`\A without a set`, tla`\A`],
  [tla`1 + Cardinality(S)`, 'without ASSUME IsFiniteSet(S)', 'Cardinality'],
  [tla`IsFiniteSet(SUBSET S)`, 'counting values that contain sets', 'IsFiniteSet'],
  [tla`2 ^ N`, '^ needs an exponent', '2 ^'],
  [tla`Len("ab")`, 'operators on strings', 'Len'],
  [tla`ToString(x)`, 'ToString is unsupported', 'ToString'],
  [tla`RandomElement({0, 1})`, 'RandomElement is unsupported', 'RandomElement'],
  [tla`TLCGet(1)`, 'TLCGet is unsupported', 'TLCGet'],
  [tla`CHOOSE T \in SUBSET S : TRUE`, 'CHOOSE among varying values', 'CHOOSE'],
  [tla`SelectSeq([i \in 1..N |-> i], LAMBDA e : e > x)`, 'SelectSeq needs', 'SelectSeq'],
  [tla`[t \in {Tree(40)} |-> 0]`, 'too large', '[t'],
  [tla`Down(N)`, 'the recursion of Down', 'Down(n - 1)'],
  [tla`LET f[i \in 0..1] == 1 + f[i] IN f[0]`, 'the recursion of f', 'f[i]'],
  [tla`Of(x + 1)!CanMove`, 'ENABLED within a refinement mapping', 'ENABLED'],
  [tla`x' + 1`, 'x is used before it is assigned', "x' + 1"],
] as const;

const definitions: string[] = [];

/** Adds the spec to the module and returns its cfg. */
function declareSpec({
  type = tla`x \in 0..1`,
  init = 'x = 0',
  next = 'UNCHANGED x',
  goal = 'x = x',
}: Spec): string {
  const n = definitions.length;
  definitions.push(`Init${n} == ${init}\nNext${n} == ${next}\nInv${n} == (${type}) /\\ (${goal})`);
  return `INIT Init${n} NEXT Next${n} INVARIANT Inv${n} CONSTANTS N = 1 S = {s1, s2}`;
}

/** Returns a step that evaluates the expression, but does not depend on its value. */
const stepEvaluating = (expression: string): string => `x' = Len(<<(${expression})>>)`;

const { folder, writeModule } = createSpecFolder();
const check = await solverForTests();
/** The constants that stay symbolic instead of taking the cfg's values. */
const openConstants = ['N', 'S'];

describe.skipIf(!hasJava)('the translation', () => {
  let spec: ParsedModule;
  beforeAll(async () => {
    await writeModule('Inner', "VARIABLE v\nOwn == v\nValue == Own\nCanMove == ENABLED (v' = 0)");
    const header = tla`EXTENDS Integers, Sequences, FiniteSets, TLC
CONSTANTS N, S
ASSUME N = -2 => 1 \div N # 0
VARIABLE x
Mistyped(e) == IF x = 1 THEN e ELSE "text"
RECURSIVE Down(_)
Down(n) == IF n = 0 THEN 0 ELSE Down(n - 1)
RECURSIVE Tree(_)
Tree(n) == IF n = 0 THEN 0 ELSE LET t == Tree(n - 1) IN <<t, t>>
Of(e) == INSTANCE Inner WITH v <- e`;
    spec = await parse(await writeModule('Cases', [header, ...definitions].join('\n')));
  });
  const proofResultFor = (cfg: string): Promise<string> =>
    proofResult(translationOf(spec, cfg, openConstants), check);

  for (const [expression, reason] of partialExpressions) {
    const unguarded = declareSpec({ next: stepEvaluating(expression) });
    const guarded = declareSpec({ next: tla`x > 0 /\ ${stepEvaluating(expression)}` });
    it(`needs a guard for ${expression}`, async () => {
      expect(await engineVerdict(spec, unguarded)).toBe('error');
      expect(await proofResultFor(unguarded)).toContain(reason);
      expect(await proofResultFor(guarded)).toBe('proved');
    });
  }

  for (const part of ['type', 'init', 'goal']) {
    const cfg = declareSpec({ [part]: tla`x \in 0..1 /\ <<0>>[x] = 0` });
    it(`requires the ${part} to be defined`, async () => {
      expect(await proofResultFor(cfg)).toContain(outsideDomain);
    });
  }

  for (const [title, each] of Object.entries(violatedSpecs)) {
    const cfg = declareSpec(each);
    it(`finds the violation when ${title}`, async () => {
      expect(await engineVerdict(spec, cfg)).toBe('violated');
      expect(await proofResultFor(cfg)).toMatch(/^(initiation|consecution) fails/);
    });
  }

  for (const goal of unprovableGoals) {
    const cfg = declareSpec({ goal });
    it(`does not prove ${goal}`, async () => {
      expect(await proofResultFor(cfg)).toMatch(/fails/);
    });
  }

  for (const [expression, message, text] of unsupportedExpressions) {
    const cfg = declareSpec({ next: stepEvaluating(expression) });
    it(`rejects ${expression} with its name and location`, () => {
      const error = catchUntranslatable(() => translationOf(spec, cfg, openConstants));
      if (!(error instanceof Untranslatable)) return expect.unreachable('it was translated');
      expect(error.message).toContain(message);
      const { module, line, column } = error.span!;
      const lines = readFileSync(`${folder}/${module}.tla`, 'utf8').split('\n');
      expect(lines[line - 1]!.slice(column - 1, column - 1 + text.length)).toBe(text);
    });
  }
});
