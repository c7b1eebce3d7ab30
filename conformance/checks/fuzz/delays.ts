/**
 * Long delays of one node or one link. The other nodes move on, and the delayed node then acts on an
 * outdated state or on old messages. Random speeds rarely cause this, because the delay must outlast
 * an election and end at the right moment. All durations are in steps of the scheduler.
 */
import type { Random } from '../../base/runtime/random.ts';
import { faultRank } from './swarm.ts';
import type { ClusterRun } from './clusterRun.ts';
import type { ClusterEvent, EventChoice, Link } from './network.ts';

export interface Delays {
  /** Called once per step, with the possible choices. Returns those that may be made. */
  allowed(choices: readonly EventChoice[]): readonly EventChoice[];
}

const pauseLengths = [40, 120, 120];
const overdueMax = 10;
const linkDelayMax = 40;
/** The next pause waits about this long for the likely leader, and then takes any node. */
const leaderWait = 60;
/** Other faults often lose the old messages or prevent an election, so half of the pauses have none. */
const pauseFaults = ['none', 'none', 'any', 'overflow'] as const;
const stallLengthMax = 200;

const hostOf = (event: ClusterEvent): string | undefined =>
  event.type === 'deliver' ? event.link.to : 'node' in event ? event.node : undefined;

const deliverableLinks = (choices: readonly EventChoice[]): Link[] =>
  choices.flatMap(({ event }) => (event.type === 'deliver' ? [event.link] : []));

interface Pause {
  readonly node: string;
  /** The likely leader at the start. The pause ends early if another node replaces it. */
  readonly leader: string | undefined;
  /** With `overflow`, the node loses its incoming messages, if the network can lose single ones. */
  readonly faults: (typeof pauseFaults)[number];
  /** The node runs nothing before this step, and then runs alone for `overdueSteps`. */
  end: number;
  readonly overdueSteps: number;
  /** For each link to the node, the further steps until it resumes. */
  readonly linkDelays: ReadonlyMap<Link, number>;
}

/**
 * Pauses one node after another, as a long garbage collection does. A node resumes in stages, since
 * otherwise a new message would nearly always update it first. It serves its overdue timers and
 * waiting clients, and then its links resume one by one.
 */
export class Pauses implements Delays {
  #steps = 0;
  #pause: Pause | undefined;
  readonly #random: Random;
  readonly #run: ClusterRun;

  constructor(random: Random, run: ClusterRun) {
    this.#random = random;
    this.#run = run;
  }

  allowed(choices: readonly EventChoice[]): readonly EventChoice[] {
    const steps = (this.#steps += 1);
    const pause = (this.#pause ??= this.#nextPause(choices));
    if (pause === undefined) return choices;
    const { node, faults, overdueSteps, linkDelays } = pause;
    if (this.#run.lastServer !== pause.leader) pause.end = Math.min(pause.end, steps);
    const overdueEnd = pause.end + overdueSteps;
    if (steps >= overdueEnd + linkDelayMax) this.#pause = undefined;
    if (faults === 'overflow' && steps < pause.end) {
      const losses = choices.filter(({ event }) => event.type === 'drop' && event.link.to === node);
      if (losses.length > 0) return losses;
    }
    return choices.filter(({ event, rank }) => {
      if (faults !== 'any' && rank >= faultRank) return false;
      if (hostOf(event) !== node) return steps < pause.end || steps >= overdueEnd;
      return (
        steps >= (event.type === 'deliver' ? overdueEnd + linkDelays.get(event.link)! : pause.end)
      );
    });
  }

  /** Chooses the receiver of a waiting message, so that the node has an old one when it resumes. */
  #nextPause(choices: readonly EventChoice[]): Pause | undefined {
    const random = this.#random;
    const run = this.#run;
    const isAnyNode = random.below(leaderWait) === 0;
    const links = deliverableLinks(choices).filter(({ to }) => isAnyNode || to === run.lastServer);
    if (links.length === 0) return undefined;
    const node = random.pick(links).to;
    const incoming = run.setup.network.links.filter(({ to }) => to === node);
    return {
      node,
      leader: run.lastServer,
      faults: random.pick(pauseFaults),
      end: this.#steps + random.pick(pauseLengths),
      overdueSteps: random.below(overdueMax),
      linkDelays: new Map(incoming.map((link) => [link, random.below(linkDelayMax)])),
    };
  }
}

interface Stall {
  readonly link: Link;
  readonly earliestEnd: number;
  readonly hasFaults: boolean;
  isOver: boolean;
}

/**
 * Stalls one link after another, in one direction. The backlog arrives at once, as it does after a
 * retransmission of TCP, and just after the receiver's view has changed. An old reply is most likely
 * to be mistaken for a current one when the receiver has just begun a new round.
 */
export class Stalls implements Delays {
  #steps = 0;
  #stall: Stall | undefined;
  readonly #random: Random;

  constructor(random: Random, run: ClusterRun) {
    this.#random = random;
    run.onChange = (node) => {
      const stall = this.#stall;
      if (stall?.link.to === node && this.#steps >= stall.earliestEnd) stall.isOver = true;
    };
  }

  allowed(choices: readonly EventChoice[]): readonly EventChoice[] {
    this.#steps += 1;
    const stall = (this.#stall ??= this.#nextStall(choices));
    if (stall === undefined) return choices;
    const isStalled = ({ event }: EventChoice): boolean =>
      event.type === 'deliver' && event.link === stall.link;
    if (!stall.isOver)
      return choices.filter(
        (each) => !isStalled(each) && (stall.hasFaults || each.rank < faultRank),
      );
    const backlog = choices.filter(isStalled);
    if (backlog.length === 0) this.#stall = undefined;
    return backlog;
  }

  #nextStall(choices: readonly EventChoice[]): Stall | undefined {
    const random = this.#random;
    const links = deliverableLinks(choices);
    if (links.length === 0) return undefined;
    return {
      link: random.pick(links),
      earliestEnd: this.#steps + random.below(stallLengthMax),
      hasFaults: random.below(2) === 0,
      isOver: false,
    };
  }
}
