/**
 * Generates random, well-typed TLA+ expressions. Most can be evaluated, but some divide by 0, take
 * the head of an empty sequence or CHOOSE from an empty set.
 */
import * as fc from 'fast-check';

type Type = 'int' | 'bool' | 'text' | 'set' | 'sets' | 'seq' | 'fcn' | 'record';

/**
 * Expression templates by result type. `{int}` is a subexpression of that type, `{x:int}` binds a
 * variable of that type, and `#f` is a fresh name.
 */
const templates: Readonly<Record<Type, readonly string[]>> = {
  int: [
    '{int} + {int}',
    '{int} - {int}',
    '{int} * {int}',
    '{int} \\div 2',
    '{int} % 3',
    '-{int}',
    '{int} \\div {int}',
    '2 ^ ({int} % 5)',
    'Cardinality({set})',
    'Len({seq})',
    '{fcn}[{int}]',
    'At({seq}, {int})',
    'At({fcn}, {int})',
    'At({fcn}, 1)',
    '{record}.n',
    'Sum({set})',
    'IF {bool} THEN {int} ELSE {int}',
    'CASE {bool} -> {int} [] {bool} -> {int} [] OTHER -> 9',
    'CHOOSE {x:int} \\in {set} : {bool}',
    'CHOOSE {x:int} \\in 0..9 : {bool} \\/ TRUE',
    'LET {x:int} == {int} IN {int}',
    'LET #f(#a) == #a + {int} IN #f({int})',
    'Len({text})',
  ],
  bool: [
    '{int} = {int}',
    '{int} < {int}',
    '{int} >= {int}',
    '{set} = {set}',
    '{seq} = {seq}',
    '{fcn} = {seq}',
    '{record} = {record}',
    '{text} # {text}',
    '{int} \\in {set}',
    '~{bool}',
    '{set} \\in {sets}',
    '{set} \\subseteq {set}',
    '{int} \\notin {set}',
    '{seq} \\in Seq({set})',
    '{bool} /\\ {bool}',
    '{bool} \\/ {bool}',
    '{bool} => {bool}',
    '{bool} <=> {bool}',
    '\\A {x:int} \\in {set} : {bool}',
    '\\E {x:int} \\in {set} : {bool}',
    '\\E {x:set} \\in {sets} : {bool}',
    '{fcn} \\in [{set} -> {set}]',
    '{sets} = {sets}',
    '{record} \\in [n : {set}, t : {{text}}]',
    'IsFiniteSet({set})',
  ],
  text: ['{record}.t', 'IF {bool} THEN {text} ELSE {text}', '{text} \\o {text}', 'ToString({int})'],
  set: [
    '{{int}}',
    '{{int}, {int}, {int}}',
    '-1..3',
    '{int}..3',
    '{set} \\cup {set}',
    '{set} \\cap {set}',
    '{set} \\ {set}',
    '{{x:int} \\in {set} : {bool}}',
    'DOMAIN {fcn}',
    '{{int} : {x:int} \\in {set}}',
    'UNION {sets}',
    'DOMAIN {seq}',
    'Image({fcn})',
    'CHOOSE {x:set} \\in {sets} \\cup {{2, 3}} : TRUE',
    'IF {bool} THEN {set} ELSE {set}',
    '{{int} : {x:int} \\in {set}, {x:int} \\in {set}}',
  ],
  sets: [
    '{{set}, {set}}',
    'SUBSET ({set} \\cap 0..2)',
    '{{x:set} \\in {sets} : {bool}}',
    '{sets} \\cup {sets}',
    '{{set} : {x:int} \\in {set}}',
  ],
  seq: [
    '<<{int}, {int}>>',
    'Append({seq}, {int})',
    'Tail(Append({seq}, 4))',
    '{seq} \\o {seq}',
    'SubSeq({seq}, 1, Len({seq}) \\div 2)',
    'SelectSeq({seq}, LAMBDA {x:int} : {bool})',
    '[{x:int} \\in 1..3 |-> {int}]',
    '[{seq} EXCEPT ![{int}] = {int}]',
    '[{seq} EXCEPT ![1] = @ + {int}]',
    'Listed({set})',
  ],
  fcn: [
    '[{x:int} \\in {set} |-> {int}]',
    '[{fcn} EXCEPT ![{int}] = @ * 2]',
    '{fcn} @@ {fcn}',
    '{int} :> {int}',
    '{seq}',
    'CHOOSE #g \\in [{set} \\cap 0..1 -> {set} \\cup {4}] : TRUE',
  ],
  record: [
    '[n |-> {int}, t |-> {text}]',
    '[{record} EXCEPT !.n = @ + {int}]',
    '[{record} EXCEPT !.t = {text}, !.n = {int}]',
    'CHOOSE #r \\in [n : {set} \\cup {6}, t : {{text}}] : TRUE',
  ],
};

const leaves: Readonly<Record<Type, readonly string[]>> = {
  int: ['0', '1', '2', '3', '-2', '7'],
  bool: ['TRUE', 'FALSE'],
  text: ['"a"', '"bc"', '""'],
  set: ['{}', '{1}', '0..2', '{3, 1}'],
  sets: ['{}', '{{}}', '{{1}, {1, 2}}'],
  seq: ['<<>>', '<<1>>', '<<3, 1, 2>>'],
  fcn: ['<<>>', '<<2, 1>>', '(0 :> 1)'],
  record: ['[n |-> 1, t |-> "a"]'],
};

/** The operator definitions that the templates call. */
export const helperDefinitions = String.raw`
RECURSIVE Sum(_)
Sum(T) == IF T = {} THEN 0 ELSE LET e == CHOOSE e \in T : TRUE IN e + Sum(T \ {e})
RECURSIVE Listed(_)
Listed(T) == IF T = {} THEN <<>> ELSE LET e == CHOOSE e \in T : TRUE IN <<e>> \o Listed(T \ {e})
At(g, a) == IF a \in DOMAIN g THEN g[a] ELSE 0
Image(g) == {g[a] : a \in DOMAIN g}
`;

interface BoundVariable {
  readonly name: string;
  readonly type: Type;
}

const depthMax = 4;
const placeholderPattern = /\{(x:)?([a-z]+)\}/g;

class ExpressionWriter {
  #nameCount = 0;

  constructor(readonly draw: <T>(from: readonly T[]) => T) {}

  write(type: Type, depth: number, inScope: readonly BoundVariable[]): string {
    const names = inScope.filter((variable) => variable.type === type).map(({ name }) => name);
    if (depth === 0) return this.draw([...leaves[type], ...names, ...names]);
    const suffix = (this.#nameCount += 1);
    const template = this.draw(templates[type]).replace(/#([a-z])/g, `$1${suffix}`);
    const bound: BoundVariable[] = [];
    // Name the bound variables first. Each is in scope only after the placeholder for its own set
    // or value.
    const templateWithNames = template.replace(
      placeholderPattern,
      (placeholder, bindingMarker: string | undefined, holeType: Type) => {
        if (bindingMarker === undefined) return placeholder;
        const name = `x${(this.#nameCount += 1)}`;
        bound.push({ name, type: holeType });
        return name;
      },
    );
    let bindingHolesLeft = bound.length;
    const isSetMap =
      templateWithNames.startsWith('{{') && bound.length > 0 && !template.startsWith('{{x:');
    return templateWithNames.replace(placeholderPattern, (_, __, holeType: Type) => {
      // In {e : x \in S}, the body comes before the sets.
      const isBody = isSetMap
        ? bindingHolesLeft === bound.length && bindingHolesLeft-- > 0
        : bindingHolesLeft-- <= 0;
      return `(${this.write(holeType, depth - 1, isBody ? [...inScope, ...bound] : inScope)})`;
    });
  }
}

export const anyExpression = fc.gen().map((draw) => {
  const writer = new ExpressionWriter((from) => draw(fc.constantFrom, ...from));
  const type = draw(fc.constantFrom, ...(Object.keys(templates) as Type[]));
  return writer.write(type, draw(fc.integer, { min: 1, max: depthMax }), []);
});
