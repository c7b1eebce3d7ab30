// A grammar of random, well-typed TLA+ expressions that can be translated to SMT. Some of them are
// undefined. No value depends on which element CHOOSE picks.
//
// In a template, `«t»` is a placeholder for an expression of type t, and `«t/u»` for one that may
// use the fresh name `$`, of type u. T stands for the result type, E for the type of its elements,
// and U for a random type. `leaves` end the recursion, and `forms` continue it.
import * as fc from 'fast-check';
import { anyGenerator, type Grammar, type ExpressionGenerator } from '../engine/anyModule.ts';

export const lines = (text: TemplateStringsArray): string[] => text.raw[0]!.trim().split(/\n\s*/);

/**
 * The type `fun` is a function on Nodes, `map` is a function on some integers, `rec` is a record,
 * `model` is a model value, and `opt` may be None.
 */
export const grammar: Grammar = {
  types: [
    'int',
    'int',
    'bool',
    'str',
    'model',
    'opt int',
    'rec int',
    'fun int',
    'map int',
    'seq int',
    'set int',
    'set model',
  ],
  leaves: {
    int: ['0', '1', '2', '-1'],
    bool: ['TRUE', 'FALSE', '«int» < «int»'],
    str: ['"a"', '"b"'],
    model: ['Leader'],
    opt: ['None', '«E»'],
    rec: ['[a |-> «E», b |-> «int»]', '[a |-> «E»]'],
    fun: ['[$ \\in Nodes |-> «E/model»]'],
    map: ['«int» :> «E»', '«seq E»'],
    set: ['{}', '{«E»}', '{«E», «E»}'],
    seq: ['<<>>', '<<«E»>>', '<<«E», «E»>>'],
    'int op': ['+', '-', 'Larger'],
    order: ['<', '>', '<=', '>='],
    'set op': ['\\cup', '\\cap', '\\'],
    unary: ['Double'],
  },
  forms: {
    any: lines`
      IF «bool» THEN «T» ELSE «T»
      CASE «bool» -> «T» [] «bool» -> «T»
      CASE «bool» -> «T» [] OTHER -> «T»
      LET $ == «U» IN «T/U»
      Twice(LAMBDA $ : «T/T», «T»)
      «fun T»[«model»]
      «map T»[«int»]
      «rec T».a
      Head(«seq T»)
      LET f$[$ \in 0..1] == IF $ = 0 \/ «bool/int» THEN «T/int» ELSE f$[$ - 1] IN f$[1]`,
    int: lines`
      «int» + «int»
      «int» - «int»
      «int» * «int»
      («int» - «int») * Larger(«int», -«int»)
      «int» \div Larger(«int», 0)
      «int» % «int»
      «int» ^ (IF «bool» THEN 0 ELSE 2)
      «rec int».b
      Cardinality(«set U»)
      Len(«seq U»)
      LET S$ == «set int» IN CHOOSE $ \in S$ : \A w$ \in S$ : w$ <= $
      LET RECURSIVE R$(_) R$(S$) == IF S$ = {} THEN 0 ELSE LET $ == CHOOSE $ \in S$ : TRUE IN $ + R$(S$ \ {$}) IN R$(«set int» \cap 0..2)`,
    bool: lines`
      «int» «order» «int»
      «U» = «U»
      «U» # «U»
      «bool» /\ ~«bool»
      («bool» \/ «bool») = TRUE
      «bool» => «bool»
      «bool» <=> «bool»
      «U» \in «set U»
      «U» \notin «set U»
      «int» \in Nat
      «set U» \subseteq «set U»
      «set U» \in SUBSET «set U»
      «map U» \in Seq(«set U»)
      «map U» \in [«set int» -> «set U»]
      «rec U» \in [a : «set U», b : «set int»]
      \A $ \in «set U» : «bool/U»
      \E $ \in «set U» : «bool/U»
      \A $ \in «set U» : \E w$ \in «set U» : $ # w$
      \E <<$, w$>> \in «set U» \X «set U» : $ = w$
      \E $ \in SUBSET «set model» : «bool/set model»
      \A $ \in [Nodes -> {0, «int»}] : «bool/fun int»`,
    model: lines`LET w$ == «model» IN CHOOSE $ \in «set model» : $ = w$`,
    rec: ['[«T» EXCEPT !.a = «E», !.b = @ + 1]'],
    fun: ['[«T» EXCEPT ![«model»] = Apply(LAMBDA $ : «E/E», @)]', '«model» :> «E» @@ «T»'],
    map: lines`
      [$ \in «set int» |-> «E/int»]
      [«T» EXCEPT ![«int»] = «E»]
      [«rec T» EXCEPT !.a[«int»] = «E»].a
      «T» @@ «T»`,
    set: lines`
      «T» «set op» «T»
      {$ \in «T» : «bool/E»}
      {«E/U» : $ \in «set U»}
      UNION {«T/U» : $ \in «set U»}
      UNION «set T»`,
    seq: lines`
      Append(«T», «E»)
      Tail(«T»)
      «T» \o «T»
      SubSeq(«T», «int», «int»)
      SelectSeq(<<«E», «E»>>, LAMBDA $ : «bool/E»)
      [$ \in 1..«int» |-> «E/int»]
      [«T» EXCEPT ![«int»] = «E»]`,
    'set int': ['«int»..«int»', 'DOMAIN «map U»'],
    'set str': ['DOMAIN «rec int»'],
    'set model': ['Nodes \\ «T»'],
  },
};

/** Calls `write` `count` times, each time with a different random generator of expressions. */
export async function generate<T>(
  seed: number,
  count: number,
  write: (w: ExpressionGenerator, index: number) => T,
): Promise<T[]> {
  return (await fc.sample(anyGenerator(grammar), { seed, numRuns: count })).map(write);
}

export const header = 'EXTENDS Tools\nCONSTANTS N, Nodes, Leader, None';
export const constants = 'CONSTANTS N = 2 Nodes = {m1, m2} Leader = m1 None = None';
// For each proof scope, the constants that stay symbolic instead of taking the cfg's values.
export const scopes = { fixed: [], open: ['N', 'Nodes'] } as const;

/**
 * Each row has a type of the grammar, its set in TypeOK, and a small subset to sample from if that
 * set is large.
 */
export const variableTypes: readonly (readonly [type: string, set: string, sample?: string])[] = [
  ['int', '-1..N'],
  ['int', 'Int', '-3..3'],
  ['bool', 'BOOLEAN'],
  ['str', '{"a", "b"}'],
  ['model', 'Nodes'],
  ['opt int', '0..N \\cup {None}'],
  ['rec int', '[a : 0..N, b : 0..1] \\cup [a : 0..N]'],
  ['fun int', '[Nodes -> 0..N]'],
  ['map int', 'UNION {[D -> 0..1] : D \\in SUBSET (0..1)}'],
  ['seq int', 'Seq(0..N)', '{<<>>, <<1>>, <<2, 0>>, <<0, 1, 2>>}'],
  ['set int', 'SUBSET (0..N)'],
  ['set model', 'SUBSET Nodes'],
  ['fun set model', '[Nodes -> SUBSET Nodes]'],
  ['set set model', 'SUBSET SUBSET Nodes'],
  ['set rec int', 'SUBSET ([a : 1..N, b : {0}] \\cup [a : {1}])'],
  ['set seq int', 'SUBSET Seq(0..N)', 'SUBSET {<<>>, <<1>>, <<2, 0>>}'],
];
