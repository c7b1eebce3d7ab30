/** Finds an action that is defined among the others, but is missing from the next-state relation. */
import { operandsOf, TermReader, type Term } from '../../../tla/engine/entry/terms.ts';
import { variableBit } from '../../../tla/engine/entry/values.ts';
import { ownBodyOf } from '../../../tla/spec/instanceBody.ts';
import { spanOf, type Definition } from '../../../tla/spec/syntax.ts';
import type { XmlElement } from '../../../tla/spec/xml.ts';
import type { Lint } from '../checkTypes.ts';
import { isBuiltin, spanKey, type SpecTerms } from './modelTerms.ts';

const actionLevel = 2;

const disjunctsOf = (term: Term): readonly Term[] =>
  isBuiltin(term, '\\lor', '$BoundedExists') ? operandsOf(term).flatMap(disjunctsOf) : [term];

/** Finds the actions that `Spec` has beside the cfg's NEXT, as in `[][Next \/ Reset]_vars`. */
function partOfSpec(model: SpecTerms, used: ReadonlySet<string>): Lint[] {
  const { next } = model.cfg;
  const [spec] = next === undefined ? [] : model.callsOf(['Spec']);
  if (spec === undefined) return [];
  const actions = model
    .namedConjuncts(spec)
    .flatMap((term) => (isBuiltin(term, '[]') ? operandsOf(term) : []))
    .filter((term) => isBuiltin(term, '$SquareAct'))
    .flatMap((term) => disjunctsOf(operandsOf(term)[0]!));
  if (!actions.some((each) => model.callee(each)?.name === next)) return [];
  return actions.flatMap((term): Lint[] => {
    const action = model.callee(term);
    if (action === undefined || used.has(action.id)) return [];
    const message = `the cfg names NEXT ${next}, so the action ${action.name} of Spec was not checked`;
    const fix = 'Use SPECIFICATION Spec instead of INIT and NEXT.';
    return [{ span: term.span, property: action.name, gap: 'omitted-action', message, fix }];
  });
}

/** Finds the rest of Next, if the cfg's next-state relation is only one of its disjuncts. */
function partOfNext(model: SpecTerms, next: Definition, used: ReadonlySet<string>): Lint[] {
  const { cfg, reader, behaviour } = model;
  const checked = cfg.next ?? (behaviour.next && model.callee(behaviour.next.term)?.name);
  const disjuncts = next.kind === 'operator' ? disjunctsOf(reader.operator(next).body) : [];
  if (!checked || !disjuncts.some((each) => model.callee(each)?.name === checked)) return [];
  return disjuncts.flatMap((term): Lint[] => {
    const { id, name } = model.callee(term) ?? {};
    if (id !== undefined && used.has(id)) return [];
    const message = `the model takes only the steps of ${checked}, so this part of Next was not checked`;
    const fix = `Use Next instead of ${checked}.`;
    return [
      { span: term.span, ...(name && { property: name }), gap: 'omitted-action', message, fix },
    ];
  });
}

/** Equal for a definition and the copies that INSTANCE makes of it, whose bodies call originals. */
function originalKey(definition: Definition | undefined): string | undefined {
  const body = definition && ownBodyOf(definition);
  return body && spanKey(spanOf(body));
}

/** `goals` are used although neither the spec nor the cfg names them. */
export function omittedActions(model: SpecTerms, goals: readonly string[]): Lint[] {
  const { reader, analysis, cfg } = model;
  const { syntax } = reader;
  // An action that an override removes is the subject of another lint, so overrides are left out.
  const asWritten = new TermReader(syntax, []);
  const roots = [cfg.specification, cfg.init, cfg.next].flatMap(
    (name) => asWritten.namedInCfg(name ?? '') ?? [],
  );
  const used = new Set(roots.flatMap((root) => [...analysis.reachableOperators(root)]));
  const next = syntax.named('Next');
  const ofSpec = partOfSpec(model, used);
  if (next === undefined || ofSpec.length > 0) return ofSpec;
  if (!used.has(next.id)) return partOfNext(model, next, used);
  const cfgWords = new Set([...(JSON.stringify(cfg).match(/\w+/g) ?? []), ...goals]);
  const allVariables = model.variables.reduce((bits, _, i) => bits | variableBit(i), 0);
  const isWholeAction = (definition: Definition | undefined): boolean =>
    definition?.kind === 'operator' &&
    definition.level === actionLevel &&
    analysis.operatorDependencies(reader.operator(definition)).variables === allVariables;
  const calleesOf = (definition: Definition): (Definition | undefined)[] =>
    [...analysis.reachableOperators(reader.operator(definition).body)].map((id) =>
      syntax.definition(id),
    );
  // What follows Next is usually a variant of it, a property or a goal.
  const earlier = syntax.visible.filter(
    ({ span }) => span.module === next.span.module && span.line < next.span.line,
  );
  const wholeKeys = new Set(earlier.filter(isWholeAction).map(originalKey));
  const candidates = earlier
    .filter(({ id, name }) => !used.has(id) && !cfgWords.has(name) && !name.includes('Next'))
    .filter(isWholeAction)
    .filter(
      (each) => !calleesOf(each).some((it) => isWholeAction(it) || wholeKeys.has(originalKey(it))),
    );
  if (candidates.length === 0) return [];
  const referred = new Set<string | undefined>();
  const addReferences = (element: XmlElement): void => {
    referred.add(syntax.operator(element)?.id);
    for (const each of element.children) addReferences(each);
  };
  for (const { body } of syntax.definitions) if (body) addReferences(body);
  const isUsed = ({ id }: Definition): boolean => used.has(id) || referred.has(id);
  const usedKeys = new Set(
    syntax.visible
      .filter((each) => each.kind === 'operator' && each.level >= actionLevel && isUsed(each))
      .flatMap(calleesOf)
      .filter((each) => each !== undefined && !syntax.visible.includes(each))
      .map(originalKey),
  );
  return candidates
    .filter((each) => !isUsed(each) && !usedKeys.has(originalKey(each)))
    .map(({ name, span }) => ({
      span,
      property: name,
      gap: 'omitted-action',
      message: `the action ${name} is not part of Next, so its steps were not checked`,
      fix: 'Add it to Next, or remove it.',
    }));
}
