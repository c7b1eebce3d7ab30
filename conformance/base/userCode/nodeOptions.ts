/** The options with which Node was started, on its command line or in NODE_OPTIONS. */
import { parseArgs } from 'node:util';

/** Node splits the variable at spaces. Within double quotes, a backslash escapes any character. */
function wordsOf(text: string): string[] {
  const words = text.match(/(?:[^ "]|"(?:[^"\\]|\\[^])*")+/g) ?? [];
  return words.map((word) =>
    word.replace(/"((?:[^"\\]|\\[^])*)"/g, (_, quoted: string) => quoted.replace(/\\([^])/g, '$1')),
  );
}

const list = { type: 'string', multiple: true } as const;
const options = {
  conditions: { ...list, short: 'C' },
  require: { ...list, short: 'r' },
  import: list,
  loader: list,
  'experimental-loader': list,
  'env-file': list,
  'env-file-if-exists': list,
} as const;

const parse = (args: string[]): ReturnType<typeof parseArgs>['values'] =>
  parseArgs({ args, options, strict: false }).values;

// Node has read the variable once, so a later assignment to it must have no effect here either.
const ofVariable = parse(wordsOf(process.env['NODE_OPTIONS'] ?? ''));
const ofCommandLine = parse(process.execArgv);
const valuesOf = (...names: (keyof typeof options)[]): string[] =>
  names.flatMap((name) => [ofVariable[name] ?? [], ofCommandLine[name] ?? []].flat()).map(String);

export type ImportKind = 'import' | 'require';

/** Those that the user has given with `--conditions`. */
export const addedConditions = (): string[] => valuesOf('conditions');

/** The conditions by which Node selects among `exports` and `imports`, for this kind of import. */
export function nodeConditions(kind: ImportKind): string[] {
  const hasAddOns = !('no-addons' in ofVariable || 'no-addons' in ofCommandLine);
  return [
    'node',
    kind,
    ...(process.features.require_module ? ['module-sync'] : []),
    ...(hasAddOns ? ['node-addons'] : []),
    ...addedConditions(),
  ];
}

/** The flags that make a child process resolve as this one does. */
export const conditionFlags = (): string[] =>
  addedConditions().map((name) => `--conditions=${name}`);

/** The flags of the command line that make a thread load modules as this one does. */
export const loaderFlags = (): string[] =>
  Object.keys(options)
    .filter((name) => !name.startsWith('env-file'))
    .flatMap((name) => [ofCommandLine[name] ?? []].flat().map((value) => `--${name}=${value}`));

/** The paths and package names of the modules that Node has run before the program. */
export const preloadedModules = (): string[] =>
  valuesOf('require', 'import', 'loader', 'experimental-loader');

/** The files from which Node has read environment variables. */
export const environmentFiles = (): string[] => valuesOf('env-file', 'env-file-if-exists');
