/**
 * Lets a user's name win over a definition of a shipped module. TLA+ forbids defining a name twice, so
 * every definition that a release adds to such a module would otherwise break someone's spec.
 *
 * Given `EXTENDS RaftMembershipRules` and the user's `IsCandidate(n) == …`, the checkers get copies of
 * the shipped modules in which that operator is called `IsCandidat_`.
 *
 * Invariants:
 * - The shipped modules keep their meaning: all of them are renamed alike, and none sees the user's name.
 * - A new name has the length of the old one, so bullets stay aligned and locations fit the files.
 * - Only files decide the names, so a module that is generated from the renamed text still fits it.
 * - A spec without such a clash is left as it is.
 */
import { realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, sep } from 'node:path';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { ownPackage } from '../../base/installation/packageVersion.ts';
import { moduleNames, withRenamedOperators, type ModuleNames } from '../modules/moduleNames.ts';
import { readModule, specBytesMax } from '../modules/readModule.ts';
import type { GeneratedModule, SpecModules } from './stage.ts';
import { asciiModule } from '../modules/unicode/conversion.ts';
import { embeddedModules } from '../modules/embeddedModules.ts';

export interface ShadowedName {
  readonly name: string;
  /** What the shipped modules call their definition instead. */
  readonly replacement: string;
  readonly shippedModule: string;
  readonly userModule: string;
}

interface Module extends ModuleNames {
  readonly name: string;
  readonly text: string;
  readonly isShipped: boolean;
}

type Modules = ReadonlyMap<string, Module>;

let shippedRoots: readonly string[] | undefined;

function isShippedFolder(folder: string): boolean {
  if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory()) return false;
  shippedRoots ??= [ownPackage()?.folder ?? []]
    .flat()
    .flatMap((root) =>
      ['specs', 'src/recorded'].map((each) => join(realpathSync(root), each, sep)),
    );
  const path = realpathSync(folder);
  return shippedRoots.some((root) => path.startsWith(root));
}

function textIn(folder: string, name: string): string | undefined {
  const path = join(folder, `${name}.tla`);
  try {
    const stats = statSync(path, { throwIfNoEntry: false });
    return stats?.isFile() && stats.size <= specBytesMax ? readModule(path) : undefined;
  } catch {
    // Whoever stages the spec reports an unreadable module.
    return undefined;
  }
}

/** The files that the root imports. There are none unless a user's spec can reach a shipped folder. */
function modulesOf({ module, libraryPaths = [], modules: generated = [] }: SpecModules): Modules {
  const modules = new Map<string, Module>();
  if (!libraryPaths.some(isShippedFolder) || isShippedFolder(dirname(module))) return modules;
  const folders = [dirname(module), ...libraryPaths];
  const names = new Set([basename(module, '.tla'), ...generated.map(({ name }) => name)]);
  for (const name of names) {
    const folder = folders.find((each) => textIn(each, name) !== undefined);
    const fileText = folder && textIn(folder, name);
    const text = fileText ?? generated.find((each) => each.name === name)?.text ?? '';
    for (const each of moduleNames(text).imports) names.add(each.module);
    if (folder === undefined) continue;
    modules.set(name, { name, text, isShipped: isShippedFolder(folder), ...moduleNames(text) });
  }
  return modules;
}

/** The other modules whose exported names `module` can use without a prefix. */
function modulesVisibleIn(module: Module, modules: Modules): Module[] {
  const direct = module.imports.filter(({ visibility }) => visibility !== 'named');
  const names = new Set(direct.map((each) => each.module));
  for (const name of names)
    for (const each of modules.get(name)?.imports ?? [])
      if (each.visibility === 'exported') names.add(each.module);
  return [...names].flatMap((name) => modules.get(name) ?? []);
}

function clashesIn(module: Module, modules: Modules): Omit<ShadowedName, 'replacement'>[] {
  const visible = modulesVisibleIn(module, modules);
  const ownerOf = (name: string): Module | undefined =>
    module.introduced.has(name)
      ? module
      : visible.find(({ isShipped, exported }) => !isShipped && exported.has(name));
  return visible
    .filter(({ isShipped }) => isShipped)
    .flatMap(({ name: shippedModule, exported }) =>
      [...exported].flatMap(([name, { kind }]) => {
        // A cfg gives a constant its value by name, and a variable is part of every state.
        const owner = kind === 'definition' ? ownerOf(name) : undefined;
        return owner ? [{ name, shippedModule, userModule: owner.name }] : [];
      }),
    );
}

function unusedName(name: string, used: ReadonlySet<string>): string | undefined {
  const endings = '_0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'.split('');
  return endings
    .map((ending) => name.slice(0, -1) + ending)
    .find((each) => /[A-Za-z]/.test(each) && !used.has(each));
}

function shadowedIn(modules: Modules): ShadowedName[] {
  const all = [...modules.values()];
  const clashes = all.flatMap((each) => (each.isShipped ? [] : clashesIn(each, modules)));
  if (clashes.length === 0) return [];
  const used = new Set(all.flatMap(({ text }) => text.match(/\w+/g) ?? []));
  const shadowed = new Map<string, ShadowedName>();
  for (const clash of clashes) {
    const replacement = unusedName(clash.name, used);
    if (shadowed.has(clash.name) || replacement === undefined) continue;
    used.add(replacement);
    shadowed.set(clash.name, { ...clash, replacement });
  }
  return [...shadowed.values()];
}

export const shadowedNames = (spec: SpecModules): ShadowedName[] => shadowedIn(modulesOf(spec));

/** The texts that the checkers get in place of files: embedded, given and renamed shipped modules. */
export function generatedModulesOf(spec: SpecModules): readonly GeneratedModule[] {
  const modules = modulesOf(spec);
  const names = new Map(shadowedIn(modules).map(({ name, replacement }) => [name, replacement]));
  const given = (spec.modules ?? []).map(({ name, text }) => ({ name, text: asciiModule(text) }));
  const generated = [...embeddedModules({ ...spec, modules: given }), ...given];
  if (names.size === 0) return generated;
  const renamed = [...modules.values()]
    .filter(({ isShipped }) => isShipped)
    .map((shipped) => generated.findLast(({ name }) => name === shipped.name) ?? shipped)
    .map(({ name, text }) => ({ name, text: withRenamedOperators(text, names) }));
  return [...renamed, ...generated.filter(({ name }) => !modules.get(name)?.isShipped)];
}

/** The user may have meant to replace the shipped definition, which only a cfg can do. */
export function shadowedNameGap(shadowed: ShadowedName): Gap {
  const { name, replacement, shippedModule, userModule } = shadowed;
  const text = `${userModule} has its own ${name}, so ${shippedModule} keeps using the shipped one, under the name ${replacement}`;
  return gap('shadowed-name', text, { name });
}
