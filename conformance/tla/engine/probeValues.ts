// Formats the values that a failed probe reports. The explorer also runs this in a browser.

import type { Conjunct } from '../value/conjunct.ts';
import { shorten } from '../../base/text/shorten.ts';
import { ifEvaluable } from './filters.ts';
import { textOf } from './tlaValues.ts';
import { asSet, elements, partSetsOf } from './value/sets.ts';
import { Atom, FcnLike, SetLike, SetValue, type Value } from './value/value.ts';

/** Names the values of a probe, which reports them in the order of these fields. */
export interface ProbeLabels {
  readonly operands: readonly string[];
  readonly witnesses: readonly string[];
  /** For `\in` and `\subseteq`, which report both their sides: the text of the left one. */
  readonly member?: { readonly text: string; readonly isSubset: boolean } | undefined;
}

const valueCharsMax = 2000;

/** Undefined for sets such as `SUBSET Nodes`, which are not enumerated. */
const formatValue = (value: Value): string | undefined =>
  value instanceof SetLike && !(value instanceof SetValue)
    ? undefined
    : shorten(textOf(value), valueCharsMax);

function describeElement(name: string, subset: Value, set: SetLike): string | undefined {
  const element = elements(subset).find((each) => !set.has(each));
  return element === undefined ? undefined : `${name} contains ${textOf(element)}`;
}

/** Describes the innermost part of `value` that keeps it out of a set of functions or subsets. */
function describePart(name: string, value: Value, set: SetLike): string | undefined {
  const { domain, ranges } = partSetsOf(set) ?? {};
  if (ranges === undefined) return undefined;
  if (domain === undefined) return describeElement(name, value, ranges[0]!);
  if (!(value instanceof FcnLike)) return undefined;
  const actual = value.materialize();
  if (!actual.domain.same(domain))
    return `DOMAIN ${name} = ${textOf(actual.domain.set)}, instead of ${textOf(domain.set)}`;
  const index = actual.values.findIndex((each, i) => !ranges[i]!.has(each));
  if (index < 0) return undefined;
  const [key, part] = [domain.keys[index]!, actual.values[index]!];
  const isField = key instanceof Atom && !key.isModel && /^[A-Za-z]\w*$/.test(key.text);
  const partName = isField ? `${name}.${key.text}` : `${name}[${textOf(key)}]`;
  return describePart(partName, part, ranges[index]!) ?? `${partName} = ${textOf(part)}`;
}

/** Leaves out the values that cannot be evaluated, and those that only repeat their label. */
export function probeValues(
  { operands, witnesses: names, member }: ProbeLabels,
  thunks: readonly (() => Value)[],
): Pick<Conjunct, 'values' | 'witnesses' | 'outlier'> {
  const labelled = (labels: readonly string[], offset: number): [string, string][] =>
    labels.flatMap((label, i): [string, string][] => {
      const value = ifEvaluable(() => formatValue(thunks[offset + i]!()));
      return value === undefined || value === label ? [] : [[label, value]];
    });
  const witnesses = labelled(names, operands.length).map(([name, value]) => ({ name, value }));
  const values = labelled(operands, 0).filter(
    ([label, text]) => !witnesses.some(({ name, value }) => name === label && value === text),
  );
  const outlier =
    member &&
    ifEvaluable(() => {
      const [value, set] = thunks.slice(-2).map((evaluate) => evaluate());
      return (member.isSubset ? describeElement : describePart)(member.text, value!, asSet(set!));
    });
  return {
    values: Object.fromEntries(values),
    ...(witnesses.length > 0 && { witnesses }),
    ...(outlier !== undefined && { outlier: shorten(outlier, valueCharsMax) }),
  };
}
