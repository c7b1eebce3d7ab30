/** Writes the type declarations of the projects that changed, without checking types. */
import { rmSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import {
  hasOutput,
  outputsOf,
  runCompiler,
  sourcesOf,
  withoutDist,
  withReferences,
} from './projects.js';
import {
  digest,
  readRecord,
  removeRecord,
  snapshot,
  toolchainDigest,
  writeRecord,
} from './records.js';

const outputSuffix = /\.d\.ts$/;
const buildInfoOf = (project) => `dist/${project}/.tsbuildinfo`;
const stepOf = (project) => `declarations/${project}`;

const outputDigest = (project) =>
  digest(snapshot([buildInfoOf(project), ...outputsOf(project, outputSuffix)]));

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
  rmSync(buildInfoOf(project), { force: true });
  for (const path of outputsOf(project, outputSuffix)) {
    const stem = withoutDist(path).replace(outputSuffix, '');
    if (!(`${stem}.ts` in sources || `${stem}.tsx` in sources)) rmSync(path);
  }
}

/**
 * Ends the process if the compiler fails.
 * @param {string[]} selected Projects with all their references.
 * @returns {Promise<Record<string, string>>} A digest of each project's declarations.
 */
export async function emitDeclarations(selected) {
  const projects = selected.filter(hasOutput);
  const byProject = (valueOf) => Object.fromEntries(projects.map((each) => [each, valueOf(each)]));
  const toolchain = toolchainDigest();
  const sources = byProject((project) => snapshot(sourcesOf(project), { withCtime: true }));
  const sourceDigests = byProject((project) => digest(sources[project]));
  const before = byProject((project) => readRecord(stepOf(project)));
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
      removeRecord(stepOf(project));
      if (!canResume(project, before[project], now[project])) reset(project, sources[project]);
    }
    // Each further checker would infer the same types again for the declarations.
    if (!(await runCompiler(['--build', '--noCheck', '--checkers', '1', ...stale])))
      process.exit(1);
    for (const project of projects) {
      now[project].outputs = outputDigest(project);
      writeRecord(stepOf(project), now[project]);
    }
  }
  return byProject((project) => now[project].outputs);
}
