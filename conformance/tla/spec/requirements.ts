// Collects the requirements that a finite run must satisfy besides Init and Next: the other safety
// conjuncts of the specification, and the cfg's invariants and action properties.
//
// The level of an expression is 0 for a constant, 1 for a state, 2 for an action and 3 for a
// temporal formula.

import { behaviourSpec, originalBodyIfModuleOverride, resolveOverride } from './behaviourSpec.ts';
import type { Cfg } from './cfg.ts';
import { bodyInRoot } from './instanceBody.ts';
import { callOf, joinSpans, node, replaceChild, rewritten } from './rewritten.ts';
import { SpecError } from './specError.ts';
import { levelOf, spanOf, type Span, type SpecSyntax } from './syntax.ts';
import { child, type XmlElement } from './xml.ts';

export interface Requirement {
  /** The name, in the cfg, of the formula that contains this requirement. */
  readonly name: string;
  readonly source: 'specification' | 'invariant' | 'property';
  /** Whether it applies to the first state, to every state or to every step. */
  readonly kind: 'initial' | 'state' | 'step';
  readonly expression: XmlElement;
  /** Generated definitions that `expression` refers to. The text of each is in its `parts`. */
  readonly definitions?: readonly Span[];
  /** Set for a part of a temporal formula under a premise, or else under \A, LET or a call. */
  readonly nesting?: 'conditional' | 'scoped';
}

/** A conjunct that may restrict finite runs, in a form that cannot be evaluated step by step. */
export interface UnsupportedConjunct extends Pick<Requirement, 'name' | 'source'> {
  readonly span: Span;
  /**
   * Whether a run can only be accepted after checking this conjunct. False for a general temporal
   * property, such as `[](P => []Q)`, which is skipped.
   */
  readonly isEssential: boolean;
}

export interface Requirements {
  readonly required: readonly Requirement[];
  readonly unsupported: readonly UnsupportedConjunct[];
  /** Whether a conjunct was left out because no finite run can violate it. */
  readonly hasLiveness: boolean;
}

type Origin = Pick<Requirement, 'name' | 'source'>;

const livenessOperators = new Set(['$WF', '$SF', '<>', '~>']);
const conjunctionOperators = new Set(['\\land', '$ConjList']);
const isTemporal = (expression: XmlElement): boolean => levelOf(expression) === 3;

class RequirementCollector implements Requirements {
  readonly required: Requirement[] = [];
  readonly unsupported: UnsupportedConjunct[] = [];
  hasLiveness = false;
  readonly #enclosingOperatorIds = new Set<string>();
  #generatedOperatorCount = 0;
  readonly #syntax: SpecSyntax;
  readonly #cfg: Cfg;

  constructor(syntax: SpecSyntax, cfg: Cfg) {
    this.#syntax = syntax;
    this.#cfg = cfg;
  }

  add(origin: Origin, expression: XmlElement): void {
    const syntax = this.#syntax;
    if (!isTemporal(expression)) {
      this.required.push({ ...origin, kind: 'initial', expression });
      return;
    }
    if (this.#isLiveness(expression, new Set())) {
      this.hasLiveness = true;
      return;
    }
    const [operand] = syntax.operands(expression);
    if (syntax.operator(expression)?.name === '[]' && operand && !isTemporal(operand)) {
      const isStep = syntax.operator(operand)?.name === '$SquareAct' || levelOf(operand) === 2;
      this.required.push({ ...origin, kind: isStep ? 'step' : 'state', expression: operand });
      return;
    }
    const inner = this.#scopedBody(expression);
    if (inner !== undefined) {
      const isConditional = syntax.operator(expression)?.name === '=>';
      return this.#addWrapped(origin, inner, (each) => ({
        ...each,
        ...(isConditional && { nesting: 'conditional' }),
        expression: replaceChild(expression, inner, each.expression),
      }));
    }
    if (this.#addCall(origin, expression)) return;
    const conjuncts = this.#conjuncts(expression);
    const isEssential =
      origin.source === 'specification' || this.#containsBoxedAction(expression, new Set());
    if (conjuncts === undefined)
      this.unsupported.push({ ...origin, span: spanOf(expression), isEssential });
    else for (const conjunct of conjuncts) this.add(origin, conjunct);
  }

  /**
   * Returns the F of `\A x \in S : F`, `LET ... IN F` or `constant => F`. Each of these forms
   * commutes with [].
   */
  #scopedBody(expression: XmlElement): XmlElement | undefined {
    if (expression.name === 'LetInNode') return child(expression, 'body')?.children[0];
    const name = this.#syntax.operator(expression)?.name;
    const [first, second] = this.#syntax.operands(expression);
    if (name === '$BoundedForall') return first;
    // Inside an operator, a parameter of constant level may stand for a state predicate.
    return name === '=>' && this.#enclosingOperatorIds.size === 0 && levelOf(first!) === 0
      ? second
      : undefined;
  }

  #addWrapped(origin: Origin, inner: XmlElement, wrap: (each: Requirement) => Requirement): void {
    const firstNewIndex = this.required.length;
    this.add(origin, inner);
    for (const each of this.required.splice(firstNewIndex))
      this.required.push(wrap({ nesting: 'scoped', ...each }));
  }

  /**
   * Adds the requirements of a call such as `Safe(n)`. Each requirement in the operator's body
   * becomes a generated operator with the same parameters. Returns false if that is not possible.
   */
  #addCall(origin: Origin, call: XmlElement): boolean {
    const syntax = this.#syntax;
    const callee = syntax.operator(call);
    const args = syntax.operands(call);
    if (callee?.kind !== 'operator' || args.length === 0 || syntax.named(callee.name) !== callee)
      return false;
    const operator = resolveOverride(syntax, callee, this.#cfg);
    const params = syntax.parameters(operator);
    const body = bodyInRoot(syntax, operator);
    const hasValueArguments = args.every((each) => each.name !== 'OpArgNode' && levelOf(each) < 2);
    if (
      !body ||
      !hasValueArguments ||
      this.#enclosingOperatorIds.has(operator.id) ||
      params.some((name) => syntax.named(name))
    )
      return false;
    this.#enclosingOperatorIds.add(operator.id);
    this.#addWrapped(origin, body, ({ expression, definitions = [], ...rest }) => {
      const name = `BisimPart${++this.#generatedOperatorCount}`;
      const span = spanOf(expression);
      const applied = node('CallWithBody', [callOf(operator, args), expression]);
      return {
        ...rest,
        expression: rewritten(applied, span, [`${name}(`, ...joinSpans(args, ', '), ')']),
        definitions: [
          ...definitions,
          { ...span, parts: [`${name}(${params.join(', ')}) == `, span] },
        ],
      };
    });
    this.#enclosingOperatorIds.delete(operator.id);
    return true;
  }

  #containsBoxedAction(expression: XmlElement, visitedOperatorIds: Set<string>): boolean {
    const operator = this.#syntax.operator(expression);
    if (operator?.name === '$SquareAct') return true;
    if (!isTemporal(expression)) return false;
    const inner = [
      ...this.#syntax.operands(expression),
      ...(child(expression, 'body')?.children ?? []),
    ];
    if (operator?.body !== undefined && !visitedOperatorIds.has(operator.id)) {
      visitedOperatorIds.add(operator.id);
      inner.push(operator.body);
    }
    return inner.some((each) => this.#containsBoxedAction(each, visitedOperatorIds));
  }

  #conjuncts(expression: XmlElement): readonly XmlElement[] | undefined {
    const syntax = this.#syntax;
    const operator = syntax.operator(expression);
    if (conjunctionOperators.has(operator?.name ?? '')) return syntax.operands(expression);
    if (operator?.kind !== 'operator' || operator.arity > 0) return undefined;
    const body = bodyInRoot(syntax, resolveOverride(syntax, operator, this.#cfg));
    return body && [body];
  }

  /** True for `[]F` and `<>[]F`, whose negations are `<>~F` and `[]<>~F`. */
  #hasLiveNegation(expression: XmlElement): boolean {
    const name = this.#syntax.operator(expression)?.name;
    return name === '<>'
      ? this.#hasLiveNegation(this.#syntax.operands(expression)[0]!)
      : name === '[]';
  }

  /** True only if the form of the formula shows that no finite run violates it. */
  #isLiveness(expression: XmlElement, visitedOperatorIds: ReadonlySet<string>): boolean {
    const syntax = this.#syntax;
    const isLive = (each: XmlElement | undefined): boolean =>
      each !== undefined && this.#isLiveness(each, visitedOperatorIds);
    const operator = syntax.operator(expression);
    // LET, INSTANCE and labels have no operator, only a body.
    if (operator === undefined) return isLive(child(expression, 'body')?.children[0]);
    const { id, kind, name } = operator;
    if (kind === 'operator') {
      const { body } = resolveOverride(syntax, operator, this.#cfg);
      return (
        body !== undefined &&
        !visitedOperatorIds.has(id) &&
        this.#isLiveness(body, new Set([...visitedOperatorIds, id]))
      );
    }
    const operands = syntax.operands(expression);
    if (name === '\\lor' || name === '$DisjList') return operands.some(isLive);
    if (name === '\\lnot') return this.#hasLiveNegation(operands[0]!);
    if (name === '=>' || name === '$IfThenElse') return operands.slice(1).every(isLive);
    if (conjunctionOperators.has(name) || ['[]', '$BoundedForall', '$BoundedExists'].includes(name))
      return operands.every(isLive);
    return livenessOperators.has(name) || name === 'TRUE';
  }
}

export function requirementsOf(syntax: SpecSyntax, cfg: Cfg): Requirements {
  const collector = new RequirementCollector(syntax, cfg);
  const { specification = '' } = cfg;
  for (const conjunct of behaviourSpec(syntax, () => '', cfg).temporalConjuncts)
    collector.add({ name: specification, source: 'specification' }, conjunct);
  for (const name of cfg.invariants)
    collector.required.push({
      name,
      source: 'invariant',
      kind: 'state',
      expression: formulaOf(syntax, cfg, name),
    });
  for (const name of cfg.properties)
    collector.add({ name, source: 'property' }, formulaOf(syntax, cfg, name));
  return collector;
}

/** The parts of a property that a finite run may violate. It has none if its form shows liveness. */
export function safetyPartsOf(syntax: SpecSyntax, cfg: Cfg, name: string): Requirements {
  const collector = new RequirementCollector(syntax, cfg);
  collector.add({ name, source: 'property' }, formulaOf(syntax, cfg, name));
  return collector;
}

function formulaOf(syntax: SpecSyntax, cfg: Cfg, name: string): XmlElement {
  const definition = syntax.named(name)!;
  return (
    originalBodyIfModuleOverride(syntax, definition, cfg) ??
    callOf(resolveOverride(syntax, definition, cfg))
  );
}

/**
 * The location of a safety conjunct of the specification besides Init and [][Next]_vars, if it has
 * one.
 */
export function findExtraSafetyConjunct(syntax: SpecSyntax, cfg: Cfg): Span | undefined {
  try {
    const { required, unsupported } = requirementsOf(syntax, {
      ...cfg,
      invariants: [],
      properties: [],
    });
    return required[0] ? spanOf(required[0].expression) : unsupported[0]?.span;
  } catch (error) {
    // Some specs that the engine accepts cannot be split into conjuncts as text, so a failure to
    // split is not an error here.
    if (error instanceof SpecError) return undefined;
    throw error;
  }
}
