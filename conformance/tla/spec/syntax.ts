// The parts of the semantic graph that SANY, the TLA+ parser, exports as XML and that the toolkit
// needs: definitions by id, expressions and source locations.

import { replacementPrefix } from '../tlc/javaDefinitions.ts';
import type { TlcLocation } from '../tlc/result.ts';
import { child, childText, type XmlElement } from './xml.ts';
import { writtenSpan, type Origin } from '../modules/origin.ts';

export interface Span {
  readonly module: string;
  readonly line: number;
  readonly column: number;
  readonly endLine: number;
  readonly endColumn: number;
  /**
   * Set if the expression must be written differently in the root module. Its text is then the
   * concatenation of these strings and spans.
   */
  readonly parts?: readonly (string | Span)[];
  /** Set if the user wrote it elsewhere: in a PlusCal algorithm, in Unicode, or in another file. */
  readonly origin?: Origin;
}

/** An expression that was rewritten after SANY exported it: see instanceBody.ts. */
export interface Rewritten extends XmlElement {
  readonly span: Span;
}

/** 0 constant, 1 state, 2 action, 3 temporal. */
export type Level = 0 | 1 | 2 | 3;

export interface Definition {
  readonly id: string;
  readonly kind: 'operator' | 'builtin' | 'constant' | 'variable' | 'parameter' | 'other';
  readonly name: string;
  readonly arity: number;
  readonly level: Level;
  readonly span: Span;
  readonly params: readonly string[];
  readonly isLocal: boolean;
  readonly body: XmlElement | undefined;
  /** The body wrapped in the substitutions of its INSTANCE, if `body` omits them. */
  readonly instance?: XmlElement | undefined;
}

interface Binder {
  readonly names: readonly string[];
  /** `<<a, b>> \in S` rather than `a, b \in S`. */
  readonly isTuple: boolean;
  readonly domain: XmlElement;
}

const noSpan: Span = { module: '', line: 0, column: 0, endLine: 0, endColumn: 0 };

const originsByLocation = new WeakMap<XmlElement, Origin>();

/** Gives their `origin` to all spans in the export. */
export function addOrigins(xml: XmlElement, originOf: (span: Span) => Origin | undefined): void {
  const pending = [xml];
  for (let element = pending.pop(); element !== undefined; element = pending.pop()) {
    const location = child(element, 'location');
    const origin = location && originOf(spanOf(element));
    if (location && origin) originsByLocation.set(location, origin);
    for (const each of element.children) if (each !== location) pending.push(each);
  }
}

export function spanOf(element: XmlElement | Rewritten): Span {
  if ('span' in element) return element.span;
  const location = child(element, 'location');
  const column = location && child(location, 'column');
  const line = location && child(location, 'line');
  if (!location || !column || !line) return noSpan;
  const origin = originsByLocation.get(location);
  return {
    module: childText(location, 'filename'),
    line: Number(childText(line, 'begin')),
    column: Number(childText(column, 'begin')),
    endLine: Number(childText(line, 'end')),
    endColumn: Number(childText(column, 'end')),
    ...(origin && { origin }),
  };
}

/** Where the user wrote it. */
export function spanLocation(span: Span): TlcLocation {
  const { module, line, column } = writtenSpan(span);
  return { file: `${module}.tla`, line, column };
}

export function levelOf(element: XmlElement): Level {
  return Number(childText(element, 'level') || '0') as Level;
}

function kindOf(element: XmlElement): Definition['kind'] {
  switch (element.name) {
    case 'UserDefinedOpKind':
      return 'operator';
    case 'BuiltInKind':
      return 'builtin';
    case 'FormalParamNode':
      return 'parameter';
    case 'OpDeclNode':
      // SANY's kind is 2 for a constant and 3 for a variable.
      return childText(element, 'kind') === '3' ? 'variable' : 'constant';
    default:
      return 'other';
  }
}

/** The formula for which the name of an assumption or theorem stands. */
const namedFormula = ({ name, children }: XmlElement): XmlElement | undefined =>
  name === 'AssumeDef' || name === 'TheoremDefNode'
    ? children.find((each) => each.name.endsWith('Node'))
    : undefined;

export class SpecSyntax {
  readonly root: string;
  readonly #definitions = new Map<string, Definition>();
  readonly #moduleNodes = new Map<string, XmlElement>();
  /** The definitions that are visible in the root module, in SANY's order. */
  readonly visible: readonly Definition[];
  readonly modules: readonly string[];
  /**
   * The ASSUME and AXIOM statements of this module and the modules that it extends, but not of
   * instantiated modules.
   */
  readonly assumptions: readonly Definition[];

  constructor(xml: XmlElement) {
    this.root = childText(xml, 'RootModule');
    const context = child(xml, 'context');
    const modules = this.#moduleNodes;
    for (const entry of context?.children ?? []) {
      const id = childText(entry, 'UID');
      const element = entry.children.find((each) => each.name !== 'UID');
      if (!element) continue;
      if (element.name === 'ModuleNode') modules.set(childText(element, 'uniquename'), element);
      else this.#definitions.set(id, this.#parseDefinition(id, element));
    }
    for (const [id, definition] of this.#definitions) {
      const body = this.#stripIdentitySubstitutions(definition.body);
      if (body !== definition.body)
        this.#definitions.set(id, { ...definition, body, instance: definition.body });
    }
    this.modules = [...modules.keys()];
    const root = modules.get(this.root);
    this.visible = this.#listDefinitions(root, ['OpDeclNodeRef', 'UserDefinedOpKindRef']);
    // SANY lists an assumption twice if its module is extended along two paths.
    this.assumptions = [...new Set(this.#listDefinitions(root, ['AssumeNodeRef']))];
    if (this.named(':=') !== undefined) this.#readAssignmentsAsEquations();
  }

  /** As a call, `x' := e` of our module Apalache would be taken for an action named `:=`. */
  #readAssignmentsAsEquations(): void {
    for (const [id, each] of this.#definitions) {
      if (each.name !== ':=' || !this.parameters(each)[0]?.startsWith(replacementPrefix)) continue;
      const equality = { kind: 'builtin', name: '=', params: [], body: undefined } as const;
      this.#definitions.set(id, { ...each, ...equality, instance: undefined });
    }
  }

  /** A copy that also resolves these IDs, and in which `declared` is visible too. */
  linkedWith(
    definitions: ReadonlyMap<string, Definition>,
    declared: readonly Definition[],
  ): SpecSyntax {
    const copy = new SpecSyntax({ name: '', children: [], text: '' });
    for (const [id, each] of [...this.#definitions, ...definitions])
      copy.#definitions.set(id, each);
    for (const [name, node] of this.#moduleNodes) copy.#moduleNodes.set(name, node);
    return Object.assign(copy, this, { visible: [...this.visible, ...declared] });
  }

  #listDefinitions(
    module: XmlElement | undefined,
    kinds: readonly string[],
  ): readonly Definition[] {
    return (module?.children ?? [])
      .filter((each) => kinds.includes(each.name))
      .flatMap((each) => this.#definitions.get(childText(each, 'UID')) ?? []);
  }

  #parseDefinition(id: string, element: XmlElement): Definition {
    const params = (child(element, 'params')?.children ?? []).map((each) => {
      const reference = child(each, 'FormalParamNodeRef');
      return reference ? childText(reference, 'UID') : '';
    });
    return {
      id,
      kind: kindOf(element),
      name: childText(element, 'uniquename'),
      arity: Number(childText(element, 'arity') || '0'),
      level: levelOf(element),
      span: spanOf(element),
      params,
      isLocal: child(element, 'local') !== undefined,
      body: child(element, 'body')?.children[0] ?? namedFormula(element),
    };
  }

  /**
   * Strips substitutions that map every name to itself, as in a plain `INSTANCE Lift`. The
   * definitions then mean the same here as in their own module.
   */
  #stripIdentitySubstitutions(body: XmlElement | undefined): XmlElement | undefined {
    if (body?.name !== 'SubstInNode') return body;
    const isIdentity = (child(body, 'substs')?.children ?? []).every(
      ({ children: [symbol, substitute] }) => {
        const replacement = substitute && this.operator(substitute);
        const original = symbol && this.#definitions.get(childText(symbol, 'UID'));
        return replacement !== undefined && replacement.name === original?.name;
      },
    );
    return isIdentity ? this.#stripIdentitySubstitutions(child(body, 'body')?.children[0]) : body;
  }

  /** The module in which a visible operator is written, even if an INSTANCE brought it here. */
  homeModule(name: string): string | undefined {
    let body = this.named(name)?.body;
    while (body?.name === 'SubstInNode') body = child(body, 'body')?.children[0];
    return body && spanOf(body).module;
  }

  definition(id: string): Definition | undefined {
    return this.#definitions.get(id);
  }

  /** The definitions of all modules, including nested modules. */
  get definitions(): Iterable<Definition> {
    return this.#definitions.values();
  }

  /** The names of an operator's parameters, in order. */
  parameters(definition: Definition): string[] {
    return definition.params.map((id) => this.#definitions.get(id)?.name ?? '');
  }

  named(name: string): Definition | undefined {
    return this.visible.find((each) => each.name === name);
  }

  /** These definitions, and all that they use, directly or not, other than through `omitted`. */
  usedBy(roots: readonly (Definition | undefined)[], omitted: Definition[] = []): Definition[] {
    const used = new Set(roots.filter((each) => each !== undefined));
    for (const { body, instance = body } of used) {
      const elements = instance === undefined ? [] : [instance];
      for (const element of elements) {
        const definition = this.definition(childText(element, 'UID'));
        if (definition !== undefined && !omitted.includes(definition)) used.add(definition);
        for (const each of element.children) elements.push(each);
      }
    }
    return [...used];
  }

  /** Whether the assumptions or the definitions that a cfg names use one of these operators. */
  cfgUses(cfgText: string, operators: RegExp): boolean {
    const named = cfgText.split(/\W+/).map((word) => this.named(word));
    return this.usedBy([...named, ...this.assumptions]).some(({ name }) => operators.test(name));
  }

  /** The module from which `module` has this operator through EXTENDS, or else `module` itself. */
  definingModule(module: string, name: string): string {
    return this.operatorIn(module, name)?.span.module ?? module;
  }

  /** The operator that has this name at the top level of a module. */
  operatorIn(module: string, name: string): Definition | undefined {
    const listed = this.#listDefinitions(this.#moduleNodes.get(module), ['UserDefinedOpKindRef']);
    return listed.find((each) => each.name === name);
  }

  /** The operator that an application applies. Undefined for numbers, strings, LET and labels. */
  operator(expression: XmlElement): Definition | undefined {
    const reference = child(expression, 'operator')?.children[0];
    return reference && this.#definitions.get(childText(reference, 'UID'));
  }

  operands(expression: XmlElement): readonly XmlElement[] {
    return child(expression, 'operands')?.children ?? [];
  }

  /** The bounds of a quantifier. Undefined if it has none. */
  binders(expression: XmlElement): Binder[] | undefined {
    const bounds = (child(expression, 'boundSymbols')?.children ?? []).filter(
      (each) => each.name === 'bound',
    );
    const binders = bounds.map((bound): Binder | undefined => {
      const names = bound.children
        .filter((each) => each.name === 'FormalParamNodeRef')
        .map((each) => this.#definitions.get(childText(each, 'UID'))?.name ?? '');
      const domain = bound.children.at(-1);
      const isTuple = child(bound, 'tuple') !== undefined;
      return domain && names.length > 0 ? { names, isTuple, domain } : undefined;
    });
    const parsedBinders = binders.filter((each) => each !== undefined);
    return parsedBinders.length > 0 && parsedBinders.length === bounds.length
      ? parsedBinders
      : undefined;
  }
}
