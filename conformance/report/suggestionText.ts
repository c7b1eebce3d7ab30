import { grouped } from './columns.ts';
import type { Suggestion } from './schemas/suggestion.ts';

const statuses: Readonly<Record<Suggestion['result'], string>> = {
  proved: 'is',
  finite: "is proved only for the cfg's constants (--finite). In general,",
  unproved: 'is not proved:',
  incomplete: 'excludes only some counterexamples:',
  violated: 'is false:',
};

export const definitionsText = (definitions: Suggestion['definitions']): string =>
  definitions.map(({ name, body }) => `${name} == ${body}`).join('\n');

export function suggestionText({
  result,
  detail,
  definitions,
  states,
  truncated,
}: Suggestion): string {
  const invariant = definitions.at(-1)?.name;
  if (invariant === undefined) return `No lemmas to suggest: ${detail}.`;
  const evidence = truncated
    ? `${grouped(states)} sampled reachable states (the search was truncated)`
    : `all ${grouped(states)} reachable states of the cfg's model`;
  return [
    `Suggested ${definitions.length > 1 ? 'lemmas' : 'invariant'}, true in ${evidence}:`,
    definitionsText(definitions),
    `${invariant} ${statuses[result]} ${detail}.\nnext: Paste the definitions at the end of the spec, and pass --invariant ${invariant}.`,
  ].join('\n\n');
}
