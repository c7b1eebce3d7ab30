/** Finds keys that occur twice in one object. JSON and JavaScript silently keep only the last. */
import { readFileSync } from 'node:fs';
import { basename, relative } from 'node:path';
import type { CodeClosure } from '../../base/userCode/codeClosure.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';

/** A comment, a string, a word or any other character. */
const token =
  /\/\/.*|\/\*[^]*?\*\/|'(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"|`(?:[^`\\]|\\[^])*`|[\w$]+|\S/g;

export function repeatedKeyGaps(path: string): Gap[] {
  const source = readFileSync(path, 'utf8');
  const tokens = [...source.matchAll(token)].filter(([text]) => !/^\/[/*]/.test(text));
  /** For each open bracket, its keys so far if it is a brace. */
  const open: (Set<string> | undefined)[] = [];
  const gaps: Gap[] = [];
  for (const [at, { 0: text, index }] of tokens.entries()) {
    if (/^[{[(]$/.test(text)) open.push(text === '{' ? new Set() : undefined);
    else if (/^[}\])]$/.test(text)) open.pop();
    if (tokens[at + 1]?.[0] !== ':' || !/^[{,]$/.test(tokens[at - 1]?.[0] ?? '')) continue;
    // In TypeScript, a return type may follow the comma after the last parameter.
    if (text === ')') continue;
    const name = text.replace(/^["'](.*)["']$/, '$1');
    const keys = open.at(-1);
    if (keys?.has(name) === true) {
      const line = source.slice(0, index).split('\n').length;
      const problem = `${basename(path)}:${line} sets ${name} again, which discards its first value`;
      const location = { file: relative(process.cwd(), path), line };
      gaps.push(gap('repeated-key', problem, { name, location }));
    }
    keys?.add(name);
  }
  return gaps;
}

/** The closure of an adapter has no files, and its entry is the spec. */
export const repeatedBindingKeyGaps = ({ entry, files }: CodeClosure): Gap[] =>
  files.includes(entry) ? repeatedKeyGaps(entry) : [];
