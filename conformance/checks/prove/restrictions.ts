// Finds the formulas of a spec that restrict a constant which its proof calls arbitrary.

import type { ProofReport } from '../../results/schemas/proveReport.ts';
import { operandsOf, type Term } from '../../tla/engine/entry/terms.ts';
import { specClosure } from '../../tla/modules/specClosure.ts';
import { withoutChecks, withoutSearchSections, type CfgConstant } from '../../tla/spec/cfg.ts';
import type { Lint } from '../modelCheck/checkTypes.ts';
import { conjunctsOf, isBuiltin, SpecTerms } from '../modelCheck/lint/modelTerms.ts';
import { unlessUnsupported } from '../modelCheck/lint/staticLints.ts';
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
      return [{ span: term.span, property: name, gap: 'fixed-constant', message, fix }];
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
        return [{ span: term.span, property: side.name, gap: 'fixed-constant', message, fix }];
      }),
    );
}

export const restrictions = (model: SpecTerms, open: readonly string[]): Lint[] =>
  [hiddenAssumptions, assumedValues].flatMap(
    (find) => unlessUnsupported(() => find(model, open)) ?? [],
  );

/** The restrictions as the spec writes them. Those of `--assume` are in no file, and are left out. */
export function restrictionTexts(
  { source, syntax, cfg }: ProofRequest,
  constants: ProofReport['constants'],
): string[] {
  const open = constants.filter(({ isOpen }) => isOpen).map(({ name }) => name);
  if (open.length === 0) return [];
  const { files } = specClosure(source.module, source.libraryPaths ?? []);
  const behaviour = {
    ...withoutSearchSections(withoutChecks(cfg)),
    constants: constantsOfProof({ syntax, cfg }, open),
  };
  const model = unlessUnsupported(() => new SpecTerms(syntax, behaviour, files));
  const texts = model ? restrictions(model, open).map(({ span }) => model.text(span)) : [];
  return texts.filter((text) => text !== '');
}

/** A proof gives an open definition its original body back. */
export const constantsOfProof = (
  { syntax, cfg }: Pick<ProofRequest, 'syntax' | 'cfg'>,
  open: readonly string[],
): CfgConstant[] =>
  cfg.constants.filter(
    ({ name }) => !open.includes(name) || syntax.named(name)?.kind === 'constant',
  );
