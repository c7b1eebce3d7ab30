/** Says where a rule is violated: at which nodes and at which index, according to its false conjunct. */
import type { FuzzFailure } from '../../../results/schemas/fuzzReport.ts';
import { Atom, elements, Fcn, SetValue, type Value } from '../../../tla/engine/entry/values.ts';
import type { RuleCause } from '../rules.ts';
import type { Finding } from '../clusterRun.ts';

/** A quantified variable with one of these names is a position in the log. */
const indexNames = ['index', 'slot'];

/** Skips records and functions: one such as a view mentions nodes that play no part. */
function namesIn(value: Value | undefined): string[] {
  if (value instanceof SetValue) return elements(value).flatMap(namesIn);
  if (value instanceof Fcn && value.domain.isSequence) return value.values.flatMap(namesIn);
  return value instanceof Atom ? [value.text] : [];
}

/** `actor` took the last step. It is absent if the first state violates the rule. */
export function locateViolation(
  { name: rule, description }: Pick<Finding, 'name' | 'description'>,
  cause: RuleCause | undefined,
  actor: string | undefined,
  allNodes: readonly string[],
): Pick<FuzzFailure, 'summary' | 'nodes' | 'index' | 'falseConjunct'> {
  const { witnesses = [], operands = [], conjunct: falseConjunct } = cause ?? {};
  const position = witnesses.find(
    ({ name, value }) => indexNames.includes(name) && typeof value === 'number',
  );
  const namedIn = (values: RuleCause['operands']): string[] =>
    allNodes.filter((node) => values.flatMap(namesIn).includes(node));
  const quantified = namedIn(witnesses.map(({ value }) => value));
  // An operand with every node, such as the set that a rule ranges over, singles out none.
  const subsets = operands.filter((value) => namedIn([value]).length < allNodes.length);
  const others = (quantified.length > 0 ? quantified : namedIn(subsets)).filter((n) => n !== actor);
  const place = [
    'It fails',
    ...(position ? [`at ${position.name} ${Number(position.value)}`] : []),
    actor === undefined ? 'at the start' : `after a step of node ${actor}`,
  ].join(' ');
  const involved = others.length === 0 ? '' : `, and involves ${others.join(', ')}`;
  const comment = description ? `: ${description.replace(/\.$/, '')}` : '';
  return {
    summary: `${rule} is violated${comment}. ${place}${involved}.`,
    nodes: actor === undefined ? others : [actor, ...others],
    ...(position && { index: Number(position.value) }),
    ...(falseConjunct && { falseConjunct }),
  };
}
