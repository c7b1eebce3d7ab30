// The engine's representation of a spec's expressions. Terms are built from the XML syntax tree of
// SANY, the TLA+ parser, with its numeric references resolved, one operator at a time as they are
// needed.
//
// The cfg's overrides are applied here, and nowhere else. Under `Send <- LossySend`, the text
// `Send(m)` is read as a call of LossySend. Under `None = None`, the name of the definition None is
// read as a constant. A term therefore has a meaning only under the cfg of its reader.
//
// Invariant: an unknown construct is rejected with its name and location, never guessed at.

import type { CfgConstant } from '../spec/cfg.ts';
import { child, childText, type XmlElement } from '../spec/xml.ts';
import { spanOf, type Definition, type Span, type SpecSyntax } from '../spec/syntax.ts';
import { UnsupportedError } from './errors.ts';
import { moduleOf, resolveOverrides, type Overrides } from './overrides.ts';
import type { Value } from './value/value.ts';

export interface Parameter {
  readonly id: string;
  readonly name: string;
  /** Above 0 if the parameter is an operator. */
  readonly arity: number;
}

export interface Operator {
  readonly id: string;
  /** Qualified if the operator comes from an INSTANCE, as in `Lift!Open`. */
  readonly name: string;
  readonly module: string;
  readonly params: readonly Parameter[];
  /** Whether a LET defines it. */
  readonly isLocal?: boolean | undefined;
  readonly span: Span;
  readonly body: Term;
}

export interface Binder {
  readonly params: readonly Parameter[];
  /** True for `<<a, b>> \in S`, and false for `a, b \in S`. */
  readonly isTuple: boolean;
  /** Undefined if the binder is unbounded. */
  readonly domain: Term | undefined;
}

interface HasSpan {
  readonly span: Span;
}

interface Overridable {
  /** The definition that the text names, if the cfg overrides it. See `writtenOperator`. */
  readonly overridden?: Operator;
}

export type Term = HasSpan &
  (
    | { readonly kind: 'number'; readonly value: number }
    | { readonly kind: 'string'; readonly value: string }
    | {
        readonly kind: 'builtin';
        /** SANY's name, except that `\land` and `\lor` also name lists, with any number of operands. */
        readonly name: string;
        readonly args: readonly Term[];
        /** Set for a conjunction or disjunction that is written as a bulleted list. */
        readonly isBulleted?: true;
      }
    | {
        readonly kind: 'binding';
        readonly name: string;
        readonly binders: readonly Binder[];
        readonly args: readonly Term[];
      }
    | ({
        readonly kind: 'call';
        readonly operator: Operator;
        readonly args: readonly Term[];
      } & Overridable)
    | ({
        readonly kind: 'constant';
        readonly id: string;
        readonly name: string;
        readonly args: readonly Term[];
        /**
         * The definition that the cfg substitutes. The term does not become a call, because an
         * enclosing INSTANCE may substitute for the same constant, and takes precedence.
         */
        readonly operator?: Operator;
      } & Overridable)
    | {
        readonly kind: 'parameter' | 'variable';
        readonly id: string;
        readonly name: string;
        readonly args: readonly Term[];
      }
    | { readonly kind: 'let'; readonly operators: readonly Operator[]; readonly body: Term }
    /** `@`, the value that EXCEPT replaces. */
    | { readonly kind: 'at' }
    /** An operator passed as an argument: always a LAMBDA. */
    | { readonly kind: 'operator'; readonly operator: Operator }

    /**
     * An expression under an INSTANCE. The map takes the ID of each constant and variable to its
     * substitute.
     */
    | {
        readonly kind: 'instance';
        readonly substitutions: ReadonlyMap<string, Term>;
        readonly body: Term;
        /** The substitutions are already applied to the body. See resolveInstance.ts. */
        readonly isResolved?: true;
      }
  );

/** Rewrites the term of an INSTANCE. `isLocal` tells whether an operator is defined by a LET. */
export type InstanceResolver = (
  instance: Extract<Term, { kind: 'instance' }>,
  isLocal: (operatorId: string) => boolean,
) => Term;

/** The body of an INSTANCE that has nothing left to substitute. */
export const plainBodyOf = (term: Term | undefined): Term | undefined =>
  term?.kind === 'instance' && term.substitutions.size === 0 ? term.body : undefined;

export const operandsOf = (term: Term): readonly Term[] => ('args' in term ? term.args : []);

/**
 * The definition that a term names in the text of the spec, whether or not the cfg overrides it.
 * This is for the names and locations that users see, and never for evaluation.
 */
export function writtenOperator(term: Term): Operator | undefined {
  if (term.kind === 'call') return term.overridden ?? term.operator;
  return term.kind === 'constant' ? term.overridden : undefined;
}

/** Maps the ID of a definition to the definition that replaces it. */
export type DefinitionReplacements = ReadonlyMap<string, Definition>;

const bulletedLists: ReadonlyMap<string, string> = new Map([
  ['$ConjList', '\\land'],
  ['$DisjList', '\\lor'],
]);

/** Shared by all readers, so that their terms can be compiled together. */
let lambdaCount = 0;

export class TermReader {
  readonly #operators = new Map<string, Operator>();
  readonly #overrides: Overrides;
  /** All definitions of an INSTANCE share one element with its substitutions. */
  readonly #substitutes = new Map<XmlElement, Term>();
  readonly #letOperatorIds = new Set<string>();
  readonly #resolveInstance: InstanceResolver;

  /** With no `constants` from a cfg, the terms are those of the spec as it is written. */
  constructor(
    readonly syntax: SpecSyntax,
    constants: readonly CfgConstant[],
    readonly replacements: DefinitionReplacements = new Map(),
    resolveInstance: InstanceResolver = (instance) => instance,
  ) {
    this.#resolveInstance = resolveInstance;
    this.#overrides = resolveOverrides(syntax, constants);
  }

  /** The value that the cfg gives each constant term, by ID. */
  get values(): ReadonlyMap<string, Value> {
    return this.#overrides.values;
  }

  /**
   * Returns the term for a definition that a section of the cfg names, such as an invariant. TLC
   * applies `Name <- [Module] Other` where the spec uses Name, but not there.
   */
  namedInCfg(name: string): Term | undefined {
    const found = this.syntax.named(name);
    if (found?.kind !== 'operator') return undefined;
    const operator = this.operator(found);
    const { span } = operator;
    const keepsOwnBody = this.#overrides.withinModule.has(found.id);
    return keepsOwnBody ? { kind: 'call', operator, args: [], span } : this.apply(found, [], span);
  }

  /** Looks up an operator by its name in the root module. It keeps its body if it is overridden. */
  named(name: string): Operator | undefined {
    const found = this.syntax.named(name);
    return found?.kind === 'operator' ? this.operator(found) : undefined;
  }

  operator(definition: Definition): Operator {
    const cached = this.#operators.get(definition.id);
    if (cached !== undefined) return cached;
    let body: Term | undefined;
    const { id, name } = definition;
    // A replaced definition keeps its own ID and name, so existing references to it remain valid.
    const effective = this.replacements.get(id) ?? definition;
    const { span } = effective;
    const params = effective.params.map((each) => this.#parameter(each));
    const readBody = (): Term => {
      const element = effective.instance ?? effective.body;
      if (element === undefined) throw new UnsupportedError(`${name}, which has no body`, span);
      return this.term(element);
    };
    const operator: Operator = {
      id,
      name,
      module: moduleOf(effective),
      span,
      params,
      isLocal: this.#letOperatorIds.has(id),
      get body() {
        return (body ??= readBody());
      },
    };
    this.#operators.set(id, operator);
    return operator;
  }

  #parameter(id: string): Parameter {
    const { name = '', arity = 0 } = this.syntax.definition(id) ?? {};
    return { id, name, arity };
  }

  term(element: XmlElement): Term {
    const span = spanOf(element);
    switch (element.name) {
      case 'NumeralNode':
        return { kind: 'number', value: this.#readInteger(element, span), span };
      case 'StringNode':
        return { kind: 'string', value: childText(element, 'StringValue'), span };
      case 'OpApplNode':
        return this.#readApplication(element, span);
      case 'LetInNode':
        return this.#readLet(element, span);
      case 'AtNode':
        return { kind: 'at', span };
      case 'LabelNode':
        return this.term(this.#requireChild(element, 'body', span));
      case 'SubstInNode':
      case 'APSubstInNode':
        return this.#readInstance(element, span);
      case 'CallWithBody':
        return this.#callWithBody(element, span);
      case 'OpArgNode':
        return this.#readOperatorArgument(element, span);
      default:
        throw new UnsupportedError(`${element.name} of SANY`, span, element.name);
    }
  }

  #requireChild(element: XmlElement, name: string, span: Span): XmlElement {
    const found = child(element, name)?.children[0];
    if (found === undefined) throw new UnsupportedError(`${element.name} without ${name}`, span);
    return found;
  }

  #readInteger(element: XmlElement, span: Span): number {
    const value = Number(childText(element, 'IntValue'));
    if (value === (value | 0)) return value;
    throw new UnsupportedError(`the number ${value}, which has more than 32 bits`, span);
  }

  #resolve(reference: XmlElement | undefined, span: Span): Definition {
    const found = reference && this.syntax.definition(childText(reference, 'UID'));
    if (found === undefined) throw new UnsupportedError('a name without a definition', span);
    return found;
  }

  /**
   * Reads the argument `Op` as `LAMBDA a, b : Op(a, b)`. Standard operators, cfg overrides and
   * substitutions then apply as in any other call.
   */
  #readOperatorArgument(element: XmlElement, span: Span): Term {
    const found = this.#resolve(child(element, 'argument')?.children[0], span);
    const { name, arity } = found;
    if (name === 'LAMBDA') return { kind: 'operator', operator: this.operator(found), span };
    const id = `lambda ${++lambdaCount}`;
    const params = Array.from({ length: arity }, (_, i) => ({ id: `${id} ${i}`, name, arity: 0 }));
    const args = params.map((param): Term => ({
      kind: 'parameter',
      id: param.id,
      name,
      args: [],
      span,
    }));
    const body = this.apply(found, args, span);
    const operator = { id, name: 'LAMBDA', module: span.module, params, span, body };
    return { kind: 'operator', operator, span };
  }

  /** Returns the term for a use of a name in the spec. */
  apply(definition: Definition, args: readonly Term[] = [], span: Span = definition.span): Term {
    const { id, name, kind } = definition;
    const substitute = this.#overrides.definitions.get(id);
    const operator = substitute && this.operator(substitute);
    if (kind === 'constant') return { kind, id, name, args, span, ...(operator && { operator }) };
    // The name of an assumption or theorem stands for its formula.
    const isNamedFormula = kind === 'other' && definition.body !== undefined;
    if (kind === 'operator' || isNamedFormula) {
      const written = this.operator(
        isNamedFormula && args.length > 0
          ? this.#withInstanceParameters(definition, args.length)
          : definition,
      );
      if (operator) return { kind: 'call', operator, args, span, overridden: written };
      if (this.values.has(id))
        return { kind: 'constant', id, name, args, span, overridden: written };
      return { kind: 'call', operator: written, args, span };
    }
    if (kind === 'builtin') {
      const junction = bulletedLists.get(name);
      if (junction === undefined) return { kind, name, args, span };
      return { kind, name: junction, args, span, isBulleted: true };
    }
    if (kind === 'other') throw new UnsupportedError(name, span);
    return { kind, id, name, args, span };
  }

  /** SANY exports `P(a)!Theorem` without parameters, but each operator of P begins with the same. */
  #withInstanceParameters(theorem: Definition, count: number): Definition {
    const prefix = theorem.name.slice(0, theorem.name.lastIndexOf('!') + 1);
    const { module } = spanOf(theorem.body!);
    const sibling = [...this.syntax.definitions].find(
      ({ kind, name, span }) =>
        kind === 'operator' && name.startsWith(prefix) && span.module === module,
    );
    if (sibling === undefined) throw new UnsupportedError(theorem.name, theorem.span);
    return { ...theorem, params: sibling.params.slice(0, count) };
  }

  /**
   * Reads a call whose operator has only one part of its original body. SANY has no such node:
   * conformance/tla/spec/requirements.ts creates it when it splits a definition into conjuncts.
   */
  #callWithBody({ children: [call, part] }: XmlElement, span: Span): Term {
    const callTerm = this.term(call!);
    const called = writtenOperator(callTerm);
    if (called === undefined) throw new UnsupportedError('this form of call', span);
    const operator = { ...called, id: `lambda ${++lambdaCount}`, body: this.term(part!) };
    return { kind: 'call', operator, args: operandsOf(callTerm), span };
  }

  #readLet(element: XmlElement, span: Span): Term {
    const references = child(element, 'opDefs')?.children ?? [];
    const definitions = references
      .filter(({ name }) => name === 'UserDefinedOpKindRef')
      .map((each) => this.#resolve(each, span));
    for (const { id } of definitions) this.#letOperatorIds.add(id);
    return {
      kind: 'let',
      operators: definitions.map((each) => this.operator(each)),
      body: this.term(this.#requireChild(element, 'body', span)),
      span,
    };
  }

  #readInstance(element: XmlElement, span: Span): Term {
    const substitutions = new Map<string, Term>();
    for (const { children } of child(element, 'substs')?.children ?? []) {
      const [declared, substitute] = children;
      if (!declared || !substitute) continue;
      const term = this.#substitutes.get(substitute) ?? this.term(substitute);
      this.#substitutes.set(substitute, term);
      substitutions.set(childText(declared, 'UID'), term);
    }
    const body = this.term(this.#requireChild(element, 'body', span));
    return this.#resolveInstance({ kind: 'instance', substitutions, body, span }, (id) =>
      this.#letOperatorIds.has(id),
    );
  }

  #readApplication(element: XmlElement, span: Span): Term {
    const definition = this.#resolve(child(element, 'operator')?.children[0], span);
    const args = this.syntax.operands(element).map((each) => this.term(each));
    // A subexpression that is named by a label or a position.
    if (definition.name === '$Nop' && args.length === 1) return args[0]!;
    const symbols = child(element, 'boundSymbols');
    if (symbols === undefined) return this.apply(definition, args, span);
    const binders = symbols.children.map((each) => this.#readBinder(each));
    return { kind: 'binding', name: definition.name, binders, args, span };
  }

  #readBinder(element: XmlElement): Binder {
    const params = element.children
      .filter(({ name }) => name === 'FormalParamNodeRef')
      .map((each) => this.#parameter(childText(each, 'UID')));
    const domain = element.name === 'bound' ? element.children.at(-1) : undefined;
    const isTuple = child(element, 'tuple') !== undefined;
    return { params, isTuple, domain: domain && this.term(domain) };
  }
}
