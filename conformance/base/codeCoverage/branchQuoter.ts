/** Quotes a branch that never ran, without blaming the rest of its line. */
import { readFileSync } from 'node:fs';
import { isFile } from '../io/isFile.ts';
import { shorten } from '../text/shorten.ts';
import type { CodeBlock } from './codeCoverage.ts';

const partLengthMax = 40;

/** For the blocks of the file at `path`. A result is, for example, "the part `{}` of: a = a || {};". */
export function branchQuoter(path: string): (block: CodeBlock) => string {
  const lines = isFile(path) ? readFileSync(path, 'utf8').split('\n') : [];
  return ({ parent, sharesLine, text, line, endLine, column = 1, endColumn = Infinity }) => {
    if (parent === undefined || !sharesLine) return text;
    const end = endLine === line ? endColumn - 1 : undefined;
    const part = lines[line - 1]?.slice(column - 1, end).trim();
    return part ? `the part \`${shorten(part, partLengthMax)}\` of: ${text}` : `a part of: ${text}`;
  };
}
