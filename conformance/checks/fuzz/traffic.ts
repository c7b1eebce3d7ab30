/**
 * Lets groups of nodes work, each by itself, until they are idle or something has happened. Nearly
 * every event moves the protocol on, so a few hundred of them span several elections.
 *
 * A split is no event of the schedule: the messages between two groups are merely late, or lost.
 */
import type { Random } from '../../base/runtime/random.ts';
import type { ClusterRun, Interjection } from './clusterRun.ts';
import { claimsToLead, compareTerms, needsSnapshot } from './membership.ts';
import type { EventChoice, Link } from './network.ts';
import { SwarmScheduler } from './swarm.ts';

/** Some protocols never fall silent. */
const flowStepsMax = 120;
/** The chances that a step is left to the swarm, which adds calls, timers and faults of any kind. */
const noiseChances = [0, 0, 0.02, 0.08];
/** The chances that a message lingers while later ones overtake it. */
const lingerChances = [0, 0, 0.005, 0.025];
/** It is so much likelier for a message between terms, or to a node that needs a snapshot. */
const rareMessageFactor = 6;
/** A timer that has seldom applied is still tried with this chance. */
const timerChanceMin = 0.1;

export class Traffic {
  #groups: readonly (readonly string[])[];
  /** A node that can send, but receives nothing. */
  #deaf: string | undefined;
  /** The timers that are overdue, as with a slow disk or a slow state machine. */
  #overdue: readonly EventChoice[] = [];
  /** For each link, the number of its oldest messages that linger. */
  readonly #lingering = new Map<Link, number>();
  /** The nodes that may have work for a timer. */
  readonly #busy = new Set<string>();
  /** Most timers have no work under the options of a given run, and each try costs a request. */
  readonly #timerCounts = new Map<string, { tried: number; applied: number }>();
  readonly #timers: readonly EventChoice[];
  readonly #swarm: SwarmScheduler;
  readonly #noiseChance: number;
  readonly #lingerChance: number;
  readonly #random: Random;
  readonly #run: ClusterRun;
  readonly #interjections: readonly Interjection[];
  readonly #occasional: Set<string>;
  readonly #eventsMax: number;

  /** `occasional` outlives the run. It has the timers that some node has skipped in the same role. */
  constructor(
    random: Random,
    run: ClusterRun,
    interjections: readonly Interjection[],
    occasional: Set<string>,
    eventsMax: number,
  ) {
    this.#random = random;
    this.#run = run;
    this.#interjections = interjections;
    this.#occasional = occasional;
    this.#eventsMax = eventsMax;
    this.#groups = [run.setup.nodes.description.nodes];
    this.#timers = run.setup.network.choices.filter(({ event }) => event.type === 'timer');
    this.#swarm = new SwarmScheduler(random, random.below(2 ** 31), Infinity, [1]);
    this.#noiseChance = random.pick(noiseChances);
    this.#lingerChance = random.pick(lingerChances);
    run.onChange = (node) => this.#busy.add(node);
  }

  get isOver(): boolean {
    return this.#run.isOver || this.#run.decisions.length >= this.#eventsMax;
  }

  groupOf(node: string): readonly string[] {
    return this.#groups.find((group) => group.includes(node)) ?? [node];
  }

  /** Returns false if the cluster has no such event, or if it does not apply. */
  async take(id: string): Promise<boolean> {
    const choice = this.#run.setup.network.choiceById.get(id);
    return choice !== undefined && this.takeChoice(choice);
  }

  async takeChoice(choice: EventChoice): Promise<boolean> {
    if (this.isOver) return false;
    if (choice.event.type !== 'proposal' && !(await this.#run.takeIfPossible(choice))) return false;
    for (const each of this.#interjections) await each.after(choice);
    return true;
  }

  /** A node in no group is alone. What the old split has held back is usually lost. */
  async split(...groups: (readonly string[])[]): Promise<void> {
    const random = this.#random;
    const { nodes } = this.#run.setup.nodes.description;
    if (random.below(3) > 0) await this.lose((link) => !this.#isOpen(link));
    this.#groups = groups;
    this.#deaf = random.below(12) === 0 ? random.pick(nodes) : undefined;
    const slow = this.#timers.length > 0 && random.below(4) === 0 && random.pick(this.#timers);
    const isEverywhere = random.below(2) === 0;
    this.#overdue = this.#timers.filter(
      (each) => slow && (isEverywhere ? each.kind === slow.kind : each === slow),
    );
    for (const node of nodes) this.#busy.add(node);
  }

  /** Ends the deafness and the slow timers of the current split. */
  relent(): void {
    for (const { event } of this.#overdue) if ('node' in event) this.#busy.add(event.node);
    this.#deaf = undefined;
    this.#overdue = [];
  }

  async lose(isLost: (link: Link) => boolean): Promise<void> {
    for (const link of this.#run.setup.network.links.filter(isLost)) {
      if (link.queue.length === 0 || this.#lingering.has(link)) continue;
      const route = `${link.from} to ${link.to}`;
      if (await this.take(`reconnect ${route}`)) continue;
      for (let left = link.queue.length; left > 0; left -= 1) await this.take(`drop ${route}`);
    }
  }

  /** Delivers some of the lingering messages, even from another group. */
  async release(): Promise<void> {
    for (const [link, count] of this.#random.shuffled([...this.#lingering])) {
      if (this.#random.below(2) === 0) continue;
      this.#lingering.delete(link);
      for (let left = count; left > 0; left -= 1)
        await this.takeChoice(this.#run.setup.network.delivery(link, 0)!);
    }
  }

  /** Whenever the nodes are idle, the periodic timers fire, up to `beats` times. */
  async flow(beats = 0, isDone = (): boolean => false): Promise<void> {
    let beatsLeft = beats;
    for (let step = 0; step < flowStepsMax && !this.isOver && !isDone(); step += 1) {
      if (this.#random.fraction() < this.#noiseChance) await this.#addNoise();
      else if ((await this.#deliverOne()) || (await this.#workOnce())) continue;
      else if ((beatsLeft -= 1) < 0) return;
      else await this.#beat();
    }
  }

  #isOpen({ from, to }: Link): boolean {
    return from === to || (to !== this.#deaf && this.groupOf(from).includes(to));
  }

  async #addNoise(): Promise<void> {
    const { network } = this.#run.setup;
    const alternatives = (): EventChoice[] =>
      network.choices.filter(
        ({ event, kind }) =>
          event.type !== 'partition' &&
          kind !== 'deliver' &&
          network.isPossible(event) &&
          (!('link' in event) || this.#isOpen(event.link)),
      );
    const choice = this.#swarm.pick({ fallback: undefined, alternatives });
    if (choice !== undefined) await this.takeChoice(choice);
  }

  async #deliverOne(): Promise<boolean> {
    const random = this.#random;
    const run = this.#run;
    const lingering = this.#lingering;
    const { network } = run.setup;
    const links = network.links.filter(
      (link) => link.queue.length > (lingering.get(link) ?? 0) && this.#isOpen(link),
    );
    if (links.length === 0) return false;
    const link = random.pick(links);
    const position = lingering.get(link) ?? 0;
    const [sender, receiver] = [run.views.get(link.from)!, run.views.get(link.to)!];
    const isRare = compareTerms(sender, receiver) !== 0 || needsSnapshot(receiver, sender);
    const lingers = random.fraction() < this.#lingerChance * (isRare ? rareMessageFactor : 1);
    if (!lingers || network.delivery(link, position + 1) === undefined)
      return this.takeChoice(network.delivery(link, position)!);
    if (position === 0 && random.below(3) > 0)
      await this.take(`duplicate ${link.from} to ${link.to}`);
    lingering.set(link, position + 1);
    return true;
  }

  /** Fires the timers that have work at one node, such as an fsync. */
  async #workOnce(): Promise<boolean> {
    for (const node of this.#random.shuffled([...this.#busy])) {
      this.#busy.delete(node);
      const isWorthTrying = (key: string): boolean => {
        const { tried = 0, applied = 0 } = this.#timerCounts.get(key) ?? {};
        const chance = Math.max(timerChanceMin, (1 + 4 * applied) / (1 + tried));
        return this.#occasional.has(key) && this.#random.fraction() < chance;
      };
      if (await this.#fire(node, isWorthTrying)) return true;
    }
    return false;
  }

  async #beat(): Promise<void> {
    await this.take('time passes');
    for (const [node, view] of this.#run.views)
      await this.#fire(node, (key) => claimsToLead(node, view) || !this.#occasional.has(key));
  }

  async #fire(node: string, isDue: (key: string) => boolean): Promise<boolean> {
    let hasFired = false;
    for (const choice of this.#timers) {
      if (!('node' in choice.event) || choice.event.node !== node) continue;
      const key = `${choice.kind} ${claimsToLead(node, this.#run.views.get(node)!)}`;
      if (this.isOver || this.#overdue.includes(choice) || !isDue(key)) continue;
      const { tried = 0, applied = 0 } = this.#timerCounts.get(key) ?? {};
      const isTaken = await this.takeChoice(choice);
      this.#timerCounts.set(key, { tried: tried + 1, applied: applied + Number(isTaken) });
      if (isTaken) this.#busy.add(node);
      else this.#occasional.add(key);
      hasFired ||= isTaken;
    }
    return hasFired;
  }
}
