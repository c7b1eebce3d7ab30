/** Keeps the new files of `bisim init` from breaking the host's `tsc`. */
import { basename, dirname, join, posix, relative } from 'node:path';
import { createFilesMatcher, parseTsconfig, type TsConfigResult } from 'get-tsconfig';
import { UsageError } from '../../../base/errors/usageError.ts';
import { filesNamed, type HostProject } from './hostProject.ts';
import type { VerifyTest } from './verifyTest.ts';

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
  test: VerifyTest | undefined,
): string[] {
  return tsconfigs.flatMap((tsconfig) => {
    const isOnlyExtended = /\bbase\b/.test(basename(tsconfig.path));
    if (isOnlyExtended) return [];
    const { compilerOptions: options = {}, exclude = [] } = tsconfig.config;
    const forbidsImports = options.verbatimModuleSyntax && manifest.type !== 'module';
    const mayReject = options.rootDir !== undefined || options.noUnusedParameters || forbidsImports;
    const isIncluded = createFilesMatcher(tsconfig);
    const included = paths.filter(
      (path) => /[jt]sx?$/.test(path) && isIncluded(join(folder, path)),
    );
    const mayStay = (path: string): boolean =>
      (options.noEmit === true && !mayReject) || (path === test?.path && test.mayBeCompiled);
    const unwanted = included
      .filter((path) => !mayStay(path))
      .map((path) => relative(dirname(tsconfig.path), join(folder, path)).replaceAll('\\', '/'));
    const name = relative(folder, tsconfig.path);
    const notes: string[] = [];
    if (unwanted.length > 0) {
      // The list replaces an inherited one, and the default.
      const list = [...exclude, ...unwanted]
        .map((each) => JSON.stringify(posix.normalize(each)))
        .join(', ');
      notes.push(
        `To keep Bisim's files out of your build, set in ${name}:\n  "exclude": [${list}]`,
      );
    }
    if (included.some(mayStay) && !options.skipLibCheck)
      notes.push(`For Bisim's types, add to compilerOptions in ${name}:\n  "skipLibCheck": true`);
    return notes;
  });
}
