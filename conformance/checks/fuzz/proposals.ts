/**
 * Proposes changes of membership. The scheduler only decides that one is due, because a choice for
 * each node and each pair of nodes would outnumber all others.
 *
 * The known bugs need a change that overlaps another: one that the same leader has not committed, or
 * one that an earlier leader left behind. So most runs also propose soon after each change, and soon
 * after each election, when the new leader has not yet committed an entry of its own.
 */
import type { Random } from '../../base/runtime/random.ts';
import type { ClusterRun, Interjection } from './clusterRun.ts';
import { claimsToLead } from './membership.ts';
import type { EventChoice } from './network.ts';

const eagerChances = [0, 0.25, 0.6];
/** The number of other events before an eager proposal. */
const eagerDelays = [0, 0, 0, 2, 6];
/** A handler skips the pairs of nodes that make no sense, so a proposal tries several. */
const pairsMax = 8;
/** One proposal in so many goes to a node that need not lead. */
const anyNodeOdds = 8;

export class Proposals implements Interjection {
  readonly #eagerChance: number;
  #leaders: readonly string[];
  #due: { readonly node: string; readonly step: number } | undefined;
  readonly #random: Random;
  readonly #run: ClusterRun;

  constructor(random: Random, run: ClusterRun) {
    this.#random = random;
    this.#run = run;
    this.#eagerChance = random.pick(eagerChances);
    this.#leaders = this.#currentLeaders();
  }

  async after({ event }: EventChoice): Promise<void> {
    const run = this.#run;
    const leaders = this.#leaders;
    this.#leaders = this.#currentLeaders();
    const elected = this.#leaders.find((node) => !leaders.includes(node));
    if (elected !== undefined) this.#planAt(elected);
    if (event.type === 'proposal') await this.#propose(this.#proposer(), event.name);
    while (this.#due !== undefined && this.#due.step <= run.decisions.length) {
      const { node } = this.#due;
      this.#due = undefined;
      await this.proposeAt(node);
    }
  }

  async proposeAt(node: string): Promise<void> {
    await this.#propose(node, this.#random.pick(this.#run.setup.nodes.description.changes));
  }

  #currentLeaders(): string[] {
    return [...this.#run.views].filter((each) => claimsToLead(...each)).map(([node]) => node);
  }

  #proposer(): string {
    const random = this.#random;
    const run = this.#run;
    const leaders = this.#leaders;
    const anyNode = random.pick(run.setup.nodes.description.nodes);
    if (random.below(anyNodeOdds) === 0) return anyNode;
    return leaders.length > 0 ? random.pick(leaders) : (run.lastServer ?? anyNode);
  }

  #planAt(node: string): void {
    const random = this.#random;
    if (random.fraction() < this.#eagerChance)
      this.#due = { node, step: this.#run.decisions.length + random.pick(eagerDelays) };
  }

  async #propose(node: string, name: string): Promise<void> {
    const untried = [...this.#run.setup.network.changes(node, name)];
    for (let tries = Math.min(pairsMax, untried.length); tries > 0; tries -= 1) {
      const [choice] = untried.splice(this.#random.below(untried.length), 1);
      if (await this.#run.takeIfPossible(choice!)) return this.#planAt(node);
    }
  }
}
