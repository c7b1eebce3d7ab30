/**
 * Compiles the projects that changed to JavaScript. Rolldown's transformer reads one file at a time
 * and no types, so it takes a fraction of the TypeScript compiler's time.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, relative } from 'node:path/posix';
import { setImmediate } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { configOf, hasOutput, outputsOf, sourcesOf } from './projects.js';
import {
  digest,
  readRecord,
  removeRecord,
  snapshot,
  toolchainDigest,
  writeRecord,
} from './records.js';

const outputSuffix = /\.js(\.map)?$/;
const isModule = (source) => /(?<!\.d)\.tsx?$/.test(source);
const outputOf = (source) => `dist/${source.replace(/\.tsx?$/, '.js')}`;

/** A command ignores a bundle that is older than this file. */
const stampOf = (project) => `dist/${project}/.compiled`;

function write(path, text) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

/** For speed, source maps count by name alone. */
function outputDigest(project) {
  const paths = outputsOf(project, outputSuffix);
  const code = paths.filter((path) => !path.endsWith('.map'));
  return digest([paths, snapshot([stampOf(project), ...code])]);
}

/** The output of a deleted source could still be imported. */
function removeOrphans(project, modules) {
  const expected = new Set(modules.map(outputOf));
  for (const path of outputsOf(project, outputSuffix)) {
    if (!expected.has(path.replace(outputSuffix, '.js'))) rmSync(path);
  }
}

async function transform(project, modules) {
  const { transformSync } = await import('rolldown/utils');
  const options = {
    tsconfig: false,
    sourceType: 'module',
    sourcemap: true,
    target: configOf('.').compilerOptions.target.toLowerCase(),
    typescript: { onlyRemoveTypeImports: true, rewriteImportExtensions: 'rewrite' },
    jsx: { importSource: configOf(project).compilerOptions.jsxImportSource },
  };
  for (const source of modules) {
    const { code, map, errors, helpersUsed } = transformSync(
      source,
      readFileSync(source, 'utf8'),
      options,
    );
    const problems = errors.map(({ message }) => message);
    // The output would import the helpers from a package that is not installed.
    if (Object.keys(helpersUsed).length > 0)
      problems.push(
        `Use only the syntax of ${options.target}, and no "</script" in a tagged template.`,
      );
    if (problems.length > 0) {
      console.error([`${source} cannot be compiled.`, ...problems].join('\n'));
      process.exit(1);
    }
    const output = outputOf(source);
    const sources = [relative(dirname(output), source)];
    write(output, `${code}//# sourceMappingURL=${basename(output)}.map\n`);
    write(`${output}.map`, JSON.stringify({ ...map, sources, sourcesContent: undefined }));
    // Timers renew the build's lock, and signals are handled between turns of the event loop.
    await setImmediate();
  }
}

async function compileProject(project, toolchain) {
  const sources = snapshot(sourcesOf(project), { withCtime: true });
  const settings = digest([toolchain, configOf(project)]);
  const before = readRecord(project);
  const isIntact = before.settings === settings && before.outputs === outputDigest(project);
  if (isIntact && isDeepStrictEqual(before.sources, sources)) return before.outputs;

  removeRecord(project);
  // The stamp comes first, so that the bundles are stale even if this build fails.
  write(stampOf(project), '');
  const modules = Object.keys(sources).filter(isModule);
  const isFresh = (path) => isIntact && isDeepStrictEqual(before.sources[path], sources[path]);
  removeOrphans(project, modules);
  await transform(
    project,
    modules.filter((path) => !isFresh(path)),
  );
  const outputs = outputDigest(project);
  writeRecord(project, { settings, sources, outputs });
  return outputs;
}

/**
 * Ends the process if a source cannot be compiled.
 * @param {string[]} selected Projects with all their references.
 * @returns {Promise<Record<string, string>>} A digest of each compiled project's output.
 */
export async function compile(selected) {
  const toolchain = toolchainDigest();
  const digests = {};
  for (const project of selected.filter(hasOutput))
    digests[project] = await compileProject(project, toolchain);
  return digests;
}
