// A failed proof obligation as a behaviour, for the text and HTML reports.

import type { NamedArgument } from '../value/stepText.ts';
import type { ShownBehaviour } from './reportPage.ts';
import type { ProofCounterexample } from './schemas/proofCounterexample.ts';
import { shownSteps } from './shownSteps.ts';

const advice: Readonly<Record<ProofCounterexample['reachability'], string>> = {
  reachable: 'This behaviour starts in an initial state, so no additional lemma can exclude it.',
  unreachable: 'State 1 is unreachable: add a lemma that excludes it.',
  unknown: 'State 1 may be unreachable. If so, add a lemma that excludes it.',
};

const listed = (values: readonly NamedArgument[]): string =>
  values.map(({ name, value }) => `${name} = ${value}`).join(', ');

function culpritLine(culprit: NonNullable<ProofCounterexample['culprit']>): string {
  const { text, location, bindings, undefinedReason } = culprit;
  const fault = undefinedReason === undefined ? 'is false' : `has no value: ${undefinedReason}`;
  const where = bindings.length === 0 ? '' : ` for ${listed(bindings)}`;
  return `${text || 'an expression'} ${fault}${where} (${location.file}:${location.line}:${location.column})`;
}

export function shownCounterexample(found: ProofCounterexample): ShownBehaviour {
  const { title, culprit, unconfirmedReason, reachability } = found;
  const constants = Object.entries(found.constants)
    .filter(([name, value]) => name !== value)
    .map(([name, value]) => ({ name, value }));
  const lines = [
    unconfirmedReason !== undefined && `not confirmed by the engine: ${unconfirmedReason}`,
    culprit !== undefined && culpritLine(culprit),
    constants.length > 0 && `Constants: ${listed(constants)}`,
    found.confirmed && found.steps.length > 0 && advice[reachability],
  ];
  const label = found.confirmed ? 'a state that the lemmas allow' : "the solver's state";
  return {
    title,
    reason: lines.filter((line) => line !== false).join('\n'),
    steps: shownSteps(found.steps).map((step, i) =>
      i === 0 && reachability !== 'reachable' ? { ...step, label } : step,
    ),
  };
}
