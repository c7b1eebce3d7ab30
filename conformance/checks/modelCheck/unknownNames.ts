/**
 * Finds the names that a cfg sets and its spec never mentions, which TLC accepts silently. Several
 * specs may share a cfg. But a name that is close to a definition was meant to override that.
 */
import { statSync } from 'node:fs';
import { basename } from 'node:path';
import { closestName } from '../../base/text/closestName.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { definitionBodies } from '../../tla/modules/definitionBodies.ts';
import { readModule, specBytesMax } from '../../tla/modules/readModule.ts';
import { specClosure, wordsOf } from '../../tla/modules/specClosure.ts';
import { withoutComments } from '../../tla/modules/specText.ts';
import { isSelfNamedModelValue, type Cfg } from '../../tla/spec/cfg.ts';
import { cfgName } from '../../tla/tlc/cfgText.ts';

interface ModelPaths {
  readonly module: string;
  readonly cfg: string;
  readonly libraryPaths?: readonly string[] | undefined;
}

export function unknownNameGaps(cfg: Cfg, files: ModelPaths): Gap[] {
  const closure = specClosure(files.module, files.libraryPaths ?? []).files;
  const texts = closure
    .filter((path) => statSync(path).size <= specBytesMax)
    .map((path) => withoutComments(readModule(path)));
  const unknown = unknownNames(cfg, texts);
  if (unknown.length === 0) return [];
  const problem = (names: readonly string[]): string =>
    `${basename(cfgName(files.cfg))} sets ${names.join(', ')}, which ${basename(files.module)} never mentions: TLC ignores that`;
  const original = [...definitionBodies(texts).keys()].filter((name) =>
    cfg.constants.every((each) => each.name !== name),
  );
  const misspelt = unknown.flatMap((name) => {
    const meant = closestName(name, original);
    const next = `Write ${meant} instead of ${name}, or remove the entry.`;
    return meant === undefined ? [] : gap('bypassed-override', problem([name]), { name, next });
  });
  const others = unknown.filter((name) => misspelt.every((each) => each.name !== name));
  if (others.length === 0) return misspelt;
  const items = others.map((content) => ({ content }));
  const next = 'Correct the name in the cfg, or remove it.';
  return [...misspelt, gap('ignored-setting', problem(others), { items, next })];
}

function unknownNames({ constants }: Cfg, texts: readonly string[]): string[] {
  const wordsByModule = texts.map((text) => wordsOf(text));
  // Names are not always single words: an operator such as `_|_` has none, and `Queue!Size` has
  // two.
  const isMentioned = (part: string): boolean =>
    /^\w+$/.test(part)
      ? wordsByModule.some((words) => words.has(part))
      : texts.some((text) => text.includes(part));
  const unmentioned = constants.filter(({ name }) => !name.split('!').every(isMentioned));
  // Model values that only the cfg uses are harmless, unless the spec mentions none of the cfg's
  // constants, in which case the cfg belongs to another spec.
  const hasKnownConstant = unmentioned.length < constants.length;
  return unmentioned
    .filter((each) => !hasKnownConstant || !isSelfNamedModelValue(each))
    .map(({ name }) => name);
}
