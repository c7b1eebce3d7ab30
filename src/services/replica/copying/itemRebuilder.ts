/**
 * Rebuilds the items of a member whose log is intact but does not continue from them. The member
 * keeps its name and its vote meanwhile, so neither the control plane nor a membership change is
 * needed. Spec: specs/repair/ItemRebuild.tla.
 *
 * The items are copied from the leader, which always has them. If there is no leader or the copy
 * fails, they are derived from the archive, because every member may have lost them.
 */
import { install } from '../../../protocol/itemRebuild.ts';
import type { State } from '../../../protocol/membership/state.ts';
import { sameCommand } from '../../../protocol/replication/commandLog.ts';
import type { Command } from '../../../protocol/replication/commandLog.ts';
import type { Message } from '../../../protocol/replication/state.ts';
import { childCreatedBy } from '../items.ts';
import type { Items } from '../items.ts';
import type { ItemsMessage, ItemsRequest } from '../messageCodec.ts';
import type { CopySemaphore, Permit } from './copySemaphore.ts';
import { SnapshotReceiver } from './snapshotReceiver.ts';

/**
 * The wait for a leader before the archive is tried, and the pause after the archive has failed. It
 * is long enough for an election after a restart.
 */
const archiveDelayMs = ({ group }: State): number => 1_000 + 2 * group.leaseMs;

const isSplit = (command: Command): boolean => childCreatedBy(command) !== undefined;

function firstSplitSlot({ log }: State): number {
  for (let slot = log.base + 1; slot <= log.length; slot += 1)
    if (isSplit(log.at(slot))) return slot;
  return Infinity;
}

/**
 * Whether a message would add a split to the log. A replica without items must ignore it, because
 * it might never start the child, which would then lack the majority that chose the split.
 */
export function mayAddSplit({ log }: State, message: Message): boolean {
  if (message.type === 'accept') return isSplit(message.command);
  if (message.type !== 'join') return false;
  const isHeld = (slot: number, command: Command): boolean =>
    slot <= log.base || (slot <= log.length && sameCommand(log.at(slot), command));
  return message.entries.some(
    (command, i) => isSplit(command) && !isHeld(message.start + 1 + i, command),
  );
}

export interface ArchiveRequest {
  /** The items must reflect a slot from `slotMin` to `slotMax`. */
  readonly slotMin: number;
  readonly slotMax: number;
  readonly signal: AbortSignal;
}

export interface ItemRebuilderOptions {
  readonly state: () => State;
  readonly nowMs: () => number;
  readonly items: Items;
  /** The node of the leader, or undefined if none has been heard recently. */
  readonly leaderNode: () => string | undefined;
  /** The slots up to this one may already have left the log. */
  readonly truncatableThrough: () => number;
  readonly sendTo: (node: string, message: ItemsRequest) => void;
  readonly semaphore: CopySemaphore;
  /** Durably replaces the items with those that the archive yields. */
  readonly copyFromArchive: (request: ArchiveRequest) => Promise<void>;
  /** Called once, when the items reflect every committed slot. */
  readonly onRebuilt: () => void;
}

export class ItemRebuilder {
  /** Why the last attempt to use the archive failed, if it did. */
  archiveFailure: string | undefined;
  readonly #options: ItemRebuilderOptions;
  readonly #closing = new AbortController();
  #receiver: SnapshotReceiver | undefined;
  #archiveCopy: { readonly permit: Permit; done?: Promise<void> } | undefined;
  #archiveDueMs: number;
  #hasLeaderFailed = false;

  constructor(options: ItemRebuilderOptions) {
    this.#options = options;
    this.#archiveDueMs = options.nowMs() + archiveDelayMs(options.state());
  }

  /**
   * The slots after this one must be retained, to be applied to the copy. A copy that waits for its
   * permit retains only splits, since a node may have thousands of groups to rebuild.
   */
  get retainAfter(): number {
    const isCopying = this.#receiver?.hasStarted === true || this.#archiveCopy?.done !== undefined;
    if (isCopying) return this.#options.state().log.base;
    return this.#archiveCopy === undefined ? Infinity : firstSplitSlot(this.#options.state()) - 1;
  }

  tick(): void {
    this.#receiver?.tick();
    if (this.#archiveCopy !== undefined) return;
    const node = this.#options.leaderNode();
    if (this.#receiver !== undefined)
      return this.#receiver.onAlternativeSource(node ?? 'the archive');
    // The leader's items may be from after a split. This replica would then never start the child,
    // which may need it for a majority. The archive can supply items from before the split.
    if (this.archiveFailure === undefined && firstSplitSlot(this.#options.state()) < Infinity)
      return this.#copyFromArchive();
    const needsArchive = node === undefined || this.#hasLeaderFailed;
    if (needsArchive && this.#options.nowMs() >= this.#archiveDueMs) this.#copyFromArchive();
    else if (node !== undefined) this.#copyFromMember(node);
  }

  receive(message: ItemsMessage, node: string): void {
    this.#receiver?.receive(message, node);
  }

  #copyFromMember(node: string): void {
    const { nowMs, sendTo, semaphore, items } = this.#options;
    this.#receiver = new SnapshotReceiver({
      node,
      permit: semaphore.createPermit(),
      nowMs,
      sendTo,
      slotMin: this.#options.truncatableThrough,
      install: (slot, snapshotItems) => items.install(slot, snapshotItems),
      onDone: (received) => {
        this.#hasLeaderFailed = received === undefined || !this.#install();
        this.#receiver = undefined;
      },
    });
  }

  #copyFromArchive(): void {
    const { semaphore, copyFromArchive, truncatableThrough, state, nowMs } = this.#options;
    const permit = semaphore.createPermit();
    this.#archiveCopy = { permit };
    const onDone = (error?: Error): void => {
      if (error === undefined) this.#install();
      this.#archiveCopy = undefined;
      this.#archiveDueMs = nowMs() + archiveDelayMs(state());
      this.#hasLeaderFailed = false;
      this.archiveFailure = error?.message;
      permit.release();
    };
    permit.acquire(() => {
      const { signal } = this.#closing;
      const slotMin = truncatableThrough();
      const beforeSplit =
        this.archiveFailure === undefined ? firstSplitSlot(state()) - 1 : Infinity;
      const slotMax = Math.max(slotMin, Math.min(state().log.length, beforeSplit));
      const request = { slotMin, slotMax, signal };
      this.#archiveCopy = { permit, done: copyFromArchive(request).then(() => onDone(), onDone) };
    });
  }

  /**
   * Returns false if the log does not continue from the copied items. Call it while the copy still
   * retains the log, because the floor may have passed the items' slot in the meantime.
   */
  #install(): boolean {
    const { state, items, truncatableThrough, onRebuilt } = this.#options;
    if (this.#closing.signal.aborted) return false;
    const { log, commit } = state();
    const before = { first: truncatableThrough(), commit, applied: 0, isRebuilding: true };
    const step = install(before, { slot: items.applied });
    if (step === undefined) return false;
    for (const { first, last } of step.outputs) items.apply(first, log.slice(first, last));
    onRebuilt();
    return true;
  }

  /** Resolves once no more items are being written. */
  async close(): Promise<void> {
    this.#closing.abort();
    if (this.#archiveCopy?.done === undefined) this.#archiveCopy?.permit.release();
    await Promise.all([this.#receiver?.abort(), this.#archiveCopy?.done]);
  }
}
