/**
 * Orders the transaction steps that leaders evaluate by when they take effect.
 *
 * Invariants:
 * - The steps of a log entry take effect when the entry is chosen.
 * - Steps that write nothing take effect right after the last slot that they saw.
 * - A step that was evaluated on a log other than the chosen one never takes effect.
 */
import { sameCommand } from '../../../src/protocol/replication/commandLog.ts';
import type { Command, CommandLog } from '../../../src/protocol/replication/commandLog.ts';
import type { KeyValue, Write } from '../../../src/protocol/replication/commandLog.ts';
import type { StepTaken } from '../../../src/services/node/serving/stepsOrder.ts';
import { stepsKey } from '../../../src/services/transactions/steps.ts';
import type { Answer, Step } from '../../../src/services/transactions/steps.ts';

/** A transaction step that has taken effect or, without `taken`, any other log entry. */
export interface Counted {
  readonly group: number;
  readonly slot: number;
  readonly writes: readonly KeyValue[];
  readonly taken?: { readonly step: Step; readonly answer: Answer };
}

/** A leader's evaluation of one request. */
interface Drafted {
  readonly draft: StepTaken['draft'];
  readonly call: string;
  /** The leader's log and commit index before the evaluation. */
  readonly log: CommandLog;
  readonly commit: number;
  readonly steps: Counted[];
  writes: readonly KeyValue[];
}

export class ChosenSteps {
  readonly #group: number;
  readonly #count: (counted: Counted) => void;
  readonly #chosen = new Map<number, Command>();
  #last: number;
  #drafts: Drafted[] = [];

  /** `base` is the parent's slot after which the group's log starts. */
  constructor(group: number, base: number, count: (counted: Counted) => void) {
    this.#group = group;
    this.#last = base;
    this.#count = count;
  }

  take({ replica, call, draft, step, answer, isLast }: StepTaken): void {
    const { log, commit } = replica.lasting;
    if (this.#drafts.at(-1)?.draft !== draft)
      this.#drafts.push({ draft, call, log, commit, steps: [], writes: [] });
    const own = this.#drafts.at(-1)!;
    const before = new Map(own.writes.map(({ key, value }) => [key, value]));
    own.writes = draft.writes;
    const writes = own.writes.filter(({ key, value }) => before.get(key) !== value);
    own.steps.push({ group: this.#group, slot: log.length + 1, writes, taken: { step, answer } });
    if (isLast) this.#settle();
  }

  /** Emits the steps that write nothing, once all the slots that they saw are chosen. */
  #settle(): void {
    const isDue = ({ log, writes }: Drafted): boolean =>
      writes.length === 0 && log.length <= this.#last;
    const due = this.#drafts.filter(isDue);
    this.#drafts = this.#drafts.filter((each) => !isDue(each));
    for (const each of due) if (this.#isOnChosen(each)) each.steps.forEach(this.#count);
  }

  /** Records a chosen slot. Every replica reports each slot, and only the first report is used. */
  choose(slot: number, command: Command): void {
    if (slot <= this.#last) return;
    if (slot > this.#last + 1) throw new Error(`no replica has applied the slot before ${slot}`);
    if (command.kind === 'write') this.#stepsOf(slot, command).forEach(this.#count);
    this.#chosen.set(slot, command);
    this.#last = slot;
    this.#drafts = this.#drafts.filter(({ log }) => log.length >= slot);
    this.#settle();
  }

  #stepsOf(slot: number, command: Write): readonly Counted[] {
    if (command.key !== stepsKey)
      return [{ group: this.#group, slot, writes: [command, ...(command.also ?? [])] }];
    const own = this.#drafts.find(
      (each) =>
        this.#isOnChosen(each) &&
        sameCommand(command, { ...command, call: each.call, also: each.writes }),
    );
    if (own === undefined) throw new Error(`slot ${slot} contains writes that no steps produced on this log`);
    return own.steps;
  }

  #isOnChosen({ log, commit }: Drafted): boolean {
    const isChosen = (command: Command, i: number): boolean =>
      sameCommand(command, this.#chosen.get(commit + 1 + i));
    return log.length === this.#last && log.slice(commit + 1).every(isChosen);
  }
}
