/** The TypeScript projects, each named by its folder. All paths are relative to the working directory. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path/posix';
import { onExit } from 'signal-exit';
import { filesUnder } from './records.js';

/** @param {string} project */
export function configOf(project) {
  const text = readFileSync(join(project, 'tsconfig.json'), 'utf8');
  return JSON.parse(text.replace(/^\s*\/\/.*/gm, ''));
}

const isProject = (folder) => existsSync(`${folder}/tsconfig.json`);

/** @param {string} path */
export const withoutDist = (path) => path.slice('dist/'.length);

/**
 * Tests and templates are only type-checked.
 * @param {string} project
 */
export function hasOutput(project) {
  const { outDir, noEmit } = configOf(project).compilerOptions;
  return outDir !== undefined && !noEmit;
}

/** @param {string} project */
export const sourcesOf = (project) =>
  filesUnder(project, isProject).filter((path) => /(?<!\.test)\.(tsx?|json)$/.test(path));

/**
 * @param {string} project
 * @param {RegExp} suffix
 */
export const outputsOf = (project, suffix) =>
  filesUnder(`dist/${project}`, (folder) => isProject(withoutDist(folder))).filter((path) =>
    suffix.test(path),
  );

/**
 * These projects and all that they refer to, each after its references.
 * @param {string[]} projects
 * @returns {string[]}
 */
export function withReferences(projects) {
  const ordered = new Set();
  const visit = (project) => {
    if (ordered.has(project)) return;
    for (const { path } of configOf(project).references ?? []) visit(join(project, path));
    ordered.add(project);
  };
  projects.forEach(visit);
  return [...ordered];
}

/**
 * The projects that a command line names, with their references. The default is all of them.
 * @param {string[]} args Folders, or the tsconfig.json files in them.
 */
export function selectProjects(args) {
  const named = args.map((arg) => {
    const file = join(arg.replaceAll('\\', '/').replace(/tsconfig\.json$/, ''), 'tsconfig.json');
    if (existsSync(file)) return dirname(relative('.', file));
    console.error(`${arg} is not a project. Choose from: ${selectProjects([]).join(', ')}`);
    return process.exit(2);
  });
  return withReferences(named.length === 0 ? ['.'] : named).filter((project) => project !== '.');
}

/**
 * Runs the compiler, which prints its own errors.
 * @param {string[]} args
 * @returns {Promise<boolean>} Whether it succeeded.
 */
export async function runCompiler(args) {
  // With Go's default, garbage collection takes about a third of the compiler's time.
  const env = { GOGC: '400', GOMEMLIMIT: '2GiB', ...process.env };
  const command = ['node_modules/typescript7/bin/tsc', ...args];
  // The native compiler outlives its launcher, even after Ctrl-C, and would write into the next build.
  const detached = process.platform !== 'win32';
  const launcher = spawn(process.execPath, command, { env, stdio: 'inherit', detached });
  const removeHandler = onExit(() => {
    if (detached && launcher.pid !== undefined) process.kill(-launcher.pid, 'SIGKILL');
  });
  const [code] = await once(launcher, 'exit').finally(removeHandler);
  return code === 0;
}
