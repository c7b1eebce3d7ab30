/**
 * The judge of progress. A run ends by healing the network and scheduling fairly: all messages
 * arrive, ordinary timers fire in turn, and a timeout fires only while nothing moves. The nodes must
 * then acknowledge a new write, and converge.
 *
 * Consensus is live only if timeouts eventually exceed the time that the work takes. A leader may
 * need a round per entry to repair a follower's log, with no change in any view, and starts again
 * after each election. The wait before a timeout therefore grows in proportion to the time spent.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ClientOperation, ClusterRun } from './clusterRun.ts';
import { currentConfiguration } from './membership.ts';
import type { ClusterEvent, EventChoice } from './network.ts';
import type { Description } from './protocol.ts';
import type { View } from './rules.ts';

/** Some protocols never fall silent, so a round delivers only this many new messages per link. */
const deliveriesPerRound = 12;
/** It also delivers those that were already waiting, up to this many. */
const backlogMax = 50;
/** A client gives up on an unanswered write after this many rounds. */
const retryRounds = 6;
/** The first timeout fires after this many rounds without a change, or in any case after the second. */
const stalledRounds = 3;
const busyRounds = 25;
/** The nodes are finally left alone for this many rounds, plus one for each earlier client call. */
const calmRoundsMin = 60;
/** If progress is waived, healing only serves the other judges, and is not worth a long wait. */
const waivedRoundsMax = 12;

export function convergingFields(
  { converge }: Pick<Description, 'converge'>,
  view: View,
): readonly string[] {
  return converge ?? ['applied', 'commit'].filter((field) => field in view).slice(0, 1);
}

/** Returns the write that was acknowledged after healing, if the cluster has clients and progresses. */
export function healAndServe(run: ClusterRun): Promise<ClientOperation | undefined> {
  return new Healing(run).complete();
}

class Healing {
  private readonly description: Description;
  private readonly fields: readonly string[];
  /** The number of client calls before the network healed. */
  private readonly earlierCalls: number;
  private readonly deliveries: EventChoice[];

  constructor(private readonly run: ClusterRun) {
    this.description = run.setup.nodes.description;
    this.fields = convergingFields(this.description, this.views[0]!);
    this.earlierCalls = run.history.length;
    this.deliveries = this.choicesOf('deliver').filter(({ kind }) => kind === 'deliver');
  }

  async complete(): Promise<ClientOperation | undefined> {
    const { run } = this;
    const [writes, timeouts] = [this.choicesOf('write'), this.choicesOf('timeout')];
    const timers = this.choicesOf('timer', 'time');
    // The more timeouts there are, the more slowly the wait grows, so that each has several turns.
    const roundsPerWait = Math.max(4, timeouts.length);
    const roundsMax = run.setup.waivers.has('progress')
      ? waivedRoundsMax
      : roundsPerWait * (calmRoundsMin + this.earlierCalls);
    for (const choice of this.choicesOf('partition'))
      if (choice.kind === 'heal') await this.run.takeIfPossible(choice);
    let [lastStates, changedAt, timedOutAt, writeAt] = ['', 0, 0, 0];
    for (let round = 1; round <= roundsMax && !run.isOver; round += 1) {
      await this.deliverAll();
      if (!this.isServed && round >= writeAt && (await this.takeInTurn(writes))) {
        if (writeAt === 0) changedAt = round;
        writeAt = round + retryRounds;
      }
      await this.deliverAll();
      if (this.isServed && this.hasConverged) {
        run.isProgressJudged = true;
        run.finalView = this.views[0];
        run.unequalField = convergingFields({}, this.views[0]!).find((each) => !this.isEqual(each));
        return this.servedWrite;
      }
      for (const choice of timers) await this.run.takeIfPossible(choice);
      const states = JSON.stringify(this.states);
      if (states !== lastStates) [lastStates, changedAt] = [states, round];
      const wait = Math.floor(round / roundsPerWait);
      if (round - changedAt < stalledRounds + wait && round - timedOutAt < busyRounds + wait)
        continue;
      await this.takeInTurn(timeouts);
      [changedAt, timedOutAt, writeAt] = [round, round, Math.min(writeAt, round + 1)];
    }
    if (run.isOver) return undefined;
    run.isProgressJudged = true;
    run.report({
      kind: 'progress',
      name: 'progress',
      summary: `after the network healed, the nodes still ${this.problem} after ${roundsMax} rounds of timers and messages`,
    });
    return undefined;
  }

  private get problem(): string {
    if (!this.isServed) return 'acknowledge no write';
    return this.areStatesEqual
      ? `lack the acknowledged write ${String(this.servedWrite?.value)} in applied`
      : `do not agree on ${this.fields.join(', ')}`;
  }

  private get views(): View[] {
    const { members, witnesses } = currentConfiguration(this.run.views);
    const replicas = members.filter((node) => !witnesses.includes(node));
    return (replicas.length > 0 ? replicas : members).map((node) => this.run.views.get(node)!);
  }

  /** For each node, the fields that must converge. */
  private get states(): unknown[][] {
    return this.views.map((view) => this.fields.map((field) => view[field] ?? null));
  }

  private get areStatesEqual(): boolean {
    return this.fields.every((field) => this.isEqual(field));
  }

  /** The order of an object's keys does not matter. */
  private isEqual(field: string): boolean {
    const [first, ...others] = this.views.map((view) => view[field] ?? null);
    return others.every((value) => isDeepStrictEqual(value, first));
  }

  private get servedWrite(): ClientOperation | undefined {
    return this.run.history.slice(this.earlierCalls).find(({ status }) => status === 'ok');
  }

  private get isServed(): boolean {
    return !this.description.write || this.servedWrite !== undefined;
  }

  private get hasConverged(): boolean {
    const { applied } = this.views[0]!;
    const showsWrites = this.description.write && this.fields.includes('applied');
    if (showsWrites && Array.isArray(applied) && !applied.includes(this.servedWrite?.value))
      return false;
    return this.areStatesEqual;
  }

  private choicesOf(...types: ClusterEvent['type'][]): EventChoice[] {
    return this.run.setup.network.choices.filter(({ event }) => types.includes(event.type));
  }

  /** Takes the first choice that applies, and rotates the list so that the next call starts after it. */
  private async takeInTurn(choices: EventChoice[]): Promise<boolean> {
    for (let tries = choices.length; tries > 0; tries -= 1) {
      choices.push(choices.shift()!);
      if (await this.run.takeIfPossible(choices.at(-1)!)) return true;
    }
    return false;
  }

  private async deliverAll(): Promise<void> {
    const backlog = Math.max(...this.run.setup.network.links.map(({ queue }) => queue.length));
    const turnsMax = deliveriesPerRound + Math.min(backlog, backlogMax);
    for (let turn = 0, isBusy = true; isBusy && turn < turnsMax; turn += 1) {
      isBusy = false;
      for (const choice of this.deliveries)
        isBusy = (await this.run.takeIfPossible(choice)) || isBusy;
    }
  }
}
