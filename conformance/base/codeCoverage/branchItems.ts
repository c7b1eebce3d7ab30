/** Identifies the branches that never ran by their content, for a baseline. */
import { readFileSync } from 'node:fs';
import { isFile } from '../io/isFile.ts';
import { fingerprintOf, withoutLayout } from '../text/fingerprint.ts';
import type { CodeSite, GapItem } from '../verdict/findings.ts';
import { functionFinder, type CodeBlock } from './codeCoverage.ts';

/**
 * `branches` are among the `blocks` of the file at `path`. The content of each is its function's name, its condition
 * and all its source, so that code which is added to an unrun branch counts as new.
 */
export function branchItems(
  branches: readonly CodeBlock[],
  blocks: readonly CodeBlock[],
  path: string,
): GapItem[] {
  const lines = isFile(path) ? readFileSync(path, 'utf8').split('\n') : [];
  const functionOf = functionFinder(blocks);
  const syntaxOf = (block: CodeBlock): string => {
    const name = withoutLayout(functionOf(block).text);
    return `${name}#${fingerprintOf([block.file, block.syntax ?? ''])}`;
  };
  const blocksBySyntax = Map.groupBy(blocks, syntaxOf);
  const siteOf = (branch: CodeBlock): CodeSite => {
    const syntax = syntaxOf(branch);
    const copies = blocksBySyntax.get(syntax)!.length;
    const site = { syntax, functionSyntax: functionOf(branch).syntax };
    return copies === 1 ? site : { ...site, copies };
  };
  return branches.map((branch) => {
    const { line, endLine, column = 1, sharesLine, text } = branch;
    const opening = sharesLine
      ? (lines[line - 1] ?? '').slice(0, column - 1)
      : headingOf(lines, line - 1);
    const source = lines.slice(line - 1, endLine).join('\n') || text;
    const fingerprint = fingerprintOf([opening, source].map(withoutLayout));
    return {
      content: `${functionOf(branch).text}#${fingerprint}`,
      site: siteOf(branch),
      text,
      line,
    };
  });
}

const isCode = (line: string): boolean => !/^\s*($|\/[/*]|\*)/.test(line);
const indentOf = (line = ''): number => line.search(/\S/);

/** The `if (…) {` or the like under which the line with this index is the first, if any. */
function headingOf(lines: readonly string[], index: number): string {
  const above = lines.slice(0, index).filter(isCode);
  const last = above.pop() ?? '';
  if (indentOf(last) >= indentOf(lines[index])) return '';
  const endsLongCondition = last.trimStart().startsWith(')');
  if (!endsLongCondition) return last;
  const first = above.findLastIndex((line) => indentOf(line) <= indentOf(last));
  return [...above.slice(first), last].join('\n');
}
