// Locates the SMT solver: the WebAssembly build of Z3 from npm, or a native z3 or cvc5.

import { execFile } from 'node:child_process';
import { createRequire } from 'node:module';
import { dirname, resolve } from 'node:path';
import { promisify } from 'node:util';
import { resolveWorkerPath } from '../../../project/tasks/workerPool.ts';
import { EnvironmentError } from '../../../base/errors/environmentError.ts';

/** Pinned, because resource limits give reproducible results only within one solver version. */
export const pinnedZ3Version = '5.5.0';
const installZ3Command = `npm install --save-dev --save-exact z3-solver@${pinnedZ3Version}`;

export interface SolverProgram {
  readonly name: 'z3' | 'cvc5';
  readonly version: string;
  readonly build: 'wasm' | 'native';
  readonly command: string;
  readonly args: readonly string[];
}

/**
 * V8 flags that limit its work on Z3's 35 MB WebAssembly module. Optimizing every frequently called
 * function would cost more than most proofs.
 */
const wasmFlags = ['--wasm-lazy-validation', '--wasm-tiering-budget=50000000'];

/**
 * Resolves the package from Bisim's own location, then from the user's project, which a globally
 * installed Bisim would not otherwise search.
 */
function findWasmZ3(folders: readonly string[]): SolverProgram | undefined {
  for (const base of [
    import.meta.url,
    ...folders.map((folder) => resolve(folder, 'package.json')),
  ]) {
    const require = createRequire(base);
    try {
      const manifest = require.resolve('z3-solver/package.json');
      const { version } = require(manifest) as { version: string };
      const args = [
        ...wasmFlags,
        resolveWorkerPath('wasmHost.js', import.meta.url),
        dirname(manifest),
      ];
      return { name: 'z3', version, build: 'wasm', command: process.execPath, args };
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error;
    }
  }
  return undefined;
}

async function findNative(command: string, signal?: AbortSignal): Promise<SolverProgram> {
  const next =
    'Pass the name or path of a z3 or cvc5 executable, or omit --solver to use the z3-solver package.';
  const options = { timeout: 10_000, killSignal: 'SIGKILL', signal } as const;
  const { stdout } = await promisify(execFile)(command, ['--version'], options).catch(
    (error: unknown) => {
      const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
      const problem = isMissing ? 'was not found' : 'failed to print its version';
      throw new EnvironmentError('no-solver', `the solver ${command} ${problem}`, next);
    },
  );
  const [, name, version] = /\b(Z3|cvc5)(?: version)? (\d\S*)/.exec(stdout) ?? [];
  if (version === undefined) {
    throw new EnvironmentError('no-solver', `${command} is neither z3 nor cvc5`, next);
  }
  const program = { version, build: 'native', command } as const;
  return name === 'Z3'
    ? { ...program, name: 'z3', args: ['-in', '-smt2'] }
    : { ...program, name: 'cvc5', args: ['--lang=smt2', '--incremental'] };
}

export interface SolverChoice {
  /** The name or path of a native z3 or cvc5. The default is the z3-solver package. */
  readonly solver?: string | undefined;
  /** Where to resolve the package from. The default is the current directory. */
  readonly folders?: readonly string[];
  readonly signal?: AbortSignal | undefined;
}

export async function findSolver({
  solver,
  folders,
  signal,
}: SolverChoice): Promise<SolverProgram> {
  if (solver !== undefined) return findNative(solver, signal);
  const program = findWasmZ3(folders ?? [process.cwd()]);
  if (program !== undefined) return program;
  const message = 'proofs need the z3-solver package, which is not installed';
  throw new EnvironmentError('no-solver', message, `Run: ${installZ3Command}`);
}
