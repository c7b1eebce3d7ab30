/** Reads which decorators the configs of swc and Babel ask for. They may be programs, so they are only searched. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { DecoratorKind } from './compiler/decorators.ts';

const configNames = [
  '.swcrc',
  '.babelrc',
  ...['json', 'js', 'cjs', 'mjs'].flatMap((extension) => [
    `.babelrc.${extension}`,
    `babel.config.${extension}`,
  ]),
];

const settingByKind: Readonly<Record<DecoratorKind, RegExp>> = {
  experimental: /\blegacy(Decorator)?["']?\s*:\s*true|\bversion["']?\s*:\s*["']legacy/,
  standard: /\b(decoratorVersion|version)["']?\s*:\s*["']202[2-9]-\d\d/,
};

/** The path of a config in `folder` that asks for the other kind of decorators. */
export function findContraryConfig(folder: string, kind: DecoratorKind): string | undefined {
  const setting = settingByKind[kind === 'standard' ? 'experimental' : 'standard'];
  return configNames
    .map((name) => join(folder, name))
    .find((path) => existsSync(path) && setting.test(readFileSync(path, 'utf8')));
}
