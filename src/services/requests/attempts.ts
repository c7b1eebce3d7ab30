/**
 * Records the outcome of an operation at each node that was tried, so that a final error can list
 * every address and why it failed.
 *
 * Invariant: Nothing is recorded for an operation that succeeds on its first attempt.
 */
import { droppedLine } from './knownNodes.ts';
import type { Answer, NodeLink } from './nodeLink.ts';
import type { Request } from './requestCodec.ts';

type Outcome = Exclude<Answer, string>['status'] | Extract<Answer, string>;

/** The status of a response, or the reason why there was none. */
export const outcomeOf = (answer: Answer): Outcome =>
  typeof answer === 'string' ? answer : answer.status;

const silentOutcomes: readonly Outcome[] = ['unsent', 'unanswered'];

export class Attempts {
  readonly #links: readonly NodeLink[];
  readonly #group: Request['group'];
  readonly #outcomes = new Map<NodeLink, { readonly outcome: Outcome; readonly why: string }>();
  #wasGroupDropped = false;

  constructor(links: readonly NodeLink[], group: number) {
    this.#links = links;
    this.#group = group;
  }

  record(link: NodeLink, answer: Answer): void {
    const outcome = outcomeOf(answer);
    // If the response names a leader, its value is that leader's address, not an explanation.
    const detail = typeof answer === 'string' || answer.leader !== '' ? null : answer.value;
    this.#wasGroupDropped ||= outcome === 'noGroup' && detail?.endsWith(droppedLine) === true;
    this.#outcomes.set(link, {
      outcome,
      why: this.#describeDetail(outcome, detail) ?? this.#describeOutcome(link, outcome),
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
    const all = [...this.#outcomes];
    const otherRegionEntry = all.find(([, { outcome }]) => outcome === 'refused');
    if (otherRegionEntry === undefined || all.length < this.#links.length) return undefined;
    const isNoneInRegion = all.every(
      ([, { outcome }]) => outcome === 'refused' || outcome === 'unsent',
    );
    return isNoneInRegion ? otherRegionEntry[0].otherRegion : undefined;
  }

  /**
   * Whether no node has a replica of the group. A silent node, even one that is leaving, may hold
   * the last copy, so it is ignored only if another node reports that the group was dropped.
   */
  get isGone(): boolean {
    const all = [...this.#outcomes.values()];
    if (all.length < this.#links.length) return false;
    return all.every(
      ({ outcome }) =>
        outcome === 'noGroup' || (this.#wasGroupDropped && silentOutcomes.includes(outcome)),
    );
  }

  /**
   * Whether the group was also explicitly dropped. Otherwise it may reappear: a crash can remove a
   * child group until its parent redoes the split.
   */
  get isPermanentlyGone(): boolean {
    return this.#wasGroupDropped && this.isGone;
  }

  /** Lists every address with its last outcome. */
  get text(): string {
    const lines = this.#links.map((link) => {
      const { host, port } = link.address;
      const reason = this.#outcomes.get(link)?.why ?? 'was not tried';
      return `${link.id} at ${host}:${port}: ${reason}`;
    });
    return lines.join('; ');
  }

  /** Whether no node has responded at all, which suggests wrong addresses. */
  get isSilent(): boolean {
    return [...this.#outcomes.values()].every(({ outcome }) => silentOutcomes.includes(outcome));
  }
}
