/** Keeps the new files of `bisim init` from breaking the host's `tsc`. */
import { basename, dirname, join, posix, relative } from 'node:path';
import { readTsconfig, type Tsconfig } from '../../../base/userCode/tsconfig.ts';
import { filesNamed, type HostProject } from './hostProject.ts';
import type { VerifyTest } from './verifyTest.ts';

/** Those in the host's folder, or else those at the root of its workspace. */
export function readTsconfigs({ homes }: HostProject): Tsconfig[] {
  const found = homes.map((home) => filesNamed([home], /^tsconfig([.-].+)?\.json$/));
  return (found.find((paths) => paths.length > 0) ?? []).map((path) => {
    const tsconfig = readTsconfig(path);
    if (tsconfig.error) throw tsconfig.error;
    return tsconfig;
  });
}

/** The extension with which the host imports a TypeScript file. */
export function importExtension(tsconfigs: readonly Tsconfig[]): '.ts' | '.js' | '' {
  const main = tsconfigs.find(({ path }) => basename(path) === 'tsconfig.json') ?? tsconfigs[0];
  if (main === undefined) return '.ts';
  const options = main.options ?? {};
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
  tsconfigs: readonly Tsconfig[],
  paths: readonly string[],
  test: VerifyTest | undefined,
): string[] {
  return tsconfigs.flatMap((tsconfig) => {
    const isOnlyExtended = /\bbase\b/.test(basename(tsconfig.path));
    if (isOnlyExtended) return [];
    const { options = {}, exclude = [], includes, missingBase } = tsconfig;
    const name = relative(folder, tsconfig.path);
    if (includes === undefined)
      return `${name} extends ${missingBase}, which was not found. If it takes in the new files, add them to its "exclude".`;
    const forbidsImports = options.verbatimModuleSyntax && manifest.type !== 'module';
    const mayReject = options.rootDir !== undefined || options.noUnusedParameters || forbidsImports;
    const included = paths.filter((path) => /[jt]sx?$/.test(path) && includes(join(folder, path)));
    const mayStay = (path: string): boolean =>
      (options.noEmit === true && !mayReject) || (path === test?.path && test.mayBeCompiled);
    const unwanted = included
      .filter((path) => !mayStay(path))
      .map((path) => relative(dirname(tsconfig.path), join(folder, path)).replaceAll('\\', '/'));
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
