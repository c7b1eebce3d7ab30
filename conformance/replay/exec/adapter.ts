/** A program in any language as a running binding. */
import type { ActionArguments, Constants, ModelState } from '../../binding/binding.ts';
import type { RunningAction, RunningBinding } from '../../binding/runningBinding.ts';
import type { Picks } from '../../engine/picks.ts';
import type { Failure } from '../failure.ts';
import { failureText } from '../failureText.ts';
import type { Call } from '../running/calls.ts';
import { remote, type Remote, type Replayable } from '../running/remote.ts';
import { AdapterError } from './adapterError.ts';
import type { AdapterPool } from './adapterPool.ts';
import { type ExecStep, ExecSubject } from './execSubject.ts';
import { type Prepared, prepare } from './prepare.ts';
import { type Greeting, startRequest, stepText } from './protocol.ts';
import type { Replies } from './replies.ts';

export interface AdapterOptions {
  readonly command: string;
  readonly spec: string;
  readonly pool: AdapterPool;
  readonly greeting: Greeting;
  readonly picks: Picks | undefined;
  /** How many processes may run at once. */
  readonly processes: number;
}

/** The processes enforce their own time limit, which restarts with every reply. */
const unlimitedMs = 2 ** 31 - 1;
const nameMax = 60;

export class Adapter implements Remote<ExecSubject> {
  readonly command: string;
  readonly binding: RunningBinding<ExecSubject>;
  /** By action: the outcomes of its call, of which the first is sent. */
  private readonly outcomes = new Map<string, readonly string[]>();
  /** Replay uses one object of arguments for each label. */
  private readonly steps = new WeakMap<ActionArguments, ExecStep>();
  private prepared: Omit<Prepared, 'replayable'> | undefined;

  constructor(private readonly o: AdapterOptions) {
    const { command, spec, greeting } = o;
    this.command = command;
    const actions: Record<string, RunningAction<ExecSubject>> = {};
    for (const names of greeting.actions.map((each) => [each].flat())) {
      const perform: RunningAction<ExecSubject> = (subject, args) =>
        subject.perform(this.stepOf(names, args));
      for (const name of names) {
        actions[name] = perform;
        this.outcomes.set(name, names);
      }
    }
    const binding: RunningBinding<ExecSubject> = {
      name: command.length > nameMax ? `…${command.slice(1 - nameMax)}` : command,
      spec,
      actions,
      ...(greeting.hidden?.length && { hidden: greeting.hidden }),
      ...(greeting.ignored?.length && { ignored: greeting.ignored }),
      refines: greeting.refines === true,
      subjects: o.processes,
      stepMs: unlimitedMs,
      start: (constants, initial) => this.start(constants, initial),
      observe: (subject) => subject.observe(),
      stop: (subject) => subject.stop(),
      close: () => this.restart(),
    };
    this.binding = Object.assign(binding, { [remote]: this, overlap: false });
  }

  get isBroken(): boolean {
    return this.o.pool.isBroken;
  }

  async prepare(given: Replayable, signal: AbortSignal): Promise<Replayable> {
    const { picks } = this.o;
    const prepared = await prepare(given, { picks, hidden: this.binding.hidden ?? [], signal });
    this.prepared = prepared;
    return prepared.replayable;
  }

  get picks(): Picks | undefined {
    return this.o.picks;
  }

  /** Replaces `prepare` where the model's states are found one at a time. */
  decodeWith(replies: Replies): void {
    this.prepared = { replies };
  }

  offerable(node: number): Int32Array | undefined {
    return this.prepared?.offerable?.[node];
  }

  announce(
    subject: ExecSubject,
    offers: readonly Call<ExecSubject>[],
    step?: Call<ExecSubject>,
  ): void {
    const add = ({ label, args }: Call<ExecSubject>, isBrief: boolean): void =>
      subject.announce(this.stepOf(this.outcomes.get(label.action)!, args), isBrief);
    offers.forEach((call, i) => add(call, i < offers.length - 1));
    if (step !== undefined) add(step, false);
  }

  async restart(): Promise<Failure | undefined> {
    try {
      await this.o.pool.close();
      return undefined;
    } catch (error) {
      if (!(error instanceof AdapterError)) throw error;
      const report = { ...error.report, differences: [] };
      return { ...report, text: failureText(report) };
    }
  }

  private start(constants: Constants, initial: ModelState): ExecSubject {
    return new ExecSubject(this.o.pool, this.prepared!.replies, startRequest(constants, initial));
  }

  private stepOf(outcomes: readonly string[], args: ActionArguments): ExecStep {
    let step = this.steps.get(args);
    if (step === undefined) {
      const [text, briefText] = [false, true].map((isBrief) =>
        stepText(outcomes[0]!, args, isBrief),
      );
      this.steps.set(args, (step = { outcomes, text: text!, briefText: briefText! }));
    }
    return step;
  }
}
