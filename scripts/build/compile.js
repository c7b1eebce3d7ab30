/** Compiles the projects that changed, without checking types. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { configOf, runCompiler, withReferences } from './projects.js';
import {
  digest,
  filesUnder,
  readRecord,
  removeRecord,
  snapshot,
  toolchainDigest,
  writeRecord,
} from './records.js';

const outputSuffix = /\.(js|js\.map|d\.ts)$/;
const isProject = (folder) => existsSync(`${folder}/tsconfig.json`);
const withoutDist = (path) => path.slice('dist/'.length);
const buildInfoOf = (project) => `dist/${project}/.tsbuildinfo`;

/** Tests and templates are only type-checked. */
function hasOutput(project) {
  const { outDir, noEmit } = configOf(project).compilerOptions;
  return outDir !== undefined && !noEmit;
}

const sourcesOf = (project) =>
  filesUnder(project, isProject).filter((path) => /(?<!\.test)\.(tsx?|json)$/.test(path));

const outputsOf = (project) =>
  filesUnder(`dist/${project}`, (folder) => isProject(withoutDist(folder))).filter((path) =>
    outputSuffix.test(path),
  );

/** For speed, source maps count by name alone: the compiler rewrites its state with them. */
function outputDigest(project) {
  const paths = outputsOf(project);
  const code = paths.filter((path) => !path.endsWith('.map'));
  return digest([paths, snapshot([buildInfoOf(project), ...code])]);
}

/**
 * Whether an incremental compilation is safe. The compiler assumes that its output is intact, and
 * overlooks a source that is older than its state: one that was moved, restored, or saved as it ran.
 */
function canResume(project, before, now) {
  if (before.toolchain !== now.toolchain || before.outputs !== now.outputs) return false;
  const [buildInfo] = Object.values(snapshot([buildInfoOf(project)]));
  return Object.keys({ ...before.sources, ...now.sources }).every(
    (path) =>
      isDeepStrictEqual(before.sources[path], now.sources[path]) ||
      now.sources[path]?.mtimeMs > buildInfo?.mtimeMs,
  );
}

/** Discards the compiler's state, and the output of deleted sources, which could still be imported. */
function reset(project, sources) {
  // The file must remain: without it, a command assumes that it is installed and trusts its bundle.
  if (existsSync(buildInfoOf(project))) writeFileSync(buildInfoOf(project), '');
  for (const path of outputsOf(project)) {
    const stem = withoutDist(path).replace(outputSuffix, '');
    if (!(`${stem}.ts` in sources || `${stem}.tsx` in sources)) rmSync(path);
  }
}

/**
 * Ends the process if the compiler fails.
 * @param {string[]} selected Projects with all their references.
 * @returns {Promise<Record<string, string>>} A digest of each compiled project's output.
 */
export async function compile(selected) {
  const projects = selected.filter(hasOutput);
  const byProject = (valueOf) => Object.fromEntries(projects.map((each) => [each, valueOf(each)]));
  const toolchain = toolchainDigest();
  const sources = byProject((project) => snapshot(sourcesOf(project), { withCtime: true }));
  const sourceDigests = byProject((project) => digest(sources[project]));
  const before = byProject(readRecord);
  const now = byProject((project) => ({
    toolchain,
    sources: sources[project],
    inputs: digest(withReferences([project]).map((each) => sourceDigests[each])),
    outputs: outputDigest(project),
  }));
  const stale = projects.filter((project) =>
    ['toolchain', 'inputs', 'outputs'].some((key) => before[project][key] !== now[project][key]),
  );
  if (stale.length > 0) {
    for (const project of stale) {
      removeRecord(project);
      if (!canResume(project, before[project], now[project])) reset(project, sources[project]);
    }
    // Each further checker would infer the same types again for the declarations.
    if (!(await runCompiler(['--build', '--noCheck', '--checkers', '1', ...stale])))
      process.exit(1);
    for (const project of projects) {
      now[project].outputs = outputDigest(project);
      writeRecord(project, now[project]);
    }
  }
  return byProject((project) => now[project].outputs);
}
