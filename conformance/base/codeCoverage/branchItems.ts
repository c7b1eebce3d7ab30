/** Identifies the branches that never ran by their content, for a baseline. */
import { readFileSync } from 'node:fs';
import { isFile } from '../io/isFile.ts';
import { fingerprintOf, withoutLayout } from '../text/fingerprint.ts';
import type { GapItem } from '../verdict/findings.ts';
import { functionFinder, type CodeBlock, type CodeCoverage } from './codeCoverage.ts';

/**
 * `branches` are in the file at `path`. The content of each is its function's name and all its source,
 * so that code which is added to an unrun branch counts as new.
 */
export function branchItems(
  branches: readonly CodeBlock[],
  code: CodeCoverage,
  path: string,
): GapItem[] {
  const lines = isFile(path) ? readFileSync(path, 'utf8').split('\n') : [];
  const functionOf = functionFinder(code.blocks.filter(({ file }) => file === branches[0]?.file));
  return branches.map((branch) => {
    const { line, endLine, text } = branch;
    const previous = lines[line - 2] ?? '';
    const isOwnCondition = /^[\s}]*(else )?if\s*\(.*\)\s*$|^\s*case .*:\s*$/.test(previous);
    const source = lines.slice(isOwnCondition ? line - 2 : line - 1, endLine).join('\n') || text;
    const content = `${functionOf(branch).text}#${fingerprintOf([withoutLayout(source)])}`;
    return { content, text, line };
  });
}
