/**
 * Sends snapshots of a group's items to future storage replicas on other nodes. Each chunk is read
 * while the previous one is in transit.
 *
 * Invariants:
 * - All chunks of a copy reflect the same slot, however much is applied in the meantime.
 * - A repeated request gets the same chunk again, and the copy continues.
 * - At most two chunks per receiver are in memory, and a receiver waits until a permit is free.
 * - A receiver that is silent for `idleMs` is dropped, and its resources are released.
 */
import { crc32 } from 'node:zlib';
import type { Opening, State } from '../../../protocol/membership/state.ts';
import type { ItemSnapshot } from '../../../storage/items/itemSnapshot.ts';
import { randomBelow } from '../../../world/random.ts';
import type { ItemsAsk, ItemsMessage } from '../messageCodec.ts';
import { openingOf } from '../replicaRecords.ts';
import type { Tokens, TokenSlot } from '../tokens.ts';
import type { Turn, Turns } from './turns.ts';

/** A chunk exceeds this size by at most one item. */
const pieceBytes = 1 << 20;
/** Longer than a receiver with a slow disk may spend writing its chunks between two requests. */
const idleMs = 30_000;
/**
 * A queued receiver repeats its request within this time, unless it has switched to another node.
 */
const waitMs = 10_000;
/** The maximum number of active and queued receivers for one group. */
const copiersMax = 4;

interface ItemsSourceOptions {
  readonly nowMs: () => number;
  /** Opens a snapshot of the group's current items. */
  readonly snapshot: () => ItemSnapshot;
  /** Returns the metadata that is sent with the items. */
  readonly beside: () => Beside;
  readonly sendTo: (node: string, message: ItemsMessage) => void;
  /** Limits the number of snapshots that this node sends at once. */
  readonly turns: Turns;
  /** Called if the local items cannot be read. The unreadable data is never sent. */
  readonly failed: (error: unknown) => void;
}

/** Sent with a snapshot: the sender's epoch, its log base, and the idempotency tokens up to it. */
export interface Beside {
  readonly from: Opening;
  readonly base: number;
  readonly tokens: readonly TokenSlot[];
}

export function besideOf(state: State, tokens: Tokens): Beside {
  const { base } = state.log;
  return { from: openingOf(state), base, tokens: tokens.through(base) };
}

interface Copied extends Beside {
  readonly copy: number;
  readonly snapshot: ItemSnapshot;
}

interface Copier extends Copied {
  readonly turn: Turn;
  /**
   * True once the snapshot and permit are released. Only the log is still retained for the
   * receiver.
   */
  over: boolean;
  closed: Promise<void> | undefined;
  readonly pieces: AsyncGenerator<ItemsMessage, undefined>;
  heardMs: number;
  /** The last chunk sent, which is resent if the receiver requests it again. */
  given: ItemsMessage | undefined;
  /** The next chunk, read ahead of its request. */
  ahead: ItemsMessage | undefined;
  reading: boolean;
  /** Whether the receiver has already requested the chunk that is being read. */
  awaited: boolean;
}

type Piece = { readonly key: string; readonly value: string }[];

/** The end-to-end checksum of a chunk, which detects corruption anywhere on its way. */
export function sumOf(items: Readonly<Piece>): number {
  let sum = 0;
  for (const { key, value } of items) sum = crc32(value, crc32(`${key.length} ${key}`, sum));
  return sum;
}

const textOf = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString();

/** The key after which the next chunk starts. */
const endOf = ({ items, after }: ItemsMessage): string | null => items.at(-1)?.key ?? after;

async function* piecesOf(copied: Copied): AsyncGenerator<ItemsMessage, undefined> {
  const { copy, base, from, snapshot, tokens } = copied;
  const about = { type: 'items', copy, slot: snapshot.slot, base, from } as const;
  let [items, bytes, after]: [Piece, number, string | null] = [[], 0, null];
  for await (const { key, value } of snapshot.items()) {
    items.push({ key: textOf(key), value: textOf(value) });
    bytes += key.length + value.length;
    if (bytes < pieceBytes) continue;
    const piece: ItemsMessage = {
      ...about,
      after,
      items,
      sum: sumOf(items),
      last: false,
      tokens: [],
    };
    yield piece;
    [items, bytes, after] = [[], 0, endOf(piece)];
  }
  yield { ...about, after, items, sum: sumOf(items), last: true, tokens };
  return undefined;
}

interface Waiting {
  readonly turn: Turn;
  heardMs: number;
}

export class ItemsSource {
  readonly #o: ItemsSourceOptions;
  readonly #copiers = new Map<string, Copier>();
  readonly #waiting = new Map<string, Waiting>();
  /** Copy IDs start at a random number, so that they differ from those of an earlier process. */
  #copies = randomBelow(2 ** 32);

  constructor(o: ItemsSourceOptions) {
    this.#o = o;
  }

  answer(ask: ItemsAsk, node: string): void {
    const copier = this.#copierOf(ask, node);
    if (copier === undefined) return;
    copier.heardMs = this.#o.nowMs();
    const { given } = copier;
    // A receiver with a stale copy ID gets the first chunk, sees the new ID, and starts over.
    const after = copier.copy === ask.copy ? ask.after : null;
    if (given !== undefined && given.after === after) this.#o.sendTo(node, given);
    else if (given === undefined || endOf(given) === after) {
      copier.awaited = true;
      if (copier.ahead === undefined) this.#read(node, copier);
      else this.#give(node, copier);
    }
  }

  /**
   * Finds the transfer that a request refers to, or queues a new one. Copy ID 0 refers to the
   * current transfer as long as only its first chunk has been requested.
   */
  #copierOf({ copy }: ItemsAsk, node: string): Copier | undefined {
    const copier = this.#copiers.get(node);
    if (copier !== undefined && !copier.over) {
      const first = copier.given === undefined || copier.given.after === null;
      // If the log was truncated past this snapshot, start a new one, or the receiver would never
      // catch up.
      const isBegun = copy === 0 && first && copier.base >= this.#o.beside().base;
      if (copier.copy === copy || isBegun) return copier;
      this.#forget(node, copier);
    }
    this.#wait(node);
    return undefined;
  }

  /** Queues a receiver for a permit. A repeated request keeps its position in the queue. */
  #wait(node: string): void {
    const heardMs = this.#o.nowMs();
    const waiting = this.#waiting.get(node);
    if (waiting !== undefined) waiting.heardMs = heardMs;
    else if (this.#waiting.size + this.#served < copiersMax) {
      const turn = this.#o.turns.turn();
      this.#waiting.set(node, { turn, heardMs });
      turn.begin(() => this.#begin(node, turn));
    }
  }

  get #served(): number {
    return [...this.#copiers.values()].filter(({ over }) => !over).length;
  }

  #begin(node: string, turn: Turn): void {
    this.#waiting.delete(node);
    const snapshot = this.#o.snapshot();
    this.#copies += 1;
    const copied = { ...this.#o.beside(), copy: this.#copies, snapshot };
    const copier: Copier = {
      ...copied,
      turn,
      over: false,
      closed: undefined,
      pieces: piecesOf(copied),
      heardMs: this.#o.nowMs(),
      given: undefined,
      ahead: undefined,
      reading: false,
      awaited: true,
    };
    this.#copiers.set(node, copier);
    this.#read(node, copier);
  }

  #read(node: string, copier: Copier): void {
    if (copier.reading) return;
    copier.reading = true;
    copier.pieces.next().then(
      ({ value }: IteratorResult<ItemsMessage, undefined>) => {
        copier.reading = false;
        copier.ahead = value;
        if (copier.awaited && this.#copiers.get(node) === copier) this.#give(node, copier);
      },
      // Send nothing after a read error. The receiver eventually switches to another node.
      (error: unknown) => {
        const known = this.#copiers.get(node) === copier;
        this.#forget(node, copier);
        if (known) this.#o.failed(error);
      },
    );
  }

  #give(node: string, copier: Copier): void {
    const { ahead } = copier;
    if (ahead === undefined) return;
    copier.given = ahead;
    copier.ahead = undefined;
    copier.awaited = false;
    this.#o.sendTo(node, ahead);
    if (!ahead.last) this.#read(node, copier);
    // The last chunk may need resending, so keep it until the permit is preempted. After that, a
    // receiver that lost it must start over.
    else this.#closed(copier, () => copier.turn.offer(() => this.#release(copier)));
  }

  #release(copier: Copier): void {
    copier.over = true;
    copier.given = undefined;
    this.#closed(copier, () => copier.turn.leave());
  }

  /** Closes the transfer and then runs the callback. Errors on closing are ignored. */
  #closed(copier: Copier, then: () => void): void {
    this.#close(copier).then(then, then);
  }

  /** Resolves once reading has stopped and the snapshot is closed. */
  #close(copier: Copier): Promise<void> {
    const close = (): Promise<void> => copier.snapshot.close();
    copier.closed ??= copier.pieces
      .return(undefined)
      .then(close, close)
      .catch(() => undefined);
    return copier.closed;
  }

  #forget(node: string, copier: Copier): void {
    if (this.#copiers.get(node) === copier) this.#copiers.delete(node);
    if (!copier.over) this.#release(copier);
  }

  #waitsNoMore(node: string, { turn }: Waiting): void {
    this.#waiting.delete(node);
    turn.leave();
  }

  /** True if there are no active or queued receivers. */
  get isIdle(): boolean {
    return this.#copiers.size === 0 && this.#waiting.size === 0;
  }

  tick(): void {
    if (this.isIdle) return;
    const nowMs = this.#o.nowMs();
    for (const [node, waiting] of this.#waiting) {
      if (nowMs - waiting.heardMs > waitMs) this.#waitsNoMore(node, waiting);
    }
    for (const [node, copier] of this.#copiers) {
      if (!copier.reading && nowMs - copier.heardMs > idleMs) this.#forget(node, copier);
    }
  }

  /** The slots after this one must be retained: receivers will request them after the items. */
  get held(): number {
    return Math.min(...[...this.#copiers.values()].map(({ base }) => base));
  }

  close(): void {
    for (const [node, waiting] of this.#waiting) this.#waitsNoMore(node, waiting);
    for (const [node, copier] of this.#copiers) this.#forget(node, copier);
  }
}
