// Our own modules Apalache, Variants and Option, with the meaning that Apalache's manual gives their
// operators. As in javaDefinitions.ts, `$` stands for the prefix of local names.

import { expandDefinition, foldOver } from './javaDefinitions.ts';
import { placeholderDefinitions } from './placeholders.ts';
import type { LibraryModule } from './proofLibrary/modules.ts';

const tla = String.raw;

/** The engine runs the folds that have the names of the CommunityModules as loops. */
const apalache = [
  '$x := $value == $x = $value',
  'Skolem($formula) == $formula',
  'Expand($set) == $set',
  'ConstCardinality($formula) == $formula',
  tla`SetAsFun($pairs) ==
    [$key \in {$pair[1] : $pair \in $pairs} |-> (CHOOSE $pair \in $pairs : $pair[1] = $key)[2]]`,
  tla`MkSeq($length, $at(_)) == [$i \in 1..$length |-> $at($i)]`,
  tla`FunAsSeq($fn, $length, $max) == [$i \in 1..(IF $length < $max THEN $length ELSE $max) |-> $fn[$i]]`,
  `LOCAL FoldSet($op(_, _), $base, $set) == ${foldOver('$set', '$base', '$op($x, $acc)')}`,
  'ApaFoldSet($op(_, _), $base, $set) == FoldSet(LAMBDA $x, $acc : $op($acc, $x), $base, $set)',
  `ApaFoldSeqLeft($op(_, _), $base, $seq) == ${foldOver('DOMAIN $seq', '$base', '$op($acc, $seq[$x])')}`,
  'Repeat($op(_, _), $count, $base) == FoldSet(LAMBDA $i, $acc : $op($acc, $i), $base, 1..$count)',
  ...placeholderDefinitions('Apalache'),
];

/**
 * A variant maps its tag to its value, as in the module that Apalache ships for TLC. With a record
 * of tag and value, TLC would compare the values of different tags, and fail if their types differ.
 */
const variants = [
  'UNIT == "U_OF_UNIT"',
  tla`Variant($tag, $value) == [$key \in {$tag} |-> $value]`,
  tla`VariantTag($variant) == CHOOSE $tag \in DOMAIN $variant : TRUE`,
  tla`VariantFilter($tag, $set) == {$each[$tag] : $each \in {$any \in $set : $tag \in DOMAIN $any}}`,
  tla`VariantGetOrElse($tag, $variant, $default) == IF $tag \in DOMAIN $variant THEN $variant[$tag] ELSE $default`,
  'VariantGetUnsafe($tag, $variant) == $variant[$tag]',
];

const option = [
  'Some($value) == Variant("Some", $value)',
  'None == Variant("None", UNIT)',
  'IsSome($option) == VariantTag($option) = "Some"',
  'IsNone($option) == VariantTag($option) = "None"',
  'OptionCase($option, $some(_), $none(_)) == IF IsSome($option) THEN $some($option["Some"]) ELSE $none(UNIT)',
  'OptionFlatMap($op(_), $option) == IF IsSome($option) THEN $op($option["Some"]) ELSE None',
  'OptionMap($op(_), $option) == IF IsSome($option) THEN Some($op($option["Some"])) ELSE None',
  'OptionGetOrElse($option, $default) == VariantGetOrElse("Some", $option, $default)',
  'OptionToSeq($option) == IF IsSome($option) THEN <<$option["Some"]>> ELSE <<>>',
  'OptionToSet($option) == VariantFilter("Some", {$option})',
  tla`OptionGuess($set) == IF $set = {} THEN None ELSE Some(CHOOSE $any \in $set : TRUE)`,
  'OptionFunApp($fn, $option) == OptionMap(LAMBDA $key : $fn[$key], $option)',
  tla`OptionPartialFun($fn, $undefined) ==
    [$key \in DOMAIN $fn \cup $undefined |-> IF $key \in $undefined THEN None ELSE Some($fn[$key])]`,
];

export const apalacheModules: ReadonlyMap<string, LibraryModule> = new Map([
  ['Apalache', { uses: ['Integers'], operators: apalache.map(expandDefinition) }],
  ['Variants', { operators: variants.map(expandDefinition) }],
  ['Option', { extends: ['Apalache', 'Variants'], operators: option.map(expandDefinition) }],
]);
