/** The environment of a child process, in which every way to PostgreSQL leads to the scratch database, or is read-only. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../errors/attempt.ts';
import { absentHost } from './sockets.ts';

export interface ScratchAddress {
  readonly url: string;
  /** The same address, as libpq's variables. */
  readonly variables: Readonly<Record<string, string>>;
}

/**
 * The server refuses a connection that asks for a text search configuration which its database lacks.
 * Only a scratch database has this one, so PGOPTIONS confines even `psql -d shop`. The name shows in
 * the server's error.
 */
const passport = '_bisim.only_the_scratch_database_is_allowed';

const passportOption = `-c default_text_search_config=${passport}`;
const readOnlyOption = '-c default_transaction_read_only=true';

export const passportSql: string = `DO $$ BEGIN
  EXECUTE format('CREATE TEXT SEARCH CONFIGURATION ${passport} (COPY = %s)', get_current_ts_config());
END $$`;

const noScratch: ScratchAddress = {
  url: `postgresql://bisim@${encodeURIComponent(absentHost)}/none`,
  variables: { PGHOST: absentHost, PGDATABASE: 'none' },
};

/** The scheme may name a driver, as in `postgresql+psycopg`. */
const scheme = String.raw`(?:jdbc:)?postgres(?:ql)?(?:\+\w+)?://`;
const urlStart = new RegExp(`^${scheme}`);
const assignment = /^\s*(?:export\s+)?(\w+)\s*=\s*["']?([^\s"']*)/gm;

export const urlsIn = (text: string): string[] =>
  text.match(new RegExp(String.raw`${scheme}[^\s"'\\;]*`, 'g')) ?? [];

export const databaseOf = (url: string): string | undefined =>
  /:\/\/[^/?]*\/([\w.-]+)(?:\?[^@]*)?$/.exec(url)?.[1];

/** The variables that a child may load from a `.env` file. Loaders keep a variable that is set. */
function dotenvVariables(cwd: string): (readonly [name: string, value: string])[] {
  const folders = new Set([cwd, join(cwd, 'prisma'), process.cwd()]);
  return [...folders].flatMap((folder) =>
    // What cannot be read here, the child cannot read either.
    (attempt(() => readdirSync(folder, { withFileTypes: true })) ?? [])
      .filter((file) => /^\.env(\.|$)/.test(file.name) && !file.isFIFO())
      .flatMap(({ name }) => attempt(() => readFileSync(join(folder, name), 'utf8')) ?? [])
      .flatMap((text) => [...text.matchAll(assignment)])
      .map(([, name, value]) => [name!, value!] as const),
  );
}

function redirect(url: string, scratchUrl: string): string {
  // The code has named the scratch database itself, perhaps with another user.
  if (databaseOf(url) === databaseOf(scratchUrl)) return url;
  const redirected = scratchUrl.replace(urlStart, urlStart.exec(url)![0]);
  // Prisma takes the schema of its tables from the URL.
  const schema = /[?&](schema=[^&]*)/.exec(url)?.[1];
  if (schema === undefined) return redirected;
  return `${redirected}${redirected.includes('?') ? '&' : '?'}${schema}`;
}

export function childEnvironment(
  given: NodeJS.ProcessEnv,
  cwd: string,
  { url, variables }: ScratchAddress = noScratch,
): NodeJS.ProcessEnv {
  const isRedirected = given['PGDATABASE'] === variables['PGDATABASE'];
  const env = isRedirected ? { ...variables, ...given } : { ...given, ...variables };
  const inFiles = dotenvVariables(cwd);
  for (const [name, value] of inFiles) if (urlStart.test(value)) env[name] ??= value;
  if (!inFiles.some(([name]) => name === 'DATABASE_URL')) env['DATABASE_URL'] ??= url;
  for (const [name, value = ''] of Object.entries(env))
    if (urlStart.test(value)) env[name] = redirect(value, url);
  // These would take precedence.
  delete env['PGSERVICE'];
  delete env['PGHOSTADDR'];
  env['PGOPTIONS'] = withOption(env, passportOption);
  return env;
}

/** The environment of a program that only reads. It gets the scratch database if it is given no other. */
export function readerEnvironment(
  given: NodeJS.ProcessEnv,
  scratch: ScratchAddress | undefined,
): NodeJS.ProcessEnv {
  const hasDatabase = 'PGDATABASE' in given || 'PGSERVICE' in given;
  const defaults = scratch && !hasDatabase && { ...scratch.variables, DATABASE_URL: scratch.url };
  return { ...defaults, ...given, PGOPTIONS: withOption(given, readOnlyOption) };
}

/** The user's own part of PGOPTIONS. */
export const ownOptions = ({ PGOPTIONS = '' }: NodeJS.ProcessEnv): string =>
  PGOPTIONS.replaceAll(passportOption, '').replaceAll(readOnlyOption, '').trim();

const withOption = (env: NodeJS.ProcessEnv, option: string): string =>
  `${ownOptions(env)} ${option}`.trim();
