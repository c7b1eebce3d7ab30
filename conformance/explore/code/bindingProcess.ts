// Runs a binding in a process of its own. An endless loop or a crash is then an error at one step,
// and a reload sees every edit, whereas Node never evaluates a JavaScript module twice.

import { defaultStepMs } from '../../replay/running/answerLimit.ts';
import type {
  CodeResult,
  CodeSide,
  CodeStep,
  ModelSignature,
  OfferedCall,
  RunningTraits,
  PathNode,
} from '../model/codeSide.ts';
import { leftEarlier } from './comparison.ts';
import { HostProcess } from './hostProcess.ts';
import type { BindingFacts, BindingSource } from './hostProtocol.ts';

const loadMs = 60_000;

export class BindingProcess implements CodeSide {
  running: RunningTraits | undefined;
  #host: HostProcess;
  #signature: ModelSignature | undefined;
  /** Known once the binding is loaded. */
  #stepMs: number | undefined;
  #isClosed = false;
  /** Paths that would only crash the next process too. */
  readonly #failed = new WeakSet<PathNode>();

  constructor(private readonly source: BindingSource) {
    this.#host = new HostProcess(source.from);
  }

  async load(): Promise<BindingFacts> {
    const facts = await this.#host.ask('load', this.source, loadMs);
    this.#stepMs = facts.stepMs ?? defaultStepMs;
    return facts;
  }

  /** Rejects if the binding does not fit the spec. */
  async bind(signature: ModelSignature): Promise<void> {
    this.#signature = signature;
    this.running = await this.#host.ask('bind', signature, loadMs);
  }

  async at(node: PathNode): Promise<CodeResult> {
    if (node.parent !== undefined && this.#failed.has(node.parent)) {
      this.#failed.add(node);
      return leftEarlier;
    }
    try {
      const host = await this.#livingHost();
      return await host.ask('at', host.pathTo(node), this.#stepMs!);
    } catch (error) {
      this.#failed.add(node);
      return { error: (error as Error).message };
    }
  }

  async steps(node: PathNode, calls: readonly OfferedCall[]): Promise<readonly CodeStep[]> {
    if (this.#failed.has(node)) return [];
    const host = await this.#livingHost();
    try {
      return await host.ask('steps', { ...host.pathTo(node), calls }, this.#stepMs!);
    } catch (error) {
      if (!host.hasEnded || host.lastOffer === undefined) throw error;
      const { action, args } = host.lastOffer;
      return [{ action, args, state: node.state, error: (error as Error).message }];
    }
  }

  /** Gives the binding's `stop` and `close` their time, then ends whatever is left. */
  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#stepMs !== undefined)
      await this.#host.ask('close', undefined, defaultStepMs).catch(() => undefined);
    this.#host.kill('the code was stopped');
  }

  async #livingHost(): Promise<HostProcess> {
    if (this.#isClosed) throw new Error('the code was stopped');
    if (!this.#host.hasEnded) return this.#host;
    this.#host = new HostProcess(this.source.from);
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
