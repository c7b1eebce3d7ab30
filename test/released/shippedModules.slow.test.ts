/** A user's module that extended a shipped one in some release still parses, whatever it calls its own. */
import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { loadSyntax } from '../../conformance/tla/spec/loadSpec.ts';
import { createSpecFolder } from '../toolkit/tla/spec/specFolder.ts';
import { hasJava } from '../toolkit/tlcPresent.ts';
import { allNamesOf, describeModules, type ShippedModules } from './shippedModules.ts';
import { repository } from './unpack.ts';

const current = describeModules(repository);
const { writeModule } = createSpecFolder();

const modulesOf = (release: string) =>
  JSON.parse(
    readFileSync(join(import.meta.dirname, release, 'modules.json'), 'utf8'),
  ) as ShippedModules;

function namesOnlyIn(one: ShippedModules, other: ShippedModules, module: string): string[] {
  const others = allNamesOf(module, other);
  return [...allNamesOf(module, one)].filter((name) => !others.has(name));
}

describe.each(['e0f6f556', '3d5b59af', '56a2622f'])('each module of release %s', (release) => {
  const released = modulesOf(release);
  const inEachModule = (namesOf: (module: string) => string[]): string[] =>
    Object.keys(released).flatMap((module) => namesOf(module).map((name) => `${module}: ${name}`));

  it('is still in its folder', () => {
    const moved = Object.entries(released).filter(
      ([module, { path }]) => current[module]?.path !== path,
    );
    expect(moved.map(([module]) => module)).toEqual([]);
  });

  it('has lost no name, and changed no arity', () => {
    expect(inEachModule((module) => namesOnlyIn(released, current, module))).toEqual([]);
  });

  // A constant would need a value in the user's cfg, and only a definition can yield its name.
  it('has gained no constant, variable or standard module', () => {
    const gained = inEachModule((module) =>
      namesOnlyIn(current, released, module).filter((name) => !name.startsWith('definition ')),
    );
    expect(gained).toEqual([]);
  });
});

describe.skipIf(!hasJava)('a module that defines every name that a shipped one has gained', () => {
  const released = modulesOf('e0f6f556');
  const gainedBy = (module: string): string[] =>
    namesOnlyIn(current, released, module).map((name) => name.split(/[ /]/)[1]!);
  // The other modules only pass these names on.
  const origins = Object.keys(released).filter((module) =>
    current[module]!.names.some((name) => namesOnlyIn(current, released, module).includes(name)),
  );

  it.each(origins)('can extend %s, and has its own definitions', async (origin) => {
    const names = gainedBy(origin);
    const body = [`EXTENDS ${origin}`, ...names.map((name) => `${name} == "mine"`)].join('\n');
    const module = await writeModule(`My${origin}`, body);
    const libraryPaths = [dirname(current[origin]!.path), 'specs/library'].map((folder) =>
      join(repository, folder),
    );
    const syntax = await loadSyntax({ module, libraryPaths });
    expect(names.map((name) => syntax.named(name)?.span.module)).toEqual(
      names.map(() => basename(module, '.tla')),
    );
  });
});
