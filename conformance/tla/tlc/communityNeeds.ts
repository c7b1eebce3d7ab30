/**
 * Supplies the CommunityModules to a spec that would not parse without them.
 *
 * Invariants:
 * - Whatever else provides a module wins: the user's folders and jars, the spec's own file and TLC's
 *   jar. If the stand-ins suffice, they are used. So only the spec decides, and not what is cached.
 * - Like TLC's standard modules, these are not among a spec's files, so they are neither hashed,
 *   linted nor mutated. The hash of the toolkit covers their pin.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { UsageError } from '../../base/errors/usageError.ts';
import { isFile } from '../../base/io/isFile.ts';
import { furtherSequenceOperators, communityImports } from '../modules/communityNames.ts';
import { embeddedModules } from '../modules/embeddedModules.ts';
import { moduleNames, moduleTokens } from '../modules/moduleNames.ts';
import { readModule } from '../modules/readModule.ts';
import { specClosure, wordsOf } from '../modules/specClosure.ts';
import { cachedByText } from '../modules/specText.ts';
import { communityFolder, communityModules, type ModulesOptions } from './communityModules.ts';
import type { Jar } from './jar.ts';
import { classPathOfJar, modulesInJar } from './jarContents.ts';
import { ioModules } from './ioModules.ts';
import { libraryModules } from './proofLibrary/modules.ts';
import type { GeneratedModule, SpecModules } from './stage.ts';

/** The modules that a spec imports, directly or not, and the texts of those that are the user's. */
function importsOf(spec: SpecModules): { missing: string[]; texts: string[] } {
  const { module, libraryPaths = [], modules = [] } = spec;
  const given = [...modules, ...embeddedModules(spec)];
  const names = new Set([basename(module, '.tla'), ...modules.map(({ name }) => name)]);
  const missing: string[] = [];
  const texts: string[] = [];
  for (const name of names) {
    const path = [dirname(module), ...libraryPaths]
      .map((folder) => join(folder, `${name}.tla`))
      .find(isFile);
    const text = given.find((each) => each.name === name)?.text ?? (path && readModule(path));
    if (text === undefined) missing.push(name);
    else texts.push(text);
    const imported =
      text === undefined
        ? (communityImports.get(name) ?? libraryModules.get(name)?.extends ?? [])
        : externalImports(text);
    for (const each of imported) names.add(each);
  }
  return { missing, texts };
}

const externalImports = cachedByText((text): string[] => {
  const words = moduleTokens(text).map((token) => token.text);
  const submodules = words.filter((_, index) => words[index - 1] === 'MODULE');
  return moduleNames(text)
    .imports.map(({ module }) => module)
    .filter((name) => !submodules.includes(name));
});

function usesFurtherOperator(texts: readonly string[]): boolean {
  const words = new Set(texts.flatMap((text) => moduleTokens(text).map((token) => token.text)));
  return furtherSequenceOperators.some(
    (name) => words.has(name) && !texts.some((text) => moduleNames(text).introduced.has(name)),
  );
}

function lacksStandIn(name: string, { missing, texts }: ReturnType<typeof importsOf>): boolean {
  // SequencesExt has a stand-in only beside a proof module that extends it. That imports less.
  const usesStandIn = (): boolean =>
    missing.some((each) => libraryModules.get(each)?.extends?.includes('SequencesExt')) &&
    !usesFurtherOperator(texts);
  if (name === 'SequencesExt') return !usesStandIn();
  const isImported =
    texts.some((text) => externalImports(text).includes(name)) ||
    missing.some((each) => libraryModules.get(each)?.extends?.includes(name));
  return isImported && !libraryModules.has(name) && !ioModules.has(name);
}

/** Spares most specs the tokenizing of their modules. */
function mentionsAny({ module, libraryPaths = [], modules = [] }: SpecModules): boolean {
  const files = isFile(module) ? specClosure(module, libraryPaths).files : [];
  const texts = [
    ...files.map((path) => readFileSync(path, 'utf8')),
    ...modules.map(({ text }) => text),
  ];
  const names = [...communityImports.keys(), ...libraryModules.keys()];
  return texts.map((text) => wordsOf(text)).some((words) => names.some((name) => words.has(name)));
}

function filesInJars({ module, libraryPaths = [] }: SpecModules, jar: Jar | undefined): string[] {
  const own = [dirname(module), ...libraryPaths]
    .filter((folder) => existsSync(folder))
    .flatMap((folder) => readdirSync(folder).map((name) => join(folder, name)))
    .filter((path) => path.endsWith('.jar'));
  const jars = jar === undefined ? own : [...own, jar.path, ...classPathOfJar(jar.path)];
  return jars
    .filter((path) => path !== undefined)
    .flatMap((path) => modulesInJar(path).map(([name]) => basename(name)));
}

/** The modules to supply, starting with one that nothing else provides. Empty if there is no such. */
export function neededCommunityModules(spec: SpecModules, jar?: Jar): string[] {
  if (!mentionsAny(spec)) return [];
  const imports = importsOf(spec);
  const names = imports.missing.filter((name) => communityImports.has(name));
  const cause = names.find(
    (name) => lacksStandIn(name, imports) && !filesInJars(spec, jar).includes(`${name}.tla`),
  );
  return cause === undefined ? [] : [...new Set([cause, ...names])];
}

const reasonFor = ({ module }: SpecModules, name: string): string =>
  `${basename(module)} needs ${name}`;

/** Downloads the modules, if the spec needs them and they are not in the cache. */
export async function fetchNeededModules(
  spec: SpecModules & Pick<ModulesOptions, 'signal'>,
  jar: Jar,
  options: ModulesOptions = {},
): Promise<void> {
  if (existsSync(communityFolder(options))) return;
  const [name] = neededCommunityModules(spec, jar);
  if (name === undefined) return;
  await communityModules({ ...options, signal: spec.signal, reason: reasonFor(spec, name) });
}

/** The texts of the needed modules, once `fetchNeededModules` has run in any process. */
export function suppliedModules(spec: SpecModules, jar?: Jar): GeneratedModule[] {
  const folder = communityFolder();
  if (!existsSync(folder)) return [];
  return neededCommunityModules(spec, jar).flatMap((name) => {
    const path = join(folder, `${name}.tla`);
    return isFile(path) ? { name, text: readFileSync(path, 'utf8') } : [];
  });
}

/** Throws if the spec needs the modules. `setting` is what declines them. */
export function rejectCommunityNeeds(spec: SpecModules, setting: string): void {
  const [name] = neededCommunityModules(spec);
  if (name === undefined) return;
  throw new UsageError(
    'no-library',
    `${reasonFor(spec, name)} from the CommunityModules, which ${setting} declines`,
    `Remove ${setting} to have them downloaded. Or put ${name}.tla and the modules that it imports beside the spec, or in a folder under \`libraries\` in the config.`,
  );
}
