/** Finds what the indentation of TLA+ text decides: where each item of a bulleted list ends. */
import { expandTabs } from '../../base/errors/diagnostic.ts';
import { createTokenizer } from './tokenizer.ts';

const tokenize = createTokenizer(/\/\\|\\\/|\\[a-z]+|<<|>>|\[\]|\w+|\S/);
const junctions = new Set(['/\\', '\\/', '\\land', '\\lor']);
const openers = new Set(['(', '[', '{', '<<', 'IF', 'THEN', 'LET']);
const closers = new Set([')', ']', '}', '>>', 'THEN', 'ELSE', 'IN']);
const operandEnd = /^(?!(?:IF|THEN|ELSE|IN|CASE|ENABLED)$)(?:[\w")\]}'@]|>>)/;

interface Item {
  readonly bullet: string;
  readonly column: number;
  /** The number of brackets around it. */
  readonly depth: number;
  tokenCount: number;
}

/**
 * The number of tokens in each item, in the order of the bullets. Two texts with the same tokens
 * and the same lengths are the same formulas.
 */
export function listItemLengths(text: string): number[] {
  const source = text
    .split(/\r\n?|\n/)
    .map(expandTabs)
    .join('\n');
  const items: Item[] = [];
  let open: Item[] = [];
  let depth = 0;
  let previous = '';
  for (const { kind, text: token, offset } of tokenize(source)) {
    if (kind === 'comment') continue;
    const column = offset - source.lastIndexOf('\n', offset);
    if (closers.has(token)) depth--;
    const continuesList = open.some((item) => item.column === column && item.bullet === token);
    open = open.filter((item) => item.column < column && item.depth <= depth);
    for (const item of open) item.tokenCount++;
    if (junctions.has(token) && (continuesList || !operandEnd.test(previous))) {
      const item = { bullet: token, column, depth, tokenCount: 0 };
      items.push(item);
      open.push(item);
    }
    if (openers.has(token)) depth++;
    previous = token;
  }
  return items.map(({ tokenCount }) => tokenCount);
}
