/** The processes of one adapter command. Each serves one path at a time and is then reused. */
import { performance } from 'node:perf_hooks';
import { ModelUndecided } from '../../model/modelUndecided.ts';
import { BadValueError } from '../../recording/decodeValue.ts';
import { type AdapterCommand, AdapterProcess } from './adapterProcess.ts';
import { type Greeting, greetingRequest, invalidText, parseGreeting } from './protocol.ts';

/** Long enough for `go run` or `cargo run` to compile first. */
const startMs = 60_000;
const stepMsDefault = 5_000;
/** After this, the first process has its input closed, which makes it flush. */
const patienceMs = 1_000;

export class AdapterPool {
  /** An adapter has crashed, hung or broken the protocol. */
  isBroken = false;
  /** The adapter is too slow for batches, because their replies may stay in its buffer. */
  isSlow = false;
  stepMs = stepMsDefault;
  private readonly all = new Set<AdapterProcess>();
  private readonly idle: AdapterProcess[] = [];

  constructor(
    private readonly command: AdapterCommand,
    private readonly spec: string,
  ) {}

  /**
   * Starts the first process. A slow build and a missing flush look alike at first, so the input of
   * a silent process is closed. If it then replies, a second one has to reply with its input open.
   */
  async open(signal: AbortSignal): Promise<Greeting> {
    if (signal.aborted) throw new ModelUndecided('interrupted');
    const interrupt = (): void => void this.close().catch(() => undefined);
    signal.addEventListener('abort', interrupt);
    const begun = performance.now();
    let process = this.spawn();
    const timer = setTimeout(() => process.closeInput(), patienceMs);
    try {
      const greeting = await this.greet(process, startMs).finally(() => clearTimeout(timer));
      this.stepMs = greeting.stepMs ?? stepMsDefault;
      if (!process.isIdle) {
        await process.end(this.stepMs);
        signal.throwIfAborted();
        process = this.spawn();
        await this.greet(process, this.stepMs + 2 * (performance.now() - begun));
      }
      this.idle.push(process);
      return greeting;
    } catch (error) {
      throw signal.aborted ? new ModelUndecided('interrupted') : error;
    } finally {
      signal.removeEventListener('abort', interrupt);
    }
  }

  takeIdle(): AdapterProcess | undefined {
    return this.idle.pop();
  }

  async start(): Promise<AdapterProcess> {
    const process = this.spawn();
    await this.greet(process, startMs);
    return process;
  }

  /** Returns a process for reuse, or ends it if it is still busy. */
  async release(process: AdapterProcess): Promise<void> {
    if (process.isIdle) return void this.idle.push(process);
    this.all.delete(process);
    await process.end(this.stepMs);
  }

  /** Forgets a process whose failure has been dealt with. */
  forget(process: AdapterProcess): void {
    this.all.delete(process);
  }

  /** Ends all processes; later paths start new ones. Throws if one of them exits with an error. */
  async close(): Promise<void> {
    const ending = [...this.all].map((process) => process.end(this.stepMs));
    this.all.clear();
    this.idle.length = 0;
    for (const ended of await Promise.allSettled(ending))
      if (ended.status === 'rejected') throw ended.reason;
  }

  private spawn(): AdapterProcess {
    const process = new AdapterProcess(this.command);
    this.all.add(process);
    return process;
  }

  private async greet(process: AdapterProcess, limitMs: number): Promise<Greeting> {
    let line = '';
    try {
      [line = ''] = await process.ask(greetingRequest(this.spec), 1, limitMs);
      return parseGreeting(line);
    } catch (error) {
      this.forget(process);
      if (!(error instanceof BadValueError)) throw error;
      throw await process.fail(() => invalidText('greeting', error.message, line));
    }
  }
}
