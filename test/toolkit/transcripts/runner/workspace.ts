/** A temporary copy of a transcript's inputs, in which `bisim` is this build. */
import { execFileSync } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { deserialize } from 'node:v8';
import { execa } from 'execa';
import { cacheFolder } from '../../../../conformance/base/cache/cacheFolder.ts';
import { preventsPass } from '../../../../conformance/base/verdict/conclude.ts';
import { exitCodes } from '../../../../conformance/base/verdict/exitCodes.ts';
import type { Gap } from '../../../../conformance/base/verdict/findings.ts';
import type { Outcome } from '../../../../conformance/report/outcomes/outcome.ts';
import { runInProcess } from '../../runInProcess.ts';
import type { CliResult } from '../../toyProject.ts';
import type { Result } from './format.ts';

export interface StepResult extends Result {
  readonly stdout: string;
  readonly stderr: string;
  /** The JSON report of a checking command. */
  readonly report?: unknown;
  /** What the command gave to its reporters. */
  readonly outcome?: Outcome | undefined;
}

/** These have gaps. Each is also asked for a JSON report, so that no text has to be parsed. */
export const checkingCommands =
  'check simulate graph prove replay coverage mutate fuzz validate linearize verify'.split(' ');

/** These parts of the cache hold no results, and take longer to fill than most transcripts to run. */
const sharedCacheKinds = ['jar', 'classes', 'transpiled'];

const saveOutcome = join(import.meta.dirname, 'saveOutcome.cjs');

const commandTimeoutMs = 170_000;
/** As the program `timeout` does. */
const timeoutExitCode = 124;

/** Whether this is one call of `bisim`, perhaps with variables, and so needs no shell to run. */
function isPlainCall(command: string): boolean {
  const unquoted = command.replace(/'[^']*'|"[^"]*"/g, '');
  return /^(\w+=\S* )*bisim( |$)/.test(unquoted) && !/[|&;<>()`\n]/.test(unquoted);
}

export class Workspace {
  /** Node resolves links in module URLs and working directories, and macOS has one in this path. */
  readonly folder = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'bisim-transcript-')));
  /** The working directory of every command. */
  readonly root = join(this.folder, 'project');
  readonly temporary = join(this.folder, 'tmp');
  readonly cache = join(this.folder, 'cache');
  readonly #report = join(this.folder, 'report.json');
  readonly #savedOutcome = join(this.folder, 'outcome');
  readonly #programs = join(this.folder, 'bin');

  /** `build` is a built checkout. Plain calls run in this process, which is much faster. */
  constructor(build: string, inputs: ReadonlyMap<string, string>) {
    for (const folder of [this.root, this.temporary, this.cache]) fs.mkdirSync(folder);
    for (const [name, source] of inputs)
      fs.cpSync(source, join(this.root, name), { recursive: true });
    for (const kind of sharedCacheKinds) {
      fs.mkdirSync(cacheFolder(kind), { recursive: true });
      fs.symlinkSync(cacheFolder(kind), join(this.cache, kind));
    }
    this.#installPackages(build);
    this.#installCommand(build);
  }

  #installPackages(build: string): void {
    const packages = join(this.folder, 'node_modules');
    fs.mkdirSync(packages);
    for (const name of fs.readdirSync(join(build, 'node_modules')))
      if (!name.startsWith('.'))
        fs.symlinkSync(join(build, 'node_modules', name), join(packages, name));
    fs.symlinkSync(build, join(packages, 'bisim'));
  }

  #installCommand(build: string): void {
    const script = `#!/bin/sh
case $1 in ${checkingCommands.join('|')})
  name=$1; shift; set -- "$name" --reporter 'json=${this.#report}' "$@"
esac
export TRANSCRIPT_OUTCOME='${this.#savedOutcome}'
exec '${process.execPath}' --require '${saveOutcome}' '${join(build, 'dist/conformance/cli.js')}' "$@"
`;
    fs.mkdirSync(this.#programs);
    fs.writeFileSync(join(this.#programs, 'bisim'), script, { mode: 0o755 });
  }

  get #environment(): NodeJS.ProcessEnv {
    return {
      CI: '1',
      // The output must not depend on whether these tests run on GitHub.
      GITHUB_ACTIONS: '',
      GITHUB_STEP_SUMMARY: '',
      GITHUB_WORKSPACE: '',
      TMPDIR: this.temporary,
      BISIM_CACHE: this.cache,
      PATH: `${this.#programs}${delimiter}${process.env['PATH']}`,
    };
  }

  async run(command: string): Promise<StepResult> {
    for (const file of [this.#report, this.#savedOutcome]) fs.rmSync(file, { force: true });
    let outcome: Outcome | undefined;
    const onOutcome = (published: unknown): void => {
      outcome = published as Outcome;
    };
    subscribe('bisim:outcome', onOutcome);
    try {
      const { exitCode, stdout, stderr } = await (isPlainCall(command)
        ? this.#callInProcess(command)
        : this.#callInShell(command));
      if (fs.existsSync(this.#savedOutcome))
        onOutcome(deserialize(fs.readFileSync(this.#savedOutcome)));
      return { ...this.#resultOf(exitCode ?? timeoutExitCode), stdout, stderr, outcome };
    } finally {
      unsubscribe('bisim:outcome', onOutcome);
    }
  }

  #callInProcess(command: string): Promise<CliResult> {
    // A shell still expands the words, so that they mean the same as in a terminal.
    const words = execFileSync('sh', ['-c', `printf '%s\\0' ${command}`], {
      cwd: this.root,
      env: { ...process.env, ...this.#environment },
      encoding: 'utf8',
    }).split('\0');
    const program = words.indexOf('bisim');
    const variables = words.slice(0, program).map((word) => word.split(/=(.*)/s, 2));
    const args = words.slice(program + 1, -1);
    if (checkingCommands.includes(args[0] ?? ''))
      args.splice(1, 0, '--reporter', `json=${this.#report}`);
    const environment = Object.fromEntries(variables) as NodeJS.ProcessEnv;
    return runInProcess(this, args, { ...this.#environment, ...environment });
  }

  async #callInShell(command: string): Promise<CliResult> {
    const shell = execa('sh', ['-c', command], {
      cwd: this.root,
      env: this.#environment,
      stdin: 'ignore',
      reject: false,
      stripFinalNewline: false,
      // With a process group of its own, a command that hangs can be ended with its children.
      detached: true,
    });
    const timer = setTimeout(() => process.kill(-shell.pid!, 'SIGKILL'), commandTimeoutMs);
    const { exitCode = null, stdout, stderr } = await shell;
    clearTimeout(timer);
    return { exitCode, stdout, stderr };
  }

  #resultOf(exitCode: number): Omit<StepResult, 'stdout' | 'stderr'> {
    if (!fs.existsSync(this.#report)) return { exitCode, gaps: [], failingGaps: [] };
    const report: unknown = JSON.parse(fs.readFileSync(this.#report, 'utf8'));
    const { gaps = [], strict = false } = report as { gaps?: Gap[]; strict?: boolean };
    const idsOf = (some: readonly Gap[]): string[] => [...new Set(some.map(({ id }) => id))].sort();
    const isInconclusive = exitCode === exitCodes.inconclusive;
    const failing = gaps.filter((each) => isInconclusive && preventsPass(each, strict));
    return { exitCode, gaps: idsOf(gaps), failingGaps: idsOf(failing), report };
  }

  remove(): void {
    fs.rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }
}
