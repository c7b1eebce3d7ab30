// The gaps of a successful proof that follow from the text of its spec and cfg.

import { gapsOfLints, replacedDefinitions } from '../modelCheck/lint/formulaLints.ts';
import { staticLints, type StaticLint } from '../modelCheck/lint/staticLints.ts';
import type { Lint } from '../modelCheck/checkTypes.ts';
import type { ProofReport } from '../../results/schemas/proveReport.ts';
import { safetyPartsOf } from '../../tla/spec/requirements.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { ProofRequest } from './request.ts';
import { constantsOfProof, restrictions } from './restrictions.ts';

/** Whether no finite behaviour can violate any part of the property. */
function isLiveness({ syntax, cfg }: Pick<ProofRequest, 'syntax' | 'cfg'>, name: string): boolean {
  const { required, unsupported } = safetyPartsOf(syntax, cfg, name);
  return required.length === 0 && unsupported.length === 0;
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
  // These have the gaps `fixed-constant` and `ineffective-formula`.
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
    constants: constantsOfProof(request, open),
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
  const own: StaticLint[] = [replaced, (model) => restrictions(model, open)];
  // A lemma that the steps assume, such as a type, matters only if it is all that is claimed.
  const isAssumedLemma = ({ cause, property = '' }: Lint): boolean =>
    cause === 'assumed' && request.properties.length > 0 && !request.properties.includes(property);
  const goals = [
    ...request.cfg.invariants,
    ...request.cfg.properties,
    ...request.cfg.actionConstraints,
  ];
  const lints = staticLints({ ...request, cfg }, own, goals).filter(
    (each) => !isAssumedLemma(each),
  );
  const accepted = 'induction proves only safety, and bisim check decides liveness';
  const liveness = request.cfg.properties
    .filter((name) => !names.includes(name) && isTemporal(name) && isLiveness(request, name))
    .map((name) =>
      gap('unproved-property', `the cfg's PROPERTY ${name} was not proved`, { name, accepted }),
    );
  return [...liveness, ...gapsOfLints(lints)];
}
