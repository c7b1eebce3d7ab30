/**
 * Words the failures of `bisim verify`. One bug usually fails several models, each on many paths, so
 * the terminal shows one counterexample for each violated action or property, and names the rest.
 */
import { allChecks, type Checks } from '../outcomes/protocolChecks.ts';
import type { ModelReport, MutantReport, VerifyReport } from '../schemas/verifyReport.ts';
import { counted } from './columns.ts';
import { groupedBy, listOf } from './conclusionText.ts';
import { fuzzProblems } from './fuzzText.ts';
import { proofProblem } from './proofText.ts';
import { verifyOnlyCommand } from './verifyOnly.ts';

export interface Failure {
  readonly name: string;
  readonly problems: readonly string[];
  readonly next?: string | undefined;
  readonly repeat?: string;
}

const detailedMax = 3;
const namesMax = 5;

export function checkFailures(checks: Checks): Failure[] {
  const failure = (name: string, problems: readonly string[], flags = ''): Failure => ({
    name,
    problems: problems.map((text) => `${name}: ${text}`),
    repeat: verifyOnlyCommand(name) + flags,
  });
  return [
    ...checks.models.map((each) => ({
      ...failure(each.name, each.problems),
      next: adviceFor(each),
    })),
    ...[...checks.combinations, ...checks.harnesses].map(({ name, problems, tier }) =>
      failure(name, problems, ` --tier ${tier}`),
    ),
    ...checks.clusters.map((each) => failure(each.name, fuzzProblems(each))),
    ...checks.proofs
      .filter(({ verdict }) => verdict !== 'ok')
      .map((each) => ({ ...failure(each.name, []), problems: [proofProblem(each)] })),
  ].filter(({ problems }) => problems.length > 0);
}

function adviceFor({ failedBinding, falseConjunct }: ModelReport): string | undefined {
  if (failedBinding)
    return 'Make the code agree with the spec, or correct the spec or the binding.';
  return falseConjunct && 'Correct the action that leads to the last state, or else the property.';
}

export function mutantProblem({ id, title, file, model, verdict, reason }: MutantReport): string {
  return `mutant ${id} (${title}; ${file}) ${verdict === 'error' ? 'could not be judged' : verdict} in ${model}: ${reason}`;
}

/** Groups the failures by what they violate. Each group starts with its shortest description. */
export function failuresByCause(report: VerifyReport): Failure[][] {
  const { claims = [], otherProblems = [], mutants } = report;
  const mutantsWith = (wanted: MutantReport['verdict'], next?: string): Failure[] =>
    mutants.list
      .filter(({ verdict }) => verdict === wanted)
      .map((each) => ({
        name: `mutant ${each.id}`,
        problems: [mutantProblem(each)],
        next,
        repeat: verifyOnlyCommand(each.model),
      }));
  const failures = [
    ...checkFailures(allChecks(report)),
    ...otherProblems.map(({ text }) => ({ name: text.split(': ', 1)[0]!, problems: [text] })),
    ...mutantsWith('survived', 'Extend the model or its properties until they detect this mutant.'),
  ];
  const causeOf = ({ name, problems }: Failure): string => {
    const violated = claims.filter(({ subject, violation }) => subject === name && violation);
    const action = violated.find(({ kind }) => kind === 'action');
    return action?.name ?? violated[0]?.violation ?? problems[0]!.replace(name, '');
  };
  // A failed model leaves all its mutants without a verdict, which is no further failure.
  return groupedBy(failures.length > 0 ? failures : mutantsWith('error'), causeOf).map((group) =>
    group.toSorted((a, b) => a.problems[0]!.length - b.problems[0]!.length),
  );
}

export function failuresText(causes: readonly Failure[][], report: VerifyReport): string {
  const texts = causes.map(([first, ...others], index) => {
    const problem = first!.problems[0]!;
    const names = others.map(({ name }) => name);
    const likewise = names.length === 0 ? '' : `\nLikewise: ${listOf(names, namesMax)}`;
    return (index < detailedMax ? problem : problem.split('\n', 1)[0]!) + likewise;
  });
  const isAbridged = report.problems.length > Math.min(causes.length, detailedMax);
  const note = `--verbose shows all ${counted(report.problems.length, 'failure message')} in full.`;
  return [...texts, ...(isAbridged ? [note] : [])].join('\n\n');
}
