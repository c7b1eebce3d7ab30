/**
 * Describes what the TLA+ modules of a checkout's package give to a module that extends them. To add a
 * release, save `describeModules(checkout)` as `COMMIT/modules.json`.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { moduleNames } from '../../conformance/tla/modules/moduleNames.ts';

export interface ModuleExports {
  readonly path: string;
  /** The modules whose names it passes on. */
  readonly imports: readonly string[];
  /** Its own names, each as `KIND NAME/ARITY`. */
  readonly names: readonly string[];
}

export type ShippedModules = Readonly<Record<string, ModuleExports>>;

export function describeModules(root: string): ShippedModules {
  const paths = ['specs', 'src/recorded'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => /^\w+\/\w+\.tla$/.test(name))
      .map((name) => `${folder}/${name}`),
  );
  return Object.fromEntries(
    paths.sort().map((path) => {
      const { imports, exported } = moduleNames(readFileSync(join(root, path), 'utf8'));
      const passedOn = imports.filter(({ visibility }) => visibility === 'exported');
      const names = [...exported].map(([name, { kind, arity }]) => `${kind} ${name}/${arity}`);
      return [
        basename(path, '.tla'),
        { path, imports: passedOn.map(({ module }) => module), names },
      ];
    }),
  );
}

/** All names of a module, with those that it passes on. A standard module counts as one name. */
export function allNamesOf(module: string, modules: ShippedModules): Set<string> {
  const reached = new Set([module]);
  for (const name of reached) for (const each of modules[name]?.imports ?? []) reached.add(each);
  return new Set([...reached].flatMap((name) => modules[name]?.names ?? `module ${name}`));
}
