/**
 * Records the outcome of a client operation at each node that was tried, so that a final error can
 * list every address and why it failed.
 *
 * Invariant: Nothing is recorded for an operation that succeeds on its first attempt.
 */
import { decodeNoGroup } from './knownNodes.ts';
import type { Answer, NodeLink } from './nodeLink.ts';
import type { Request } from './requestCodec.ts';

type Outcome = Exclude<Answer, string>['status'] | Extract<Answer, string>;

/** The status of a response, or the reason why there was none. */
export const outcomeOf = (answer: Answer): Outcome =>
  typeof answer === 'string' ? answer : answer.status;

const noResponseOutcomes: readonly Outcome[] = ['unsent', 'unanswered'];

export class Attempts {
  readonly #links: readonly NodeLink[];
  readonly #group: Request['group'];
  readonly #outcomes = new Map<NodeLink, { readonly outcome: Outcome; readonly reason: string }>();
  #wasGroupDropped = false;

  constructor(links: readonly NodeLink[], group: number) {
    this.#links = links;
    this.#group = group;
  }

  record(link: NodeLink, answer: Answer): void {
    const outcome = outcomeOf(answer);
    // If the response names a leader, its value is that leader's address, not an explanation.
    const detail = typeof answer === 'string' || answer.leader !== '' ? null : answer.value;
    this.#wasGroupDropped ||= outcome === 'noGroup' && decodeNoGroup(detail).isDropped;
    this.#outcomes.set(link, {
      outcome,
      reason: this.#describeDetail(outcome, detail) ?? this.#describeOutcome(link, outcome),
    });
  }

  /** Describes a failure using the node's own explanation, if it gave one. */
  #describeDetail(outcome: Outcome, detail: string | null): string | undefined {
    if (detail === null) return undefined;
    if (outcome === 'refused')
      return `has ${detail} groups, but the client is configured for a different number`;
    if (outcome === 'busy' || outcome === 'expired') return detail;
    return outcome === 'notLeader' ? `is not the leader of its group, which ${detail}` : undefined;
  }

  #describeOutcome(link: NodeLink, outcome: Outcome): string {
    if (outcome === 'refused') return `belongs to region '${link.otherRegion ?? ''}'`;
    if (outcome === 'noGroup') return `holds no replica of group ${this.#group}`;
    if (outcome === 'notLeader') return 'is not the leader; leader unknown';
    if (outcome === 'busy') return 'is busy';
    if (outcome === 'expired') return 'received the request after its deadline';
    if (outcome === 'throttled') return 'throttled the request';
    return link.lastFailure;
  }

  /**
   * The name of the nodes' region, if all were tried and every reachable one belongs to another
   * region.
   */
  get otherRegion(): string | undefined {
    const outcomes = [...this.#outcomes];
    const otherRegionEntry = outcomes.find(([, { outcome }]) => outcome === 'refused');
    if (otherRegionEntry === undefined || outcomes.length < this.#links.length) return undefined;
    const isNoneInRegion = outcomes.every(
      ([, { outcome }]) => outcome === 'refused' || outcome === 'unsent',
    );
    return isNoneInRegion ? otherRegionEntry[0].otherRegion : undefined;
  }

  /**
   * Whether no node has a replica of the group. A node that does not respond may hold the last
   * copy, even if it is leaving the region. Such a node is therefore ignored only if another node
   * reports that the group was deleted.
   */
  get isGone(): boolean {
    const outcomes = [...this.#outcomes.values()];
    if (outcomes.length < this.#links.length) return false;
    return outcomes.every(
      ({ outcome }) =>
        outcome === 'noGroup' || (this.#wasGroupDropped && noResponseOutcomes.includes(outcome)),
    );
  }

  /**
   * Whether the group is gone and was also explicitly deleted. Otherwise it may reappear: after a
   * crash, the child of a split is missing until its parent applies the split again.
   */
  get isPermanentlyGone(): boolean {
    return this.#wasGroupDropped && this.isGone;
  }

  /** Lists every address with its last outcome. */
  get summary(): string {
    const lines = this.#links.map((link) => {
      const { host, port } = link.address;
      const reason = this.#outcomes.get(link)?.reason ?? 'was not tried';
      return `${link.id} at ${host}:${port}: ${reason}`;
    });
    return lines.join('; ');
  }

  /** Whether no node has responded at all, which suggests wrong addresses. */
  get hasNoResponses(): boolean {
    return [...this.#outcomes.values()].every(({ outcome }) =>
      noResponseOutcomes.includes(outcome),
    );
  }
}
