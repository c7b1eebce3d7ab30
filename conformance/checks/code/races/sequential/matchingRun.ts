/**
 * Looks for a sequential run with the results and states of a transcript: linearizability, with the
 * code as its own model (Burckhardt et al., "Line-Up", PLDI 2010).
 *
 * For `A || B` followed by a read `R`, the candidates are the runs `A, B, R` and `B, A, R`. If `A`
 * crashed and was retried, they also include those with `A` only once.
 */
import type { ScheduledCall } from '../callControl.ts';
import type { SchedulePolicy } from '../policy.ts';
import { all, type Difference, type Pair } from './likeness.ts';
import { reviewDifferences, type Knowledge, type Review } from './renaming.ts';
import type { SequenceNode, SequentialRuns } from './sequentialRuns.ts';
import type { Segment, Transcript } from './transcript.ts';

/** One order of the calls of a segment. It omits those that had no effect. */
export interface Order {
  readonly segment: Segment;
  readonly from: SequenceNode;
  readonly to: SequenceNode;
  readonly calls: readonly ScheduledCall[];
}

/** An order, and those of the earlier segments that lead to it. */
export interface Attempt extends Order {
  readonly earlier: readonly Order[];
  /** The calls whose replies differ from those in this order. */
  readonly differing: readonly ScheduledCall[];
  /** The whole sequential run, with the calls of the later segments. */
  readonly last: SequenceNode;
}

export interface Match extends Review {
  readonly orders: readonly Order[];
}

export interface OrderContext extends Knowledge {
  readonly runs: SequentialRuns;
  readonly policy: Pick<SchedulePolicy<unknown>, 'actionOf' | 'isExpected' | 'mayBeStale'>;
  /** Compares only the states, and whether each call threw or returned `false`. */
  readonly ignoresValues?: boolean;
  /** A match may have doubts. */
  readonly admitsDoubts?: boolean;
}

const attemptsMax = 300;

export class MatchingRunSearch {
  /** The orders that did not match. */
  readonly attempts: Attempt[] = [];
  readonly #context: OrderContext;
  readonly #transcript: Transcript;
  readonly #segments: readonly Segment[];

  constructor(
    context: OrderContext,
    transcript: Transcript,
    segments: readonly Segment[] = transcript.segments,
  ) {
    this.#context = context;
    this.#transcript = transcript;
    this.#segments = segments;
  }

  get isExhausted(): boolean {
    return this.attempts.length >= attemptsMax;
  }

  async find(from: SequenceNode, earlier: readonly Order[] = []): Promise<Match | undefined> {
    const segment = this.#segments[earlier.length];
    if (segment === undefined) return { orders: earlier, tolerated: [], doubts: [] };
    const orders = this.#ordersOf(segment).map((calls): Order => {
      return { segment, from, calls, to: nodeAfter(from, segment, calls) };
    });
    const isKnown = ({ to }: Order): number => Number(to.reply !== undefined);
    for (const order of orders.sort((a, b) => isKnown(b) - isKnown(a))) {
      if (this.isExhausted) return undefined;
      const last = await this.#learn(order, this.#segments.slice(earlier.length + 1));
      const replies = order.calls.map((call, i) => this.#compareReply(order, call, i));
      const areRepliesAlike = !replies.includes(undefined);
      const review = areRepliesAlike ? this.#review([...earlier, order]) : undefined;
      const rest = review && (await this.find(order.to, [...earlier, order]));
      if (rest) {
        const tolerated = [...review.tolerated, ...rest.tolerated];
        return { orders: rest.orders, tolerated, doubts: [...review.doubts, ...rest.doubts] };
      }
      if (review !== undefined) continue;
      const areRepliesWrong = areRepliesAlike && !this.#review([...earlier, order], false);
      const differing = order.calls.filter((_, i) =>
        areRepliesWrong ? replies[i]!.length > 0 : replies[i] === undefined,
      );
      this.attempts.push({ ...order, earlier, differing, last });
    }
    return undefined;
  }

  /** The calls of `later` segments are appended, so that one run usually serves them all. */
  async #learn({ segment, to }: Order, later: readonly Segment[]): Promise<SequenceNode> {
    const observed = segment.state ? [to] : [];
    if (to.reply !== undefined && observed.every(({ state }) => state)) return to;
    let last = to;
    for (const each of later) {
      last = nodeAfter(last, each, [...each.calls, ...each.retries]);
      if (each.state) observed.push(last);
    }
    await this.#context.runs.learn(last, observed);
    return last;
  }

  /** The orders of every subset of the calls that may have taken effect, the largest first. */
  #ordersOf(segment: Segment): Order['calls'][] {
    const { retries } = segment;
    let subsets = [[...segment.calls, ...retries]];
    for (const call of subsets[0]!.filter((each) => this.#mayBeOmitted(segment, each)))
      subsets = [...subsets, ...subsets.map((calls) => calls.filter((each) => each !== call))];
    return subsets.flatMap((calls) => [...permutations(calls)]);
  }

  /** A call that a fault interrupted, or that gave up as expected, may have had no effect. */
  #mayBeOmitted({ calls, incomplete }: Segment, call: ScheduledCall): boolean {
    if (this.#context.policy.mayBeStale(call)) return true;
    const isContended = calls.length > 1 || call.storeChoices.length > 0 || call.episode.hasFault;
    return incomplete.includes(call) || (isContended && this.#context.policy.isExpected(call));
  }

  /** Compares the replies of these orders together, and with them the latest state that was read. */
  #review(orders: readonly Order[], includesState = true): Review | undefined {
    const { likeness, admitsDoubts } = this.#context;
    const pairs = orders.flatMap((order) => this.#valuePairsOf(order));
    const observed = orders.findLast(({ segment }) => segment.state !== undefined);
    if (includesState && observed) pairs.push(['', observed.segment.state!, observed.to.state!]);
    const differences = all(pairs, (pair) => likeness.compare(...pair));
    const review = differences && reviewDifferences(this.#context, pairs, differences);
    return admitsDoubts === true || review?.doubts.length === 0 ? review : undefined;
  }

  /** The replies that `compareReply` has compared by their values, with those of the order. */
  #valuePairsOf({ segment, from, to, calls }: Order): Pair[] {
    const { policy, ignoresValues } = this.#context;
    if (ignoresValues === true) return [];
    const nodes = to.lineage.slice(from.labels.length + 1);
    return calls.flatMap((call, i): Pair[] =>
      segment.incomplete.includes(call) || segment.retries.includes(call) || policy.mayBeStale(call)
        ? []
        : [[policy.actionOf(call.label), this.#transcript.replyOf(call)!, nodes[i]!.reply!]],
    );
  }

  #compareReply(order: Order, call: ScheduledCall, index: number): Difference[] | undefined {
    const { likeness, policy, ignoresValues } = this.#context;
    const { segment, from, to } = order;
    if (segment.incomplete.includes(call) || policy.mayBeStale(call)) return [];
    const reply = this.#transcript.replyOf(call)!;
    const expected = to.lineage[from.labels.length + index + 1]!.reply!;
    // A retry that finds part of its work done may answer as the first call or as the second.
    if (segment.retries.includes(call) && !reply.threw) return [];
    if (reply.threw !== expected.threw) return undefined;
    if (ignoresValues === true)
      return (reply.data === false) === (expected.data === false) ? [] : undefined;
    return likeness.compare(policy.actionOf(call.label), reply, expected);
  }
}

function nodeAfter(from: SequenceNode, { startMs }: Segment, calls: Order['calls']): SequenceNode {
  return calls.reduce((node, { label }) => node.child(label, startMs), from);
}

/** The orders in which no call precedes one that had ended before it began. */
function* permutations(calls: readonly ScheduledCall[]): Generator<ScheduledCall[]> {
  if (calls.length === 0) yield [];
  for (const first of calls.toSorted((a, b) => a.lastRanAt - b.lastRanAt)) {
    if (calls.some(({ closedAt }) => closedAt < first.beganAt)) continue;
    for (const rest of permutations(calls.filter((call) => call !== first))) yield [first, ...rest];
  }
}
