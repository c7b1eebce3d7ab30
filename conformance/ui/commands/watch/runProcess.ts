/**
 * One run of a watching command, in a process that has the watcher's command line. A new thread would
 * still share the time zone, the working directory and the native add-ons with earlier runs.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import type { FileUse } from '../../../base/userCode/observedReads.ts';
import { stopGraceMs } from '../../library/ownProcess.ts';
import { runVariable, type RunMessage, type RunOrder } from './watcherLink.ts';

export interface RunEnd {
  /** Null if the process was killed, or did not start. */
  readonly exitCode: number | null;
  readonly output: string;
  /** The files that the checks import. */
  readonly imports: readonly string[];
  readonly fileUse: FileUse | undefined;
}

const hasProcessGroups = process.platform !== 'win32';
const startEnvironmentPath = '/proc/self/environ';

/** A preloaded module may have changed `process.env`. Only Linux tells what it was before. */
function startEnvironment(): NodeJS.ProcessEnv {
  if (!existsSync(startEnvironmentPath)) return process.env;
  // oxlint-disable-next-line project/no-lenient-text -- Node decodes `process.env` in the same way.
  const entries = readFileSync(startEnvironmentPath, 'utf8').matchAll(/([^\0=]+)=([^\0]*)/g);
  return Object.fromEntries([...entries].map(([, name, value]) => [name!, value]));
}

export class RunProcess {
  readonly #child: ChildProcess;
  readonly #ended: Promise<number | null>;

  /** The process loads the toolkit, and then waits for `run`. */
  constructor() {
    const [, script, ...args] = process.argv;
    const env = { ...startEnvironment(), [runVariable]: '1' };
    const child = fork(script!, args, { env, detached: hasProcessGroups });
    this.#child = child;
    this.#ended = new Promise((resolve) => {
      child.on('close', resolve).on('error', () => resolve(null));
    });
  }

  get isAlive(): boolean {
    return this.#child.connected;
  }

  async run(
    order: RunOrder,
    watch: (paths: readonly string[]) => void,
    signal: AbortSignal,
  ): Promise<RunEnd> {
    let output = '';
    let fileUse: FileUse | undefined;
    const imports: string[] = [];
    this.#child.on('message', (message: RunMessage) => {
      if ('paths' in message) watch(message.paths);
      else if ('imports' in message) imports.push(...message.imports);
      else if ('fileUse' in message) fileUse = message.fileUse;
      else if ('output' in message) output += message.output;
    });
    if (signal.aborted) void this.stop();
    else this.#child.send(order, () => undefined);
    signal.addEventListener('abort', () => void this.stop(), { once: true });
    const exitCode = await this.#ended;
    return { exitCode, output, imports, fileUse };
  }

  async stop(): Promise<void> {
    this.#child.kill('SIGTERM');
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), stopGraceMs);
    await this.#ended;
    clearTimeout(timer);
    try {
      // The code's own child may be the one that never ends.
      if (hasProcessGroups) process.kill(-this.#child.pid!, 'SIGKILL');
    } catch {
      // The run has left no process.
    }
  }
}
