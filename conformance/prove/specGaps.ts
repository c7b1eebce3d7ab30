// The gaps of a successful proof that follow from the text of its spec and cfg.

import { formulaLints, gapsOfLints, replacedDefinitions } from '../check/lint/formulaLints.ts';
import { unknownStrings } from '../check/lint/literals.ts';
import { conjunctsOf, SpecTerms } from '../check/lint/modelTerms.ts';
import { repeatedConstants, type Lint } from '../check/warnings.ts';
import { UnsupportedError } from '../engine/errors.ts';
import type { Term } from '../engine/term.ts';
import type { ProofReport } from '../report/schemas/proveReport.ts';
import { ValueError } from '../value/valueError.ts';
import type { Gap } from '../verdict/findings.ts';
import type { ProofRequest } from './request.ts';

/** A conjunct of Init without variables restricts the constants, which the claims call arbitrary. */
function hiddenAssumptions(model: SpecTerms, open: readonly string[]): Lint[] {
  const expand = (term: Term): readonly Term[] =>
    conjunctsOf(term).flatMap((each) => {
      const isName = each.kind === 'call' && each.args.length === 0 && !model.isConstant(each);
      return isName && !model.analysis.isRecursive(each.operator)
        ? expand(each.operator.body)
        : each;
    });
  return model.behaviour.initial
    .filter(({ instances }) => instances.length === 0)
    .flatMap(({ term }) => expand(term))
    .filter((term) => model.isConstant(term))
    .flatMap((term): Lint[] => {
      const name = [...model.analysis.reachableDeclarations(term)]
        .map((id) => model.reader.syntax.definition(id)?.name ?? '')
        .find((each) => open.includes(each));
      if (name === undefined) return [];
      const message = `this conjunct of the initial predicate restricts ${name}, so the proof does not hold for any ${name}`;
      const fix = 'Remove it, or make it an ASSUME.';
      return [{ span: term.span, property: name, gap: 'hidden-assumption', message, fix }];
    });
}

export function specGaps(
  request: Pick<ProofRequest, 'syntax' | 'cfg' | 'invariants' | 'properties'>,
  { result, constants, obligations }: Pick<ProofReport, 'result' | 'constants' | 'obligations'>,
): Gap[] {
  if (result !== 'proved') return [];
  const open = constants.filter(({ isOpen }) => isOpen).map(({ name }) => name);
  // These have the gap `trivial-property`.
  const trivial = obligations.filter(({ isTrivial }) => isTrivial).map(({ goal }) => goal);
  const names = [...request.properties, ...request.invariants];
  const lints: Lint[] = [];
  try {
    const model = new SpecTerms(request.syntax, request.cfg);
    const properties = model.propertyTerms(names.filter((name) => !trivial.includes(name)));
    const isKept = (id: string): boolean => !open.includes(request.syntax.definition(id)!.name);
    lints.push(...replacedDefinitions(model, isKept));
    lints.push(...formulaLints(model, properties), ...unknownStrings(model, properties));
    lints.push(...hiddenAssumptions(model, open));
  } catch (error) {
    if (!(error instanceof UnsupportedError || error instanceof ValueError)) throw error;
  }
  const repeated = repeatedConstants(request.cfg).filter(({ name }) => !open.includes(name!));
  return [...repeated, ...gapsOfLints(lints)];
}
