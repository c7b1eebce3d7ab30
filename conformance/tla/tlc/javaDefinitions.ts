// Replacement definitions for operators of the CommunityModules that TLC normally runs as Java
// code. Their published TLA+ definitions give different results (the order of a fold, the index
// within a subsequence) or cannot be evaluated on real data. In the temporary copy of a module that
// TLC runs on, they get definitions that compute the same results as the Java code.

import { withoutComments } from '../modules/specText.ts';

/**
 * The prefix of local names, which the definitions below write as `$`. TLC orders strings by their
 * first occurrence as a token, so an unprefixed common word could change the result of a CHOOSE in
 * the user's spec.
 */
export const replacementPrefix = 'Bisim_';

/**
 * The pattern matches the start of the published body, so a user's own definition of the same name
 * is not replaced.
 */
type Replacement = readonly [published: RegExp, definition: string];

const tla = String.raw;

/** Like LET, but TLC evaluates `value` exactly once, even under a prime. */
const strictLet = (name: string, value: string, body: string): string =>
  tla`(CHOOSE ${name}Result \in {${body} : ${name} \in {${value}}} : TRUE)`;

/** Evaluates `step` for each `$x` of the set in TLC's order, with the result so far in `$acc`. */
export const foldOver = (set: string, base: string, step: string): string => tla`
  LET RECURSIVE $fold(_, _)
      $fold($rest, $acc) == IF $rest = {} THEN $acc ELSE
        LET $x == CHOOSE $any \in $rest : TRUE
        IN ${strictLet('$to', tla`<<$rest \ {$x}, ${step}>>`, '$fold($to[1], $to[2])')}
  IN $fold(${set}, ${base})`;

/**
 * TLA+ text that tries `count` indexes of `$seq` and gives the first whose element passes `$test`,
 * or 0. `index` is the expression for the index at offset `$k`.
 */
const firstPassingIndex = (count: string, index: string): string => tla`
  LET $count == ${count}
      $k == CHOOSE $k \in 0..$count : IF $k = $count THEN TRUE ELSE $test($seq[${index}])
  IN IF $k = $count THEN 0 ELSE ${index}`;

const subsequenceLength = 'Len(SubSeq($seq, $from, $to))';

/**
 * TLA+ text that replaces the first `$old` in `$in` by `$new`, and applies `rest` to what follows.
 * It uses only operators that also work on strings.
 */
const replaceFirst = (rest: (tail: string) => string): string => tla`
  LET $at == {$i \in 0..(Len($in) - Len($old)) : SubSeq($in, $i + 1, $i + Len($old)) = $old}
      $i == CHOOSE $i \in $at : TRUE
  IN IF $at = {} THEN $in
     ELSE SubSeq($in, 1, $i) \o $new \o ${rest('SubSeq($in, $i + Len($old) + 1, Len($in))')}`;

/**
 * Defines a bitwise operator by recursion from the lowest bit. `bit` is the condition for a 1 in
 * the result. In two's complement, repeated halving ends at 0 or -1.
 */
const bitwise = (name: string, bit: string): Replacement => [
  /^LET exp ==/,
  tla`${name}($a, $b, $n, $m) ==
    LET $ones == ($a % 2) + ($b % 2)
        $bit == IF ${bit} THEN 1 ELSE 0
    IN IF {$a, $b} \subseteq {0, -1} THEN -$bit ELSE
       $bit + 2 * ${strictLet('$to', tla`<<$a \div 2, $b \div 2>>`, `${name}($to[1], $to[2], 0, 0)`)}`,
];

const reachabilityDefinition = (edge: string): string => tla`
  RECURSIVE $reach(_)
  $reach($seen) == ${strictLet(
    '$more',
    tla`$seen \cup {$b \in $graph.node : \E $a \in $seen : ${edge} \in $graph.edge}`,
    'IF $more = $seen THEN $seen ELSE $reach($more)',
  )}`;

const graphOperators = (edge: string): Replacement[] => [
  [
    /^\{ ?p \\in (?:Path|SeqOf)\(/,
    tla`SimplePath($graph) ==
      LET RECURSIVE $paths(_, _, _)
          $paths($path, $a, $rest) == {$path} \cup UNION {
            $paths(Append($path, $b), $b, $rest \ {$b}) : $b \in {$b \in $rest : ${edge} \in $graph.edge}}
      IN UNION {$paths(<<$a>>, $a, $graph.node \ {$a}) : $a \in $graph.node}`,
  ],
  [
    /^\\E p \\in (?:Simple)?Path\(G\) ?: \(p\[1\] = m\) \/\\ \(p\[Len\(p\)\] = n\)/,
    tla`AreConnectedIn($from, $to, $graph) ==
      LET ${reachabilityDefinition(edge)} IN $to \in $reach({$from} \cap $graph.node)`,
  ],
];

export const expandDefinition = (definition: string): string =>
  definition.replace(/\s+/g, ' ').replaceAll('$', replacementPrefix);

/** The definitions of the folds over functions. The stub for the module Functions uses them too. */
export const functionFolds: readonly string[] = [
  `FoldFunctionOnSet($op(_, _), $base, $fn, $keys) == ${foldOver('$keys', '$base', '$op($fn[$x], $acc)')}`,
  `FoldFunction($op(_, _), $base, $fn) == ${foldOver('DOMAIN $fn', '$base', '$op($fn[$x], $acc)')}`,
].map(expandDefinition);

const replacements = new Map<string, readonly Replacement[]>(
  Object.entries({
    BagsExt: [
      [
        /^MapThenFoldBag\(/,
        tla`FoldBag($op(_, _), $base, $bag) == ${foldOver(
          tla`UNION {{$e} \X (1..$bag[$e]) : $e \in DOMAIN $bag}`,
          '$base',
          '$op($acc, $x[1])',
        )}`,
      ],
    ],
    Bitwise: [
      bitwise('And', '$ones = 2'),
      bitwise('Or', '$ones > 0'),
      bitwise('Xor', '$ones = 1'),
      [
        /^IF pos = 0\s+THEN n\s+ELSE LET odd/,
        tla`shiftR($n, $by) == IF $by % 32 = 0 THEN $n ELSE
          (IF $n < 0 THEN ($n \div 2) + 2^30 + 2^30 ELSE $n \div 2) \div 2^(($by % 32) - 1)`,
      ],
    ],
    Combinatorics: [
      [
        /^factorial\[n\] \\div/,
        tla`choose($n, $k) == IF $k > $n THEN 0 ELSE
          ${foldOver('1..(IF 2 * $k > $n THEN $n - $k ELSE $k)', '1', tla`($acc * ($n + 1 - $x)) \div $x`)}`,
      ],
    ],
    FiniteSetsExt: [
      [
        /^MapThenFoldSet\(/,
        `FoldSet($op(_, _), $base, $set) == ${foldOver('$set', '$base', '$op($x, $acc)')}`,
      ],
    ],
    Functions: functionFolds.map((fold): Replacement => [/^MapThenFoldSet\(/, fold]),
    Graphs: graphOperators('<<$a, $b>>'),
    UndirectedGraphs: [
      ...graphOperators('{$a, $b}'),
      [
        /^LET IsCC\(/,
        tla`ConnectedComponents($graph) ==
          LET ${reachabilityDefinition('{$a, $b}')} IN {$reach({$node}) : $node \in $graph.node}`,
      ],
    ],
    SequencesExt: [
      [
        /^CHOOSE f \\in \[1 ?\.\. ?Cardinality\((\w+)\) -> \1\] ?: IsInjective\(f\)\s*\n\s*[\w=-]/,
        `SetToSeq($set) == ${foldOver(
          '$set',
          '<<>>',
          tla`[$i \in 1..(Cardinality(DOMAIN $acc) + 1) |-> IF $i \in DOMAIN $acc THEN $acc[$i] ELSE $x]`,
        )}`,
      ],
      [
        /^MapThenFoldSet\(/,
        `FoldLeft($op(_, _), $base, $seq) == ${foldOver('DOMAIN $seq', '$base', '$op($acc, $seq[$x])')}`,
      ],
      [
        /^MapThenFoldSet\(/,
        `FoldRight($op(_, _), $seq, $base) ==
          ${foldOver('{0 - $i : $i \\in DOMAIN $seq}', '$base', '$op($seq[0 - $x], $acc)')}`,
      ],
      [/^LET I ==/, `SelectInSeq($seq, $test(_)) == ${firstPassingIndex('Len($seq)', '$k + 1')}`],
      [
        /^LET I ==/,
        `SelectLastInSeq($seq, $test(_)) == ${firstPassingIndex('Len($seq)', '$count - $k')}`,
      ],
      [
        /^SelectInSeq\(SubSeq\(/,
        `SelectInSubSeq($seq, $from, $to, $test(_)) == ${firstPassingIndex(subsequenceLength, '$from + $k')}`,
      ],
      [
        /^SelectLastInSeq\(SubSeq\(/,
        `SelectLastInSubSeq($seq, $from, $to, $test(_)) == ${firstPassingIndex(subsequenceLength, '$to - $k')}`,
      ],
      [
        /^IF s \\in SubSeqs\(t\)/,
        `ReplaceFirstSubSeq($new, $old, $in) == ${replaceFirst((tail) => tail)}`,
      ],
      [
        /^CASE s = t -> r/,
        tla`ReplaceAllSubSeqs($new, $old, $whole) ==
          LET RECURSIVE $all(_)
              $all($in) == IF Len($old) > 0 THEN ${replaceFirst((tail) => `$all(${tail})`)}
                ELSE IF Len($in) <= 1 THEN $new \o $in
                ELSE $new \o SubSeq($in, 1, 1) \o $all(SubSeq($in, 2, Len($in)))
          IN $all($whole)`,
      ],
    ],
  }),
);

export const replacedModules: readonly string[] = [...replacements.keys()];

/**
 * Inserts the replacements into a module. Each published definition stays under another name, so
 * that every line keeps its number.
 */
export function withJavaDefinitions(module: string, source: string): string {
  return (replacements.get(module) ?? []).reduce((text, [published, definition]) => {
    const name = definition.slice(0, definition.indexOf('('));
    const definitionHeadPattern = new RegExp(
      tla`^( ?|LOCAL )(${name}\s*\([\w\s,()]*\)\s*==)`,
      'gm',
    );
    return text.replace(
      definitionHeadPattern,
      (matchedText, before: string, original: string, offset: number) =>
        published.test(withoutComments(text.slice(offset + matchedText.length)).trimStart())
          ? `${before}${expandDefinition(definition)} LOCAL ${replacementPrefix}${module}${original}`
          : matchedText,
    );
  }, source);
}
