/**
 * Words the failures of `bisim verify`. One bug usually fails several models, each on many paths, so
 * the terminal shows one counterexample, and a line for each other violated action or property.
 */
import type { Claim } from '../../base/verdict/findings.ts';
import type { Ending } from '../outcomes/outcome.ts';
import type {
  ModelReport,
  MutantReport,
  VerifyReport,
} from '../../results/schemas/verifyReport.ts';
import { listOf } from '../../base/text/quantities.ts';
import { groupedBy } from '../../base/collections/groupBy.ts';
import { proofProblem } from './proofText.ts';
import { verifyOnlyCommand, mutantSentence } from '../../results/verify/labels.ts';
import { clusterProblems } from '../../checks/fuzz/fuzzProblems.ts';
import { problemTextWithAdvice } from './problemText.ts';

interface Failure {
  readonly name: string;
  readonly problems: readonly string[];
  readonly next?: string | undefined;
  readonly repeat?: string;
}

/** A failure with more lines is shown in full only if it is the first such. */
const briefLinesMax = 12;
const namesMax = 5;

function checkFailures(report: VerifyReport): Failure[] {
  const { models, proofs = [], combinations = [], harnesses = [], clusters = [] } = report;
  const failure = (name: string, problems: readonly string[], flags = ''): Failure => ({
    name,
    problems: problems.map((text) => `${name}: ${text}`),
    repeat: verifyOnlyCommand(name) + flags,
  });
  return [
    ...models.map((it) => ({ ...failure(it.name, it.problems), next: adviceFor(it) })),
    ...[...combinations, ...harnesses].map(({ name, problems, tier }) =>
      failure(name, problems, ` --tier ${tier}`),
    ),
    ...clusters.map((each) => failure(each.name, clusterProblems(each).map(problemTextWithAdvice))),
    ...proofs
      .filter(({ verdict }) => verdict !== 'ok')
      .map((each) => ({ ...failure(each.name, []), problems: [proofProblem(each)] })),
  ].filter(({ problems }) => problems.length > 0);
}

function adviceFor({ failedBinding, falseConjunct }: ModelReport): string | undefined {
  if (failedBinding) return 'Correct the code or its binding or, if those are right, the spec.';
  return falseConjunct && 'Correct the action that leads to the last state, or else the property.';
}

const violatedBy = ({ claims = [] }: VerifyReport, { name }: Failure): Claim[] =>
  claims.filter((each) => each.subject === name && each.violation && each.kind !== 'mutant');

/** Groups the failures by what they violate. The most informative ones come first. */
export function failuresByCause(report: VerifyReport): Failure[][] {
  const { otherProblems = [], mutants } = report;
  const mutantsWith = (wanted: MutantReport['verdict'], next: string): Failure[] =>
    mutants.list.flatMap((each) => {
      const own = { name: `mutant ${each.id}`, next, repeat: verifyOnlyCommand(each.model) };
      return each.verdict === wanted ? { ...own, problems: [mutantSentence(each)] } : [];
    });
  const failures = [
    ...checkFailures(report),
    ...otherProblems.map(({ text }) => ({ name: text.split(': ', 1)[0]!, problems: [text] })),
    ...mutantsWith('survived', 'Extend the model or its properties until they detect this mutant.'),
  ];
  // A failed model leaves all its mutants without a verdict, which is no further failure.
  if (failures.length === 0) failures.push(...mutantsWith('error', 'Correct it in mutants.json.'));
  const causeOf = (failure: Failure): string => {
    const violated = violatedBy(report, failure);
    const actions = violated.flatMap(({ kind, name }) => (kind === 'action' ? name : [])).join();
    return actions || (violated[0]?.violation ?? failure.problems[0]!.replace(failure.name, ''));
  };
  // Only a failure that is located in the spec or the code has advice.
  const rank = (it: Failure): number => (violatedBy(report, it).length === 0 ? 2 : it.next ? 0 : 1);
  failures.sort((a, b) => rank(a) - rank(b) || a.problems[0]!.length - b.problems[0]!.length);
  return groupedBy(failures, causeOf);
}

/** The first counterexample and the short remarks of one check, and a line for all else. */
function detailText(failure: Failure, report: VerifyReport): string {
  const shown = failure.problems.filter((text, i) => i === 0 || text.split('\n').length <= 2);
  const omitted = shown.length < failure.problems.length ? violatedBy(report, failure) : [];
  for (const { violation = '' } of omitted)
    if (!shown.some((text) => text.includes(violation))) shown.push(`Also: ${violation}`);
  return shown.join('\n');
}

/** A problem may have its own lines of advice, which belong in the ending. */
const adviceLine = /\n(next|repeat): (.*(?:\n .*)*)/g;
/** A mutant's task and its error may both name it. JUnit has that text as the name of a case. */
const repeatedName = /(?<=^mutant )(.+?: )\1/gm;

/** A spec directory as a whole fails on an action only if none of its models reaches it. */
function defaultAdvice(failure: Failure, report: VerifyReport): string {
  const isDirectory = report.otherProblems?.some(({ room }) => room === failure.name);
  return isDirectory && violatedBy(report, failure).some(({ kind }) => kind === 'action')
    ? 'Replay a model whose constants enable that action, or correct its guards.'
    : 'Correct the first failure above.';
}

/** Returns undefined if nothing failed. */
export function describeFailures(report: VerifyReport): (Ending & { text: string }) | undefined {
  const causes = failuresByCause(report);
  const [first, ...others] = causes.flat();
  if (first === undefined) return undefined;
  const headline = (failure: Failure): string => {
    const [claim] = violatedBy(report, failure);
    return claim ? `${failure.name}: ${claim.violation}` : failure.problems[0]!.split('\n', 1)[0]!;
  };
  const long = causes.filter(([each]) => each!.problems[0]!.split('\n').length > briefLinesMax);
  const [lead = '', ...texts] = causes.map((group) => {
    const text = long.indexOf(group) > 0 ? headline(group[0]!) : detailText(group[0]!, report);
    const names = group.slice(1).map(({ name }) => name);
    return names.length === 0 ? text : `${text}\nLikewise: ${listOf(names, namesMax)}`;
  });
  const own = new Map([...lead.matchAll(adviceLine)].map(([, label, text]) => [label, text]));
  if (report.problems.some((problem) => ![lead, ...texts].some((text) => text.includes(problem))))
    texts.push('--verbose shows every failure in full, and any mutants that could not be judged.');
  const more = others.length === 0 ? '' : `; ${others.length} more did not pass`;
  // The gaps of an inconclusive run say what to do.
  const advice = report.verdict === 'unknown' ? undefined : defaultAdvice(first, report);
  return {
    text: [lead.replaceAll(adviceLine, ''), ...texts].join('\n\n').replace(repeatedName, '$1'),
    summary: headline(first).replace(repeatedName, '$1').replace(/[.:]$/, '') + more,
    next: own.get('next') ?? first.next ?? advice,
    repeat: own.get('repeat') ?? first.repeat,
  };
}
