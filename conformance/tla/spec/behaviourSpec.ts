// Extracts the behaviour specification that a cfg selects: the initial predicate, the next-state
// relation and the fairness conditions.

import type { Cfg, CfgConstant } from './cfg.ts';
import { bodyInRoot, sourceModule } from './instanceBody.ts';
import { SpecError } from './specError.ts';
import type { TextAt } from './sourceText.ts';
import { levelOf, spanLocation, spanOf, type Definition, type SpecSyntax } from './syntax.ts';
import { type XmlElement } from './xml.ts';

export interface BehaviourSpec {
  /** The initial predicate as TLA+ text: an operator's name, or conjuncts of the specification. */
  readonly init: string;
  /** The expressions that make up the initial predicate. */
  readonly initExpressions: readonly XmlElement[];
  /** If the relation has no name, its id is `inlineNextId` and its text serves as its name. */
  readonly next: Definition;
  /** The subscript of [][Next]_vars, as TLA+ text. Absent if the cfg names INIT and NEXT. */
  readonly subscript?: string;
  /** The other conjuncts of the specification, as TLA+ text. */
  readonly fairness: readonly string[];
  /** The conjuncts of `fairness` as expressions. */
  readonly temporalConjuncts: readonly XmlElement[];
}

/** The id of a next-state relation that is written inline in the specification. */
export const inlineNextId = 'inline';

/**
 * If a specification has several [][A]_v conjuncts, the next-state relation is the one with this
 * name, or else the first.
 */
export const isNextName = (name: string): boolean => /(^|!)Next$/.test(name);

const standardFormHint = 'Write it as Spec == Init /\\ [][Next]_vars /\\ fairness.';

function requireOperator(syntax: SpecSyntax, name: string, section: string): Definition {
  const found = syntax.named(name);
  if (found) return found;
  const message = `the cfg's ${section} names ${name}, which ${syntax.root} does not define`;
  throw new SpecError('unknown-operator', message, 'Correct the name in the cfg.');
}

interface SpecParts {
  init: string[];
  initExpressions: XmlElement[];
  next: Definition | undefined;
  subscript: string | undefined;
  fairness: string[];
  temporalConjuncts: XmlElement[];
}

function conjuncts(syntax: SpecSyntax, cfg: Cfg, expression: XmlElement): XmlElement[] {
  const operator = syntax.operator(expression);
  if (operator?.name === '$ConjList' || operator?.name === '\\land') {
    return syntax.operands(expression).flatMap((each) => conjuncts(syntax, cfg, each));
  }
  // Expand a temporal operator (level 3) that contains a [][Next]_vars, as in `FairSpec == Spec /\
  // Fairness`.
  const isTemporal = operator?.kind === 'operator' && operator.level === 3 && operator.arity === 0;
  const body = isTemporal ? bodyInRoot(syntax, resolveOverride(syntax, operator, cfg)) : undefined;
  return body && containsBoxedAction(syntax, cfg, body)
    ? conjuncts(syntax, cfg, body)
    : [expression];
}

/** Returns the `[A]_v` of an expression of the form `[][A]_v`, and otherwise undefined. */
function boxedActionOf(syntax: SpecSyntax, expression: XmlElement): XmlElement | undefined {
  if (syntax.operator(expression)?.name !== '[]') return undefined;
  const inner = syntax.operands(expression)[0];
  return inner && syntax.operator(inner)?.name === '$SquareAct' ? inner : undefined;
}

function containsBoxedAction(syntax: SpecSyntax, cfg: Cfg, expression: XmlElement): boolean {
  return conjuncts(syntax, cfg, expression).some(
    (each) => boxedActionOf(syntax, each) !== undefined,
  );
}

/** Files a conjunct as Next, fairness or Init. Returns false if it is not understood. */
function addConjunct(
  syntax: SpecSyntax,
  text: TextAt,
  conjunct: XmlElement,
  parts: SpecParts,
): boolean {
  const boxedAction = boxedActionOf(syntax, conjunct);
  if (boxedAction && parts.next === undefined) {
    const [action, subscript] = syntax.operands(boxedAction);
    parts.next = action && nextDefinitionOf(syntax, text, action);
    parts.subscript = subscript && text(spanOf(subscript));
    return parts.next !== undefined;
  }
  if (levelOf(conjunct) >= 2) {
    parts.fairness.push(text(spanOf(conjunct)));
    parts.temporalConjuncts.push(conjunct);
    return true;
  }
  const operator = syntax.operator(conjunct);
  const isNamed = operator?.kind === 'operator' && operator.arity === 0;
  parts.initExpressions.push(conjunct);
  parts.init.push(isNamed ? operator.name : `(${text(spanOf(conjunct))})`);
  return true;
}

function nextDefinitionOf(syntax: SpecSyntax, text: TextAt, action: XmlElement): Definition {
  const operator = syntax.operator(action);
  if (operator?.kind === 'operator' && operator.arity === 0) return operator;
  const span = spanOf(action);
  return {
    id: inlineNextId,
    kind: 'operator',
    name: `(${text(span)})`,
    arity: 0,
    level: 2,
    span,
    params: [],
    isLocal: false,
    body: action,
  };
}

export function behaviourSpec(syntax: SpecSyntax, text: TextAt, cfg: Cfg): BehaviourSpec {
  if (cfg.specification === undefined) {
    if (cfg.init === undefined || cfg.next === undefined) {
      const message = 'the cfg names neither a SPECIFICATION nor INIT and NEXT';
      throw new SpecError('config', message, 'Add a SPECIFICATION line.');
    }
    const init = requireOperator(syntax, cfg.init, 'INIT');
    const next = requireOperator(syntax, cfg.next, 'NEXT');
    const [initBody, nextBody] = [init, next].map((each) =>
      originalBodyIfModuleOverride(syntax, each, cfg),
    );
    return {
      init: initBody ? `(${text(spanOf(initBody))})` : init.name,
      initExpressions: init.body ? [init.body] : [],
      next: nextBody ? nextDefinitionOf(syntax, text, nextBody) : next,
      fairness: [],
      temporalConjuncts: [],
    };
  }
  const spec = requireOperator(syntax, cfg.specification, 'SPECIFICATION');

  const parts: SpecParts = {
    init: [],
    initExpressions: [],
    next: undefined,
    subscript: undefined,
    fairness: [],
    temporalConjuncts: [],
  };
  const body =
    originalBodyIfModuleOverride(syntax, spec, cfg) ??
    bodyInRoot(syntax, resolveOverride(syntax, spec, cfg));
  const allConjuncts = body ? conjuncts(syntax, cfg, body) : [];
  const isNext = (each: XmlElement): boolean => {
    const boxedAction = boxedActionOf(syntax, each);
    return (
      boxedAction !== undefined &&
      isNextName(syntax.operator(syntax.operands(boxedAction)[0]!)?.name ?? '')
    );
  };
  for (const each of [
    ...allConjuncts.filter(isNext),
    ...allConjuncts.filter((other) => !isNext(other)),
  ]) {
    if (addConjunct(syntax, text, each, parts)) continue;
    const message = `this conjunct of ${spec.name} is not understood`;
    throw new SpecError('config', message, standardFormHint, spanLocation(spanOf(each)));
  }
  const { next, subscript, fairness } = parts;
  const init = parts.init.join(' /\\ ');
  if (init === '' || next === undefined) {
    const message = `${spec.name} has no ${init === '' ? 'initial predicate' : '[][Next]_vars'}`;
    throw new SpecError('config', message, standardFormHint, spanLocation(spec.span));
  }
  const { initExpressions, temporalConjuncts } = parts;
  return {
    init,
    initExpressions,
    next,
    fairness,
    temporalConjuncts,
    ...(subscript === undefined ? {} : { subscript }),
  };
}

/** The cfg's override of a definition. An override without a module takes precedence. */
function overrideOf(syntax: SpecSyntax, definition: Definition, cfg: Cfg): CfgConstant | undefined {
  const { name } = definition;
  const entries = cfg.constants.filter(
    (each) => each.name === name && (each.kind === '<-' || each.module !== undefined),
  );
  const targetsOtherDefinition = ({ module }: CfgConstant): boolean => {
    const home = module && syntax.definingModule(module, name);
    return (
      sourceModule(definition) !== home &&
      [...syntax.definitions].some(
        (each) => each.kind === 'operator' && each.name === name && each.span.module === home,
      )
    );
  };
  // As in TLC, a later entry replaces an earlier one.
  return (
    entries.findLast(({ module }) => module === undefined) ??
    entries.findLast((each) => !targetsOtherDefinition(each))
  );
}

/** The definition that the cfg substitutes with `<-`, or else the definition itself. */
export function resolveOverride(syntax: SpecSyntax, definition: Definition, cfg: Cfg): Definition {
  const override = overrideOf(syntax, definition, cfg);
  return (override?.kind === '<-' ? syntax.named(override.value) : undefined) ?? definition;
}

/**
 * TLC applies `Name <- [Module] Other` where the spec uses Name, but not where a section of the cfg
 * does. For such a definition this returns its original body, which a generated module must quote
 * instead of calling it.
 */
export function originalBodyIfModuleOverride(
  syntax: SpecSyntax,
  definition: Definition,
  cfg: Cfg,
): XmlElement | undefined {
  const isModuleScoped = overrideOf(syntax, definition, cfg)?.module !== undefined;
  return isModuleScoped ? bodyInRoot(syntax, definition) : undefined;
}
