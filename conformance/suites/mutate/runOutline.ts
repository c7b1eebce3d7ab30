/**
 * An input that is in no file, such as a variable of the environment, may make a binding check less.
 * The verdict of a mutant is therefore reused only if the unchanged code has just run with the same outline.
 */
import type { CodeCoverage } from '../../base/codeCoverage/codeCoverage.ts';
import type { Findings } from '../../base/verdict/findings.ts';

/** The branches that ran, if they were measured, and the claims and gaps, without any counts. */
export function outlineOf(code: CodeCoverage | undefined, findings: Findings | undefined): string {
  const facts = [
    ...(code?.blocks ?? []).map(({ file, id, ran }) => [file, id, ran]),
    ...(findings?.claims ?? []).map(({ kind, name, scope }) => [kind, name, scope]),
    ...(findings?.gaps ?? []).map(({ id, name }) => [id, name]),
  ];
  return facts
    .map((fact) => JSON.stringify(fact))
    .sort()
    .join();
}
