// Saves a sequence of steps from the explorer as a Vitest test or a trace in the Informal Trace
// Format (ITF). It writes only new files, and only inside the project.

import { lstatSync, realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { projectRoot } from '../../../project/config/specFiles.ts';
import { writeNewFile } from '../../../base/io/writeNewFile.ts';
import { withChecksum } from '../../../checks/saved/checksum.ts';
import { parseSavedFailure, requiredSteps } from '../../../checks/saved/savedFailure.ts';
import { readItf } from '../../../tla/graph/traces/itf.ts';
import type { ExplorerApi, NodeId } from '../api.ts';
import {
  bindingReference,
  codeTest,
  specTest,
  testFileName,
  testPaths,
} from '../code/regressionTest.ts';
import type { Explorer } from '../model/explorer.ts';
import type { OpenModel } from './openModel.ts';

type SaveRequest = Parameters<ExplorerApi['save']>[0];

interface SaveContext {
  readonly explorer: Explorer;
  readonly model: OpenModel;
  readonly cwd: string;
}

/**
 * File names are restricted to these patterns, so that a request cannot create a config file that
 * some tool would then load.
 */
const fileNameRules = {
  itf: { pattern: /\.itf\.json$/, ending: '.itf.json' },
  vitest: { pattern: testFileName, ending: '.test.ts' },
};

/**
 * Saves the steps that lead to `request.node`. `request.file` is relative to the directory in which
 * the command runs.
 */
export async function savePath(
  request: SaveRequest,
  context: SaveContext,
): Promise<{ file: string }> {
  const { node, format, file } = request;
  const { explorer, cwd } = context;
  const { pattern, ending } = fileNameRules[format];
  if (!pattern.test(file)) throw new Error(`The file name must end in ${ending}.`);
  const path = projectPath(file, { cwd, root: projectRoot(cwd) });
  writeNewFile(
    path,
    format === 'itf' ? withChecksum(explorer.itf(node)) : await generateTest(node, path, context),
  );
  return { file: relative(realpathSync(cwd), path) };
}

/**
 * Generates a test of the code, or a test of the spec if there is no code or the spec itself fails
 * on the path.
 */
async function generateTest(
  node: NodeId,
  path: string,
  { explorer, model, cwd }: SaveContext,
): Promise<string> {
  if (explorer.endsInLoop(node))
    throw new Error('A test of a finite path cannot detect a liveness failure. Use bisim check.');
  const { target, files, binding, title } = model;
  const { exec, seed, constants, invariants } = target;
  const { allowed: allowedStateCount, violations } = explorer.verdict(node);
  if (allowedStateCount === 0 || constants !== undefined || invariants !== undefined)
    throw new Error(
      'A test must begin in an initial state of the cfg as it is written. Save this path as ITF.',
    );
  const { relativeToTest, spec, options } = await testPaths(path, files, cwd);
  const code = binding
    ? bindingReference(resolve(cwd, target.path), binding.exportName, relativeToTest)
    : exec && { spec, exec, cwd: relativeToTest(cwd) };
  const steps = explorer.pathTo(node).map(({ action, args, state }) => ({ action, args, state }));
  if (!code || violations.length > 0) return specTest({ title, spec, steps, violations, options });
  if (await explorer.isUnreproduced(node))
    throw new Error(
      'A test of this path would not reproduce the saved failure. Use bisim replay --save-test.',
    );
  // If the code reports an error here, but has no problem when the same steps are run again, it may
  // be correct and merely have taken a different path. A test of this path could then never pass.
  const reason = (await explorer.view({ node })).code?.error;
  if (reason && (await explorer.importPath({ steps })).steps.every(({ problem }) => !problem))
    throw new Error(`This path cannot be a test: ${reason}. Save it up to an earlier step.`);
  const json = explorer.itf(node);
  requireReplayable(json);
  const optionsWithSeed = { ...options, ...(seed !== undefined && { seed }) };
  return codeTest({
    command: 'explore',
    title,
    code,
    json,
    options: optionsWithSeed,
  });
}

/** Throws what a test of this trace would throw on every run. */
function requireReplayable(json: string): void {
  const trace = readItf(json);
  requiredSteps(trace, parseSavedFailure(trace.facts, 'This path'), 'This path');
}

/** Resolves symbolic links in the part of the path that exists. Throws for a dangling link. */
function realPath(path: string): string {
  if (lstatSync(path, { throwIfNoEntry: false }) !== undefined) return realpathSync(path);
  return dirname(path) === path ? path : join(realPath(dirname(path)), basename(path));
}

/** The real path of `file`, which is relative to `cwd` and must be inside `root`. */
function projectPath(
  file: string,
  { cwd, root }: { readonly cwd: string; readonly root: string },
): string {
  if (/\p{Cc}/u.test(file)) throw new Error('A file name cannot contain control characters.');
  const resolved = resolve(cwd, file);
  const path = join(realPath(dirname(resolved)), basename(resolved));
  const pathFromRoot = relative(realpathSync(root), path);
  if (pathFromRoot.split(sep)[0] === '..' || isAbsolute(pathFromRoot))
    throw new Error(`${file} is outside the project. Choose a file in ${root}.`);
  return path;
}
