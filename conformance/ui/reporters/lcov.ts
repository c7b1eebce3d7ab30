/**
 * Writes the coverage of the code as an LCOV tracefile. A count is 1 for anything that ran.
 *
 * It includes implicit arms, so it may count more branches than the summary. Its paths are relative
 * to the project's root.
 */
import type { CodeBlock } from '../../base/codeCoverage/codeCoverage.ts';
import { groupedBy } from '../../base/collections/groupBy.ts';
import type { Concluded } from '../../report/text/conclusionText.ts';

/** `-` means that the decision was never reached. */
type LcovBranch = Readonly<{ line: number; taken: 1 | 0 | '-' }>;

export function formatLcov({ code }: Concluded): string {
  const records = groupedBy(code?.blocks ?? [], ({ file }) => file).flatMap(recordOf);
  return `${['TN:', ...records].join('\n')}\n`;
}

const isCounted = ({ ran, excuse }: CodeBlock): boolean => ran || excuse === undefined;

function recordOf(blocks: readonly CodeBlock[]): string[] {
  const ranByLine = linesOf(blocks);
  if (ranByLine.size === 0) return [];
  const lines = [...ranByLine].sort(([a], [b]) => a - b);
  const functions = blocks.filter((block) => block.parent === undefined && isCounted(block));
  const branches = branchesOf(blocks, ranByLine);
  return [
    `SF:${blocks[0]!.file}`,
    ...functions.map((each) => `FN:${each.nameLine ?? each.line},${nameOf(each)}`),
    ...functions.map((each) => `FNDA:${Number(each.ran)},${nameOf(each)}`),
    `FNF:${functions.length}`,
    `FNH:${functions.filter(({ ran }) => ran).length}`,
    ...groupedBy(branches, ({ line }) => String(line)).flatMap((onLine) =>
      onLine.map(({ line, taken }, index) => `BRDA:${line},0,${index},${taken}`),
    ),
    `BRF:${branches.length}`,
    `BRH:${branches.filter(({ taken }) => taken === 1).length}`,
    ...lines.map(([line, ran]) => `DA:${line},${Number(ran)}`),
    `LF:${lines.length}`,
    `LH:${lines.filter(([, ran]) => ran).length}`,
    'end_of_record',
  ];
}

/** A name must be unique in its file, and a comma would end it. */
const nameOf = ({ text, id }: CodeBlock): string => `${text.replace(/[\s,]+/g, ' ')}:${id}`;

/** A line ran if the code at its beginning did, or any block that starts on it. */
function linesOf(blocks: readonly CodeBlock[]): Map<number, boolean> {
  const ranByLine = new Map<number, boolean>();
  // Inner blocks come later, and so decide the lines that begin in them.
  for (const block of blocks) {
    for (
      let line = block.sharesLine ? block.line + 1 : block.line;
      line <= block.endLine;
      line += 1
    ) {
      if (isCounted(block)) ranByLine.set(line, block.ran);
      else ranByLine.delete(line);
    }
  }
  for (const { line, nameLine = line, ran } of blocks.filter(isCounted)) {
    for (const first of [nameLine, line])
      ranByLine.set(first, ran || ranByLine.get(first) === true);
  }
  return ranByLine;
}

function branchesOf(blocks: readonly CodeBlock[], ranByLine: Map<number, boolean>): LcovBranch[] {
  const entered = new Set(blocks.filter(({ ran }) => ran).map(({ id }) => id));
  const branches = blocks.filter(isCounted).flatMap<LcovBranch>(({ line, ran, parent }) => {
    if (parent === undefined) return [];
    return ran ? { line, taken: 1 } : { line, taken: entered.has(parent) ? 0 : '-' };
  });
  // LCOV 2 requires that a line which ran took one of its branches, so the implicit arm is added.
  return groupedBy(branches, ({ line }) => String(line)).flatMap((onLine): LcovBranch[] => {
    const { line } = onLine[0]!;
    const tookImplicitArm = ranByLine.get(line) && onLine.every(({ taken }) => taken !== 1);
    return tookImplicitArm ? [...onLine, { line, taken: 1 }] : onLine;
  });
}
