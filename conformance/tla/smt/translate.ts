// Translates a spec and a candidate inductive invariant into SMT queries.

import { unlessThrown } from '../../base/errors/attempt.ts';
import {
  isTemporal,
  readBehaviour,
  type Behaviour,
  type Subformula,
  type Term,
} from '../engine/entry/terms.ts';
import { isStackOverflow, UnsupportedError } from '../engine/entry/values.ts';
import type { Cfg } from '../spec/cfg.ts';
import type { SpecSyntax } from '../spec/syntax.ts';
import { assumptionFailure, Constants, openableEntries } from './constants.ts';
import type { Closure, NameResolver } from './evaluate/scope.ts';
import { definitionNamed, readIntermediateLemmas, readInvariant } from './lemmas.ts';
import { resetExpressions } from './logic/expr.ts';
import { Script } from './logic/script.ts';
import { Obligations, readActions, readInit, type Property } from './obligations.ts';
import { recordComparisons, type Comparisons } from './symbolic/comparisons.ts';
import {
  Untranslatable,
  type Named,
  type State,
  type Translation,
  type TranslationInput,
} from './translation.ts';

/**
 * Runs a translation with fresh size limits, and converts every unsupported construct
 * to `Untranslatable`.
 */
function runTranslation<T>(run: () => T): T {
  resetExpressions();
  try {
    return run();
  } catch (error) {
    if (error instanceof UnsupportedError)
      throw new Untranslatable(`unsupported: ${error.what}`, undefined, error.span);
    if (isStackOverflow(error))
      throw new Untranslatable('a definition is recursive or nested too deeply');
    throw error;
  } finally {
    resetExpressions();
  }
}

function behaviourOf(names: NameResolver, cfg: Cfg, properties: string[]): Behaviour {
  const { symmetry: _symmetry, view: _view, ...rest } = cfg;
  const checks = { invariants: [], properties, constraints: [], actionConstraints: [] };
  return readBehaviour(names.reader, { ...rest, ...checks });
}

function readProperty(names: NameResolver, cfg: Cfg, name: string): Property {
  const formula = definitionNamed(names, name);
  const { span } = formula.term;
  if (!isTemporal(formula.term))
    return { name, span, always: [formula], initially: [], eachStep: [] };
  const { invariants, initialProperties, steps, temporal } = behaviourOf(names, cfg, [name]);
  if (temporal.length > 0)
    throw new Untranslatable(
      `${name} is not of the form P, []P or [][A]_v`,
      'check liveness and fairness with `bisim check`',
      temporal[0]!.term.span,
    );
  const closures = (parts: readonly Subformula[]): Closure[] =>
    parts.map((each) => names.closureOf(each));
  return {
    name,
    span,
    always: closures(invariants),
    initially: closures(initialProperties),
    eachStep: closures(steps),
  };
}

const toNamed = ({ name, span }: Named): Named => ({ name, span });

function translateWith(
  constants: Constants,
  input: TranslationInput,
): Omit<Translation, 'assumed' | 'merges' | 'countsOpenSets'> {
  const { syntax, cfg } = input;
  const { environment } = constants;
  const { names } = environment;
  const behaviour = behaviourOf(names, cfg, []);
  const invariant = readInvariant(environment, input.invariants);
  const init = readInit(environment, behaviour, [...invariant.state.keys()], cfg.init);
  const actions = readActions(environment, behaviour, invariant.state, cfg.next).map((action) =>
    // Obligations are identified by name, so an action must not share its name with the initial
    // predicate.
    action.name === init.name ? { ...action, name: `${action.name} (action)` } : action,
  );
  const properties = [...new Set(input.properties)].map((name) => readProperty(names, cfg, name));
  const intermediate = readIntermediateLemmas(
    names,
    invariant,
    input.lemmas ?? [],
    input.properties,
  );
  const lemmas = [...invariant.types, ...invariant.others, ...intermediate];
  const obligations = new Obligations(constants, invariant, intermediate, init, actions);
  return {
    constants: constants.scopes,
    samples: constants.samples,
    init: toNamed(init),
    actions: actions.map(toNamed),
    lemmas: lemmas.map(({ formula: _, ...lemma }) => lemma),
    properties: properties.map(toNamed),
    obligations: [
      ...obligations.definedness(),
      ...obligations.intermediateLemmas(input.properties),
      ...obligations.induction(),
      ...properties
        .filter(({ name }) => !intermediate.some((lemma) => lemma.name === name))
        .flatMap((each) => obligations.implication(each)),
    ],
    satisfiability: obligations.satisfiability(syntax.assumptions[0]?.span ?? init.span),
    notes: [...constants.notes, ...invariant.notes],
  };
}

/**
 * Returns the proof obligations for the input. Throws `Untranslatable` if the spec uses something
 * that has no sound translation.
 */
export function translate(input: TranslationInput): Translation {
  if (input.invariants.length === 0) throw new Untranslatable('there is no invariant to prove');
  const isGeneral = input.maxSize === undefined && input.open.length > 0;
  // An assumption such as `Nil \notin Node` is trivially true while the sorts are separate, and is no
  // reason to merge them. It is found in a run of its own, because evaluation fills caches that
  // would hide the same comparison in the spec.
  const skipped = isGeneral
    ? runTranslation(() => new Constants(input).trivialAssumptions)
    : undefined;
  const comparisons: Comparisons = new Map();
  const { constants, translation } = runTranslation(() =>
    recordComparisons(comparisons, () => {
      const constants = new Constants(input, skipped);
      return { constants, translation: translateWith(constants, input) };
    }),
  );
  const { atoms, counting } = constants.environment;
  const merges = isGeneral ? atoms.refine(comparisons) : undefined;
  if (merges !== undefined) return translate({ ...input, merges });
  counting.checkFinitenessIsStated();
  const assumed = isGeneral ? constants.implicitAssumptions(comparisons) : [];
  return {
    ...translation,
    assumed,
    merges: atoms.merges,
    countsOpenSets: counting.hasCountedOpenSet,
  };
}

/**
 * Returns a script that is unsatisfiable if the assumption `term` is defined and true. It must have
 * been read under the same cfg. `constants` supplies the values that the cfg omits. Throws `Untranslatable`.
 */
export function assumptionScript(
  syntax: SpecSyntax,
  cfg: Cfg,
  constants: State,
  term: Term,
): string {
  return runTranslation(() => new Script([assumptionFailure(syntax, cfg, constants, term)]).text);
}

/**
 * The entries of the cfg that are worth generalizing. Empty if the cfg itself is untranslatable.
 */
export function openableConstants(syntax: SpecSyntax, cfg: Cfg): string[] {
  return (
    unlessThrown(Untranslatable, () => runTranslation(() => openableEntries(syntax, cfg))) ?? []
  );
}
