/**
 * The auditor is a JVM in which TLC has loaded a model, and judges the states that it is sent
 * (BisimAuditor.java). It uses no CPU between requests.
 *
 * Invariant: a request succeeds only if TLC has answered it. Once one has failed, all later ones do.
 */
import { PassThrough } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import type { State } from '../../../tla/engine/entry/programs.ts';
import type { LabelledGraph } from '../../../tla/engine/entry/searches.ts';
import { refreshTranslations } from '../../../tla/tlc/currentTranslation.ts';
import { jarFor } from '../../../tla/tlc/jar.ts';
import { runJavaTool } from '../../../tla/tlc/javaTool.ts';
import { auditorClass } from '../../../tla/tlc/launcher.ts';
import { checkSideEffects, type TlcOptions } from '../../../tla/tlc/run.ts';
import { makeStage } from '../../../tla/tlc/stage.ts';
import { stageRoot } from '../../../tla/tlc/stageRoot.ts';
import { AuditRequest } from './request.ts';

/** The search's result is contradicted. */
export class AuditDifference extends Error {}

/** A stored state, with the stored states that should account for all of its successors. */
export interface Expansion {
  readonly state: State;
  /** Those that the search first reached from it. */
  readonly children: readonly State[];
  readonly others: readonly State[];
}

/** The first state of a list in which the visible variables do not disable an action. */
export interface ActionStop {
  readonly action: number;
  readonly position: number;
  /** A longer list of variables that does disable it there, or null if it is enabled. */
  readonly reads: readonly number[] | null;
}

/** A state of the labelled graph, with the target of each of its steps. */
export interface LabelledState {
  readonly index: number;
  readonly targets: readonly State[];
}

interface PendingRequest {
  readonly resolve: (json: string) => void;
  readonly reject: (error: Error) => void;
}

export class Auditor {
  readonly model: TlcOptions;
  readonly #variables: readonly string[];
  readonly #input = new PassThrough();
  readonly #closing = new AbortController();
  readonly #ended: Promise<void>;
  /** In the order of their replies. */
  readonly #pending: PendingRequest[] = [];
  #failure: Error | undefined;

  /** Starts the JVM. `options.cfg` must be the cfg's text. */
  constructor(options: TlcOptions, variables: readonly string[]) {
    this.model = options;
    this.#variables = variables;
    this.#ended = this.#run(options).catch((error: unknown) => this.#fail(error as Error));
  }

  async addInitial(states: readonly State[]): Promise<void> {
    await this.#ask('addInitial', (request) => request.writeStates(states));
  }

  /** Checks the ASSUMEs, and compares all of TLC's initial states with those that were added. */
  async checkInitial(): Promise<void> {
    await this.#ask('checkInitial');
  }

  /** Returns the number of steps that TLC has checked. */
  checkExpansions(expansions: readonly Expansion[], checksDeadlock: boolean): Promise<number> {
    return this.#ask('checkExpansions', (request) => {
      request.writeInteger(Number(checksDeadlock));
      for (const { state, children, others } of expansions) {
        request.writeState(state);
        request.writeStates(children);
        request.writeStates(others);
      }
    });
  }

  /** The actions that no checked expansion has taken. Their numbers are TLC's, not the engine's. */
  untakenActions(): Promise<number[]> {
    return this.#ask('untakenActions');
  }

  /** Evaluates actions on the `visible` variables of each state. */
  tryActions(
    actions: readonly number[],
    visible: readonly number[],
    states: readonly State[],
  ): Promise<ActionStop[]> {
    return this.#ask('tryActions', (request) => {
      request.writeIntegers(actions);
      request.writeIntegers(visible);
      request.writeStates(states);
    });
  }

  hasTemporalProperties(): Promise<boolean> {
    return this.#ask('hasTemporalProperties');
  }

  /** Sends the atoms that hold in each letter of a range. */
  async addLetters(alphabet: LabelledGraph['alphabet'], start: number, end: number): Promise<void> {
    const atoms = Array.from({ length: alphabet.atomCount }, (_, atom) => atom);
    await this.#ask('addLetters', (request) => {
      request.writeInteger(atoms.length);
      for (let letter = start; letter < end; letter++)
        request.writeIntegers(atoms.filter((atom) => alphabet.holds(letter, atom)));
    });
  }

  /** Sends the steps from a range of states. */
  async addSteps(graph: LabelledGraph, start: number, end: number): Promise<void> {
    await this.#ask('addSteps', (request) => {
      for (let state = start; state < end; state++) {
        const first = graph.firstStep(state);
        const last = graph.firstStep(state + 1);
        request.writeInteger(last - first);
        for (let step = first; step < last; step++) {
          request.writeInteger(graph.target(step));
          request.writeInteger(graph.letter(step));
        }
      }
    });
  }

  /** Completes the graph. Returns the states whose letters must be checked. */
  chooseSample(): Promise<number[]> {
    return this.#ask('chooseSample');
  }

  /** Compares the letters of the steps from these states with TLC's values. */
  async checkLetters(states: readonly LabelledState[]): Promise<void> {
    await this.#ask('checkLetters', (request) => {
      for (const { index, targets } of states) {
        request.writeInteger(index);
        request.writeStates(targets);
      }
    });
  }

  /** Searches the whole graph for a fair cycle that violates a property. */
  findsViolation(initialCount: number): Promise<boolean> {
    return this.#ask('findsViolation', (request) => request.writeInteger(initialCount));
  }

  /** Returns how many such states TLC expands in a second. */
  measure(states: readonly State[], durationMs: number): Promise<number> {
    return this.#ask('measure', (request) => {
      request.writeInteger(durationMs);
      request.writeStates(states);
    });
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#ended;
  }

  async #ask<T>(command: string, writeArguments?: (request: AuditRequest) => void): Promise<T> {
    if (this.#failure) throw this.#failure;
    const request = new AuditRequest(command, this.#variables);
    writeArguments?.(request);
    this.#input.write(request.toBytes());
    const json = await new Promise<string>((resolve, reject) => {
      this.#pending.push({ resolve, reject });
    });
    return JSON.parse(json) as T;
  }

  async #run(options: TlcOptions): Promise<never> {
    const signal = AbortSignal.any([
      this.#closing.signal,
      ...(options.signal ? [options.signal] : []),
    ]);
    const jar = await jarFor(options);
    await refreshTranslations(options);
    const refusal = checkSideEffects(options, options.cfg, jar);
    if (refusal) throw new Error(refusal.message);
    const stage = await makeStage(options, jar);
    try {
      const root = await stageRoot(stage, options, options.cfg, jar);
      const { end } = await runJavaTool(
        stage,
        [`-Xmx${options.memoryMb}m`, auditorClass, root],
        { ...options, signal },
        { timeoutMs: options.timeoutMs, input: this.#input, onStdout: this.#createReader() },
      );
      throw new Error(end === 'timeout' ? 'it reached the time limit' : 'Java ended early');
    } finally {
      await stage.remove();
    }
  }

  #createReader(): (chunk: Uint8Array) => void {
    const decoder = new StringDecoder();
    let unfinished = '';
    return (chunk) => {
      const lines = (unfinished + decoder.write(chunk)).split('\n');
      unfinished = lines.pop()!;
      for (const line of lines) this.#receive(line);
    };
  }

  /** Ignores what the JVM itself prints. */
  #receive(line: string): void {
    const [, status, content = ''] = /^@bisim (\w+) (.*)/.exec(line) ?? [];
    if (status === 'ok') this.#pending.shift()?.resolve(content);
    else if (status === 'differs') this.#fail(new AuditDifference(content));
    else if (status !== undefined) this.#fail(new Error(content));
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    for (const { reject } of this.#pending.splice(0)) reject(this.#failure);
  }
}
