/**
 * Crashes a node at the moments at which recovery is hardest: when it has persisted an event but sent
 * only some of its messages, and while its memory is ahead of its disk. A random restart rarely comes
 * so soon after the event, and on an unordered network it loses no message.
 *
 * The event's answers still count. A client that never got one would only expect less.
 */
import { isDeepStrictEqual } from 'node:util';
import { isObject } from '../../base/collections/isObject.ts';
import type { Random } from '../../base/runtime/random.ts';
import type { ClusterRun, Interjection } from './clusterRun.ts';
import type { EventChoice, Link } from './network.ts';
import type { View } from './rules.ts';

/** The chances of a crash after an event that changed a view and sent messages. */
const crashChances = [0.03, 0.08, 0.2];
/** It is so much likelier if the event left something unsaved. */
const unsavedFactor = 2;
/** The number of other events before such a crash, during which others may rely on what is unsaved. */
const unsavedDelays = [0, 0, 2, 8];

const isUnsaved = (view: View): boolean =>
  isObject(view['durable']) &&
  Object.entries(view['durable']).some(
    ([field, value]) => field in view && !isDeepStrictEqual(value, view[field]),
  );

export class Crashes implements Interjection {
  readonly #chance: number;
  #due: { readonly node: string; readonly step: number } | undefined;
  readonly #random: Random;
  readonly #run: ClusterRun;

  constructor(random: Random, run: ClusterRun) {
    this.#random = random;
    this.#run = run;
    this.#chance = random.pick(crashChances);
  }

  async after({ id, event }: EventChoice): Promise<void> {
    const random = this.#random;
    const run = this.#run;
    const decision = run.decisions.at(-1);
    const node = event.type === 'deliver' ? event.link.to : 'node' in event ? event.node : '';
    const isVisible = decision?.take === id && run.visibleDecisions.has(decision);
    if (node !== '' && isVisible && this.#due === undefined) {
      const chance = random.fraction();
      if (isUnsaved(run.views.get(node)!) && chance < unsavedFactor * this.#chance)
        this.#due = { node, step: run.decisions.length + random.pick(unsavedDelays) };
      else if (chance < this.#chance && this.#linksFrom(node).length > 0)
        await this.#interrupt(node);
    }
    if (this.#due === undefined || this.#due.step > run.decisions.length) return;
    const { node: victim } = this.#due;
    this.#due = undefined;
    if (!isUnsaved(run.views.get(victim)!)) return;
    // The harm is in what the others have heard, and a broken connection would lose it.
    for (const link of this.#linksFrom(victim)) await this.#deliver(link, link.queue.length);
    await run.takeIfPossible(run.setup.network.choiceById.get(`restart at ${victim}`)!);
  }

  /** The links that hold messages of the node's latest event. */
  #linksFrom(node: string): Link[] {
    const { links } = this.#run.setup.network;
    const cause = this.#run.latestEvents.get(node);
    return links.filter(
      ({ from, to, queue }) => from === node && to !== node && queue.at(-1)?.cause === cause,
    );
  }

  async #interrupt(node: string): Promise<void> {
    const random = this.#random;
    const run = this.#run;
    for (const link of random.below(2) === 0 ? this.#linksFrom(node) : [])
      if (random.below(2) === 0) await this.#deliver(link, link.queue.length - random.below(2));
    await run.takeIfPossible(run.setup.network.choiceById.get(`crash at ${node}`)!);
  }

  async #deliver(link: Link, count: number): Promise<void> {
    const choice = this.#run.setup.network.delivery(link, 0)!;
    for (let left = count; left > 0; left -= 1) await this.#run.takeIfPossible(choice);
  }
}
