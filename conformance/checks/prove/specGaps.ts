// The gaps of a successful proof that follow from the text of its spec and cfg.

import { gapsOfLints, replacedDefinitions } from '../modelCheck/lint/formulaLints.ts';
import { conjunctsOf, isBuiltin, type SpecTerms } from '../modelCheck/lint/modelTerms.ts';
import { staticLints, type StaticLint } from '../modelCheck/lint/staticLints.ts';
import type { Lint } from '../modelCheck/checkTypes.ts';
import { repeatedConstants } from '../modelCheck/warnings.ts';
import { operandsOf, type Term } from '../../tla/engine/entry/terms.ts';
import type { ProofReport } from '../../results/schemas/proveReport.ts';
import { requirementsOf } from '../../tla/spec/requirements.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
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

/** A module that was written for one model may have an ASSUME such as `N = 3`. */
function assumedValues(model: SpecTerms, open: readonly string[]): Lint[] {
  const { reader, analysis } = model;
  const isLiteral = (term: Term): boolean =>
    ![...analysis.reachableDeclarations(term)].some(
      (id) => reader.syntax.definition(id)?.kind === 'constant',
    );
  return reader.syntax.assumptions
    .flatMap(({ body }) => (body ? model.namedConjuncts(reader.term(body)) : []))
    .filter((term) => isBuiltin(term, '=') && operandsOf(term).some(isLiteral))
    .flatMap((term) =>
      operandsOf(term).flatMap((side): Lint[] => {
        if (side.kind !== 'constant' || side.args.length > 0 || !open.includes(side.name))
          return [];
        const message = `this assumption allows only one value of ${side.name}, so the proof holds for no other`;
        const fix = 'Remove it, or prove a module that does not inherit it.';
        return [{ span: term.span, property: side.name, gap: 'hidden-assumption', message, fix }];
      }),
    );
}

/** Whether no finite behaviour can violate any part of the property. */
function isLiveness({ syntax, cfg }: Pick<ProofRequest, 'syntax' | 'cfg'>, name: string): boolean {
  const parts = requirementsOf(syntax, { ...cfg, invariants: [], properties: [name] });
  return ![...parts.required, ...parts.unsupported].some((each) => each.name === name);
}

const temporalLevel = 3;
/** As in `None = None`, which stands for a value that the definition only describes. */
const modelValuePattern = /^(?!TRUE$|FALSE$)[A-Za-z_]\w*$/;

export function specGaps(
  request: Pick<ProofRequest, 'source' | 'syntax' | 'cfg' | 'invariants' | 'lemmas' | 'properties'>,
  { result, constants, obligations }: Pick<ProofReport, 'result' | 'constants' | 'obligations'>,
): Gap[] {
  if (result !== 'proved') return [];
  const open = constants.filter(({ isOpen }) => isOpen).map(({ name }) => name);
  // These have the gaps `fixed-constant` and `trivial-property`.
  const fixed = constants
    .filter((each) => each.reason ?? each.isGeneralizable)
    .map(({ name }) => name);
  const trivial = obligations.filter(({ isTrivial }) => isTrivial).map(({ goal }) => goal);
  const names = [
    ...new Set([...request.properties, ...request.invariants, ...(request.lemmas ?? [])]),
  ];
  const checked = names.filter((name) => !trivial.includes(name));
  const isTemporal = (name: string): boolean => request.syntax.named(name)?.level === temporalLevel;
  const cfg = {
    ...request.cfg,
    // The proof gave an open definition its original body back.
    constants: request.cfg.constants.filter(
      ({ name }) => !open.includes(name) || request.syntax.named(name)?.kind === 'constant',
    ),
    invariants: checked.filter((name) => !isTemporal(name)),
    properties: checked.filter(isTemporal),
    constraints: [],
    actionConstraints: [],
  };
  const replaced: StaticLint = (model) =>
    replacedDefinitions(
      model,
      ({ name, level }, { kind, value }) =>
        level > 0 || !(fixed.includes(name) || (kind === '=' && modelValuePattern.test(value))),
    );
  const own: StaticLint[] = [
    replaced,
    (model) => hiddenAssumptions(model, open),
    (model) => assumedValues(model, open),
  ];
  // A lemma that the steps assume, such as a type, matters only if it is all that is claimed.
  const isAssumedLemma = ({ gap: id, property = '' }: Lint): boolean =>
    id === 'assumed-property' &&
    request.properties.length > 0 &&
    !request.properties.includes(property);
  const goals = [
    ...request.cfg.invariants,
    ...request.cfg.properties,
    ...request.cfg.actionConstraints,
  ];
  const lints = staticLints({ ...request, cfg }, own, goals).filter(
    (each) => !isAssumedLemma(each),
  );
  const repeated = repeatedConstants(cfg).filter(({ name }) => !open.includes(name!));
  const accepted = 'induction proves only safety, and bisim check decides liveness';
  const liveness = request.cfg.properties
    .filter((name) => !names.includes(name) && isTemporal(name) && isLiveness(request, name))
    .map((name) =>
      gap('unproved-property', `the cfg's PROPERTY ${name} was not proved`, { name, accepted }),
    );
  return [...repeated, ...liveness, ...gapsOfLints(lints)];
}
