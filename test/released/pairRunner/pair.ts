/**
 * A pair is a user's project in a correct and a broken version. A language model wrote each with only
 * what the manual describes. The folder `../pairs/NAME` holds the correct version, and:
 *
 *   package.json   The script `test` gives the verdict. If there is a script `before`, the correct version
 *                  must pass it, and `test` follows in that folder. Any other script wrote a file of `written/`.
 *   pair.json      The kinds of the pair, the edit that makes the broken version, and that version's violations.
 *   _tsconfig.json Becomes `tsconfig.json`. It may have options that our linter rejects, such as `baseUrl`.
 *   written/       The baseline, types or saved failures that a release wrote for the project. Never edit these.
 */
import { cpSync, existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';

export type Variant = 'correct' | 'broken';

export interface Pair {
  readonly name: string;
  readonly folder: string;
  readonly kinds: readonly string[];
  readonly bug: { readonly file: string; readonly find: string; readonly replace: string };
  /** The `violations` in the verdict of the broken version. */
  readonly violations: readonly string[];
  readonly scripts: { readonly test: string; readonly before?: string };
}

type PairFile = Pick<Pair, 'kinds' | 'bug' | 'violations'>;

const root = join(import.meta.dirname, '../pairs');
const readJson = (path: string): unknown => JSON.parse(readFileSync(path, 'utf8'));

function readPair(name: string): Pair {
  const folder = join(root, name);
  const { kinds, bug, violations } = readJson(join(folder, 'pair.json')) as PairFile;
  const { scripts } = readJson(join(folder, 'package.json')) as Pick<Pair, 'scripts'>;
  return { name, folder, kinds, bug, violations, scripts };
}

export const pairs: readonly Pair[] = readdirSync(root).map(readPair);

/** Writes the correct version as its user has it. */
export function writeProject({ folder }: Pair, target: string): void {
  const filter = (path: string): boolean =>
    !['pair.json', 'written'].includes(relative(folder, path));
  cpSync(folder, target, { recursive: true, filter });
  const tsconfig = join(target, '_tsconfig.json');
  if (existsSync(tsconfig)) renameSync(tsconfig, join(target, 'tsconfig.json'));
  const written = join(folder, 'written');
  if (existsSync(written)) cpSync(written, target, { recursive: true });
}

export function plantBug({ name, bug }: Pair, target: string): void {
  const parts = readFileSync(join(target, bug.file), 'utf8').split(bug.find);
  if (parts.length !== 2) throw new Error(`${name}: ${bug.file} must have "${bug.find}" once`);
  writeFileSync(join(target, bug.file), parts.join(bug.replace));
}
