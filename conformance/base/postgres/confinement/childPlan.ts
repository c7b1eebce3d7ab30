/**
 * Decides with which environment each program of a child's command line runs, or refuses the child.
 *
 * A program is confined to the scratch database, unless its parent may read other databases and the
 * program is certain to do no more. Such a reader keeps the addresses that it was given.
 */
import type { ChildRequest } from '../../runtime/interceptChildren.ts';
import { posixWord } from '../../text/shellWord.ts';
import { usageError } from '../errors.ts';
import { callerLine } from '../refusal.ts';
import type { ServerFacts } from '../serverRoles.ts';
import type { StatementCheck } from '../statementCheck.ts';
import { childEnvironment, databaseOf, readerEnvironment, urlsIn } from './childEnvironment.ts';
import type { ScratchAddress } from './childEnvironment.ts';
import { commandsOf, isGuardedNode, isInspector, isPsqlQuery } from './commandLine.ts';
import { psqlDatabase, psqlScripts, recreatesDatabase, type Command } from './commandLine.ts';
import { targetText, type Address } from './use.ts';

/** The scratch database of a child. */
export interface ChildTarget {
  readonly address: ScratchAddress;
  readonly facts: ServerFacts;
  readonly check: StatementCheck;
}

export interface ChildRights {
  /** Absent on PGlite, and outside `schema` and the instances. */
  readonly target: ChildTarget | undefined;
  /** Whether it may read other databases, as the children of an import and of `schema` may. */
  readonly mayRead: boolean;
}

export interface ChildPlan extends Pick<ChildRequest, 'args' | 'env'> {
  /** Whether nothing in it can write to any database. */
  readonly isHarmless: boolean;
}

export const childAdvice =
  'Start a migration in `schema`, and let it read DATABASE_URL or the PG* variables, which name the scratch database there if `scratchDatabase` has a `url`.';

/** Holds the shell's commands that restore a reader's variables. An argument would show a password in `ps`. */
const readerVariable = 'BISIM_POSTGRES_READER';

function otherDatabaseOf(command: Command, scratch: string | undefined): Address | undefined {
  // A shell fills in its variables from the new environment.
  const url = urlsIn(command.words.join(' ')).find(
    (each) => !/\$\{?PGDATABASE/.test(each) && (scratch === undefined || !each.includes(scratch)),
  );
  if (url !== undefined) return { database: databaseOf(url) };
  const database = psqlDatabase(command);
  return database === undefined || database === scratch ? undefined : { database };
}

/** Throws if the command can be neither confined nor trusted. */
function isReader(command: Command, { target, mayRead }: ChildRights, child: string): boolean {
  if (recreatesDatabase(command))
    throw usageError(
      `${child} runs ${command.program} with --create, whose statements would replace the real database; it was stopped`,
      'Leave out that option: Bisim creates the scratch database itself.',
    );
  const other = otherDatabaseOf(command, target?.facts.database);
  if (mayRead && isInspector(command)) return true;
  if (mayRead && isGuardedNode(command)) return target === undefined;
  const needsOther = other !== undefined || (command.program === 'psql' && target === undefined);
  if (!needsOther) return false;
  if (mayRead && isPsqlQuery(command)) return true;
  throw usageError(
    `${child} would connect${targetText(other ?? {}) || ' to PostgreSQL'}, not to the scratch database, and may write there; it was stopped`,
    `${childAdvice} To use a second database on purpose, start the child in a method of a store that you wrap with \`external: true\`.`,
  );
}

function restoringScript(confined: NodeJS.ProcessEnv, reading: NodeJS.ProcessEnv): string {
  const names = Object.keys({ ...confined, ...reading });
  const changed = names.filter((name) => /^\w+$/.test(name) && confined[name] !== reading[name]);
  const restore = (name: string, value: string | undefined): string =>
    value === undefined ? `unset ${name}` : `export ${name}=${posixWord(value)}`;
  return changed.map((name) => restore(name, reading[name])).join(';');
}

/** Gives each reader of a shell's line a subshell with its own variables. */
function withSubshells(line: string, readers: readonly Command[]): string {
  return readers.reduceRight((text, { span }) => {
    const { start, end } = span!;
    const subshell = ` (eval "$${readerVariable}"; ${text.slice(start, end)}) `;
    return text.slice(0, start) + subshell + text.slice(end);
  }, line);
}

/** `child` is a phrase such as "the child process started at migrate.ts:4". Throws to refuse it. */
export function planChild(request: ChildRequest, rights: ChildRights, child: string): ChildPlan {
  const { args, env, directory, input } = request;
  const { target } = rights;
  const commands = commandsOf(args);
  const readers = commands.filter((command) => isReader(command, rights, child));
  for (const script of psqlScripts(args, directory, input)) {
    const refusal = target?.check.refusalOf(script);
    if (refusal !== undefined) throw refusal(callerLine());
  }
  const namesAddress = readers.some(({ words }) => /\$|:\/\//.test(words.join(' ')));
  const reading = readerEnvironment(
    env,
    namesAddress && env['DATABASE_URL'] ? undefined : target?.address,
  );
  if (readers.length === commands.length)
    return { args, env: reading, isHarmless: readers.every(isInspector) };
  const confined = childEnvironment(env, directory, target?.address);
  const plan = { args, env: confined, isHarmless: false };
  if (readers.length === 0) return plan;
  return {
    ...plan,
    args: args.with(-1, withSubshells(args.at(-1)!, readers)),
    env: { ...confined, [readerVariable]: restoringScript(confined, reading) },
  };
}
