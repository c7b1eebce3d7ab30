// Runs a binding in a child process, for two reasons. An endless loop or a crash is then only an
// error at one step. And a reload sees every edit, which it would not in this process, because Node
// never evaluates a JavaScript module twice.

import { type ChildProcess, fork } from 'node:child_process';
import { type Reply, deserializeError } from '../../../project/tasks/workerJob.ts';
import { resolveWorkerPath } from '../../../project/tasks/workerPool.ts';
import { defaultStepMs } from '../../../base/userCode/callTimeLimit.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { registerForCleanup, killGroup } from '../../../tla/tlc/children.ts';
import { conditionFlags } from '../../../base/userCode/nodeOptions.ts';
import { watch } from '../../../tla/tlc/watchdog.ts';
import type {
  Call,
  CodeResult,
  CodeUnderTest,
  CodeStep,
  ModelSignature,
  CandidateCall,
  PathNode,
  RunningTraits,
} from '../model/codeUnderTest.ts';
import { stepsAfter } from '../model/codeUnderTest.ts';
import { divergedEarlier } from './codeRunner.ts';
import {
  heartbeatMs,
  type BindingInfo,
  type BindingSource,
  type Host,
  type HostMessage,
  type SentPath,
} from './hostProtocol.ts';

const loadTimeoutMs = 60_000;

export class BindingProcess implements CodeUnderTest {
  /** Set if the code is a live instance, whose state cannot be copied. */
  running: RunningTraits | undefined;
  #host: HostProcess;
  #signature: ModelSignature | undefined;
  /** The binding's time limit for one step. Undefined until the binding is loaded. */
  #stepMs: number | undefined;
  #isClosed = false;
  /** Paths that have failed, and would crash a restarted process too. */
  readonly #failedNodes = new WeakSet<PathNode>();
  readonly #source: BindingSource;

  constructor(source: BindingSource) {
    this.#source = source;
    this.#host = new HostProcess(source.from);
  }

  async load(): Promise<BindingInfo> {
    const info = await this.#host.request('load', this.#source, loadTimeoutMs);
    this.#stepMs = info.stepMs ?? defaultStepMs;
    return info;
  }

  /** Rejects if the binding does not fit the spec. */
  async bind(signature: ModelSignature): Promise<void> {
    this.#signature = signature;
    this.running = await this.#host.request('bind', signature, loadTimeoutMs);
  }

  async runTo(node: PathNode): Promise<CodeResult> {
    if (node.parent !== undefined && this.#failedNodes.has(node.parent)) {
      this.#failedNodes.add(node);
      return divergedEarlier;
    }
    try {
      const host = await this.#ensureHost();
      return await host.request('runTo', host.encodePath(node), this.#stepMs!);
    } catch (error) {
      this.#failedNodes.add(node);
      return { error: (error as Error).message };
    }
  }

  async tryCalls(node: PathNode, calls: readonly CandidateCall[]): Promise<readonly CodeStep[]> {
    if (this.#failedNodes.has(node)) return [];
    const host = await this.#ensureHost();
    try {
      return await host.request('tryCalls', { ...host.encodePath(node), calls }, this.#stepMs!);
    } catch (error) {
      if (!host.hasExited || host.lastTriedCall === undefined) throw error;
      const { action, args } = host.lastTriedCall;
      return [{ action, args, state: node.state, error: (error as Error).message }];
    }
  }

  /** Waits for the binding's `stop` and `close`, up to a timeout, and then kills the process. */
  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#stepMs !== undefined)
      await this.#host.request('close', undefined, defaultStepMs).catch(() => undefined);
    this.#host.kill('the code was stopped');
  }

  async #ensureHost(): Promise<HostProcess> {
    if (this.#isClosed) throw new Error('the code was stopped');
    if (!this.#host.hasExited) return this.#host;
    this.#host = new HostProcess(this.#source.from);
    try {
      await this.load();
      await this.bind(this.#signature!);
      return this.#host;
    } catch (error) {
      this.#host.kill('the code could not be loaded');
      throw error;
    }
  }
}

/**
 * One process that hosts a binding. Every request ends in a reply or an error, and neither the
 * process nor the programs that it starts outlive Bisim.
 */
class HostProcess {
  /** The last call that the current request has tried on the code. A crash is attributed to it. */
  lastTriedCall: Call | undefined;
  readonly #child: ChildProcess;
  readonly #pending = new Map<number, (reply: Reply<unknown> | undefined) => void>();
  readonly #nodeNumbers = new Map<PathNode, number>();
  #requestCount = 0;
  #messageCount = 0;
  #exitReason: string | undefined;

  constructor(cwd: string) {
    const child = (this.#child = fork(resolveWorkerPath('bindingHost.js', import.meta.url), {
      cwd,
      detached: process.platform !== 'win32',
      execArgv: conditionFlags(),
      serialization: 'advanced',
      // The code's output goes to stderr, because stdout is reserved for the report.
      stdio: ['ignore', 2, 2, 'ipc'],
    }));
    const cleanups = [registerForCleanup({ pid: child.pid }), watch(child.pid)];
    child.on('message', (message: HostMessage) => {
      this.#messageCount += 1;
      if ('id' in message) this.#pending.get(message.id)?.(message);
      else this.lastTriedCall = message.nextCall ?? this.lastTriedCall;
    });
    child.on('error', ({ message }) => this.kill(`the code's process failed: ${message}`));
    child.on('close', (status, signal) => {
      this.kill(`the code's process ended with ${signal ?? `exit code ${status}`}`);
      for (const release of cleanups) release();
    });
  }

  get hasExited(): boolean {
    return this.#exitReason !== undefined;
  }

  /** Sends a request. Kills the process if it sends no message for `limitMs`. */
  async request<M extends keyof Host>(
    method: M,
    argument: Parameters<Host[M]>[0],
    limitMs: number,
  ): Promise<Awaited<ReturnType<Host[M]>>> {
    const id = this.#requestCount++;
    const timer = this.#killWhenSilent(limitMs);
    this.lastTriedCall = undefined;
    const reply = await new Promise<Reply<unknown> | undefined>((resolve) => {
      this.#pending.set(id, resolve);
      if (this.hasExited) resolve(undefined);
      else this.#child.send({ id, method, argument });
    });
    clearInterval(timer);
    this.#pending.delete(id);
    if (reply === undefined)
      throw new UsageError('code-ended', this.#exitReason!, 'Correct the binding or its code.');
    if ('error' in reply) throw deserializeError(reply.error);
    return reply.result as Awaited<ReturnType<Host[M]>>;
  }

  /** Encodes a path, including only the nodes that the process has not received yet. */
  encodePath(node: PathNode): SentPath {
    const numbers = this.#nodeNumbers;
    const added = stepsAfter((at) => numbers.has(at), node).map((step) => {
      const { parent, action, args, picked, state } = step;
      numbers.set(step, numbers.size);
      return { parent: parent && numbers.get(parent), action, args, picked, state };
    });
    return { added, node: numbers.get(node)! };
  }

  kill(reason: string): void {
    if (this.hasExited) return;
    this.#exitReason = reason;
    killGroup(this.#child.pid);
    for (const settle of this.#pending.values()) settle(undefined);
  }

  /**
   * Counts timer ticks instead of reading a clock, so that time in which the server itself is busy
   * does not count.
   */
  #killWhenSilent(limitMs: number): NodeJS.Timeout {
    let [lastMessageCount, silentMs] = [this.#messageCount, 0];
    return setInterval(() => {
      silentMs = lastMessageCount === this.#messageCount ? silentMs + heartbeatMs : 0;
      lastMessageCount = this.#messageCount;
      if (silentMs > limitMs + 4 * heartbeatMs)
        this.kill(`the code did not return within ${limitMs} ms`);
    }, heartbeatMs);
  }
}
