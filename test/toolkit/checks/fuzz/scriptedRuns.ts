/** Has the rules judge a run that is written out as changes to the views of three nodes. */
import { expect } from 'vitest';
import { loadRules } from '../../../../conformance/checks/fuzz/judge/loadRules.ts';
import type {
  Observation,
  Rules,
  RulesRequest,
  RuleViolation,
  View,
} from '../../../../conformance/checks/fuzz/rules.ts';

export const nodes = ['a', 'b', 'c'];
const { signal } = new AbortController();

export const load = (spec: string, fields: string, extra?: Partial<RulesRequest>): Promise<Rules> =>
  loadRules({ spec, nodes, fields: fields.split(' '), reach: [], signal, ...extra });

/** A node, the fields of its view that change, and further details of the event. */
export type Step = readonly [string, View, Partial<Observation>?];

/** Returns the rules that the last step violates. Earlier steps must violate none. */
export const run = (rules: Rules, steps: readonly Step[], first: View = {}): string[] =>
  violationsOf(rules, steps, first).map(({ rule }) => rule);

export function violationsOf(
  rules: Rules,
  steps: readonly Step[],
  first: View = {},
): readonly RuleViolation[] {
  const views = new Map(nodes.map((node) => [node, first]));
  let violations = rules.start(views);
  for (const [node, change, details] of steps) {
    expect(violations).toEqual([]);
    const view = { ...views.get(node), ...change };
    views.set(node, view);
    violations = rules.step({
      kind: 'deliver',
      node,
      view,
      nowMs: 0,
      acknowledged: [],
      ...details,
    });
  }
  return violations;
}

export const restart = { kind: 'restart' } as const;
export const entries = (term: number, ...values: (number | null)[]): View[] =>
  values.map((value) => ({ term, value }));
