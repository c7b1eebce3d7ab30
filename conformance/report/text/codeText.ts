/** Words which branches of the code ran. Those that should have run are among the gaps. */
import { unrunBranches, type CodeCoverage } from '../../base/codeCoverage/codeCoverage.ts';

export function branchCount(blocks: CodeCoverage['blocks']): string {
  const branches = blocks.filter(({ parent }) => parent !== undefined);
  return `${branches.filter(({ ran }) => ran).length} of ${branches.length} branches ran`;
}

/** The result is empty, or ends with a newline. If it lists nothing, it is one line of counts. */
export function codeText(code: CodeCoverage | undefined, listedMax = 3): string {
  if (code === undefined) return '';
  const { blocks, unmeasured } = code;
  const list = (title: string, items: readonly string[]): string => {
    if (items.length === 0) return '';
    if (listedMax === 0) return `; ${title}: ${items.length}`;
    const more = items.length > listedMax ? ` and ${items.length - listedMax} more` : '';
    return `\n  ${title}: ${items.slice(0, listedMax).join(', ')}${more}`;
  };
  const excused = unrunBranches(code).flatMap(({ file, line, excuse }) =>
    excuse ? `${file}:${line} (${excuse})` : [],
  );
  const uncalled = blocks.flatMap(({ file, line, text, ran, parent }) =>
    ran || parent ? [] : `${text} (${file}:${line})`,
  );
  const glue = Object.keys(code.files).filter((file) => code.files[file] === 'glue');
  const reasons = unmeasured.map(({ file, reason }) => file ?? reason);
  if (blocks.length === 0)
    return `Code: not measured (${reasons.join('; ') || 'only test code and packages were loaded'})\n`;
  return `Code: ${branchCount(blocks)}${list('excused', excused)}${list('never called', uncalled)}${list('test files', glue)}${list('not measured', reasons)}\n`;
}
