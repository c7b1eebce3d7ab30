/**
 * Checks that hardRules.json lists tests for each of the nine rules in
 * docs/internals/hard-rules.md, and that those tests exist.
 */
import type { FileSet, Violation } from './fileSet.ts';

type TitlesByFile = Readonly<Record<string, readonly string[]>>;

const listPath = 'test/repository/rules/hardRules.json';
const rulesCount = 9;

export function hardRulesNameTests(files: FileSet): Violation[] {
  const tests = JSON.parse(files.get(listPath) ?? '{}') as Record<number, TitlesByFile>;
  return Array.from({ length: rulesCount }, (_, index) => index + 1)
    .flatMap((rule) => findProblems(rule, tests[rule] ?? {}, files))
    .map((message) => ({ path: listPath, message }));
}

function findProblems(rule: number, tests: TitlesByFile, files: FileSet): string[] {
  if (Object.values(tests).flat().length === 0) return [`rule ${rule} names no test`];
  return Object.entries(tests).flatMap(([path, titles]) => {
    const text = files.get(path);
    if (text === undefined) return [`rule ${rule}: there is no ${path}`];
    return titles
      .filter((title) => !hasTitle(text, title))
      .map((title) => `rule ${rule}: ${path} has no test "${title}"`);
  });
}

/** Matches the title as a whole string literal with any kind of quotes, or as a transcript's comment. */
function hasTitle(text: string, title: string): boolean {
  if (text.split('\n').includes(`# ${title}`)) return true;
  return ["'", '"', '`'].some((quote) => text.includes(`${quote}${title}${quote}`));
}
