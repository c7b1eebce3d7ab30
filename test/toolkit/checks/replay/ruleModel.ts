/** Builds small state graphs without a spec. */
import { graphOf } from '../../../../bench/modelGraph.ts';

export type Row = Record<string, string | number | boolean>;
type Rule = (state: Row, argument: string) => Row | false;

/** A model from rules that return their changes. `Claim(w)` has one label per value. */
export function modelOf(initial: Row | Row[], rules: Record<string, Rule>, values = ['a', 'b']) {
  const signatures = Object.keys(rules).map((text) => text.split(/[()]/).filter(Boolean));
  const ruleOf = new Map(Object.values(rules).map((rule, i) => [signatures[i]![0], rule]));
  const graph = graphOf({
    initial: [initial].flat(),
    labels: signatures.flatMap(([action, parameter]) =>
      (parameter ? values.map((value) => [value]) : [[]]).map((args) => ({
        action: action!,
        args,
      })),
    ),
    next: (state, { action, args }) => {
      const changes = ruleOf.get(action)!(state as Row, args[0] as string);
      return changes ? [{ ...state, ...changes }] : [];
    },
  });
  const parameterNames = Object.fromEntries(
    signatures.map(([action, ...names]) => [action!, names]),
  );
  return { graph, parameterNames };
}
