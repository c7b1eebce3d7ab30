/**
 * Version 0.5.0 reworded the titles of the tests. Vitest passes if its filter `-t` selects no test, so
 * a test takes its former title if the filter matches only that one.
 */
import type { RunnerTestSuite } from 'vitest';
import type { SuiteOutline, TestOutline } from './suitePlan.ts';

interface WorkerState {
  readonly config?: { readonly testNamePattern?: RegExp | string };
}

const namesOf = (suite: RunnerTestSuite | undefined): string[] =>
  suite === undefined ? [] : [...namesOf(suite.suite), suite.name];

export function titleUnderFilter(
  { title, formerTitle = title }: TestOutline,
  { excludesByFormerTitles }: SuiteOutline,
  suite: RunnerTestSuite | undefined,
): string {
  if (formerTitle === title) return title;
  const state = Reflect.get(globalThis, '__vitest_worker__') as WorkerState | undefined;
  // A later Vitest may keep its filter elsewhere.
  if (state?.config === undefined) return `${title} (${formerTitle})`;
  const { testNamePattern = '' } = state.config;
  const matches = (name: string): boolean =>
    [' ', ' > '].some((gap) => [...namesOf(suite), name].join(gap).search(testNamePattern) >= 0);
  if (matches(formerTitle) === matches(title)) return title;
  // Only a filter that excludes can match a test without a title.
  const isFormer = matches('') ? excludesByFormerTitles : matches(formerTitle);
  return isFormer ? formerTitle : title;
}
