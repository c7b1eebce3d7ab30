/**
 * What came of an operation at each node it was tried at, for who asked: where nobody served it, the
 * error names every address and why. What must hold: nothing is noted of an operation that succeeds
 * at once.
 */
import { droppedLine } from './knownNodes.ts';
import type { Answer, NodeLink } from './nodeLink.ts';
import type { Request } from './requestCodec.ts';

type Failed = Exclude<Answer, string>['status'] | Extract<Answer, string>;

/** The status of an answer, or that none came. */
export const outcomeOf = (answer: Answer): Failed =>
  typeof answer === 'string' ? answer : answer.status;

const silent: readonly Failed[] = ['unsent', 'unanswered'];

export class Attempts {
  readonly #links: readonly NodeLink[];
  readonly #group: Request['group'];
  readonly #outcomes = new Map<NodeLink, { readonly outcome: Failed; readonly why: string }>();
  #isDropped = false;

  constructor(links: readonly NodeLink[], group: number) {
    this.#links = links;
    this.#group = group;
  }

  note(link: NodeLink, answer: Answer): void {
    const outcome = outcomeOf(answer);
    // With a leader comes where it is.
    const told = typeof answer === 'string' || answer.leader !== '' ? null : answer.value;
    this.#isDropped ||= outcome === 'noGroup' && told?.endsWith(droppedLine) === true;
    this.#outcomes.set(link, {
      outcome,
      why: this.#whyTold(outcome, told) ?? this.#why(link, outcome),
    });
  }

  /** What the node itself says of it. */
  #whyTold(outcome: Failed, told: string | null): string | undefined {
    if (told === null) return undefined;
    if (outcome === 'refused')
      return `has ${told} groups, but the client is configured for a different number`;
    if (outcome === 'busy' || outcome === 'expired') return told;
    return outcome === 'notLeader' ? `is not the leader of its group, which ${told}` : undefined;
  }

  #why(link: NodeLink, outcome: Failed): string {
    if (outcome === 'refused') return `belongs to region '${link.otherRegion ?? ''}'`;
    if (outcome === 'noGroup') return `holds no replica of group ${this.#group}`;
    if (outcome === 'notLeader') return 'is not the leader; leader unknown';
    if (outcome === 'busy') return 'is busy';
    if (outcome === 'expired') return 'received the request after its deadline';
    if (outcome === 'throttled') return 'throttled the request';
    return link.trouble;
  }

  /** The other region that the nodes are of: all were tried, and none is of this one. */
  get otherRegion(): string | undefined {
    const all = [...this.#outcomes];
    const foreign = all.find(([, { outcome }]) => outcome === 'refused');
    if (foreign === undefined || all.length < this.#links.length) return undefined;
    const none = all.every(([, { outcome }]) => outcome === 'refused' || outcome === 'unsent');
    return none ? foreign[0].otherRegion : undefined;
  }

  /**
   * No node has anything of the group. One that is silent may have its last copy, also where it is leaving: it is
   * done without only where another one was told to drop the group.
   */
  get isGone(): boolean {
    const all = [...this.#outcomes.values()];
    if (all.length < this.#links.length) return false;
    return all.every(
      ({ outcome }) => outcome === 'noGroup' || (this.#isDropped && silent.includes(outcome)),
    );
  }

  /** A node was told to drop it. Without that it may come again: a crash can take a child until its parent splits anew. */
  get isGoneForGood(): boolean {
    return this.#isDropped && this.isGone;
  }

  /** Every address, with what it answered last. */
  get text(): string {
    const each = this.#links.map((link) => {
      const { host, port } = link.address;
      const why = this.#outcomes.get(link)?.why ?? 'was not tried';
      return `${link.id} at ${host}:${port}: ${why}`;
    });
    return each.join('; ');
  }

  /** No node has ever answered anything: whatever is there may be something else. */
  get isSilent(): boolean {
    return [...this.#outcomes.values()].every(({ outcome }) => silent.includes(outcome));
  }
}
