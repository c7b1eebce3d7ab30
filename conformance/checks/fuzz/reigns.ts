/**
 * Aims faults by what the views show. Most bugs of a protocol with leaders lie between two reigns,
 * and with more than three nodes a random schedule seldom gets through one. These runs are a series
 * of moves, such as stranding the leader or letting a follower fall behind. Each move may be cut short
 * just after some view has changed, so that the next begins with unfinished work.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Random } from '../../base/runtime/random.ts';
import type { ClusterRun } from './clusterRun.ts';
import { claimsToLead, compareLogs, configurationOf, currentConfiguration } from './membership.ts';
import { isVoter, leaderAmong, type Configuration } from './membership.ts';
import type { ClusterEvent, EventChoice } from './network.ts';
import { hasOpposedVoters, hasQuorum } from './outages.ts';
import { choicesOf } from './service.ts';
import type { Traffic } from './traffic.ts';

type Move = (leader: string) => Promise<void>;

const moveCounts = [3, 6, 12];
/** A run multiplies the weight of each move and each kind of request by one of these. */
const factors = [0.1, 1, 1, 3];
const campaignsMax = 4;
/** A leader may wait for several heartbeats before it sends again. */
const repairBeatsMax = 8;

export class Reigns {
  readonly #nodes: readonly string[];
  readonly #moves: readonly (readonly [Move, number])[];
  readonly #requests: readonly (readonly ['write' | 'read' | 'change', number])[];
  readonly #random: Random;
  readonly #run: ClusterRun;
  readonly #traffic: Traffic;
  readonly #propose: (node: string) => Promise<void>;
  /** Outlives the run. It has the faults that are known to compact a log. */
  readonly #compactions: Set<string>;

  constructor(
    random: Random,
    run: ClusterRun,
    traffic: Traffic,
    propose: (node: string) => Promise<void>,
    compactions: Set<string>,
  ) {
    this.#random = random;
    this.#run = run;
    this.#traffic = traffic;
    this.#propose = propose;
    this.#compactions = compactions;
    this.#nodes = run.setup.nodes.description.nodes;
    const varied = <T>(item: T, weight: number): [T, number] => [
      item,
      weight * random.pick(factors),
    ];
    this.#requests = [varied('write', 3), varied('read', 1), varied('change', 1.5)] as const;
    this.#moves = [
      varied<Move>((leader) => this.#serve(leader), 2),
      varied<Move>((leader) => this.#reconfigure(leader), 3),
      varied<Move>((leader) => this.#strand(leader), 2),
      varied<Move>((leader) => this.#depose(leader), 3),
      varied<Move>((leader) => this.#reinstate(leader), 2),
      varied<Move>((leader) => this.#leaveBehind(leader), 3),
      varied<Move>((leader) => this.#contest(leader), 2),
      varied<Move>((leader) => this.#disturb(leader), 2),
      varied<Move>((leader) => this.#restart(leader), 1),
      varied<Move>(() => this.#reunite(), 1),
    ];
  }

  async play(): Promise<void> {
    const random = this.#random;
    const run = this.#run;
    const traffic = this.#traffic;
    const nodes = this.#nodes;
    await this.#elect(nodes);
    if (!this.#oneIn(4)) await traffic.flow();
    for (let left = random.pick(moveCounts); left > 0 && !traffic.isOver; left -= 1) {
      if (!this.#canServe(this.#leader) && !this.#oneIn(4)) await this.#reunite();
      const leader = this.#leader ?? (await this.#elect(nodes)) ?? random.pick(nodes);
      await random.weighted(this.#moves, ([, weight]) => weight)[0](leader);
      if (this.#oneIn(3)) await traffic.release();
      // The hardest election is one that the judge of progress should see.
      if (hasOpposedVoters(nodes, run.views) && this.#oneIn(2)) break;
    }
    // A message that is still in transit often repairs what the protocol would not.
    if (!this.#oneIn(3)) await traffic.lose(() => true);
  }

  #oneIn(odds: number): boolean {
    return this.#random.below(odds) === 0;
  }

  get #leader(): string | undefined {
    return leaderAmong(this.#nodes, this.#run.views);
  }

  get #configuration(): Configuration {
    return currentConfiguration(this.#run.views);
  }

  #canServe(leader: string | undefined): boolean {
    const group = leader === undefined ? [] : this.#traffic.groupOf(leader);
    return hasQuorum(this.#configuration, (node) => group.includes(node));
  }

  #without(group: readonly string[]): string[] {
    return this.#nodes.filter((node) => !group.includes(node));
  }

  /** Adds other nodes to `first` for as long as the rest remain a quorum. */
  #spared(first: readonly string[], chance: number, kept?: string): string[] {
    const random = this.#random;
    const configuration = this.#configuration;
    const group = [...first];
    for (const node of random.shuffled(this.#without(first))) {
      const remains = (each: string): boolean => each !== node && !group.includes(each);
      if (node !== kept && random.fraction() < chance && hasQuorum(configuration, remains))
        group.push(node);
    }
    return group;
  }

  async #takeAt(node: string, type: ClusterEvent['type']): Promise<boolean> {
    const isHere = ({ event }: EventChoice): boolean => 'node' in event && event.node === node;
    for (const choice of this.#random.shuffled(choicesOf(this.#run, type).filter(isHere)))
      if (await this.#traffic.takeChoice(choice)) return true;
    return false;
  }

  async #request(node: string, count: number): Promise<void> {
    for (let left = count; left > 0 && !this.#traffic.isOver; left -= 1) {
      const [kind] = this.#random.weighted(this.#requests, ([, weight]) => weight);
      if (kind === 'change') await this.#propose(node);
      else await this.#traffic.take(`${kind} at ${node}`);
    }
  }

  /** Ends as soon as so many nodes have changed one of the fields, which by default is any one. */
  #flowBriefly(beats = 0, fields?: readonly string[]): Promise<void> {
    const random = this.#random;
    const run = this.#run;
    const nodes = this.#nodes;
    const before = new Map(run.views);
    const shown = Object.keys(before.get(nodes[0]!)!);
    const field = random.pick(fields ?? shown);
    const count = random.pick([1, 1, 2, 3]);
    const hasChanged = (node: string): boolean =>
      !isDeepStrictEqual(run.views.get(node)![field], before.get(node)![field]);
    const end = run.decisions.length + (shown.includes(field) && fields ? 60 : random.below(40));
    return this.#traffic.flow(
      beats,
      () => run.decisions.length >= end || nodes.filter(hasChanged).length >= count,
    );
  }

  #flowAnyhow(beats = 0): Promise<void> {
    return this.#oneIn(3) ? this.#flowBriefly(beats) : this.#traffic.flow(beats);
  }

  #candidatesIn(group: readonly string[]): string[] {
    const { views } = this.#run;
    return this.#random.shuffled(group).filter((node) => {
      const own = configurationOf(views.get(node)!, this.#nodes);
      const mayWin = own === undefined ? !('voters' in views.get(node)!) : isVoter(node, own);
      // A node without a vote must not win, which only a try can show.
      return !claimsToLead(node, views.get(node)!) && (mayWin || this.#oneIn(4));
    });
  }

  /** Returns the winner at the moment of its victory, when it has replicated nothing yet. */
  async #elect(group: readonly string[], favourite?: string): Promise<string | undefined> {
    const { views } = this.#run;
    const candidates = this.#candidatesIn(group);
    const winner = (): string | undefined =>
      candidates.find((node) => claimsToLead(node, views.get(node)!));
    const best = candidates.toSorted((a, b) => compareLogs(views.get(b)!, views.get(a)!));
    const canWin = hasQuorum(this.#configuration, (node) => group.includes(node));
    const turns = [...candidates.slice(0, 1), ...best, ...best];
    // A voter that still trusts its leader may refuse others until it has timed out itself.
    if (turns[0] === turns[1]) turns.shift();
    if (favourite !== undefined) turns.splice(0, 1, favourite, turns[0] ?? favourite, favourite);
    for (const node of turns.slice(0, canWin ? campaignsMax : 1)) {
      if (!(await this.#takeAt(node, 'timeout'))) continue;
      await this.#traffic.flow(0, () => winner() !== undefined);
      if (winner() !== undefined) break;
      this.#traffic.relent();
    }
    return winner();
  }

  async #serve(leader: string): Promise<void> {
    await this.#request(leader, 1 + this.#random.below(3));
    await this.#flowAnyhow(this.#random.below(2));
    await this.#traffic.take(`read at ${this.#oneIn(2) ? leader : this.#random.pick(this.#nodes)}`);
    await this.#flowAnyhow();
  }

  /** A change has often reached only some nodes, or its joint configuration, when the leader is lost. */
  async #reconfigure(leader: string): Promise<void> {
    await this.#propose(leader);
    await (this.#oneIn(2) ? this.#flowBriefly(0, ['configIndex']) : this.#traffic.flow());
    if (this.#oneIn(2)) await this.#strand(leader);
  }

  /** The leader goes on with too few voters, while the others replace it. */
  async #strand(leader: string): Promise<void> {
    const random = this.#random;
    const traffic = this.#traffic;
    const configuration = this.#configuration;
    // The first read of a term may take another path than the later ones.
    if (this.#oneIn(3) && (await traffic.take(`read at ${leader}`))) await traffic.flow();
    const others = this.#oneIn(4) ? [] : this.#without([leader]);
    const first = [leader, ...others.filter((node) => !isVoter(node, configuration))];
    const side = this.#spared(first, random.pick([0, 1, 1]));
    await traffic.split(side, this.#without(side));
    await this.#request(leader, random.below(4));
    await traffic.flow();
    const successor = await this.#elect(this.#without(side));
    if (successor === undefined || this.#oneIn(6)) return;
    await traffic.take(`write at ${successor}`);
    if (this.#oneIn(4)) await this.#request(successor, 1);
    await traffic.flow();
    for (const node of new Set([leader, random.pick(side)])) await traffic.take(`read at ${node}`);
    if (this.#oneIn(2)) await traffic.release();
    await traffic.flow(random.below(2));
  }

  /** The successor inherits an entry that is partly replicated, committed or applied. */
  async #depose(leader: string): Promise<void> {
    const random = this.#random;
    const traffic = this.#traffic;
    await this.#request(leader, 1 + random.below(2));
    await this.#flowBriefly(0, ['log', 'log', 'commit', 'applied', 'configIndex']);
    const side = this.#spared([leader], random.pick([0, 0.5]));
    await traffic.split(side, this.#without(side));
    if (this.#oneIn(4)) await traffic.take(`restart at ${leader}`);
    const successor = await this.#elect(this.#without(side));
    if (successor === undefined) return;
    if (this.#oneIn(2)) await traffic.take(`read at ${successor}`);
    await this.#request(successor, random.below(3));
    if (!this.#oneIn(3)) await this.#flowAnyhow();
  }

  /** A leader returns to office, with whatever it has failed to forget of its unfinished work. */
  async #reinstate(leader: string): Promise<void> {
    const random = this.#random;
    const traffic = this.#traffic;
    const run = this.#run;
    const side = this.#spared([leader], random.pick([0, 1]));
    await traffic.split(side, this.#without(side));
    await this.#request(leader, 1 + random.below(5));
    if (this.#oneIn(4)) await this.#takeAt(leader, 'fault');
    await traffic.flow();
    const successor = await this.#elect(this.#without(side));
    if (successor === undefined) return;
    // Either the successor overwrites the old entries, or it is lost before it has replicated any.
    if (this.#oneIn(3)) await traffic.split([successor], this.#without([successor]));
    else await traffic.split(this.#nodes);
    const isReady = (): boolean =>
      !claimsToLead(leader, run.views.get(leader)!) &&
      (!traffic.groupOf(leader).includes(successor) ||
        compareLogs(run.views.get(leader)!, run.views.get(successor)!) >= 0);
    await traffic.flow(repairBeatsMax / 2, isReady);
    await traffic.split([successor], this.#without([successor]));
    if ((await this.#elect(this.#without([successor]), leader)) !== undefined)
      await this.#flowAnyhow();
  }

  /** Some nodes miss writes and a compaction, and their repair may be interrupted. */
  async #leaveBehind(leader: string): Promise<void> {
    const random = this.#random;
    const traffic = this.#traffic;
    const cutOff = this.#without(traffic.groupOf(leader));
    const absent = this.#spared(cutOff, 0.9, leader);
    await traffic.split(this.#without(absent), absent);
    for (let left = 1 + random.below(3); left > 0; left -= 1)
      await traffic.take(`write at ${leader}`);
    await this.#request(leader, random.below(2));
    await traffic.flow();
    for (const node of random.pick([[], [leader], [leader], this.#without(absent)]))
      await this.#compact(node);
    await this.#request(leader, random.pick([0, 0, 1]));
    await traffic.flow();
    await traffic.split(this.#nodes);
    const before = new Map(this.#run.views);
    const hasMoved = (node: string): boolean =>
      compareLogs(this.#run.views.get(node)!, before.get(node)!) !== 0;
    await traffic.flow(repairBeatsMax, () => absent.some(hasMoved));
    if (absent.length === 0 || this.#oneIn(3)) return this.#flowAnyhow();
    if (this.#oneIn(3)) await traffic.take(`restart at ${random.pick(absent)}`);
    const side = this.#oneIn(2) ? absent : this.#without([leader]);
    await traffic.split(side, this.#without(side));
    // The node that is furthest behind campaigns last, when the others no longer trust their leader.
    const order = absent.toSorted((a, b) => Number(hasMoved(b)) - Number(hasMoved(a)));
    for (const node of [...order, order.at(-1)!])
      if (await this.#takeAt(node, 'timeout')) await traffic.flow();
  }

  /** Tries the cluster's faults until it is known which of them compacts a log. */
  async #compact(node: string): Promise<void> {
    const run = this.#run;
    const compactions = this.#compactions;
    const { faults } = run.setup.nodes.description;
    for (const name of this.#random.shuffled(compactions.size > 0 ? [...compactions] : faults)) {
      const { base } = run.views.get(node)!;
      await this.#traffic.take(`fault ${name} at ${node}`);
      if (run.views.get(node)!['base'] !== base) return void compactions.add(name);
    }
  }

  /** Elections overlap and break off, so that terms drift apart from logs. */
  async #contest(leader: string): Promise<void> {
    const random = this.#random;
    const traffic = this.#traffic;
    const side = this.#oneIn(4) ? [] : this.#spared([leader], random.pick([0, 1]));
    await traffic.split(side, this.#without(side));
    await traffic.take(`write at ${leader}`);
    if (this.#oneIn(2)) await traffic.take(`restart at ${leader}`);
    const [isLossy, rivalsMax] = [this.#oneIn(2), random.pick([1, 3])];
    for (let left = 2 + random.below(3); left > 0; left -= 1) {
      const candidates = this.#candidatesIn(this.#oneIn(6) ? this.#nodes : this.#without(side));
      for (const node of candidates.slice(0, 1 + random.below(rivalsMax)))
        await this.#takeAt(node, 'timeout');
      await this.#flowBriefly(0, ['term', 'vote']);
      if (isLossy) await traffic.lose(() => true);
      if (this.#oneIn(6)) await traffic.take(`restart at ${random.pick(this.#nodes)}`);
    }
    if (this.#oneIn(3)) await this.#flowAnyhow();
  }

  /** One of the cluster's own faults overlaps with requests, and its messages may be lost. */
  async #disturb(leader: string): Promise<void> {
    const random = this.#random;
    await this.#request(leader, random.below(2));
    await this.#takeAt(this.#oneIn(3) ? leader : random.pick(this.#nodes), 'fault');
    await this.#flowBriefly();
    await this.#request(leader, random.below(3));
    if (this.#oneIn(2)) await this.#traffic.lose(() => !this.#oneIn(4));
    await this.#flowAnyhow();
  }

  async #restart(leader: string): Promise<void> {
    const random = this.#random;
    const nodes = this.#nodes;
    await this.#request(leader, random.below(2));
    await this.#flowBriefly();
    for (const node of random.pick([[leader], [random.pick(nodes)], nodes]))
      await this.#traffic.take(`restart at ${node}`);
    await this.#flowAnyhow(1);
  }

  /** Joins all nodes, or just enough of them. */
  async #reunite(): Promise<void> {
    const side = this.#oneIn(3) ? this.#spared([], 1) : [];
    await this.#traffic.split(side, this.#without(side));
    await this.#flowAnyhow(1 + this.#random.below(2));
    if (!this.#canServe(this.#leader)) await this.#elect(this.#without(side));
  }
}
