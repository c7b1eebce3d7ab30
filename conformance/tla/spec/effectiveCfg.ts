// Keeps the meaning of a cfg that was written for an earlier release of the shipped specs.
//
// Replication and Membership once defined the protocol, and now have aliases such as
// `Holders(r, n) == Group!Holders(r, n)`. TLC applies `Holders <- Eager` only to the alias, so
// `Holders <- [GroupCommit] Eager` is added. The former name of an operator is replaced too.
//
// Invariants:
// - Whatever evaluates a spec reads its cfg from here, so all checkers and cache keys agree.
// - The cfg of any other spec is unchanged, and so is one that was already adapted.
// - The user's entries stay on their lines, which errors refer to.
// - Only text is read, so no JVM starts.

import { readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { ownPackage } from '../../base/installation/packageVersion.ts';
import { withoutComments } from '../modules/specText.ts';
import { replaceTokens } from '../tlc/cfgNumbers.ts';
import { cfgName, cfgText } from '../tlc/cfgText.ts';
import { cfgTokens } from '../tlc/cfgTokens.ts';
import { specBytesMax } from '../modules/readModule.ts';
import { shadowedNames } from '../tlc/shadowedNames.ts';
import { formatConstant, parseCfg, type Cfg, type CfgConstant } from './cfg.ts';
import { formerNames } from './formerNames.ts';
import type { SpecSource } from './loadSpec.ts';
import { SpecError } from './specError.ts';

interface CfgSource extends Pick<SpecSource, 'module' | 'libraryPaths'> {
  /** The path of a .cfg, or its text. */
  readonly cfg: string;
}

export interface EffectiveCfg {
  readonly text: string;
  /** A sentence for each difference from the user's text. */
  readonly notes: readonly string[];
}

const extendsClause = /\bEXTENDS\s+(\w+(?:\s*,\s*\w+)*)/g;
const importClause = /\b(?:EXTENDS|INSTANCE)\s+(\w+(?:\s*,\s*\w+)*)/g;
const aliasDefinition =
  /^(?<name>\w+)(?<params>\([\w, ]*\))? ==\s+Group!(?<original>\w+)\k<params>$(?!\n )/gm;

/** The shipped modules whose definitions have moved into the modules of GroupProtocol. */
export const aliasModules: readonly string[] = ['Replication', 'Membership'];

/** No formula used this set before it moved, so a bound on it must not narrow today's TypeOK. */
export const unforwardedAlias = 'Message';

function readCode(path: string): string | undefined {
  const stats = statSync(path, { throwIfNoEntry: false });
  const isModule = stats?.isFile() && stats.size <= specBytesMax;
  return isModule ? withoutComments(readFileSync(path, 'utf8'), ' ') : undefined;
}

/** The modules of a spec without their comments. A standard or missing module is empty. */
class Modules {
  readonly root: string;
  readonly #folders: readonly string[];
  readonly #codes = new Map<string, string>();

  constructor({ module, libraryPaths = [] }: CfgSource) {
    this.root = basename(module, '.tla');
    this.#folders = [dirname(module), ...libraryPaths];
  }

  code(name: string): string {
    let code = this.#codes.get(name);
    for (const folder of this.#folders) code ??= readCode(join(folder, `${name}.tla`));
    this.#codes.set(name, code ?? '');
    return code ?? '';
  }

  /** `start` and the modules that it reaches through such clauses, but not through `leaf`. */
  closure(start: string, clause: RegExp, leaf?: string): string[] {
    const names = new Set([start]);
    for (const name of names)
      for (const [, list] of name === leaf ? [] : this.code(name).matchAll(clause))
        for (const each of list!.split(',')) names.add(each.trim());
    return [...names];
  }

  /** All identifiers in these modules, with repetitions. */
  words(names: readonly string[]): string[] {
    return names.flatMap((name) => this.code(name).match(/"[^"\n]*"|\w+/g) ?? []);
  }
}

/** Maps each former name to the current one, unless the spec or the cfg has another use for it. */
function renamings({ constants }: Cfg, modules: Modules): Map<string, string> {
  const scopes = new Set([modules.root, ...constants.flatMap(({ module }) => module ?? [])]);
  const visible = [...scopes].flatMap((scope) => modules.closure(scope, extendsClause));
  const isShipped = (path: string): boolean =>
    modules.code(basename(path)) ===
    readCode(join(ownPackage()?.folder ?? '', 'specs', `${path}.tla`));
  const pairs = [...formerNames]
    .filter(([path]) => visible.includes(basename(path)) && isShipped(path))
    .flatMap(([, names]) => names);
  const modelValues = constants.flatMap(({ kind, value }) =>
    kind === '=' ? value.split(' ') : [],
  );
  const taken = new Set([...modules.words(visible), ...modelValues]);
  return new Map(pairs.filter(([former]) => !taken.has(former)));
}

/** The entries that replace the originals of the aliases in `owner`, each with the user's entry. */
function forwardedEntries(
  { constants }: Cfg,
  modules: Modules,
  owner: string,
): { written: CfgConstant; added: CfgConstant }[] {
  const outside = modules.closure(modules.root, importClause, owner);
  if (!outside.includes(owner)) return [];
  if (!modules.code(owner).includes('LOCAL Group == INSTANCE GroupProtocol')) return [];
  const protocol = modules.closure('GroupProtocol', extendsClause);
  const aliases = [...modules.code(owner).matchAll(aliasDefinition)].map(({ groups }) => groups!);
  return constants.flatMap((written) => {
    const name = aliases.find((alias) => alias['name'] === written.name)?.['original'];
    if (name === undefined || name === unforwardedAlias) return [];
    if (!modules.closure(written.module ?? modules.root, extendsClause).includes(owner)) return [];
    const definition = new RegExp(String.raw`^${name}\b.*==`, 'm');
    const module = protocol.find((each) => definition.test(modules.code(each)));
    // The entry would also change the spec's other instances of that module.
    if (module === undefined || outside.includes(module)) return [];
    const isUsedBesidesAlias =
      modules.words(protocol).filter((word) => word === name).length > 1 ||
      modules.code(owner).match(new RegExp(String.raw`Group!${name}\b`, 'g'))!.length > 1;
    const isGiven = constants.some(
      (each) =>
        each.name === name &&
        each.module !== undefined &&
        modules.closure(each.module, extendsClause).includes(module),
    );
    const isOutranked =
      written.module !== undefined &&
      constants.some((each) => each.name === written.name && each.module === undefined) &&
      modules.closure(modules.root, extendsClause).includes(owner);
    if (!isUsedBesidesAlias || isGiven || isOutranked) return [];
    return [{ written, added: { ...written, name, module } }];
  });
}

function adapt(text: string, source: CfgSource): EffectiveCfg {
  const modules = new Modules(source);
  const names = renamings(parseCfg(text), modules);
  const former = cfgTokens(text, 'the cfg').filter((token) => names.has(token.text));
  const renamed = replaceTokens(text, new Map(former.map((each) => [each, names.get(each.text)!])));
  const cfg = parseCfg(renamed);
  const entries = aliasModules
    .flatMap((owner) => forwardedEntries(cfg, modules, owner))
    // An override of the user's own definition does not concern the shipped one of that name.
    .filter(({ written }) => !shadowedNames(source).some(({ name }) => name === written.name));
  const lines = entries.map(({ added }) => `\nCONSTANT ${formatConstant(added)}\n`);
  const notes = new Set([
    ...former.map(
      (each) => `read ${each.text} in the cfg as its new name, ${names.get(each.text)}`,
    ),
    ...entries.map(
      ({ written, added }) =>
        `added ${formatConstant(added)} to the cfg, because ${formatConstant(written)} replaces only an alias`,
    ),
  ]);
  return { text: renamed + lines.join(''), notes: [...notes] };
}

export function effectiveCfg(source: CfgSource): EffectiveCfg {
  const text = cfgText(source.cfg);
  try {
    return adapt(text, source);
  } catch (error) {
    // The caller reports a malformed cfg or an unreadable module in its own terms.
    const isFileError = (error as NodeJS.ErrnoException).syscall !== undefined;
    if (error instanceof SpecError || isFileError) return { text, notes: [] };
    throw error;
  }
}

export const readEffectiveCfg = (source: CfgSource): Cfg =>
  parseCfg(effectiveCfg(source).text, cfgName(source.cfg));
