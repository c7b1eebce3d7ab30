/** Finds the random choices of a model, and those that TLC gets wrong. */
import { positionText } from '../../tla/modules/origin.ts';
import { readModule } from '../../tla/modules/readModule.ts';
import { randomOperator } from '../../tla/modules/repeatable.ts';
import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import { descendants } from '../../tla/spec/mistakes/assignments.ts';
import type { Definition, SpecSyntax } from '../../tla/spec/syntax.ts';
import { child, childText, type XmlElement } from '../../tla/spec/xml.ts';
import type { CheckContext } from './checkTypes.ts';
import { modelSource } from './engineSearch.ts';

/** Whether the definitions that the cfg names use a random operator. Others do not affect the search. */
export async function choosesAtRandom(context: CheckContext): Promise<boolean> {
  const { unrepeatableOperator = '', cfgText } = context.original;
  if (!unrepeatableOperator.includes('Random')) return false;
  // Without the syntax tree, every mention has to count.
  const syntax = await loadSyntax(modelSource(context)).catch(() => undefined);
  return syntax?.cfgUses(cfgText, randomOperator) ?? true;
}

/**
 * Within Init or an action, TLC evaluates a LET definition anew at each use, so a name for a random
 * value has several values (tlaplus/tlaplus#498). Describes such a name, if the model has one.
 */
export async function findRepeatedDraw(context: CheckContext): Promise<string | undefined> {
  const { closure, cfg } = context.model;
  if (!closure.some((path) => randomOperator.test(readModule(path)))) return undefined;
  // TLC reports a spec that does not parse.
  const syntax = await loadSyntax(modelSource(context)).catch(() => undefined);
  if (syntax === undefined) return undefined;
  const roots = [cfg.specification, cfg.init, cfg.next].map((name) => syntax.named(name ?? ''));
  const draws = (definition: Definition): boolean =>
    syntax.usedBy([definition]).some(({ name }) => randomOperator.test(name));
  const formulas = formulasIn(roots, syntax);
  // Each use of an action is meant to draw again.
  const isValue = ({ arity, level, body }: Definition): boolean =>
    arity === 0 && (level < 2 || !formulas.has(body!));
  for (const element of formulas) {
    const definitions = (child(element, 'opDefs')?.children ?? []).flatMap(
      (each) => syntax.definition(childText(each, 'UID')) ?? [],
    );
    const scope = [element, ...definitions.flatMap(({ body }) => body ?? [])];
    const named = definitions.find(
      (each) => isValue(each) && draws(each) && mayRepeat(each, scope, syntax),
    );
    if (named !== undefined)
      return `TLC draws ${named.name} (${positionText(named.span)}) again at each use, unless you replace the LET with \\E ${named.name} \\in {…}`;
  }
  return undefined;
}

const connectives = new Set(
  String.raw`$ConjList $DisjList \land \lor => $IfThenElse $Case $Pair $BoundedExists $BoundedForall $SquareAct []`.split(
    ' ',
  ),
);

/** The parts of Init and Next through which TLC looks for states, as opposed to computing a value. */
function formulasIn(
  roots: readonly (Definition | undefined)[],
  syntax: SpecSyntax,
): Set<XmlElement> {
  const formulas = new Set(roots.flatMap((each) => each?.body ?? []));
  for (const element of formulas) {
    const operator = syntax.operator(element);
    const parts = connectives.has(operator?.name ?? '')
      ? syntax.operands(element)
      : [operator?.body ?? child(element, 'body')?.children[0]];
    for (const part of parts) if (part !== undefined) formulas.add(part);
  }
  return formulas;
}

/** One use is evaluated once, unless it is in the body of a quantifier or of an operator. */
function mayRepeat(named: Definition, scope: readonly XmlElement[], syntax: SpecSyntax): boolean {
  const usesIn = (elements: readonly XmlElement[]): number =>
    elements
      .flatMap((each) => [...descendants(each)])
      .filter((each) => syntax.operator(each) === named).length;
  const [whole, ...definitions] = scope;
  const quantified = [...descendants(whole!)].filter((each) => syntax.binders(each) !== undefined);
  const repeated = [...definitions, ...quantified.flatMap((each) => syntax.operands(each))];
  return usesIn(scope) > 1 || usesIn(repeated) > 0;
}
