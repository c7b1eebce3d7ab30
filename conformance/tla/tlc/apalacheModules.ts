// Our own modules Apalache, Variants and Option, with the meaning that Apalache's manual gives their
// operators. As in javaDefinitions.ts, `$` stands for the prefix of local names.

import { expandDefinition, foldOver, replacementPrefix } from './javaDefinitions.ts';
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

/** A variant is the record that ITF has for it, so that traces of Apalache and Quint match. */
const variants = [
  'UNIT == "U_OF_UNIT"',
  'Variant($tag, $value) == [tag |-> $tag, value |-> $value]',
  'VariantTag($variant) == $variant.tag',
  tla`VariantFilter($tag, $set) == {$each.value : $each \in {$any \in $set : $any.tag = $tag}}`,
  'VariantGetOrElse($tag, $variant, $default) == IF $variant.tag = $tag THEN $variant.value ELSE $default',
  'VariantGetUnsafe($tag, $variant) == CASE $variant.tag = $tag -> $variant.value',
];

/**
 * TLC compares records field by field, in its order of strings, and fails on values of different
 * types. With our variants, their tags must therefore come first.
 */
export const withTagFirst = (order: readonly string[]): readonly string[] =>
  order.includes(`${replacementPrefix}variant`) ? [...new Set(['tag', ...order])] : order;

const option = [
  'Some($value) == Variant("Some", $value)',
  'None == Variant("None", UNIT)',
  'IsSome($option) == VariantTag($option) = "Some"',
  'IsNone($option) == VariantTag($option) = "None"',
  'OptionCase($option, $some(_), $none(_)) == IF IsSome($option) THEN $some($option.value) ELSE $none(UNIT)',
  'OptionFlatMap($op(_), $option) == IF IsSome($option) THEN $op($option.value) ELSE None',
  'OptionMap($op(_), $option) == IF IsSome($option) THEN Some($op($option.value)) ELSE None',
  'OptionGetOrElse($option, $default) == VariantGetOrElse("Some", $option, $default)',
  'OptionToSeq($option) == IF IsSome($option) THEN <<$option.value>> ELSE <<>>',
  'OptionToSet($option) == VariantFilter("Some", {$option})',
  'OptionGuess($set) == IF $set = {} THEN None ELSE Some(Guess($set))',
  'OptionFunApp($fn, $option) == OptionMap(LAMBDA $key : $fn[$key], $option)',
  tla`OptionPartialFun($fn, $undefined) ==
    [$key \in DOMAIN $fn \cup $undefined |-> IF $key \in $undefined THEN None ELSE Some($fn[$key])]`,
];

export const apalacheModules: ReadonlyMap<string, LibraryModule> = new Map([
  ['Apalache', { uses: ['Integers'], operators: apalache.map(expandDefinition) }],
  ['Variants', { operators: variants.map(expandDefinition) }],
  ['Option', { extends: ['Apalache', 'Variants'], operators: option.map(expandDefinition) }],
]);
