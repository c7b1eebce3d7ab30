/**
 * One run of a watching command, in a process that has the watcher's command line. A new thread would
 * still share the time zone, the working directory and the native add-ons with earlier runs.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { attempt } from '../../../base/errors/attempt.ts';
import { stopGraceMs } from '../../library/ownProcess.ts';
import { fileUseDescriptor, type FileUse } from './fileUse.ts';
import { runVariable, type RunOrder } from './watcherLink.ts';

export interface RunEnd {
  /** Null if the process was killed, or did not start. */
  readonly exitCode: number | null;
  readonly output: string;
}

const hasProcessGroups = process.platform !== 'win32';
const observerUrl = new URL('../../../../bundle/observeReads.cjs', import.meta.url);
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
  constructor(onUse: (use: FileUse) => void) {
    const [, script, ...args] = process.argv;
    const { NODE_OPTIONS = process.env['NODE_OPTIONS'] ?? '', ...others } = startEnvironment();
    // Node preloads the modules of this variable before those of the command line.
    const options = `--require ${JSON.stringify(fileURLToPath(observerUrl))} ${NODE_OPTIONS}`;
    const child = fork(script!, args, {
      env: { ...others, NODE_OPTIONS: options, [runVariable]: '1' },
      stdio: ['inherit', 'inherit', 'inherit', 'ipc', 'pipe'],
      detached: hasProcessGroups,
    });
    this.#child = child;
    const uses = createInterface(child.stdio[fileUseDescriptor] as Readable);
    uses.on('line', (line) => onUse(JSON.parse(line) as FileUse));
    this.#ended = new Promise((resolve) => {
      child.on('close', resolve).on('error', () => resolve(null));
    });
    // The code's own child may be the one that never ends. Usually the run has left no process.
    child.on('exit', () => hasProcessGroups && attempt(() => process.kill(-child.pid!, 'SIGKILL')));
  }

  get isAlive(): boolean {
    return this.#child.connected;
  }

  async run(order: RunOrder, signal: AbortSignal): Promise<RunEnd> {
    let output = '';
    this.#child.on('message', (text: string) => (output += text));
    if (signal.aborted) void this.stop();
    else this.#child.send(order, () => undefined);
    signal.addEventListener('abort', () => void this.stop(), { once: true });
    const exitCode = await this.#ended;
    return { exitCode, output };
  }

  async stop(): Promise<void> {
    this.#child.kill('SIGTERM');
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), stopGraceMs);
    await this.#ended;
    clearTimeout(timer);
  }
}
