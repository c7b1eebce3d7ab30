/** The expressions and the source text of a model, as the lints read and evaluate them. */
import {
  isStandard,
  operandsOf,
  orderRules,
  readBehaviour,
  writerFor,
  writeTerm,
  type Analysis,
  type Behaviour,
  type Declared,
  type Operator,
  type Subformula,
  type Term,
  type TermReader,
} from '../../../tla/engine/entry/terms.ts';
import {
  FirstSeenOrder,
  UnsupportedError,
  type OrderRules,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import {
  instantiateCode,
  type ModelSource,
  type State,
} from '../../../tla/engine/entry/programs.ts';
import { expandTabs } from '../../../base/errors/diagnostic.ts';
import { blankComments } from '../../../tla/modules/specText.ts';
import { parseCfg, type Cfg } from '../../../tla/spec/cfg.ts';
import { loadSyntax } from '../../../tla/spec/loadSpec.ts';
import type { Span, SpecSyntax } from '../../../tla/spec/syntax.ts';
import { checkedTexts, hostOf } from '../../../tla/modules/embeddedModules.ts';
import { conversionOf } from '../../../tla/modules/unicode/conversion.ts';
import { moduleMapOf } from '../../../tla/modules/moduleMap.ts';

export const isBuiltin = (term: Term | undefined, ...names: readonly string[]): boolean =>
  (term?.kind === 'builtin' || term?.kind === 'binding') && names.includes(term.name);

export const isConjunction = (term: Term): boolean => isBuiltin(term, '\\land');

/** The direct subterms, without the bodies of the operators that the term calls or defines. */
export function subterms(term: Term): readonly Term[] {
  if (term.kind === 'let') return [term.body];
  if (term.kind === 'instance') return [term.body, ...term.substitutions.values()];
  if (term.kind !== 'binding') return operandsOf(term);
  return [...term.binders.flatMap(({ domain }) => domain ?? []), ...term.args];
}

export function descendants(term: Term, found: Term[] = []): Term[] {
  found.push(term);
  for (const each of subterms(term)) descendants(each, found);
  return found;
}

export const conjunctsOf = (term: Term): readonly Term[] =>
  isConjunction(term) ? operandsOf(term).flatMap(conjunctsOf) : [term];

export const spanKey = ({ module, line, column, endLine, endColumn }: Span): string =>
  [module, line, column, endLine, endColumn].join();

/** Equal only for terms that are written alike, or with `ignoresPrimes` alike but for primes. */
export function keyOf(term: Term, ignoresPrimes = false): string {
  if (term.kind === 'number' || term.kind === 'string') return JSON.stringify(term.value);
  if (!('args' in term) || term.kind === 'binding') return spanKey(term.span);
  const keys = term.args.map((each) => keyOf(each, ignoresPrimes)).join();
  if (ignoresPrimes && isBuiltin(term, "'")) return keys;
  const head = term.kind === 'call' ? term.operator.id : 'id' in term ? term.id : term.name;
  return `${head}(${keys})`;
}

/** Whether the term is `UNCHANGED e` or `e' = e`. */
export function changesNothing(term: Term): boolean {
  if (!isBuiltin(term, '=')) return isBuiltin(term, 'UNCHANGED');
  const [left, right] = operandsOf(term);
  return isBuiltin(left, "'") && keyOf(left!, true) === keyOf(right!);
}

/** Turns a subformula into a term that can be evaluated in the root module. */
export const withinInstances = ({ term, instances }: Subformula): Term =>
  instances.reduceRight<Term>((body, instance) => ({ ...instance, body }), term);

/** A property, with the bodies of the definitions that it uses and all their subterms. */
export interface PropertyTerms {
  readonly name: string;
  readonly bodies: readonly Term[];
  readonly terms: readonly Term[];
}

export class SpecTerms {
  readonly reader: TermReader;
  readonly declared: Declared;
  readonly analysis: Analysis;
  readonly variables: readonly string[];
  readonly cfg: Cfg;
  readonly #closure: readonly string[];
  #texts: ReadonlyMap<string, string> | undefined;
  readonly #lines = new Map<string, readonly string[]>();
  readonly #callees = new Map<Term, readonly Operator[]>();
  #behaviour: Behaviour | undefined;

  /** `closure` lists the files of the spec and of the modules that it imports. */
  constructor(syntax: SpecSyntax, cfg: Cfg, closure: readonly string[] = []) {
    this.#closure = closure;
    this.cfg = cfg;
    const { reader, c, variables } = writerFor(syntax, this.cfg);
    this.reader = reader;
    this.declared = c.declared;
    this.analysis = c.analysis;
    this.variables = variables;
  }

  /** Throws `UnsupportedError` if the engine cannot read the cfg's formulas. */
  get behaviour(): Behaviour {
    return (this.#behaviour ??= readBehaviour(this.reader, this.cfg));
  }

  /** The definition that a term refers to under the cfg, unless it is that of a standard module. */
  callee(term: Term): Operator | undefined {
    const operator = 'operator' in term ? term.operator : undefined;
    return operator && !isStandard(operator.name, operator.module) ? operator : undefined;
  }

  /** The terms, and the bodies of the definitions that they use, directly or not. */
  bodiesFrom(roots: readonly Term[]): Term[] {
    const bodies = [...roots];
    const visited = new Set<string>();
    for (const body of bodies)
      for (const operator of this.#calleesIn(body)) {
        if (visited.has(operator.id)) continue;
        visited.add(operator.id);
        try {
          bodies.push(operator.body);
        } catch (error) {
          if (!(error instanceof UnsupportedError)) throw error;
        }
      }
    return bodies;
  }

  #calleesIn(body: Term): readonly Operator[] {
    return this.#callees.getOrInsertComputed(body, () =>
      descendants(body).flatMap((term) => this.callee(term) ?? []),
    );
  }

  /** The bodies of all definitions that the model's behaviour, properties and constraints use. */
  usedBodies(): Term[] {
    const { specification, init, next, invariants, properties } = this.cfg;
    const bounds = [...this.cfg.constraints, ...this.cfg.actionConstraints];
    return this.bodiesFrom(
      this.callsOf([specification, init, next, ...invariants, ...properties, ...bounds]),
    );
  }

  callsOf(names: readonly (string | undefined)[]): Term[] {
    return names.flatMap((name) => this.reader.namedInCfg(name ?? '') ?? []);
  }

  /** The formulas that define the model's behaviours. */
  systemRoots(): Term[] {
    return this.callsOf([this.cfg.specification, this.cfg.init, this.cfg.next]);
  }

  /** A definition that several properties use belongs to the first of them. */
  propertyTerms(names: readonly string[]): PropertyTerms[] {
    const known = new Set<Term>();
    return names.map((name) => {
      const bodies = this.bodiesFrom(this.callsOf([name])).filter((body) => !known.has(body));
      for (const body of bodies) known.add(body);
      return { name, bodies, terms: bodies.flatMap((body) => descendants(body)) };
    });
  }

  /** The conjuncts of a term, with each name of a formula followed by the conjuncts of its body. */
  namedConjuncts(term: Term, callers: readonly string[] = []): Term[] {
    return conjunctsOf(term).flatMap((each) => {
      const operator = this.callee(each);
      if (operator?.params.length !== 0 || callers.includes(operator.id)) return each;
      return [each, ...this.namedConjuncts(operator.body, [...callers, operator.id])];
    });
  }

  /** The alternatives of an action, each name followed by those of its body. */
  namedDisjuncts(term: Term, entersExists: (exists: Term) => boolean = () => true): Term[] {
    const found = new Set([term]);
    for (const each of found) {
      const isChoice =
        each.kind === 'let' ||
        isBuiltin(each, '\\lor') ||
        (isBuiltin(each, '$BoundedExists') && entersExists(each));
      const choices = each.kind === 'let' ? [each.body] : operandsOf(each);
      const body = this.callee(each)?.body;
      for (const inner of isChoice ? choices : body ? [body] : []) found.add(inner);
    }
    return [...found];
  }

  /** Whether the term has the same value in every state and for all values of bound variables. */
  isConstant(term: Term): boolean {
    const { free, readsState } = this.analysis.dependencies(term);
    return free.size === 0 && !readsState;
  }

  #textOf(module: string): string | undefined {
    this.#texts ??= checkedTexts(this.#closure);
    return this.#texts.get(module);
  }

  /** The column of a position before the conversion from Unicode, which changes distances. */
  writtenColumn(module: string, position: Pick<Span, 'line' | 'column'>): number {
    const text = this.#textOf(module) ?? '';
    const fileText = hostOf(text)?.text ?? text;
    if (conversionOf(fileText) === undefined) return position.column;
    const origin = moduleMapOf(text)?.originOf({ line: position.line, column: position.column });
    return origin?.column ?? position.column;
  }

  /** A module's lines with blanks for comments. A standard module has none. */
  lines(module: string): readonly string[] {
    return this.#lines.getOrInsertComputed(module, () => {
      const text = this.#textOf(module);
      const expanded = (text ?? '').split(/\r\n|\r|\n/).map(expandTabs);
      return text === undefined ? [] : blankComments(expanded.join('\n')).split('\n');
    });
  }

  /** The source text of a span, on one line. */
  text({ module, line, column, endLine, endColumn }: Span): string {
    return this.lines(module)
      .slice(line - 1, endLine)
      .map((text, i) =>
        text.slice(i === 0 ? column - 1 : 0, line + i === endLine ? endColumn : undefined).trim(),
      )
      .join(' ');
  }
}

/** Adds the evaluation of terms. */
export class ModelTerms extends SpecTerms {
  readonly #rules: OrderRules;

  static async load(source: ModelSource, closure: readonly string[]): Promise<ModelTerms> {
    return new ModelTerms(
      parseCfg(source.cfgText),
      closure,
      await loadSyntax(source),
      await orderRules(source),
    );
  }

  private constructor(cfg: Cfg, closure: readonly string[], syntax: SpecSyntax, rules: OrderRules) {
    super(syntax, cfg, closure);
    this.#rules = rules;
  }

  /** Compiles a term to a function of a step. Throws `UnsupportedError` if it cannot. */
  compile(term: Term): (current: State, next: State) => Value {
    const code = writeTerm(this.reader.syntax, this.declared, term, { mode: 'value' });
    const { setStep, run } = instantiateCode(code, {
      order: new FirstSeenOrder(this.#rules),
    }).functions;
    return (current, next) => {
      setStep!(current, next);
      return run!() as Value;
    };
  }
}
