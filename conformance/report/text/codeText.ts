/** Words which branches of the code ran. Those that should have run are among the gaps. */
import { unrunBranches, type CodeCoverage } from '../../base/codeCoverage/codeCoverage.ts';

const listedByDefault = 3;

export function branchCount(blocks: CodeCoverage['blocks']): string {
  const branches = blocks.filter(({ parent }) => parent !== undefined);
  return `${branches.filter(({ ran }) => ran).length} of ${branches.length} branches ran`;
}

/** The result is empty, or ends with a newline. Unloaded files are named even if the rest is only counted. */
export function codeText(code: CodeCoverage | undefined, listedMax = listedByDefault): string {
  if (code === undefined || code.isCutShort) return '';
  const { blocks, unmeasured, unloaded = [] } = code;
  const list = (title: string, items: readonly string[], max = listedMax): string => {
    if (items.length === 0) return '';
    if (max === 0) return `; ${title}: ${items.length}`;
    const more = items.length > max ? ` and ${items.length - max} more` : '';
    return `\n  ${title}: ${items.slice(0, max).join(', ')}${more}`;
  };
  const excused = unrunBranches(code).flatMap(({ file, line, excuse }) =>
    excuse ? `${file}:${line} (${excuse})` : [],
  );
  const uncalled = blocks.flatMap(({ file, line, text, ran, parent }) =>
    ran || parent ? [] : `${text} (${file}:${line})`,
  );
  const glue = Object.keys(code.files).filter((file) => code.files[file] === 'glue');
  const reasons = unmeasured.map(({ file, reason }) => file ?? reason);
  const neverLoaded = list('never loaded', unloaded, Math.max(listedMax, listedByDefault));
  if (blocks.length === 0)
    return `Code: not measured (${reasons.join('; ') || 'only test code and packages were loaded'})${neverLoaded}\n`;
  return `Code: ${branchCount(blocks)}${list('excused', excused)}${list('never called', uncalled)}${list('test files', glue)}${list('not measured', reasons)}${neverLoaded}\n`;
}
