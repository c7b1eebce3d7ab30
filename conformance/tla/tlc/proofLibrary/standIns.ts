// Generates stand-ins (substitute modules) for the TLAPS proof library, the I/O modules and the modules
// of Apalache that a spec imports, so that the spec can be checked without installing them. A module
// that the user provides always takes precedence.

import { withoutComments } from '../../modules/specText.ts';
import { apalacheModules } from '../apalacheModules.ts';
import { ioModules } from '../ioModules.ts';
import { libraryModules, type LibraryModule } from './modules.ts';

/** The text of a module that the user provides, or undefined if there is none of that name. */
type ReadModule = (name: string) => string | undefined;

const words = (text: string): string[] => text.match(/\w+/g) ?? [];

function reachableFrom(
  roots: Iterable<string>,
  neighboursOf: (name: string) => readonly string[],
): Set<string> {
  const found = new Set(roots);
  for (const name of found) for (const other of neighboursOf(name)) found.add(other);
  return found;
}

/**
 * Lists the modules whose definitions enter this module's namespace, which excludes those imported
 * as `Name == INSTANCE M`.
 */
function unqualifiedImports(code: string): string[] {
  const clauses = code.matchAll(/(==\s*)?\b(?:EXTENDS|INSTANCE)\s+(\w+(?:\s*,\s*\w+)*)/g);
  return [...clauses].flatMap(([, instanceName, list = '']) => (instanceName ? [] : words(list)));
}

function definedNames(code: string): string[] {
  const heads = code.matchAll(
    /\b(\w+)\s*(?:\((?:[^()]|\([^()]*\))*\)\s*|\[[^[\]=]*\]\s*)?(?:==(?!=)|≜)/g,
  );
  return [...heads].map(([, name = '']) => name);
}

/**
 * Maps each module to the names that the user defines in a namespace shared with that module. A
 * stand-in must omit these names: releases of the library differ in what they export, and SANY
 * resolves a duplicate in favor of the first definition, with only a warning.
 */
function clashingNames(sources: ReadonlyMap<string, string>): Map<string, Set<string>> {
  const parsed = new Map(
    [...sources].map(([name, text]) => {
      // The parser ignores what follows the end of the module.
      const code = withoutComments(/^[^]*====/.exec(text)?.[0] ?? text);
      return [name, { imports: unqualifiedImports(code), defined: definedNames(code) }];
    }),
  );
  const importsOf = (name: string): readonly string[] =>
    parsed.get(name)?.imports ?? libraryModules.get(name)?.extends ?? [];
  const clashes = new Map<string, Set<string>>();
  for (const source of sources.keys()) {
    const visible = [...reachableFrom([source], importsOf)];
    const defined = visible.flatMap((name) => parsed.get(name)?.defined ?? []);
    for (const name of visible)
      clashes.set(name, new Set([...(clashes.get(name) ?? []), ...defined]));
  }
  return clashes;
}

function moduleText(
  name: string,
  module: LibraryModule,
  omittedNames?: ReadonlySet<string>,
): string {
  const { uses = [], operators = [], theorems = [] } = module;
  const isIncluded = (definition: string): boolean =>
    !omittedNames?.has(words(definition)[0] ?? '');
  return [
    `---- MODULE ${name} ----`,
    ...(module.extends ? [`EXTENDS ${module.extends.join(', ')}`] : []),
    ...uses.map((used) => `LOCAL INSTANCE ${used}`),
    ...operators.filter(isIncluded),
    ...theorems.filter(isIncluded).map((theorem) => `THEOREM ${theorem} == TRUE`),
    '====\n',
  ].join('\n');
}

/** Returns the text of each stand-in that the `roots` modules need, keyed by module name. */
export function proofStandIns(roots: readonly string[], read: ReadModule): Map<string, string> {
  const sources = new Map<string, string>();
  const missingModules = new Map<string, LibraryModule>();
  // Every word is treated as a possible import, because an unused stand-in is harmless.
  reachableFrom(roots, (name) => {
    const text = read(name);
    const module = libraryModules.get(name) ?? ioModules.get(name) ?? apalacheModules.get(name);
    if (text !== undefined) sources.set(name, text);
    else if (module) missingModules.set(name, module);
    return text === undefined ? (module?.extends ?? []) : words(text);
  });
  // The stand-in for SequencesExt is only for proof modules that extend it. A spec that imports
  // SequencesExt on its own means the much larger module of the CommunityModules.
  if (![...missingModules.values()].some((module) => module.extends?.includes('SequencesExt'))) {
    missingModules.delete('SequencesExt');
  }
  if (missingModules.size === 0) return new Map();
  const clashes = clashingNames(sources);
  return new Map(
    [...missingModules].map(([name, module]) => [
      name,
      moduleText(name, module, clashes.get(name)),
    ]),
  );
}
