/** The phrases that name a proof's obligations, its scope and its result. */
import { counted } from '../../base/text/quantities.ts';
import type {
  ObligationReport,
  ProofReport,
  SourceLocation,
} from '../../results/schemas/proveReport.ts';
import type { Suggestion } from '../../results/schemas/suggestion.ts';

export function locationText({ file, line, column }: SourceLocation): string {
  return `${file}:${line}:${column}`;
}

/** The statement that an obligation must prove. */
export function obligationTitle({
  kind,
  action,
  goal,
}: Pick<ObligationReport, 'kind' | 'action' | 'goal'>): string {
  switch (kind) {
    case 'definedness':
      if (goal !== undefined && action !== undefined) return `${goal} is defined after ${action}`;
      return `${goal ?? action} is defined`;
    case 'initiation':
      return `${action ?? 'Init'} establishes ${goal}`;
    case 'consecution':
      return `${action} preserves ${goal}`;
    case 'implication':
      return action === undefined ? `the invariant implies ${goal}` : `${action} satisfies ${goal}`;
  }
}

/**
 * The scope of a proof, such as `for any Member that ASSUME allows, with Limit fixed`. An open
 * constant ranges over all allowed values, and a restored definition is the spec's original instead
 * of the cfg's override. Assumptions that the spec does not state come last. Empty if the spec has
 * no constants.
 */
export function scopeText({ constants, assumed = [] }: ProofReport): string {
  const names = (isOpen: boolean, isRestored = false): string =>
    constants
      .filter((each) => each.isOpen === isOpen && (each.isRestored ?? false) === isRestored)
      .map(({ name }) => name)
      .join(', ');
  const [open, restored, fixed] = [names(true), names(true, true), names(false)];
  return [
    open && `for any ${open} that ASSUME allows`,
    restored && `with the original ${restored}`,
    fixed && `with ${fixed} fixed`,
    assumed.length > 0 && `assuming that ${assumed.join(', and that ')}`,
  ]
    .filter(Boolean)
    .join(', ');
}

export function importTexts({ imports = [] }: ProofReport): string[] {
  return imports.map(({ name, obligations, cached }) => {
    if (obligations === 0) return `no obligation from ${name}`;
    return `${counted(obligations, 'obligation')} from ${name} (${cached ? 'cached' : 'proved again'})`;
  });
}

export const statusWord = (status: string): string =>
  status === 'undecided' ? 'inconclusive' : status;

/** The result in one line. */
export function proofSummary(proof: ProofReport): string {
  if (proof.result !== 'proved') return statusWord(proof.result);
  const imported = proof.imports ? `; imported ${importTexts(proof).join(', ')}` : '';
  return `proved ${scopeText(proof)}`.trimEnd() + imported;
}

/** Returns the refuted obligations, followed by the undecided ones. */
export function failedObligations({ obligations }: ProofReport): ObligationReport[] {
  return ['refuted', 'undecided'].flatMap((wanted) =>
    obligations.filter(({ status }) => status === wanted),
  );
}

export const definitionsText = (definitions: Suggestion['definitions']): string =>
  definitions.map(({ name, body }) => `${name} == ${body}`).join('\n');

export type CfgEntry = NonNullable<ProofReport['unusedEntries']>[number];

export const entryText = ({ keyword, name }: CfgEntry): string => `${keyword} ${name}`;

export const isPropertyEntry = ({ keyword }: CfgEntry): boolean =>
  keyword === 'INVARIANT' || keyword === 'PROPERTY';
