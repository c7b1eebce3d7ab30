// Sets up the symbolic evaluation of a spec, for its translation to SMT, under a choice of fixed
// and open constants. A fixed constant has its value from the cfg. An open constant ranges over
// every value that the assumptions (ASSUME) allow. If no assumption gives it a type, the type is
// generalized from its value in the cfg, which is called its sample. Strings and model values are
// called atoms.

import { toTla, UnsupportedError } from '../engine/entry/values.ts';
import { TermReader, type Term } from '../engine/entry/terms.ts';
import type { Cfg, CfgConstant } from '../spec/cfg.ts';
import type { Span, SpecSyntax } from '../spec/syntax.ts';
import { binderRules } from './evaluate/binders.ts';
import { enabled } from './evaluate/branches.ts';
import { builtinRules, standardRules } from './evaluate/builtins.ts';
import { Definedness } from './evaluate/definedness.ts';
import { Evaluator, type Environment, type StateReader } from './evaluate/evaluator.ts';
import { bind, NameResolver, type Closure } from './evaluate/scope.ts';
import { definitionNamed, TypedValues, typeFacts } from './lemmas.ts';
import { allOf, implies, not } from './logic/operators.ts';
import { TRUE, type Expr } from './logic/expr.ts';
import { atomText, describeSample, describeType, generalize, typeAssumptions } from './samples.ts';
import { Atoms } from './symbolic/atoms.ts';
import { Choices } from './symbolic/choice.ts';
import type { Comparisons } from './symbolic/comparisons.ts';
import { Counting } from './symbolic/counting.ts';
import { isEnumerated, maxListSize, type SetValue, type Value } from './symbolic/value.ts';
import {
  Untranslatable,
  type ConstantScope,
  type ConstantSample,
  type State,
  type TranslationInput,
} from './translation.ts';
import { lineText } from '../modules/origin.ts';

const rules = new Map(
  Object.entries({ ...builtinRules, ...binderRules, ...standardRules, ENABLED: enabled }),
);

const standardSets = ['Nat', 'Int', 'Seq'];

const noState: StateReader = (name) => {
  throw new Untranslatable(`a constant expression depends on the variable ${name}`);
};

const throwMissingValue = (name: string): never => {
  throw new Untranslatable(`the cfg gives the constant ${name} no value`);
};

export function createEnvironment(
  syntax: SpecSyntax,
  cfg: Cfg,
  atoms: Atoms = new Atoms(),
  openConstant: (name: string) => Value = throwMissingValue,
): Environment {
  for (const { name, kind, value } of declaredEntries(syntax, cfg))
    if (kind === '<-' && syntax.named(value)?.kind !== 'operator')
      throw new Untranslatable(
        `the cfg replaces ${name} by ${value}, which the spec does not define`,
      );
  const names = new NameResolver(new TermReader(syntax, cfg.constants));
  const [choices, definedness] = [new Choices(), new Definedness()];
  return { names, atoms, choices, counting: new Counting(), definedness, rules, openConstant };
}

/** The values that the cfg gives to names without parameters, where they can be translated. */
function cfgValues(syntax: SpecSyntax, cfg: Cfg): ReadonlyMap<string, Value> {
  const evaluator = new Evaluator(createEnvironment(syntax, cfg), noState);
  const values = new Map<string, Value>();
  const { reader, root } = evaluator.environment.names;
  for (const definition of syntax.visible) {
    const { name, arity } = definition;
    if (arity > 0 || !cfg.constants.some((each) => each.name === name)) continue;
    try {
      values.set(name, evaluator.value({ term: reader.apply(definition), scope: root }));
    } catch (error) {
      if (!(error instanceof Untranslatable)) throw error;
    }
  }
  return values;
}

const declaredEntries = (syntax: SpecSyntax, cfg: Cfg): readonly CfgConstant[] =>
  cfg.constants.filter(({ name, module }) => module !== undefined || syntax.named(name));

function isUnboundedSet(syntax: SpecSyntax, cfg: Cfg, name: string): boolean {
  if (standardSets.includes(name)) return true;
  const constants = cfg.constants.filter((each) => ![name, ...standardSets].includes(each.name));
  const evaluator = new Evaluator(createEnvironment(syntax, { ...cfg, constants }), noState);
  try {
    const value = evaluator.value(definitionNamed(evaluator.environment.names, name));
    return value.kind === 'set' && !isEnumerated(value.parts(maxListSize));
  } catch (error) {
    if (error instanceof Untranslatable) return false;
    throw error;
  }
}

/**
 * The entries of the cfg that can be opened. Single strings and model values are left out, since
 * they only serve as names. An overridden definition is included only if the override bounds a set
 * for TLC, since any other override changes the design.
 */
export function openableEntries(syntax: SpecSyntax, cfg: Cfg): string[] {
  const values = cfgValues(syntax, cfg);
  const names = new Set(declaredEntries(syntax, cfg).map(({ name }) => name));
  return [...names].filter((name) => {
    if (syntax.named(name)?.kind !== 'constant') return isUnboundedSet(syntax, cfg, name);
    const value = values.get(name);
    return value !== undefined && atomText(value) === undefined;
  });
}

/** A conjunct of an ASSUME, or a fact about a constant that its definition implies. */
interface Assumption {
  readonly formula: Closure;
  /** The text for the claim, if no ASSUME states the formula. */
  readonly statement?: string;
}

/**
 * `None == CHOOSE v : v \notin Value` is the usual way to define a null value, which the cfg then
 * replaces by a model value. The replacement must stay outside `Value` when that is open.
 */
function nullValueFacts(cfg: Cfg, { names, atoms }: Environment): readonly Assumption[] {
  return cfg.constants.flatMap(({ name }) => {
    const operator = names.reader.named(name);
    const value = operator && names.declared.values.get(operator.id);
    const choice = value !== undefined && unlessUnsupported(() => operator!.body);
    if (!choice || choice.kind !== 'binding' || choice.name !== '$UnboundedChoose') return [];
    const [{ id }, predicate] = [choice.binders[0]!.params[0]!, choice.args[0]!];
    if (predicate.kind !== 'builtin' || predicate.name !== '\\notin') return [];
    const [element, set] = [predicate.args[0]!, predicate.args[1]!];
    if (element.kind !== 'parameter' || element.id !== id) return [];
    const scope = bind(names.root, [[id, atoms.constant(toTla(value))]]);
    const statement =
      set.kind === 'constant'
        ? `${name} \\notin ${set.name}`
        : `${name} is distinct from the elements of the set in its definition`;
    return [{ formula: { term: predicate, scope }, statement }];
  });
}

function unlessUnsupported<T>(read: () => T, onFailure?: (reason: string) => void): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof UnsupportedError) onFailure?.(`unsupported: ${error.what}`);
    else if (error instanceof Untranslatable) onFailure?.(error.message);
    else throw error;
    return undefined;
  }
}

/** The formula that holds if `term` is undefined or false for the given values of the constants. */
export function assumptionFailure(
  syntax: SpecSyntax,
  cfg: Cfg,
  constants: State,
  term: Term,
): Expr {
  const atoms = new Atoms();
  const environment = createEnvironment(syntax, cfg, atoms, (name) =>
    atoms.constant(constants[name] ?? throwMissingValue(name)),
  );
  const { result, conditions } = environment.definedness.collect(() =>
    new Evaluator(environment, noState).boolean({ term, scope: environment.names.root }),
  );
  return not(allOf([...conditions.map(({ formula }) => formula), result]));
}

export class Constants {
  readonly environment: Environment;
  /** The symbolic values of the open constants. */
  readonly values: ReadonlyMap<string, Value>;
  readonly assumptions: Expr;
  readonly scopes: readonly ConstantScope[];
  readonly samples: ReadonlyMap<string, ConstantSample>;
  readonly notes: string[] = [];
  /** The indexes of the assumptions that simplify to TRUE. */
  readonly trivialAssumptions = new Set<number>();
  readonly #statements: string[] = [];
  readonly #samples: ReadonlyMap<string, Value>;
  readonly #typedValues: TypedValues;
  /** The types that were guessed from the cfg. */
  readonly #guessedTypes = new Map<string, SetValue>();

  /** The assumptions with an index in `skipped` are not evaluated. */
  constructor(
    { syntax, cfg, open, maxSize, merges }: TranslationInput,
    skipped: ReadonlySet<number> = new Set(),
  ) {
    const entries = declaredEntries(syntax, cfg);
    const openConstantNames = open.filter((name) => syntax.named(name)?.kind === 'constant');
    for (const name of open)
      if (!entries.some((each) => each.name === name)) throwMissingValue(name);
    this.#samples = cfgValues(syntax, cfg);
    this.samples = new Map([...this.#samples].map(([name, each]) => [name, describeSample(each)]));
    const samples = openConstantNames.map((name) => this.samples.get(name)?.atoms ?? []);
    this.environment = createEnvironment(
      syntax,
      { ...cfg, constants: entries.filter(({ name }) => !open.includes(name)) },
      new Atoms(samples, maxSize, merges),
      (name) =>
        openConstantNames.includes(name) ? this.#typedValues.get(name) : throwMissingValue(name),
    );
    const { names } = this.environment;
    const evaluator = new Evaluator(this.environment, noState);
    const assumptionConjuncts = syntax.assumptions.flatMap(
      ({ body, span }) =>
        this.#unlessUnusable(span, () =>
          names.conjuncts({ term: names.reader.term(body!), scope: names.root }),
        ) ?? [],
    );
    const assumptions: readonly Assumption[] = [
      ...assumptionConjuncts.map((formula) => ({ formula })),
      ...(openConstantNames.length > 0 ? nullValueFacts(cfg, this.environment) : []),
    ];
    this.#typedValues = new TypedValues(
      'constant',
      typeFacts(names, assumptionConjuncts),
      () => evaluator,
      (name) => this.#guessType(name, syntax),
    );
    this.values = new Map(openConstantNames.map((name) => [name, this.#typedValues.get(name)]));
    this.assumptions = allOf([
      ...[...this.#guessedTypes].map(([name, type]) => type.has(this.#typedValues.get(name))),
      ...assumptions.map((each, i) => {
        const formula = skipped.has(i) ? TRUE : this.#translateAssumption(evaluator, each);
        if (formula === TRUE) this.trivialAssumptions.add(i);
        return formula ?? TRUE;
      }),
    ]);
    const scopes = entries.map((entry) => this.#describeScope(entry, open.includes(entry.name)));
    // A cfg may repeat an override for several modules.
    this.scopes = [...new Map(scopes.map((each) => [JSON.stringify(each), each])).values()];
  }

  /** What a translation that made these comparisons assumes, although no ASSUME says so. */
  implicitAssumptions(comparisons: Comparisons): string[] {
    const { atoms } = this.environment;
    const guessed = [...this.#guessedTypes.keys()].flatMap((name) =>
      typeAssumptions(name, this.#samples.get(name)!, atoms, comparisons),
    );
    return [...this.#statements, ...guessed];
  }

  #guessType(name: string, syntax: SpecSyntax): SetValue {
    const sample = this.#samples.get(name);
    const type = sample && generalize([sample], this.environment.atoms);
    if (type === undefined)
      throw new Untranslatable(
        `the type of the constant ${name} is unknown`,
        `add ASSUME ${name} \\in S or ASSUME ${name} \\subseteq S`,
        syntax.named(name)?.span,
      );
    this.#guessedTypes.set(name, type);
    return type;
  }

  /**
   * An untranslatable assumption is dropped. That is sound, because a proof from fewer assumptions
   * remains valid.
   */
  #unlessUnusable<T>(span: Span, translate: () => T): T | undefined {
    return unlessUnsupported(translate, (reason) =>
      this.notes.push(`The assumption at ${lineText(span)} is not used: ${reason}.`),
    );
  }

  #translateAssumption(evaluator: Evaluator, { formula, statement }: Assumption): Expr | undefined {
    return this.#unlessUnusable(formula.term.span, () => {
      const { result, conditions } = evaluator.definedness.collect(() =>
        evaluator.boolean(formula),
      );
      // A cfg that contradicts a definition replaces it.
      if (statement !== undefined && result.literal !== undefined) return TRUE;
      if (statement !== undefined) this.#statements.push(statement);
      // If the assumption is undefined, its arbitrary value must not rule out any constants.
      return implies(allOf(conditions.map((each) => each.formula)), result);
    });
  }

  #describeScope({ name, value }: CfgConstant, isOpen: boolean): ConstantScope {
    if (!isOpen) return { name, isOpen, description: value };
    if (!this.values.has(name))
      return { name, isOpen, isRestored: true, description: 'as defined in the spec' };
    const type = this.#guessedTypes.has(name) ? describeType([this.#samples.get(name)!]) : 'value';
    return { name, isOpen, description: `any ${type} that the assumptions allow` };
  }
}
