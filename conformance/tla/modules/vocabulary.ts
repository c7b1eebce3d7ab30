/** The names of TLA+ and its standard modules, and what users of other languages write for them. */
import { closestName } from '../../base/text/closestName.ts';

/** `-.` is SANY's name of the unary minus. */
const namesByModule: Readonly<Record<string, string>> = {
  Naturals: 'Nat + - * ^ < > <= =< >= \\leq \\geq % \\div ..',
  Integers: 'Int -.',
  Sequences: 'Seq Len Append Head Tail SubSeq SelectSeq \\o \\circ',
  FiniteSets: 'Cardinality IsFiniteSet',
  TLC: ':> @@ Print PrintT Assert Permutations SortSeq ToString RandomElement TLCGet TLCSet TLCEval',
  Bags: 'EmptyBag IsABag BagToSet SetToBag BagIn BagUnion SubBag BagCardinality CopiesIn (+) (-)',
  Reals: 'Real',
};

export const standardModules: readonly string[] = Object.keys(namesByModule);
export const standardNames: readonly string[] = Object.values(namesByModule).join(' ').split(' ');

export const standardModuleOf = (name: string): string | undefined =>
  standardModules.find((module) => namesByModule[module]!.split(' ').includes(name));

const pairs = (text: string): [string, string][] =>
  text.split(/\s*;\s*/).map((pair) => pair.split(' ') as [string, string]);

/** Symbols and words that have one evident counterpart in TLA+. */
export const counterparts: ReadonlyMap<string, string> = new Map(
  pairs(
    String.raw`&& /\; & /\; and /\; AND /\; || \/; | \/; or \/; OR \/; not ~; NOT ~; != #; ~= #;
    === =; ==> =>; implies =>; mod %; div \div; / \div; true TRUE; True TRUE; false FALSE;
    False FALSE; always []; eventually <>; Always []; Eventually <>; forall \A; exists \E; FORALL \A; EXISTS \E; ... ..; \subset \subseteq; \and /\; \or \/; \not ~; \neq #; \ne #;
    \le <=; \ge >=; \implies =>; \rightarrow ->; \mapsto |->; \emptyset {}; \mod %; \wedge /\;
    \vee \/; \setminus \; union \union; intersect \intersect; notin \notin; subseteq \subseteq;
    Bool BOOLEAN; Boolean BOOLEAN; BOOL BOOLEAN; String STRING; Integer Int; INTEGER Int;
    Length Len; length Len; Card Cardinality; ∅ {}; ⋄ <>; ◊ <>; ⟹ =>; ⟺ <=>; ⟶ ->;
    ⟼ |->; ∖ \; ’ '; ′ '; − -; – -`,
  ),
);

/** Likewise, for words that stand between two sets. */
export const infixCounterparts: ReadonlyMap<string, string> = new Map(
  pairs(String.raw`U \union; \U \union; UNION \union; INTERSECT \intersect; SUBSET \subseteq`),
);

/** Likewise, for words that start a line. */
export const declarationCounterparts: ReadonlyMap<string, string> = new Map(
  pairs('VAR VARIABLE; VARS VARIABLES; CONST CONSTANT; IMPORT EXTENDS; INCLUDE EXTENDS'),
);

const backslashOperators = String.raw`\in \notin \union \cup \intersect \cap \subseteq \A \E \AA \EE
  \forall \exists \land \lor \lnot \neg \equiv \X \times \div \o \circ \leq \geq \cdot`.split(
  /\s+/,
);

/** The operator that was probably meant by a word with a backslash that TLA+ does not define. */
export const correctedOperator = (word: string): string | undefined =>
  backslashOperators.includes(word)
    ? undefined
    : (counterparts.get(word) ??
      (/^\\[ae]$/.test(word) ? word.toUpperCase() : undefined) ??
      (word.length > 3 ? closestName(word, backslashOperators) : undefined));

/** What stands for a method of a collection, which is `$`. */
export const methodCounterparts: ReadonlyMap<string, string> = new Map(
  Object.entries({
    'push append enqueue': "$' = Append($, element)",
    'add insert': "$' = $ \\union {element} for a set, or $' = Append($, element) for a sequence",
    'remove delete': "$' = $ \\ {element} for a set",
    'contains includes has': 'element \\in $ for a set',
    'size length len count': 'Cardinality($) for a set, or Len($) for a sequence',
    'isempty empty': '$ = {} for a set, or $ = <<>> for a sequence',
    'shift dequeue head tail': 'Head($) for the first element, and Tail($) for the others',
    keys: 'DOMAIN $',
    get: '$[key]',
  }).flatMap(([names, text]) => names.split(' ').map((name) => [name, text] as const)),
);

/** Operators that many specs define, and that newcomers expect to be predefined. */
export const commonDefinitions: ReadonlyMap<string, string> = new Map([
  ['Max', 'Max(S) == CHOOSE x \\in S : \\A y \\in S : y <= x'],
  ['Min', 'Min(S) == CHOOSE x \\in S : \\A y \\in S : x <= y'],
  ['Range', 'Range(f) == {f[x] : x \\in DOMAIN f}'],
  ['Last', 'Last(s) == s[Len(s)]'],
  ['Abs', 'Abs(n) == IF n < 0 THEN 0 - n ELSE n'],
]);
