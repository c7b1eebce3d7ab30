// Generates random TLA+ modules, each with a library that it both extends and instantiates, to
// compare the engine with TLC. Expressions are well typed and total, so that one run of TLC can
// check many modules. `§` stands for the module's number, and a form is an expression template.
import * as fc from 'fast-check';

type Type = string;

interface Scope {
  /** Templates by type, in addition to the standard ones. */
  readonly forms: readonly (readonly [Type, string])[];
  readonly depth: number;
}

const atoms = ['int', 'bool', 'str', 'model'];
const types = [
  ...atoms,
  'rec',
  'fcn',
  'pair',
  'set int',
  'set str',
  'set model',
  'seq int',
  'seq str',
];

/** Strings that are also tokens of TLA+, of a standard module or of the cfg. */
const tokenLikeStrings = 'A|E|in|1|+|ENABLED|UNION|TRUE|(|a|n|seq|Next|INIT|Nodes|m2||x y|<<'.split(
  '|',
);

/** The expressions of each type that end the recursion. */
const leaves: Record<Type, readonly string[]> = {
  int: ['0', '1', '2', '3', '-1'],
  bool: ['TRUE', 'FALSE'],
  str: [
    ...tokenLikeStrings.map((text) => `"${text}"`),
    ...[...'pqrstuvw'.repeat(3)].map((letter) => `"${letter}§"`),
  ],
  model: ['None', 'CHOOSE $ \\in Nodes : TRUE', 'Leader'],
  rec: ['[p§ |-> «int», q§ |-> «int»]', '[r§ |-> «int», q§ |-> «int»]', '[s§ |-> «int»]'],
  fcn: ['«int» :> «int» @@ 7 :> «int»', '«int» :> «int» @@ 8 :> «int»'],
  pair: ['<<«str», «int»>>'],
  bag: ['SetToBag(«set int»)', '«int» :> 0 @@ «int» :> 2'],
  set: ['{«E»}', '{«E», «E»}', '{«E», «E», «E»}'],
  seq: ['<<«E»>>', '<<«E», «E», «E»>>'],
  'int op': ['+', '-', 'Larger'],
  order: ['<', '>', '<=', '>=', '=', '#'],
  'set op': ['\\cup', '\\cap', '\\'],
  'bool op': ['=>', '<=>', '='],
  unary: ['Double'],
};

/**
 * Expression templates by result type. `«t»` is a placeholder for an expression of type t, and
 * `«t/u»` for one that may use the fresh name `$`, of type u. T stands for the result type, E for
 * the type of its elements, and U for a random type.
 */
const forms: Record<Type, readonly string[]> = {
  any: [
    'IF «bool» THEN «T» ELSE «T»',
    'CASE «bool» -> «T» [] «bool» -> «T» [] OTHER -> «T»',
    'LET $ == «U» IN «T/U»',
    'LET F$($) == «T/U» IN Apply(F$, «U»)',
    'Apply(LAMBDA $ : «T/U», «U»)',
    'Twice(LAMBDA $ : «T/T», «T»)',
    'Apply(LAMBDA $ : «T», 1 \\div 0)',
    'CHOOSE $ \\in {«T», «T», «T»} : TRUE',
    'Pick({«T», «T», «T»}, LAMBDA $ : «bool/T»)',
    'Apply(Head, <<«T»>>)',
    'LET RECURSIVE R$(_) R$($) == IF $ = 0 \\/ «bool/int» THEN «T/int» ELSE R$($ - 1) IN Apply(R$, 2)',
    'LET f$[$ \\in 0..2] == IF $ = 0 \\/ «bool/int» THEN «T/int» ELSE f$[$ - 1] IN f$[2]',
    '[<<«T», «T»>> EXCEPT ![2] = Apply(LAMBDA $ : «T/T», @)][2]',
  ],
  int: [
    '«int» + «int»',
    'Apply2( * , «int» % 5, «int» % 5)',
    'Apply2(%, «int», 3)',
    'Apply2(«int op», «int», «int»)',
    'Twice(«unary», «int»)',
    'Fold(«int op», «int», «set int»)',
    'Apply(Cardinality, «set U»)',
    'Apply(Len, «seq U»)',
    'CopiesIn(«int», «bag»)',
    'BagCardinality(SetToBag(«set int») (+) SetToBag(«set int»))',
    'Len(Apply(ToString, «int»))',
  ],
  bool: [
    'Apply2(«order», «int», «int»)',
    'Apply2(«bool op», «bool», «bool»)',
    '«U» = «U»',
    '«bool» /\\ ~«bool»',
    'Apply2(\\in, «U», «set U»)',
    '\\A $ \\in «set U» : «bool/U»',
    '\\E $ \\in «set U» : «bool/U»',
    // This quantifier is wrapped in a comparison. As a bare conjunct of an action, it would be
    // evaluated for every element, and fail beyond the end of the tuple.
    '(\\E $ \\in 1..9 : <<«bool», TRUE>>[$]) = «bool»',
    'BagIn(«int», «bag»)',
    '«bag» \\sqsubseteq «bag»',
    'IsABag(«bag»)',
    'IsFiniteSet(Nat \\cap «set int»)',
  ],
  set: [
    'Apply2(«set op», «T», «T»)',
    '{$ \\in «T» : «bool/E»}',
    '{«E/U» : $ \\in «set U»}',
    'UNION {«T», «T»}',
    'Pick(SUBSET {«E», «E», «E»}, LAMBDA $ : «E» \\in $)',
  ],
  seq: [
    'Order(«set E»)',
    'Apply2(Append, «T», «E»)',
    'Apply2(\\o, «T», «T»)',
    'SelectSeq(«T», LAMBDA $ : «bool/E»)',
  ],
  'set int': ['Apply2(.., «int» % 3, «int» % 5)', 'DOMAIN «fcn»', 'BagToSet(«bag» (-) «bag»)'],
  'set str': ['DOMAIN «rec»', 'Names'],
  'set model': ['Nodes'],
  'seq int': ['SortSeq(«T», <)', 'SortSeq(«T», >=)', 'SortSeq(«T», LAMBDA $, w$ : $ % 2 < w$ % 2)'],
  rec: ['Pick([q§ : {«int», 1}, p§ : {«int», 2}], LAMBDA $ : $.p§ # $.q§)'],
  fcn: ['Pick([{5, 9} -> {«int», «int»}], LAMBDA $ : $[5] # $[9])'],
  pair: ['Pick({«str», «str»} \\X {«int», «int»}, LAMBDA $ : «bool/pair»)'],
};

const isOperator = (type: Type) => /op$|^order$|^unary$/.test(type);

export interface Grammar {
  readonly types: readonly Type[];
  readonly leaves: typeof leaves;
  readonly forms: typeof forms;
}

/** Writes random expressions of a grammar. `numbers` supplies the random choices. */
export class ExpressionGenerator {
  #nameCount = 0;
  readonly #numbers: Iterator<number>;
  readonly #grammar: Grammar;

  constructor(numbers: Iterator<number>, grammar: Grammar) {
    this.#numbers = numbers;
    this.#grammar = grammar;
  }

  pick<T>(from: readonly T[]): T {
    return from[this.#numbers.next().value % from.length]!;
  }

  expression(type: Type, scope: Scope): string {
    const { leaves, forms } = this.#grammar;
    const [family = ''] = type.split(' ');
    const scopeForms = scope.forms
      .filter(([formType]) => formType === type)
      .map(([, form]) => form);
    const names = scopeForms.filter((form) => !form.includes('«'));
    const literals = leaves[type] ?? leaves[family]!;
    if (isOperator(type)) return this.pick([...literals, ...scopeForms]);
    const typeForms = [...new Set([...(forms[type] ?? []), ...(forms[family] ?? [])])];
    const candidateGroups =
      scope.depth <= 0 ? [literals, names] : [scopeForms, typeForms, forms['any']!];
    const form = this.pick(this.pick(candidateGroups.filter(({ length }) => length > 0)));
    return `(${this.fillTemplate(form, { ...scope, depth: scope.depth - 1 }, type)})`;
  }

  fillTemplate(form: string, scope: Scope, type: Type = 'int'): string {
    const name = `v${++this.#nameCount}`;
    const { types } = this.#grammar;
    const variables: Record<string, Type> = { T: type, E: type.slice(4), U: this.pick(types) };
    return form.replaceAll('$', name).replace(/«(.+?)»/g, (_, placeholder: string) => {
      const [resultType, boundType] = placeholder
        .replace(/[TEU]/g, (letter) => variables[letter]!)
        .split('/');
      const inner =
        boundType === undefined ? scope.forms : [...scope.forms, [boundType, name] as const];
      return this.expression(resultType!, { ...scope, forms: inner });
    });
  }
}

export interface GeneratedModule {
  readonly library: string;
  readonly main: string;
  readonly constants: string;
}

export function generateModule(generator: ExpressionGenerator): GeneratedModule {
  const formsInScope: (readonly [Type, string])[] = [];
  const fillLine = (form: string, depth: number, ...extraForms: (readonly [Type, string])[]) =>
    generator.fillTemplate(form, { forms: [...formsInScope, ...extraForms], depth });
  const argument = ['int', 'arg'] as const;
  const constantOperators = [
    fillLine('Given§(arg) == «int»', 1, argument),
    fillLine('Other§(arg) == «int»', 1, argument),
    fillLine('Third§(arg) == «int»', 1, argument),
  ];
  formsInScope.push(
    ['int', 'x'],
    ['int', 'y'],
    ['int', 'K§'],
    ['int', 'Op§(«int»)'],
    ['unary', 'Op§'],
  );
  const library = [
    'EXTENDS State',
    'LOCAL INSTANCE Tools',
    'CONSTANTS K§, Op§(_)',
    fillLine('Value§(arg) == «int» + Op§(x)', 1, argument),
    fillLine('Higher§(G(_)) == G(«int»)', 1, ['unary', 'G'], ['int', 'G(«int»)']),
    fillLine(
      `Move§(arg) == «bool» /\\ x' = «int» % 2 /\\ ${generator.pick(['UNCHANGED y', "y' \\in {x', 1}", "y' = Apply(Op§, x)' % 2"])}`,
      1,
      argument,
    ),
    'Ready§ == ENABLED Move§(1)',
  ];
  // None of these mentions K, which TLC would substitute twice (see secondOpinion.slow.test.ts).
  const operators = ['Other§', 'Op§', 'Double', 'LAMBDA z : z + 1'];
  const instances = [
    `I§ == INSTANCE Lib§ WITH x <- y, y <- x, K§ <- ${generator.pick(['2', 'K§ + 1'])}, Op§ <- ${generator.pick(operators)}`,
    `J§(z0) == INSTANCE Lib§ WITH x <- ${generator.pick(['x + z0', 'y', '1'])}, K§ <- 3, Op§ <- ${generator.pick(operators)}`,
  ];
  // TLC has no closures: an operator passed into an instance must not mention x, y, K or Op.
  for (const prefix of ['', 'I§!', 'J§(1)!', 'J§(K§)!'])
    formsInScope.push(
      ['int', `${prefix}Value§(«int»)`],
      [
        'int',
        `${prefix}Higher§(${prefix ? generator.pick(['Double', 'Third§', 'LAMBDA $ : $ - 1']) : '«unary»'})`,
      ],
    );
  formsInScope.push(
    ['unary', 'Value§'],
    ['unary', 'I§!Value§'],
    ['unary', 'Third§'],
    ['bool', 'Ready§'],
  );
  const recursive = fillLine(
    'RECURSIVE Rec§(_)\nRec§(arg) == IF arg <= 0 THEN «int» ELSE Apply2(«int op», Rec§(arg - 1), «int»)',
    1,
    argument,
  );
  formsInScope.push(['int', 'Rec§(«int» % 3)']);
  const moves = [
    'Move§(«int»)',
    'I§!Move§(«int»)',
    '\\E $ \\in «set int» : Move§($)',
    'Apply(Move§, «int»)',
    'IF «bool» THEN Move§(0) ELSE I§!Move§(1)',
    'Assign(y, «int» % 2) /\\ Assign(x, y)',
  ];
  const main = [
    'EXTENDS Lib§, Output, Tools',
    ...constantOperators,
    ...instances,
    recursive,
    fillLine(`Step§ == (${generator.pick(moves)}) \\/ (${generator.pick(moves)})`, 1),
    fillLine('Shown§ == <<«U», «int»>>', 2),
    fillLine('Sorted§ == Order({«U», «U», «U», «U»})', 0),
    "Next§ == Step§ /\\ out' = <<>>",
    "Show§ == UNCHANGED <<x, y>> /\\ out' = <<Shown§, Sorted§>>",
  ];
  const override = generator.pick(['', 'Third§ = 2', 'Third§ <- Other§']);
  return {
    library: library.join('\n'),
    main: main.join('\n'),
    constants: `K§ = ${generator.pick([0, 1, 2])} Op§ <- Given§ ${override}`,
  };
}

export const anyGenerator = (grammar: Grammar): fc.Arbitrary<ExpressionGenerator> =>
  fc
    .noBias(fc.iterator(fc.nat(), { minLength: Infinity }))
    .map((numbers) => new ExpressionGenerator(numbers, grammar));

export const anyModule = anyGenerator({ types, leaves, forms }).map(generateModule);

export const sharedModules = {
  State: 'CONSTANTS Nodes, Names, Leader, None\nVARIABLES x, y',
  Output: 'VARIABLES which, out',
  Tools: String.raw`EXTENDS Integers, Sequences, FiniteSets, Bags, TLC
Apply(F(_), e) == F(e)
Apply2(F(_, _), e, f) == F(e, f)
Twice(F(_), e) == Apply(F, F(e))
Double(e) == e + e
Larger(e, f) == IF e > f THEN e ELSE f
Assign(target, e) == target' = e
Pick(S, P(_)) == IF \E e \in S : P(e) THEN CHOOSE e \in S : P(e) ELSE CHOOSE e \in S : TRUE
RECURSIVE Order(_)
Order(S) == IF S = {} THEN <<>> ELSE LET e == CHOOSE e \in S : TRUE IN <<e>> \o Order(S \ {e})
Fold(F(_, _), base, S) ==
  LET over[T \in SUBSET S] == IF T = {} THEN base ELSE LET e == CHOOSE e \in T : TRUE IN F(e, over[T \ {e}])
  IN over[S]`,
};

/** Combines the modules into one model, `Root`, in which the variable `which` selects a module. */
export function modelOf(generated: readonly GeneratedModule[]) {
  const numbered = (text: string, i: number) => text.replaceAll('§', `${i}`);
  const perModule = (text: string) => generated.map((_, i) => numbered(text, i));
  const modules: Record<string, string> = {
    ...sharedModules,
    Root: [
      `EXTENDS ${perModule('Main§').join(', ')}`,
      `Init == which \\in 0..${generated.length - 1} /\\ x \\in 0..1 /\\ y \\in 0..1 /\\ out = <<>>`,
      ...perModule('Turn§ == which = § /\\ Len(out) = 0 /\\ UNCHANGED which /\\ (Next§ \\/ Show§)'),
      `Next == ${perModule('\n  \\/ Turn§').join('')}`,
    ].join('\n'),
  };
  for (const [i, { library, main }] of generated.entries()) {
    modules[`Lib${i}`] = numbered(library, i);
    modules[`Main${i}`] = numbered(main, i);
  }
  const cfg = [
    'INIT Init NEXT Next CHECK_DEADLOCK FALSE',
    'CONSTANTS Nodes = {m3, m1, m2} Names = {"z", "n", "k"} Leader = m2 None = None',
    ...generated.map(({ constants }, i) => numbered(constants, i)),
  ].join('\n');
  return { modules, cfg };
}
