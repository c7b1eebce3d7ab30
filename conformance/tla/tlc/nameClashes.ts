/**
 * Refuses a spec in which a user's definition has the name of a shipped one. SANY only warns if one of
 * the two arrives by a second EXTENDS or an INSTANCE, and keeps the first. A check could then pass on a
 * rule other than the one that its cfg means.
 */
import { realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, sep } from 'node:path';
import { UsageError } from '../../base/errors/usageError.ts';
import { ownPackage } from '../../base/installation/packageVersion.ts';
import { moduleNames, type ModuleNames } from '../modules/moduleNames.ts';
import { readModuleIfPresent } from '../modules/readModule.ts';
import type { SpecModules } from './stage.ts';

interface Module extends ModuleNames {
  readonly name: string;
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

const textIn = (folder: string, name: string): string | undefined =>
  readModuleIfPresent(join(folder, `${name}.tla`));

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
    modules.set(name, { name, isShipped: isShippedFolder(folder), ...moduleNames(text) });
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

export function rejectNameClashes(spec: SpecModules): void {
  const modules = modulesOf(spec);
  for (const module of modules.values()) {
    if (module.isShipped) continue;
    const visible = modulesVisibleIn(module, modules);
    const ownerOf = (name: string): Module | undefined =>
      module.defined.has(name)
        ? module
        : visible.find(({ isShipped, exported }) => !isShipped && exported.has(name));
    for (const shipped of visible.filter(({ isShipped }) => isShipped))
      for (const name of shipped.exported) {
        const owner = ownerOf(name);
        if (owner === undefined) continue;
        throw new UsageError(
          'name-clash',
          `${owner.name} defines ${name}, and so does the shipped module ${shipped.name}`,
          `Rename yours. If it should replace the shipped one, also write ${name} <- YourName in the cfg.`,
        );
      }
  }
}
