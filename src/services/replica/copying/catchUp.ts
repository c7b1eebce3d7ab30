/**
 * Catches a replica up with an epoch that it has not entered yet. The replica requests the chosen
 * log in chunks, and enters the epoch once it has all of it. If the source has truncated the
 * missing slots, a log replica skips them, and a storage replica first copies a snapshot of the
 * items.
 *
 * Invariants:
 * - Only slots that the sender knows to be chosen are copied, so a copy is never rolled back.
 * - A replica enters an epoch only through the Install and Copy actions of src/protocol/membership.
 */
import type { Command } from '../../../protocol/replication/commandLog.ts';
import type { EpochMessage, Opening, State } from '../../../protocol/membership/state.ts';
import type { Join } from '../../../protocol/replication/state.ts';
import { sizeOf } from '../commandCodec.ts';
import type { Items } from '../items.ts';
import { ItemsCopy } from './itemsCopy.ts';
import type { Copied } from './itemsCopy.ts';
import type {
  CopyAsk,
  CopyMessage,
  GroupMessage,
  ItemsMessage,
  TakeUpMessage,
} from '../messageCodec.ts';
import type { TokenSlot } from '../tokens.ts';
import type { Turns } from './turns.ts';

/** The log is sent and persisted in chunks of about this size. */
const pieceBytes = 1 << 20;
/** The delay before an unanswered request is repeated. */
const askMs = 50;
/** After a peer's request, the slots that it may still need are retained for this long. */
const holdMs = 10_000;
/** A source that is silent for this long may be replaced by a newly suggested one. */
const silentMs = 3_000;

interface CatchUpOptions {
  readonly state: () => State;
  readonly nowMs: () => number;
  readonly sendTo: (node: string, message: GroupMessage) => void;
  /** Persists the entries that a replica has copied while it waits to become a member. */
  readonly keep: (start: number, entries: readonly Command[]) => void;
  /** Restarts the log after `slot`. This replica does not need the earlier slots. */
  readonly takeUp: (slot: number, from: Opening, tokens: readonly TokenSlot[]) => void;
  /** The entries that were copied before the last restart. */
  readonly copied: readonly Command[];
  /** Limits the number of snapshots that this node receives at once. */
  readonly turns: Turns;
  /** Where a future storage replica applies what it copies. Undefined for a log replica. */
  readonly items: Items | undefined;
}

/** A replica's chosen log. Its items cover the slots up to `base`, and `entries` follow. */
export interface ChosenLog extends Copied {
  readonly entries: readonly Command[];
}

interface Hold {
  readonly slot: number;
  readonly untilMs: number;
}

/** Returns the last slot of the chunk that follows `start`. */
function pieceEnd(start: number, end: number, at: (slot: number) => Command): number {
  let last = start;
  for (let bytes = 0; last < end && bytes < pieceBytes; last += 1) bytes += sizeOf(at(last + 1));
  return last;
}

export class CatchUp {
  readonly #o: CatchUpOptions;
  /** The slot before the first copied entry. */
  #start: number;
  #entries: Command[];
  #askedMs = -Infinity;
  /** When a request was last sent to a peer that was seen to be ahead. */
  #toldMs = -Infinity;
  #source: string | undefined;
  #heardMs = -Infinity;
  /** True while other replicas are known to be ahead of this one. */
  #behind = false;
  #itemsCopy: ItemsCopy | undefined;
  readonly #holds = new Map<string, Hold>();

  constructor(o: CatchUpOptions) {
    this.#o = o;
    this.#start = o.state().commit;
    this.#entries = [...o.copied];
  }

  /** The number of slots that this replica holds and knows to be chosen. */
  get have(): number {
    return Math.max(this.#o.state().commit, this.#start + this.#entries.length);
  }

  /** Like `have`, but 0 while the items are missing. */
  get copied(): number {
    return this.#lacksItems ? 0 : this.have;
  }

  /** The number of chunks received of the snapshot that is being copied. */
  get pieces(): number {
    return this.#itemsCopy?.pieces ?? 0;
  }

  /** True while a snapshot is being copied, or after a failed copy has discarded the items. */
  get #lacksItems(): boolean {
    const { items, state } = this.#o;
    if (items === undefined || state().epoch > 0) return false;
    return this.#itemsCopy !== undefined || items.applied < this.have;
  }

  /** The entries that a future member has copied, after any slots that it skipped. */
  get entries(): readonly Command[] {
    return this.#entries;
  }

  /** Suggests a node from which to copy the log before this replica becomes a member. */
  follow(source: string): void {
    this.#itemsCopy?.couldAsk(source);
    const silent = this.#o.nowMs() - this.#heardMs > silentMs;
    if (this.#source === undefined || (silent && this.#itemsCopy === undefined)) {
      this.#source = source;
    }
  }

  /** Starts from the chosen log of its predecessor on this node, whose items are still in the store. */
  inherit({ base, from, tokens, entries }: ChosenLog): void {
    if (base > 0) this.#takenUp(base, from, tokens);
    // The whole log may exceed the maximum record size, so persist it in chunks.
    for (let start = 0; start < entries.length;) {
      const end = pieceEnd(start, entries.length, (slot) => entries[slot - 1]!);
      this.#append(entries.slice(start, end));
      start = end;
    }
  }

  tick(): void {
    this.#itemsCopy?.tick();
    if (this.#source === undefined || this.#o.state().epoch > 0) return;
    this.#behind = true;
    if (this.#itemsCopy === undefined && this.#o.nowMs() - this.#askedMs >= askMs)
      this.#ask(this.#source);
  }

  /**
   * Called when a replica on `node` is seen to be ahead. Retries to a silent source must not delay
   * asking that node, because its group may be unable to elect a leader without this replica.
   */
  behind(node: string): void {
    this.#behind = true;
    this.#itemsCopy?.couldAsk(node);
    const nowMs = this.#o.nowMs();
    if (this.#itemsCopy !== undefined || nowMs - Math.max(this.#toldMs, this.#heardMs) < askMs)
      return;
    this.#toldMs = nowMs;
    this.#ask(node);
  }

  #ask(node: string): void {
    this.#askedMs = this.#o.nowMs();
    const { items } = this.#o;
    if (items !== undefined && this.#lacksItems) return this.#copyItems(items, node);
    const { epoch } = this.#o.state();
    this.#o.sendTo(node, { type: 'copyAsk', epoch, have: this.have });
  }

  /**
   * Answers a peer with the next chunk of the chosen log, or with the slot to skip to if that chunk
   * was truncated. Returns undefined if the peer is up to date. Retains the slots that the peer
   * will request next.
   */
  answer({ have }: CopyAsk, node: string): CopyMessage | TakeUpMessage | undefined {
    const { log, commit, opened, epoch, group } = this.#o.state();
    const chosen = Math.max(commit, opened);
    const untilMs = this.#o.nowMs() + holdMs;
    this.#holds.set(node, { slot: Math.max(have, log.base), untilMs });
    if (have < log.base) {
      const { members, storage } = group;
      return { type: 'takeUp', slot: log.base, from: { epoch, members, storage, opened } };
    }
    if (have >= chosen) return undefined;
    const last = pieceEnd(have, chosen, (slot) => log.at(slot));
    return { type: 'copy', start: have, entries: log.slice(have + 1, last) };
  }

  /** The slots after this one must be retained, because peers are still copying them. */
  get held(): number {
    let least = Infinity;
    const nowMs = this.#o.nowMs();
    for (const [node, { slot, untilMs }] of this.#holds) {
      if (untilMs < nowMs) this.#holds.delete(node);
      else least = Math.min(least, slot);
    }
    return least;
  }

  /** The chosen prefix that the replica on `node` last reported while copying, or 0 if none. */
  heldBy(node: string): number {
    return this.#holds.get(node)?.slot ?? 0;
  }

  receive(message: CopyMessage | TakeUpMessage | ItemsMessage, node: string): void {
    if (message.type === 'copy') this.#receiveCopy(message, node);
    else if (message.type === 'takeUp') this.#receiveTakeUp(message, node);
    else this.#itemsCopy?.receive(message, node);
  }

  #receiveCopy({ start, entries }: CopyMessage, node: string): void {
    const { have } = this;
    const fresh = entries.slice(Math.max(0, have - start));
    if (!this.#behind || this.#lacksItems || start > have || fresh.length === 0) return;
    this.#heardMs = this.#o.nowMs();
    this.#append(fresh);
    this.#ask(node);
  }

  #append(fresh: readonly Command[]): void {
    const { have } = this;
    const { commit, epoch } = this.#o.state();
    if (this.#start + this.#entries.length < commit) {
      this.#start = commit;
      this.#entries = [];
    }
    for (const command of fresh) this.#entries.push(command);
    if (epoch === 0) {
      this.#o.keep(have, fresh);
      this.#o.items?.copy(have + 1, fresh);
    }
  }

  /** Handles the reply that the source has truncated the slots that this replica lacks. */
  #receiveTakeUp({ slot, from }: TakeUpMessage, node: string): void {
    if (!this.#behind || this.#o.state().epoch > 0 || slot <= this.have) return;
    this.#heardMs = this.#o.nowMs();
    const { items } = this.#o;
    if (items !== undefined) return this.#copyItems(items, node);
    this.#takenUp(slot, from, []);
    if (this.#behind) this.#ask(node);
  }

  #copyItems(items: Items, node: string): void {
    const { nowMs, sendTo, turns } = this.#o;
    this.#itemsCopy ??= new ItemsCopy({
      node,
      turn: turns.turn(),
      nowMs,
      sendTo,
      install: (at, all) => items.install(at, all),
      done: (copied) => this.#itemsCopied(copied, node),
    });
  }

  #itemsCopied(copied: Copied | undefined, node: string): void {
    this.#itemsCopy = undefined;
    if (copied === undefined || this.#o.state().epoch > 0) {
      // Forget this source, so that the next node suggested or heard from is asked for the items.
      if (this.#lacksItems) this.#source = undefined;
      return;
    }
    this.#heardMs = this.#o.nowMs();
    this.#source = node;
    this.#takenUp(copied.base, copied.from, copied.tokens);
    if (this.#behind) this.#ask(node);
  }

  #takenUp(slot: number, from: Opening, tokens: readonly TokenSlot[]): void {
    this.#start = slot;
    this.#entries = [];
    this.#o.takeUp(slot, from, tokens);
  }

  /**
   * Prepends the copied entries to a message that carries the end of the log. Returns undefined if
   * a gap remains.
   */
  completed<M extends EpochMessage | Join>(message: M): M | undefined {
    const { commit } = this.#o.state();
    if (this.#lacksItems) return undefined;
    if (message.start <= commit) return message;
    if (message.start > this.have) return undefined;
    const copied = this.#entries.slice(commit - this.#start, message.start - this.#start);
    return { ...message, start: commit, entries: [...copied, ...message.entries] };
  }

  /** Discards the copied entries once they are in the replica's log. */
  taken(): void {
    this.#start = 0;
    this.#entries = [];
    this.#behind = false;
  }

  entered(): void {
    this.taken();
    this.#source = undefined;
  }

  /** Aborts any snapshot copy, and resolves once it has stopped. */
  async end(): Promise<void> {
    await this.#itemsCopy?.end();
  }
}
