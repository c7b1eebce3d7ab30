// The operators of module Bags whose Java code differs from their definitions when a count is not positive.

import { EvaluationError } from '../errors.ts';
import { above, atMost, plus } from './arithmetic.ts';
import { asFunction, mergeFunctions } from './functions.ts';
import { Fcn, FcnLike, show, type Value } from './value.ts';

export const isBag = (value: Value): boolean =>
  value instanceof FcnLike &&
  value.materialize().values.every((count) => typeof count === 'number' && count > 0);

function asBag(value: Value): Fcn {
  if (isBag(value)) return asFunction(value);
  throw new EvaluationError(`${show(value)} is not a bag`);
}

export function copiesIn(element: Value, bag: Value): number {
  const { domain, values } = asFunction(bag);
  const count = values[domain.at(element)] ?? 0;
  if (typeof count === 'number') return count;
  throw new EvaluationError(`${show(bag)} is not a bag`);
}

export const bagHas = (element: Value, bag: Value): boolean => above(copiesIn(element, bag), 0);

export const bagSize = (bag: Value): Value => asBag(bag).values.reduce(plus, 0);

export function bagSum(a: Value, b: Value): Fcn {
  const { domain } = mergeFunctions(asBag(a), asBag(b));
  return new Fcn(
    domain,
    domain.keys.map((key) => plus(copiesIn(key, a), copiesIn(key, b))),
  );
}

export function isSubBag(a: Value, b: Value): boolean {
  const { domain, values } = asFunction(a);
  return domain.keys.every((key, i) => atMost(values[i]!, copiesIn(key, b)));
}
