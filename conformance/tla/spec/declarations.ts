// Reads a spec's declarations with SANY: its constants, variables and operators and, given a cfg,
// the actions of Next.

import type { TlcLocation } from '../tlc/result.ts';
import { actionsOf, readNext, type Disjunct, type SpecAction } from './actions.ts';
import { behaviourSpec, type BehaviourSpec, resolveOverride } from './behaviourSpec.ts';
import type { Cfg } from './cfg.ts';
import { checkCfg } from './checkCfg.ts';
import { loadSyntax, type SpecSource } from './loadSpec.ts';
import { SpecTexts } from './mistakes/specTexts.ts';
import { nextLeaves, type Leaf, type SplitRules } from './nextLeaves.ts';
import { withTranslationHint } from './untranslated.ts';
import { SpecError } from './specError.ts';
import { readSources, type TextAt } from './sourceText.ts';
import { spanLocation, spanOf, type Definition, type Level, type SpecSyntax } from './syntax.ts';
import { isTerminating } from './terminating.ts';

export type { SpecAction } from './actions.ts';

interface SpecOperator {
  readonly name: string;
  readonly arity: number;
  readonly params: readonly string[];
  /** 0 constant, 1 state, 2 action, 3 temporal. */
  readonly level: Level;
  readonly module: string;
  readonly location: TlcLocation;
}

export interface SpecDeclarations {
  readonly module: string;
  /** All modules of the spec, including the standard modules. */
  readonly modules: readonly string[];
  readonly constants: readonly string[];
  /** The constants that take parameters, and therefore have no value. */
  readonly operatorConstants: readonly string[];
  readonly variables: readonly string[];
  readonly operators: readonly SpecOperator[];
}

/**
 * The declarations and the parts of the behaviour specification that a cfg selects. It is plain
 * data, so it can be cached.
 */
export interface SpecBehaviour {
  readonly declarations: SpecDeclarations;
  readonly init: string;
  readonly next: string;
  readonly subscript?: string;
  readonly fairness: readonly string[];
  /** The actions that a binding must implement. */
  readonly actions: readonly SpecAction[];
  readonly disjuncts: readonly Disjunct[];
  /** For each constant that the cfg replaces with an operator, the operator's body as TLA+ text. */
  readonly definitions: Readonly<Record<string, string>>;
}

function operatorOf(syntax: SpecSyntax, definition: Definition): SpecOperator {
  return {
    name: definition.name,
    arity: definition.arity,
    params: syntax.parameters(definition),
    level: definition.level,
    module: definition.span.module,
    location: spanLocation(definition.span),
  };
}

export function declarationsOf(syntax: SpecSyntax): SpecDeclarations {
  const ofKind = (kind: Definition['kind']): Definition[] =>
    syntax.visible.filter((each) => each.kind === kind);
  const byDeclarationOrder = (a: Definition, b: Definition): number => Number(a.id) - Number(b.id);
  const constants = ofKind('constant').sort(byDeclarationOrder);
  return {
    module: syntax.root,
    modules: syntax.modules,
    constants: constants.map((each) => each.name),
    operatorConstants: constants.filter(({ arity }) => arity > 0).map((each) => each.name),
    variables: ofKind('variable')
      .sort(byDeclarationOrder)
      .map((each) => each.name),
    operators: ofKind('operator').map((each) => operatorOf(syntax, each)),
  };
}

/** Parses a spec with SANY and returns the root module's declarations. Requires Java. */
export async function readSpec(source: SpecSource): Promise<SpecDeclarations> {
  return declarationsOf(await loadSyntax(source));
}

export type BehaviourSource = SpecSource & {
  readonly cfg: Cfg;
  /** The action names that the binding uses, if there is one. */
  readonly bound?: readonly string[] | undefined;
};

/**
 * Reads the declarations and splits the cfg's Next into actions. Starts at most one JVM for a valid
 * spec.
 */
export async function readSpecBehaviour(source: BehaviourSource): Promise<SpecBehaviour> {
  const syntax = await loadSyntax(source);
  return extractBehaviour(syntax, source).catch((error: unknown) => {
    throw new SpecTexts(source).withSourceLine(withTranslationHint(error, source.module));
  });
}

/**
 * The leaves of Next, in the same order as the spec's disjuncts. A leaf is the syntax tree from
 * which one disjunct was built.
 */
export function leavesOf(
  syntax: SpecSyntax,
  { cfg, bound: bindingActions }: BehaviourSource,
): readonly Leaf[] {
  const { next } = behaviourSpec(syntax, () => '', cfg);
  return nextLeaves(syntax, resolveOverride(syntax, next, cfg), splitRulesFor(cfg, bindingActions));
}

export const splitRulesFor = (
  cfg: Cfg,
  bindingActions: readonly string[] | undefined,
): SplitRules => ({
  overriddenNames: new Set(cfg.constants.map(({ name }) => name)),
  bindingActions: new Set(bindingActions),
});

async function extractBehaviour(
  syntax: SpecSyntax,
  source: BehaviourSource,
): Promise<SpecBehaviour> {
  const declarations = declarationsOf(syntax);
  checkCfg(source.cfg, syntax);
  const text = await readSources({ ...source, names: syntax.modules });
  const spec: BehaviourSpec = behaviourSpec(syntax, text, source.cfg);
  const next = resolveOverride(syntax, spec.next, source.cfg);
  const disjuncts = readNext(syntax, next, { text, ...splitRulesFor(source.cfg, source.bound) });
  const { init, subscript, fairness } = spec;
  const isOptionalAction = (name: string): boolean =>
    source.bound !== undefined && !source.bound.includes(name) && isTerminating(syntax, name);
  return {
    declarations,
    init,
    next: next.name,
    ...(subscript === undefined ? {} : { subscript }),
    fairness,
    actions: actionsOf(disjuncts).filter(({ name }) => !isOptionalAction(name)),
    disjuncts,
    definitions: replacementBodies(source.cfg, syntax, text),
  };
}

function replacementBodies(
  { constants }: Cfg,
  syntax: SpecSyntax,
  text: TextAt,
): Record<string, string> {
  const bodies: Record<string, string> = {};
  for (const { name, kind, value, module } of constants) {
    if (kind === '=' || module !== undefined) continue;
    const replacement = syntax.named(value);
    if (replacement?.arity === 0 && replacement.body) bodies[name] = text(spanOf(replacement.body));
  }
  return bodies;
}

/** Throws if the state graph under this cfg would differ from the spec's. */
export function checkReplayable(declarations: SpecDeclarations, cfg: Cfg): void {
  const obstacle = findReplayObstacle(declarations, cfg);
  if (obstacle !== undefined) throw obstacle;
}

/**
 * Returns the reason why code cannot be replayed against this cfg's graph, if there is one: the
 * graph is a quotient (it merges states), or has a constraint on the next state. Such
 * a graph can still be inspected.
 */
export function findReplayObstacle(
  declarations: SpecDeclarations,
  cfg: Cfg,
): SpecError | undefined {
  for (const [section, name] of [
    ['SYMMETRY', cfg.symmetry],
    ['VIEW', cfg.view],
  ] as const) {
    if (name === undefined) continue;
    const message = `the cfg has ${section} ${name}, which merges different states of the spec into one`;
    return new SpecError('quotient', message, `Remove ${section} from a model that is replayed.`);
  }
  const operators = new Map(declarations.operators.map((each) => [each.name, each]));
  for (const name of cfg.actionConstraints) {
    const operator = operators.get(name);
    if (!operator || operator.level < 2) continue;
    const message = `ACTION_CONSTRAINT ${name} refers to the primed state: steps beyond it are absent from the graph, so correct code would appear wrong`;
    const hint = 'Make it refer only to the unprimed state.';
    return new SpecError('primed-constraint', message, hint, operator.location);
  }
  return undefined;
}
