/** Finds the SQL that a command line gives to psql, whose socket cannot be watched. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { isFile } from '../../io/isFile.ts';

const shellWord = /(?:'[^']*'|"(?:[^"\\]|\\[^])*"|[^\s'"<>|;&])+/g;
const quotedPart = /'([^']*)'|"((?:[^"\\]|\\[^])*)"/g;
const program = /(^|[\\/])psql(\.exe)?$/;
const optionPrefix = /^(--(command|file)=|-[cf])/;

const wordsOf = (line: string): string[] =>
  (line.match(shellWord) ?? []).map((word) =>
    word.replaceAll(
      quotedPart,
      (_, single?: string, double?: string) => single ?? double!.replaceAll(/\\(["$\\])/g, '$1'),
    ),
  );

/** Includes words that are no SQL, to which no rule applies. */
export function psqlScripts(args: readonly string[], directory: string, input: string): string[] {
  const hasPsql = (words: readonly string[]): boolean => words.some((word) => program.test(word));
  const words = program.test(args[0] ?? '') && args.length > 1 ? args : args.flatMap(wordsOf);
  if (!hasPsql(words)) return [];
  const scripts = words.map((word) => {
    const value = word.replace(optionPrefix, '');
    const path = resolve(directory, value);
    return /\.\w*sql$/.test(path) && isFile(path) ? readFileSync(path, 'utf8') : value;
  });
  // A command of psql ends with its line.
  return [...scripts, input].map((script) => script.replaceAll(/^[ \t]*\\.*/gm, '$&;'));
}
