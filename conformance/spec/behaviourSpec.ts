// What a cfg says the behaviours are: the initial predicate, the next-state relation, and the fairness beside them.

import type { Cfg } from './cfg.ts';
import { SpecError } from './specError.ts';
import type { TextAt } from './sourceText.ts';
import { levelOf, placeOf, spanOf, type Definition, type SpecSyntax } from './syntax.ts';
import { child, type XmlElement } from './xml.ts';

export interface BehaviourSpec {
  /** As TLA+ text: an operator's name, or what stands in the specification itself. */
  readonly init: string;
  /** What it is made of. */
  readonly initials: readonly XmlElement[];
  /** Where it has no name, `inlineNext` is its id and its text stands for the name. */
  readonly next: Definition;
  /** The subscript of [][Next]_vars, as TLA+ text; absent where the cfg names INIT and NEXT. */
  readonly subscript?: string;
  /** The other conjuncts of the specification, as TLA+ text. */
  readonly fairness: readonly string[];
}

/** The id of a next-state relation that is written into the specification. */
export const inlineNext = 'inline';

const oneForm = 'Write it as Spec == Init /\\ [][Next]_vars /\\ fairness.';

function operatorNamed(syntax: SpecSyntax, name: string, section: string): Definition {
  const found = syntax.named(name);
  if (found) return found;
  const message = `the cfg's ${section} names ${name}, which ${syntax.root} does not define`;
  throw new SpecError('unknown-operator', message, 'Correct the name in the cfg.');
}

interface Parts {
  init: string[];
  initials: XmlElement[];
  next: Definition | undefined;
  subscript: string | undefined;
  fairness: string[];
}

function conjuncts(syntax: SpecSyntax, expression: XmlElement): XmlElement[] {
  const operator = syntax.operator(expression);
  if (operator?.name === '$ConjList' || operator?.name === '\\land') {
    return syntax.operands(expression).flatMap((each) => conjuncts(syntax, each));
  }
  // `FairSpec == Spec /\ Fairness`: look into a temporal operator that holds a [][Next]_vars.
  const isTemporal = operator?.kind === 'operator' && operator.level === 3 && operator.arity === 0;
  if (isTemporal && operator.body && holdsBox(syntax, operator.body)) {
    return conjuncts(syntax, operator.body);
  }
  return [expression];
}

/** The `[Next]_vars` of a `[][Next]_vars`. */
function boxOf(syntax: SpecSyntax, expression: XmlElement): XmlElement | undefined {
  if (syntax.operator(expression)?.name !== '[]') return undefined;
  const inner = syntax.operands(expression)[0];
  return inner && syntax.operator(inner)?.name === '$SquareAct' ? inner : undefined;
}

function holdsBox(syntax: SpecSyntax, expression: XmlElement): boolean {
  return conjuncts(syntax, expression).some((each) => boxOf(syntax, each) !== undefined);
}

function takeConjunct(syntax: SpecSyntax, text: TextAt, each: XmlElement, parts: Parts): boolean {
  const box = boxOf(syntax, each);
  if (box) {
    const [action, subscript] = syntax.operands(box);
    parts.next ??= action && nextOf(syntax, text, action);
    parts.subscript ??= subscript && text(spanOf(subscript));
    return parts.next !== undefined;
  }
  if (levelOf(each) >= 2) {
    parts.fairness.push(text(spanOf(each)));
    return true;
  }
  const operator = syntax.operator(each);
  const isNamed = operator?.kind === 'operator' && operator.arity === 0;
  parts.initials.push(each);
  parts.init.push(isNamed ? operator.name : `(${text(spanOf(each))})`);
  return true;
}

function nextOf(syntax: SpecSyntax, text: TextAt, action: XmlElement): Definition {
  const operator = syntax.operator(action);
  if (operator?.kind === 'operator' && operator.arity === 0) return operator;
  const span = spanOf(action);
  return {
    id: inlineNext,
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

/**
 * `Spec == Queue!Spec`, of a named INSTANCE: its parts can be called where they have names there. What has none is no
 * text of this module.
 */
function ofInstance(syntax: SpecSyntax, spec: Definition): BehaviourSpec | undefined {
  const whole = spec.body && syntax.operator(spec.body);
  const body = whole?.body;
  const inside = body?.name === 'SubstInNode' ? child(body, 'body')?.children[0] : body;
  const lead = whole?.name.slice(0, whole.name.lastIndexOf('!') + 1) ?? '';
  if (inside === undefined || lead === '' || whole?.arity !== 0) return undefined;
  const named = (each: XmlElement | undefined): Definition | undefined => {
    const operator = each && syntax.operator(each);
    return operator?.arity === 0 ? syntax.named(`${lead}${operator.name}`) : undefined;
  };
  const fairText = (each: XmlElement): string | undefined => {
    const fair = /^\$([WS]F)$/.exec(syntax.operator(each)?.name ?? '')?.[1];
    if (fair === undefined) return named(each)?.name;
    const [vars, action] = syntax.operands(each).map((operand) => named(operand)?.name);
    return vars && action && `${fair}_(${vars})(${action})`;
  };
  const parts = conjuncts(syntax, inside);
  const boxes = parts.flatMap((each) => boxOf(syntax, each) ?? []);
  const [action, subscript] = boxes.length === 1 ? syntax.operands(boxes[0]!) : [];
  const next = named(action);
  const others = parts.filter((each) => boxOf(syntax, each) === undefined);
  const initials = others.filter((each) => levelOf(each) < 2).map(named);
  const fairness = others.filter((each) => levelOf(each) >= 2).map(fairText);
  const by = named(subscript)?.name;
  const isNamed = next !== undefined && initials.every((each) => each !== undefined);
  const isFair = fairness.length === 0 || (by !== undefined && !fairness.includes(undefined));
  if (!isNamed || !isFair || initials.length === 0) return undefined;
  return {
    init: initials.map(({ name }) => name).join(' /\\ '),
    initials: initials.flatMap(({ body }) => body ?? []),
    next,
    fairness: fairness.flatMap((each) => each ?? []),
    ...(by === undefined ? {} : { subscript: by }),
  };
}

export function behaviourSpec(syntax: SpecSyntax, text: TextAt, cfg: Cfg): BehaviourSpec {
  if (cfg.specification === undefined) {
    if (cfg.init === undefined || cfg.next === undefined) {
      const message = 'the cfg names neither a SPECIFICATION nor INIT and NEXT';
      throw new SpecError('config', message, 'Add a SPECIFICATION line.');
    }
    const { name: init, body } = operatorNamed(syntax, cfg.init, 'INIT');
    const initials = body ? [body] : [];
    return { init, initials, next: operatorNamed(syntax, cfg.next, 'NEXT'), fairness: [] };
  }
  const spec = operatorNamed(syntax, cfg.specification, 'SPECIFICATION');
  const instance = ofInstance(syntax, spec);
  if (instance !== undefined) return instance;
  const parts: Parts = {
    init: [],
    initials: [],
    next: undefined,
    subscript: undefined,
    fairness: [],
  };
  const whole = spec.body ? conjuncts(syntax, spec.body) : [];
  for (const each of whole) {
    if (takeConjunct(syntax, text, each, parts)) continue;
    const message = `this conjunct of ${spec.name} is not understood`;
    throw new SpecError('config', message, oneForm, placeOf(spanOf(each)));
  }
  const { next, subscript, fairness } = parts;
  const init = parts.init.join(' /\\ ');
  if (init === '' || next === undefined) {
    const message = `${spec.name} has no ${init === '' ? 'initial predicate' : '[][Next]_vars'}`;
    throw new SpecError('config', message, oneForm, placeOf(spec.span));
  }
  const { initials } = parts;
  return { init, initials, next, fairness, ...(subscript === undefined ? {} : { subscript }) };
}
