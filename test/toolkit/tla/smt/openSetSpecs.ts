// Random specs over several constant sets, whose invariants depend on overlaps and on counting. Most
// are a step away from a true statement, such as a threshold that is off by one, so that a small
// mistake in the translation proves a false one. The templates are explained in grammar.ts.
import * as fc from 'fast-check';
import { anyGenerator, type ExpressionGenerator, type Grammar } from '../engine/anyModule.ts';
import { lines } from './grammar.ts';

const tla = String.raw;

/** The types are `nodes` (a set), `node` (a value that it may contain), `count` and `fact`. */
const grammar: Grammar = {
  types: ['nodes'],
  leaves: {
    constant: ['A', 'A', 'B', 'B', 'C'],
    nodes: ['«constant»', '«constant»', '«constant»', 'Fixed', '{«node»}'],
    node: ['Nil', 'Nil', 'Leader', '"none"'],
    count: ['0', '1', '2', 'N'],
    offset: ['0', '1'],
    order: ['<', '<=', '<=', '>', '>=', '=', '#'],
    fact: ['«nodes» # {}', '«node» \\notin «nodes»'],
  },
  forms: {
    any: ['«T»'],
    nodes: lines`
      «nodes» \cup «nodes»
      «nodes» \cap «nodes»
      «nodes» \ «nodes»
      {$ \in «nodes» : $ # «node»}`,
    count: lines`
      Cardinality(«nodes»)
      Cardinality(«nodes») + «offset»
      Cardinality(«nodes» \X «nodes»)
      Sum([$ \in All |-> IF $ \in «nodes» THEN 2 ELSE «offset»], «constant»)`,
    fact: lines`
      «count» «order» «count»
      «nodes» \cap «nodes» = {}
      «nodes» \subseteq «nodes»
      \A $ \in «nodes» : $ # «node/node»
      \A $ \in «nodes» : $ \notin «nodes»
      IsFiniteSet(«nodes»)`,
  },
};

interface Template {
  /** The type of `y`. The variable `x` is a subset of S. */
  readonly type: string;
  readonly init: string;
  readonly next: string;
  readonly goals: readonly string[];
}

/** S and R stand for two sets, which are chosen for each spec. */
const templates: readonly Template[] = [
  // Statements about all subsets, since every state is initial.
  {
    type: tla`SUBSET R§`,
    init: 'Types§',
    next: 'UNCHANGED <<x, y>>',
    goals: lines`
      «fact»
      «fact» => «fact»
      Cardinality(x) > 0 \/ «fact»
      x \cap y = {}
      «node» \notin x \cup y
      Cardinality(x \cup y) «order» Cardinality(x) + Cardinality(y)
      Cardinality(x \cup y) + Cardinality(x \cap y) = Cardinality(x) + Cardinality(y) + «offset»
      Cardinality(x \cup {«node»}) «order» Cardinality(x) + 1
      Cardinality(x) + «offset» <= Cardinality(«nodes» \cup S§)
      Cardinality(x) + Cardinality(y) + «offset» > Cardinality(S§ \cup R§) => x \cap y # {}
      Cardinality(x) + Cardinality(y) <= Cardinality(S§ \cup R§)
      Cardinality(x) + «offset» > Cardinality(y) => x \ y # {}
      Cardinality(x) «order» «count» => \A a, b \in x : a = b
      Cardinality({[id |-> a] : a \in x} \cup {[id |-> b] : b \in y}) >= Cardinality(x) + Cardinality(y)
      x \notin SUBSET R§ \/ x = {}
      \A a \in x : a \notin {0} /\ a # <<>>`,
  },
  // Two candidates collect votes, and each node votes once.
  {
    type: tla`SUBSET S§`,
    init: tla`x = {} /\ y = {}`,
    next: tla`\E n \in S§ \ (x \cup y) : (x' = x \cup {n} /\ y' = y) \/ (y' = y \cup {n} /\ x' = x)`,
    goals: lines`
      x \cap y = {} /\ ~(2 * Cardinality(x) + «offset» > Cardinality(S§) /\ 2 * Cardinality(y) + «offset» > Cardinality(S§))
      x \cap y = {} /\ ~(2 * Cardinality(x) > Cardinality(R§) /\ 2 * Cardinality(y) > Cardinality(R§))
      x \cap y = {} /\ (Cardinality(x) >= N /\ Cardinality(y) >= N => 2 * N + «offset» <= Cardinality(S§))
      x \cap y = {} /\ (3 * Cardinality(x) + «offset» > 2 * Cardinality(S§) => 3 * Cardinality(y) < Cardinality(S§))
      x = S§ => 2 * Cardinality(x) > Cardinality(S§)`,
  },
  // A counter follows a set.
  {
    type: 'Nat',
    init: tla`x = {} /\ y = 0`,
    next: tla`y < 4 /\ \E n \in S§ : n \notin x /\ «fact/node» /\ x' = x \cup {n} /\ y' = y + 1`,
    goals: lines`
      y «order» Cardinality(x)
      y = Cardinality(x) /\ y + «offset» <= Cardinality(S§)
      y = Cardinality(x \ R§)
      y = Cardinality(x \ {«node»})
      y = Cardinality(x) /\ y <= Cardinality(«nodes»)`,
  },
  // A lock whose owner is a node or a null value.
  {
    type: tla`S§ \cup {Null§}`,
    init: tla`x = {} /\ y = Null§`,
    next: tla`\E n \in S§ : (y = Null§ /\ y' = n /\ x' = x \cup {n}) \/ (y = n /\ y' = Null§ /\ x' = x \ {n})`,
    goals: lines`
      x = IF y = Null§ THEN {} ELSE {y}
      x \subseteq {y} /\ Cardinality(x) <= 1
      y # Null§ => y \in x
      x \subseteq {y} /\ y \notin R§`,
  },
  // Nodes take tokens, and `x` holds those that have any.
  {
    type: tla`[S§ -> 0..2]`,
    init: tla`x = {} /\ y = [n \in S§ |-> 0]`,
    next: tla`\E n \in S§ : y[n] < 2 /\ Sum(y, S§) < N + «offset» /\ y' = [y EXCEPT ![n] = @ + 1] /\ x' = x \cup {n}`,
    goals: lines`
      Sum(y, S§) <= N
      Sum(y, S§) <= N + 1
      Sum(y, S§) + «offset» <= 2 * Cardinality(S§)
      Sum(y, x) + «offset» <= Sum(y, S§)
      \A n \in S§ : y[n] + «offset» <= Sum(y, S§)
      Sum(y, S§ \ R§) = Sum(y, S§)
      (\A n \in S§ : n \in x <=> y[n] > 0) /\ Cardinality(x) «order» Sum(y, S§)`,
  },
];

/** Each spec has one of these assumptions, which the constant `Case` selects. */
const assumptions = lines`
  TRUE
  A \cap B = {}
  Nil \notin A \cup B \cup C /\ "none" \notin A \cup B \cup C
  A \cap B = {} /\ A \cap C = {} /\ B \cap C = {} /\ Nil \notin A
  Leader \in A /\ Leader # Nil
  B \subseteq A`;

export const header = tla`EXTENDS Integers, FiniteSets
CONSTANTS A, B, C, Leader, N, Nil, Fixed, Case
ASSUME IsFiniteSet(A) /\ IsFiniteSet(B) /\ IsFiniteSet(C) /\ N \in Nat
${assumptions.map((each, i) => `ASSUME Case = ${i} => (${each})`).join('\n')}
VARIABLES x, y
All == A \cup B \cup C
RECURSIVE Sum(_, _)
Sum(f, S) == IF S = {} THEN 0 ELSE LET e == CHOOSE e \in S : TRUE IN f[e] + Sum(f, S \ {e})`;

export const openConstants = ['A', 'B', 'C', 'Leader', 'N'];

/** The constants from which the proof generalizes. No two of them overlap. */
export const sample = 'A = {a1, a2} B = {b1} C = {"c1"} Leader = boss N = 2';

export const instances = [
  'A = {a1, a2, a3} B = {b1, b2} C = {"c1"} Leader = a1 N = 2',
  'A = {} B = {} C = {} Leader = boss N = 0',
  'A = {a1, a2} B = {a1, a2} C = {a1, "c1"} Leader = a1 N = 1',
  'A = {a1, f1} B = {a1} C = {f1} Leader = a1 N = 1',
  'A = {Nil, "none"} B = {Nil} C = {Nil, "none"} Leader = Nil N = 3',
  'A = {a1} B = {Nil, "none", f1} C = {"c1"} Leader = "c1" N = 1',
];

/** These instances count only against a claim that assumes nothing beyond the spec's ASSUMEs. */
export const instancesOfOtherKinds = ['A = {0} B = {0} C = {0} Leader = 0 N = 1'];

/** The order in which the engine's CHOOSE tries the strings and model values. */
export const atomOrder = 'a1 a2 a3 b1 b2 c1 f1 f2 boss Nil none'.split(' ');

export interface OpenSetSpec {
  readonly definitions: string;
  /** The cfg, except for the open constants. */
  readonly cfg: string;
}

function generateSpec(writer: ExpressionGenerator, index: number): OpenSetSpec {
  const { type, init, next, goals } = writer.pick([templates[0]!, templates[0]!, ...templates]);
  const fill = (form: string, forms: readonly (readonly [string, string])[] = []): string =>
    writer.fillTemplate(form, { forms, depth: writer.pick([0, 1, 1]) });
  const set = (): string =>
    fill(writer.pick(['«constant»', '«constant»', '«constant»', '«nodes»']));
  const definitions = tla`S§ == ${set()}
R§ == ${set()}
Null§ == ${writer.pick(['Nil', 'Nil', '"none"', 'Leader'])}
Types§ == x \in SUBSET S§ /\ y \in ${type}
Goal§ == ${fill(writer.pick(goals), [['nodes', 'x']])}
Inv§ == Types§ /\ Goal§
Init§ == ${init}
Next§ == ${fill(next.replace('«fact/node»', writer.pick(['TRUE', 'n # «node»', '«fact»'])))}`;
  const cfg = `INIT Init§ NEXT Next§ INVARIANT Inv§
    CONSTANTS Nil = Nil Fixed = {f1, f2} Case = ${writer.pick([...assumptions.keys()])}`;
  return {
    definitions: definitions.replaceAll('§', `${index}`),
    cfg: cfg.replaceAll('§', `${index}`),
  };
}

export const generateSpecs = async (seed: number, count: number): Promise<OpenSetSpec[]> =>
  (await fc.sample(anyGenerator(grammar), { seed, numRuns: count })).map(generateSpec);
