// The engine's representation of a spec's expressions. Terms are built from the XML syntax tree of
// SANY, the TLA+ parser, with its numeric references resolved, one operator at a time as they are
// needed.
//
// Invariant: an unknown construct is rejected with its name and location, never guessed at.

import { child, childText, type XmlElement } from '../spec/xml.ts';
import { spanOf, type Definition, type Span, type SpecSyntax } from '../spec/syntax.ts';
import { UnsupportedError } from './errors.ts';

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
    | { readonly kind: 'call'; readonly operator: Operator; readonly args: readonly Term[] }
    | {
        readonly kind: 'parameter' | 'constant' | 'variable';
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
      }
  );

export const operandsOf = (term: Term): readonly Term[] => ('args' in term ? term.args : []);

/** Maps the ID of a definition to the definition that replaces it. */
export type DefinitionReplacements = ReadonlyMap<string, Definition>;

const bulletedLists: ReadonlyMap<string, string> = new Map([
  ['$ConjList', '\\land'],
  ['$DisjList', '\\lor'],
]);

export class TermReader {
  readonly #operators = new Map<string, Operator>();
  #lambdaCount = 0;

  constructor(
    readonly syntax: SpecSyntax,
    readonly replacements: DefinitionReplacements = new Map(),
  ) {}

  /** Looks up an operator by its name in the root module. */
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
      module: this.#moduleOf(effective),
      span,
      params,
      get body() {
        return (body ??= readBody());
      },
    };
    this.#operators.set(id, operator);
    return operator;
  }

  /** Returns the module that contains an operator's body, looking through any INSTANCEs. */
  #moduleOf({ body, span }: Definition): string {
    let inner = body;
    while (inner?.name === 'SubstInNode') inner = child(inner, 'body')?.children[0];
    return (inner && spanOf(inner).module) || span.module;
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
        throw new UnsupportedError(`${element.name} of SANY`, span);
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
    const id = `lambda ${++this.#lambdaCount}`;
    const params = Array.from({ length: arity }, (_, i) => ({ id: `${id} ${i}`, name, arity: 0 }));
    const args = params.map((param): Term => ({
      kind: 'parameter',
      id: param.id,
      name,
      args: [],
      span,
    }));
    const body = this.#apply(found, args, span);
    const operator = { id, name: 'LAMBDA', module: span.module, params, span, body };
    return { kind: 'operator', operator, span };
  }

  #apply(definition: Definition, args: readonly Term[], span: Span): Term {
    const { id, name, kind } = definition;
    // The name of an assumption or theorem stands for its formula.
    const isNamedFormula = kind === 'other' && definition.body !== undefined && args.length === 0;
    if (kind === 'operator' || isNamedFormula)
      return { kind: 'call', operator: this.operator(definition), args, span };
    if (kind === 'builtin') {
      const junction = bulletedLists.get(name);
      if (junction === undefined) return { kind, name, args, span };
      return { kind, name: junction, args, span, isBulleted: true };
    }
    if (kind === 'other') throw new UnsupportedError(name, span);
    return { kind, id, name, args, span };
  }

  /**
   * Reads a call whose operator has only one part of its original body. SANY has no such node:
   * conformance/tla/spec/requirements.ts creates it when it splits a definition into conjuncts.
   */
  #callWithBody({ children: [call, part] }: XmlElement, span: Span): Term {
    const callTerm = this.term(call!);
    if (callTerm.kind !== 'call') throw new UnsupportedError('this form of call', span);
    const operator = {
      ...callTerm.operator,
      id: `lambda ${++this.#lambdaCount}`,
      body: this.term(part!),
    };
    return { ...callTerm, operator, span };
  }

  #readLet(element: XmlElement, span: Span): Term {
    const references = child(element, 'opDefs')?.children ?? [];
    const operators = references
      .filter(({ name }) => name === 'UserDefinedOpKindRef')
      .map((each) => this.operator(this.#resolve(each, span)));
    return {
      kind: 'let',
      operators,
      body: this.term(this.#requireChild(element, 'body', span)),
      span,
    };
  }

  #readInstance(element: XmlElement, span: Span): Term {
    const substitutions = new Map<string, Term>();
    for (const { children } of child(element, 'substs')?.children ?? []) {
      const [declared, substitute] = children;
      if (declared && substitute)
        substitutions.set(childText(declared, 'UID'), this.term(substitute));
    }
    return {
      kind: 'instance',
      substitutions,
      body: this.term(this.#requireChild(element, 'body', span)),
      span,
    };
  }

  #readApplication(element: XmlElement, span: Span): Term {
    const definition = this.#resolve(child(element, 'operator')?.children[0], span);
    const args = this.syntax.operands(element).map((each) => this.term(each));
    // A subexpression that is named by a label or a position.
    if (definition.name === '$Nop' && args.length === 1) return args[0]!;
    const symbols = child(element, 'boundSymbols');
    if (symbols === undefined) return this.#apply(definition, args, span);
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
