/** Says in plain words what a claim's kind and scope amount to. JSON keeps the two fields. */
import type { Claim, ClaimKind, ClaimScope } from '../../base/verdict/findings.ts';

const kindLabels: Readonly<Record<ClaimKind, string>> = {
  property: 'properties that hold',
  action: 'actions checked',
  binding: 'code that conforms',
  rule: 'rules that hold',
  operation: 'operations checked',
  history: 'consistency that holds',
  trace: 'recordings that the spec allows',
  goal: 'goals reached',
  mutant: 'mutants (planted bugs) killed',
  control: 'negative controls (inputs that are wrong on purpose) rejected',
};

const scopeLabels: Readonly<Record<ClaimScope, string>> = {
  proved: 'in all behaviours, by proof',
  exhaustive: 'in the whole model',
  bounded: "within the search's limits",
  sampled: 'in the cases tried',
};

/** The input of these kinds is not a model. */
const exhaustiveLabels: Readonly<Partial<Record<ClaimKind, string>>> = {
  operation: 'in the whole history',
  history: 'in the whole history',
  trace: 'from start to end',
};

/** For these kinds one witness is conclusive, so a scope would say nothing. */
export const witnessedKinds: readonly ClaimKind[] = ['goal', 'mutant', 'control'];

export function claimLabel({ kind, scope }: Claim): string {
  if (witnessedKinds.includes(kind)) return kindLabels[kind];
  const ownLabel = scope === 'exhaustive' ? exhaustiveLabels[kind] : undefined;
  return `${kindLabels[kind]} ${ownLabel ?? scopeLabels[scope]}`;
}
