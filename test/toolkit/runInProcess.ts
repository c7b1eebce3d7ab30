/**
 * Runs a command line in this process. It behaves like the built CLI, except for what needs a
 * separate process, such as signals and exiting. Calls must not overlap, because each replaces the
 * process's working directory, environment and output streams.
 */
import type { VerifyReport } from '../../conformance/results/schemas/verifyReport.ts';
import { runCommandLine } from '../../conformance/ui/commands/runCommandLine.ts';
import type { CliResult, ToyProject } from './toyProject.ts';

export async function runInProcess(
  toy: Pick<ToyProject, 'root' | 'temporary' | 'cache'>,
  args: readonly string[],
  environment: NodeJS.ProcessEnv = {},
): Promise<CliResult> {
  const savedEnvironment = { ...process.env };
  const [cwd, savedExitCode] = [process.cwd(), process.exitCode];
  const overrides = { CI: '1', TMPDIR: toy.temporary, BISIM_CACHE: toy.cache, ...environment };
  const [stdout, stderr] = [captureOutput(process.stdout), captureOutput(process.stderr)];
  try {
    Object.assign(process.env, overrides);
    process.chdir(toy.root);
    process.exitCode = undefined;
    await runCommandLine(args);
    const exitCode = Number(process.exitCode ?? 0);
    return { exitCode, stdout: stdout.text(), stderr: stderr.text() };
  } finally {
    stdout.restore();
    stderr.restore();
    process.exitCode = savedExitCode;
    process.chdir(cwd);
    for (const name of Object.keys(overrides)) {
      if (savedEnvironment[name] === undefined) Reflect.deleteProperty(process.env, name);
      else process.env[name] = savedEnvironment[name];
    }
  }
}

/** Runs `verify --json` and parses its report. */
export async function verifyInProcess(
  toy: ToyProject,
  args: readonly string[] = [],
  environment: NodeJS.ProcessEnv = {},
): Promise<CliResult & { readonly report: VerifyReport }> {
  const result = await runInProcess(toy, ['verify', '--json', ...args], environment);
  return { ...result, report: JSON.parse(result.stdout) as VerifyReport };
}

function captureOutput(stream: NodeJS.WriteStream): { text(): string; restore(): void } {
  const parts: string[] = [];
  const { write } = stream;
  stream.write = (chunk: Uint8Array | string): boolean => {
    parts.push(typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString('utf8'));
    return true;
  };
  return {
    text: () => parts.join(''),
    restore: () => {
      stream.write = write;
    },
  };
}
