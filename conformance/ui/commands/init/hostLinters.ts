/** No file can meet every project's rules of style, so `bisim init` says how to exempt its own. */
import { relative, resolve } from 'node:path';
import { filesNamed, type HostProject } from './hostProject.ts';

interface Linter {
  /** The name of its configuration. Without one, it is configured in package.json. */
  readonly config?: RegExp;
  /** Shows that it is in use even without a configuration. */
  readonly packageName?: string;
  readonly advice: (config: string, paths: readonly string[]) => string;
}

const quoted = (paths: readonly string[]): string =>
  paths.map((path) => JSON.stringify(path)).join(', ');

const inList =
  (key: string): Linter['advice'] =>
  (config, paths) =>
    `add to ${key} in ${config}:\n  ${quoted(paths)}`;

const inFlatConfig: Linter['advice'] = (config, paths) =>
  `add to the list in ${config}:\n  { ignores: [${quoted(paths)}] }`;

/** Since XO 1, `ignores` beside other keys only limits the files to which those apply. */
const inXoField: Linter['advice'] = (config, paths) =>
  `make xo in ${config} a list, with this entry before your settings (in XO 0.x, add the paths to xo.ignores):\n  { "ignores": [${quoted(paths)}] }`;

const inIgnoreFile =
  (name: string): Linter['advice'] =>
  (config, paths) =>
    `add to ${name}, beside ${config}:\n  ${paths.join('\n  ')}`;

const linters: readonly (readonly [name: string, Linter])[] = [
  ['ESLint', { config: /^eslint\.config\./, advice: inFlatConfig }],
  [
    'ESLint',
    { config: /^\.eslintrc/, packageName: 'eslint', advice: inIgnoreFile('.eslintignore') },
  ],
  ['XO', { config: /^xo\.config\./, advice: inFlatConfig }],
  ['XO', { packageName: 'xo', advice: inXoField }],
  ['Standard', { packageName: 'standard', advice: inList('standard.ignore') }],
  ['Oxlint', { config: /^\.oxlintrc\./, advice: inList('ignorePatterns') }],
  ['Oxfmt', { config: /^\.oxfmtrc\./, advice: inList('ignorePatterns') }],
  [
    'Biome',
    {
      config: /^biome\.jsonc?$/,
      advice: (config, paths) =>
        `add to files.includes in ${config}, after "**" (in Biome 1, to files.ignore without "!"):\n  ${quoted(paths.map((path) => `!${path}`))}`,
    },
  ],
  [
    'Prettier',
    {
      config: /^(\.prettierrc|prettier\.config\.)/,
      packageName: 'prettier',
      advice: inIgnoreFile('.prettierignore'),
    },
  ],
];

export function linterNotes(
  { folder, homes, packages }: HostProject,
  paths: readonly string[],
): string[] {
  const notes = new Map<string, string>();
  for (const [name, { config: pattern, packageName = '', advice }] of linters) {
    const [found] = pattern ? filesNamed(homes, pattern) : [];
    if (notes.has(name) || (found === undefined && !packages.has(packageName))) continue;
    const config = found ?? resolve(folder, 'package.json');
    const isFormatter = ['Prettier', 'Oxfmt', 'Biome'].includes(name);
    const checked = paths
      .filter((path) => (isFormatter ? /([jt]s|json|yml)$/ : /[jt]sx?$/).test(path))
      .map((path) => relative(resolve(config, '..'), resolve(folder, path)).replaceAll('\\', '/'));
    notes.set(name, `To keep ${name} passing, ${advice(relative(folder, config), checked)}`);
  }
  return [...notes.values()];
}
