// Computes the order in which TLC sorts the strings of a spec on disk, which determines the result
// of CHOOSE. It depends on the text of the modules that TLC would load for the spec.

import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isModule } from '../jarContents.ts';
import { readModuleIfPresent } from '../../modules/readModule.ts';
import { zipEntries } from '../../../base/io/zipEntries.ts';
import { withTagFirst } from '../apalacheModules.ts';
import type { Jar } from '../jar.ts';
import { guardPlaceholders } from '../placeholders.ts';
import { proofStandIns } from '../proofLibrary/standIns.ts';
import { generatedModulesOf, type SpecModules } from '../stage.ts';
import { internOrder } from './internOrder.ts';
import { suppliedModules } from '../communityNeeds.ts';

export type ModuleTexts = (name: string) => string | undefined;

/**
 * Caches the text of the modules bundled with TLC, keyed by the jar's hash and then by module name.
 */
const bundledModulesCache = new Map<string, ReadonlyMap<string, string>>();

function loadBundledModules({ path, sha256 }: Jar): ReadonlyMap<string, string> {
  return bundledModulesCache.getOrInsertComputed(sha256, () => {
    const entries = zipEntries(readFileSync(path), isModule);
    return new Map([...entries].map(([name, text]) => [basename(name, '.tla'), text.toString()]));
  });
}

function readProvidedModule(
  { module, libraryPaths = [], modules }: SpecModules,
  name: string,
): string | undefined {
  const generated = modules?.find((each) => each.name === name);
  if (generated !== undefined) return generated.text;
  for (const folder of [dirname(module), ...libraryPaths]) {
    const text = readModuleIfPresent(join(folder, `${name}.tla`));
    if (text !== undefined) return guardPlaceholders(name, text);
  }
  return undefined;
}

export function moduleTexts(spec: SpecModules, jar: Jar): ModuleTexts {
  const supplied = suppliedModules(spec, jar).map(({ name, text }) => ({
    name,
    text: guardPlaceholders(name, text),
  }));
  const staged = { ...spec, modules: [...generatedModulesOf(spec), ...supplied] };
  const readUserModule: ModuleTexts = (name) => readProvidedModule(staged, name);
  let stubModules: ReadonlyMap<string, string> | undefined;
  return (name) =>
    readUserModule(name) ??
    loadBundledModules(jar).get(name) ??
    (stubModules ??= proofStandIns([basename(spec.module, '.tla')], readUserModule)).get(name);
}

/** Returns the string order that TLC uses when it checks the root module under this cfg. */
export function specOrder(spec: SpecModules, cfg: string, jar: Jar): readonly string[] {
  const root = basename(spec.module, '.tla');
  const textOf = moduleTexts(spec, jar);
  return withTagFirst(internOrder({ root, cfg, rolling: jar.rolling, textOf }));
}
