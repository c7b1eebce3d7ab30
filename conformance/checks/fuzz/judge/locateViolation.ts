/** Says where a rule is violated: at which nodes and at which index, according to its false conjunct. */
import type { FuzzFailure } from '../../../report/schemas/fuzzReport.ts';
import type { QuotedConjunct } from '../../../tla/value/conjunct.ts';

/** A quantified variable with one of these names is a position in the log. */
const indexNames = ['index', 'slot'];

/** `actor` took the last step. It is absent if the first state violates the rule. */
export function locateViolation(
  summary: string,
  falseConjunct: QuotedConjunct | undefined,
  actor: string | undefined,
  allNodes: readonly string[],
): Pick<FuzzFailure, 'summary' | 'nodes' | 'index' | 'falseConjunct'> {
  const { witnesses = [], values = {} } = falseConjunct ?? {};
  const position = witnesses.find(
    ({ name, value }) => indexNames.includes(name) && /^\d+$/.test(value),
  );
  const namedIn = (texts: readonly string[]): string[] =>
    // A record or a function, such as a view, mentions nodes that play no part.
    allNodes.filter((node) =>
      texts.some((text) => !/\|->|:>/.test(text) && text.includes(JSON.stringify(node))),
    );
  const quantified = namedIn(witnesses.map(({ value }) => value));
  const named = quantified.length > 0 ? quantified : namedIn(Object.values(values));
  const others = named.filter((node) => node !== actor);
  const place = [
    'It fails',
    ...(position ? [`at ${position.name} ${position.value}`] : []),
    actor === undefined ? 'at the start' : `after a step of node ${actor}`,
  ].join(' ');
  const involved = others.length === 0 ? '' : `, and involves ${others.join(', ')}`;
  return {
    summary: `${summary.replace(/\.?$/, '.')} ${place}${involved}.`,
    nodes: actor === undefined ? others : [actor, ...others],
    ...(position && { index: Number(position.value) }),
    ...(falseConjunct && { falseConjunct }),
  };
}
