/**
 * Reads the command line of a child, to find the programs that are certain only to read a database,
 * and the SQL that it gives to psql, whose socket cannot be watched.
 */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { isFile } from '../../io/isFile.ts';
import { isEvidentWrite } from './readOnlySql.ts';

/** One program of a command line, as in `pg_dump shop | psql`. */
export interface Command {
  /** Without its folder and `.exe`. Empty if the line is too intricate to tell. */
  readonly program: string;
  readonly words: readonly string[];
  /** Its place in the last argument, if that is the line of a shell. */
  readonly span?: { readonly start: number; readonly end: number };
}

const quoted = String.raw`'[^']*'|"(?:[^"\\]|\\[^])*"`;
const wordPattern = new RegExp(String.raw`(?:${quoted}|[^\s'"<>|;&])+`, 'g');
const simpleCommand = new RegExp(String.raw`(?:${quoted}|\\[^]|[<>]&|[^'"|;&\n])+`, 'g');
const quotedPart = /'([^']*)'|"((?:[^"\\]|\\[^])*)"/g;
const keywords = /^\s*(?:(?:if|then|elif|else|while|until|do|!)\s+)*/;
const assignment = /^\w+=/;
/** These could undo the settings on which a guard relies. */
const overridingOptions = /\b(PG|NODE_)?OPTIONS=|\b(PG)?SERVICE=/i;

const programOf = (path = ''): string => path.replace(/^.*[\\/]/, '').replace(/\.exe$/i, '');

const wordsOf = (line: string): string[] =>
  (line.match(wordPattern) ?? []).map((word) =>
    word.replaceAll(
      quotedPart,
      (_, single?: string, double?: string) => single ?? double!.replaceAll(/\\(["$\\])/g, '$1'),
    ),
  );

/** Whether the line has a command inside another, a here-document or a comment. */
const isIntricate = (line: string): boolean =>
  /\$\(|`/.test(line) || /[()#]|<</.test(line.replaceAll(new RegExp(quoted, 'g'), ''));

function commandsOfLine(line: string): Command[] {
  if (isIntricate(line)) return [{ program: '', words: wordsOf(line) }];
  return [...line.matchAll(simpleCommand)]
    .map(({ 0: whole, index }) => {
      const text = whole.replace(keywords, '');
      const start = index + whole.length - text.length;
      const words = wordsOf(text);
      const program = programOf(words.find((word) => !assignment.test(word)));
      return { program, words, span: { start, end: start + text.length } };
    })
    .filter(({ words }) => words.length > 0);
}

/** `args` begins with the program. */
export function commandsOf(args: readonly string[]): Command[] {
  const program = args[0] === process.execPath ? 'node' : programOf(args[0]);
  const [flag, line = ''] = args.slice(-2);
  if (/^(ba|da|z)?sh$/.test(program) && flag === '-c') return commandsOfLine(line);
  if (program.toLowerCase() === 'cmd' && flag === '/c') {
    // Its commands cannot be given an environment each.
    const commands = commandsOfLine(line.replace(/^"(.*)"$/s, '$1'));
    if (commands.length === 1) return commands;
  }
  return [{ program, words: args }];
}

/** These programs send nothing but their own queries. */
export const isInspector = ({ program }: Command): boolean =>
  ['pg_dump', 'pg_isready'].includes(program);

/** With `--create`, a dump of the real database has that database's name, and its restoration may drop it. */
export const recreatesDatabase = ({ program, words }: Command): boolean =>
  ['pg_dump', 'pg_restore'].includes(program) &&
  words.some((word) => /^(--cr(e|ea|eat|eate)?$|-[1BORWabcelsvwx]*C)/.test(word));

/** Whether the command will load `childGuard.ts`. */
export const isGuardedNode = ({ program, words }: Command): boolean =>
  program === 'node' && !words.some((word) => overridingOptions.test(word));

/** The values of an option of psql, which may follow others that have no value, as in `-Atc SQL`. */
function psqlOption({ words }: Command, letter: string, name: string): string[] {
  const pattern = new RegExp(`^(?:-[01AEHSWXabenqstwxz]*${letter}|--${name}=?)([^]*)`);
  return words.flatMap((word, i) => {
    const attached = pattern.exec(word)?.[1];
    return attached === undefined ? [] : attached || (words[i + 1] ?? '');
  });
}

/** The database that a call of psql names with `-d`, unless the shell has yet to fill that in. */
export const psqlDatabase = (command: Command): string | undefined =>
  command.program === 'psql'
    ? psqlOption(command, 'd', 'dbname').find((name) => /^[\w.-]+$/.test(name))
    : undefined;

/** Whether this is psql, and all of its SQL is in sight and harmless in a read-only session. */
export function isPsqlQuery(command: Command): boolean {
  const { program, words } = command;
  if (program !== 'psql' || words.some((word) => overridingOptions.test(word))) return false;
  if (psqlOption(command, 'f', 'file').length > 0) return false;
  const texts = psqlOption(command, 'c', 'command');
  // With neither these options nor a text, psql reads its input.
  if (texts.length === 0)
    return words.some((word) => /^(-[AXqt]*[lV][AXqt]*|--list|--version|--help)$/.test(word));
  return texts.every(
    (text) =>
      /^\\(q|l|d\w*|conninfo)$/.test(text) ||
      (!isEvidentWrite(text) && !/\$|\bwrite\b|read_only/i.test(text)),
  );
}

/** Includes words that are no SQL, to which no rule applies. */
export function psqlScripts(args: readonly string[], directory: string, input: string): string[] {
  const words = programOf(args[0]) === 'psql' ? args : args.flatMap(wordsOf);
  if (!words.some((word) => programOf(word) === 'psql')) return [];
  const scripts = words.map((word) => {
    const value = word.replace(/^(--(command|file)=|-[cf])/, '');
    const path = resolve(directory, value);
    return /\.\w*sql$/.test(path) && isFile(path) ? readFileSync(path, 'utf8') : value;
  });
  // A command of psql ends with its line.
  return [...scripts, input].map((script) => script.replaceAll(/^[ \t]*\\.*/gm, '$&;'));
}
