/** Keeps the new files of `bisim init` from breaking the host's `tsc`. */
import { basename, join, relative, resolve } from 'node:path';
import { createFilesMatcher, parseTsconfig, type TsConfigResult } from 'get-tsconfig';
import { UsageError } from '../../../base/errors/usageError.ts';
import { filesNamed, type HostProject } from './hostProject.ts';

/** Those in the host's folder, or else those at the root of its workspace. */
export function readTsconfigs({ homes }: HostProject): TsConfigResult[] {
  const found = homes.map((home) => filesNamed([home], /^tsconfig([.-].+)?\.json$/));
  return (found.find((paths) => paths.length > 0) ?? []).map((path) => {
    try {
      return { path, config: parseTsconfig(path) };
    } catch (cause) {
      const message = `${path} cannot be read: ${(cause as Error).message}`;
      const next = 'Correct it, or install the package that it extends. Nothing was written.';
      throw new UsageError('bad-tsconfig', message, next, cause);
    }
  });
}

/** The extension with which the host imports a TypeScript file. */
export function importExtension(tsconfigs: readonly TsConfigResult[]): '.ts' | '.js' | '' {
  const main = tsconfigs.find(({ path }) => basename(path) === 'tsconfig.json') ?? tsconfigs[0];
  if (main === undefined) return '.ts';
  const options = main.config.compilerOptions ?? {};
  if (options.allowImportingTsExtensions || options.rewriteRelativeImportExtensions) return '.ts';
  return /^node(1[6-9]|2\d|next)$/i.test(options.moduleResolution ?? options.module ?? '')
    ? '.js'
    : '';
}

/**
 * Says what each tsconfig must exclude. A build would publish the files, and fails or moves its output if
 * they are outside its root. A mere type check may keep them, unless it forbids what they contain.
 */
export function compilerNotes(
  { folder, manifest }: HostProject,
  tsconfigs: readonly TsConfigResult[],
  paths: readonly string[],
): string[] {
  return tsconfigs.flatMap((tsconfig) => {
    const { compilerOptions: options = {}, exclude = [] } = tsconfig.config;
    const forbidsImports = options.verbatimModuleSyntax && manifest.type !== 'module';
    const mayReject = options.rootDir !== undefined || options.noUnusedParameters || forbidsImports;
    const isOnlyExtended = /\bbase\b/.test(basename(tsconfig.path));
    if (isOnlyExtended || (options.noEmit && !mayReject)) return [];
    const isIncluded = createFilesMatcher(tsconfig);
    const included = paths
      .map((path) => join(folder, path))
      .filter((path) => path.endsWith('ts') && isIncluded(path))
      .map((path) => relative(resolve(tsconfig.path, '..'), path).replaceAll('\\', '/'));
    if (included.length === 0) return [];
    // The list replaces an inherited one, and the default.
    const list = [...exclude, ...included].map((each) => JSON.stringify(each)).join(', ');
    return `${relative(folder, tsconfig.path)} would compile files that only Bisim loads. To keep your build as it is, set:\n  "exclude": [${list}]`;
  });
}
