/**
 * Tracks the handshakes between this node and its peers, and decides whether their configs are
 * compatible. See src/services/region/handshakeInfo.ts.
 *
 * Handshakes also spread the region's history ID, a random ID that tells this region apart from an
 * earlier one of the same name. The founder, which is the first storage node in the config, assigns
 * it.
 *
 * Invariants:
 * - A peer is ignored if working with it could produce wrong results.
 * - A peer is ignored unless it has reported a version, and that is at least the last release.
 * - Only the founder assigns the history ID, so all nodes have the same one.
 */
import { newHistoryId } from '../../../storage/identity.ts';
import { Malformed } from '../../../platform/bytes.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Address } from '../../../platform/wire.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import { founderOf } from '../disk/nodeIdentity.ts';
import type { NodeIdentity } from '../disk/nodeIdentity.ts';
import { effectiveLeaseMs } from '../../region/leaseDuration.ts';
import { lastRelease, programOf, tooOldRemedy, whyTooOld } from '../../region/releases.ts';
import { findIncompatibility, buildHandshakeInfo } from '../../region/handshakeInfo.ts';
import type { HandshakeInfo } from '../../region/handshakeInfo.ts';
import { FormatGate } from './formatGate.ts';

/**
 * The most frames that are deferred until the region's history ID, or a peer's version, is known. More
 * would be stale by then.
 */
export const deferredFramesMax = 1_024;
/**
 * How long a rejection stays listed. A rejected node reconnects sooner than this, unless it has
 * stopped.
 */
const rejectionTtlMs = 10_000;

export interface HandshakesOptions {
  readonly clock: Clock;
  readonly region: RegionConfig;
  readonly node: string;
  readonly fresh: boolean;
  readonly own: NodeIdentity;
  /** Called when this node's handshake has changed, and must be sent to its peers again. */
  readonly onChanged: () => void;
  /** Whether a connection from the given node to this one is open. */
  readonly isConnectedFrom: (node: string) => boolean;
  /** Fetches a peer's `/health` page. */
  readonly fetchHealth: (http: Address) => Promise<unknown>;
  /** Called once for each node whose config or data is incompatible. */
  readonly onPeerRejected: (reason: string) => void;
}

type DiskFlags = Pick<HandshakeInfo, 'isFull' | 'isLow'>;

function setMembership(
  nodes: readonly string[],
  node: string,
  isMember: boolean,
): readonly string[] {
  const otherNodes = nodes.filter((each) => each !== node);
  return isMember ? [...otherNodes, node].sort() : otherNodes;
}

export class Handshakes {
  readonly formats: FormatGate;
  readonly #options: HandshakesOptions;
  readonly #founder: string;
  /** The handshake of each accepted peer. */
  readonly #peerHandshakes = new Map<string, HandshakeInfo>();
  readonly #refusals = new Map<string, { readonly reason: string; readonly atMs: number }>();
  readonly #deferredDeliveries: (() => void)[] = [];
  #ownHandshake: HandshakeInfo;
  /** The nodes whose disks are full, including this one. */
  #fullNodes: readonly string[] = [];
  /** The nodes whose disks are low on space or full, including this one. */
  #lowSpaceNodes: readonly string[] = [];

  constructor(options: HandshakesOptions) {
    this.#options = options;
    this.#founder = founderOf(options.region);
    this.formats = new FormatGate(options);
    this.#ownHandshake = buildHandshakeInfo(options.region, options.node, options.own.history);
  }

  /**
   * Call this when the node starts listening. A region's only node has no handshakes to wait for.
   */
  start(): void {
    this.#learnHistoryId(undefined);
  }

  /** The handshake that this node currently sends. */
  get terms(): HandshakeInfo {
    const isFull = this.#fullNodes.includes(this.#options.node);
    const isLow = this.#lowSpaceNodes.includes(this.#options.node);
    const disk = { ...(isFull && { isFull }), ...(isLow && { isLow }) };
    return { ...this.#ownHandshake, formats: this.formats.announcement, ...disk };
  }

  get fullNodes(): readonly string[] {
    return this.#fullNodes;
  }

  get lowSpaceNodes(): readonly string[] {
    return this.#lowSpaceNodes;
  }

  /** Announces a change in this node's free disk space to its peers. */
  announceDisk(disk: DiskFlags): void {
    this.#recordDiskFlags(this.#options.node, disk);
    this.#options.onChanged();
  }

  #recordDiskFlags(node: string, { isFull = false, isLow = false }: DiskFlags): void {
    this.#fullNodes = setMembership(this.#fullNodes, node, isFull);
    this.#lowSpaceNodes = setMembership(this.#lowSpaceNodes, node, isLow || isFull);
  }

  /** Why peers are currently being rejected or deferred. */
  get refusals(): readonly string[] {
    const sinceMs = this.#options.clock.nowMs() - rejectionTtlMs;
    const recentReasons = [...this.#refusals.values()].flatMap(({ reason, atMs }) => {
      return atMs > sinceMs ? [reason] : [];
    });
    if (this.#deferredDeliveries.length === 0) return recentReasons;
    const waitingMessage = `it is bootstrapping and waiting for the region's identity from ${this.#founder}`;
    return [...recentReasons, `${waitingMessage}. Start ${this.#founder}.`];
  }

  /** The shortest time for which a local leader can rely on any peer's lease grant. */
  get leaseMs(): number {
    const peerHandshakes = [...this.#peerHandshakes.values()];
    return Math.min(
      this.#ownHandshake.leaseMs,
      ...peerHandshakes.map((peerHandshake) => effectiveLeaseMs(this.#ownHandshake, peerHandshake)),
    );
  }

  /**
   * Asks a peer whose handshake has no version. The last release sends such a handshake, and so do the
   * releases before it. Resolves to why the peer is rejected, or to undefined if it is recent enough.
   */
  async checkVersion(node: string): Promise<string | undefined> {
    const { region, fetchHealth, clock } = this.#options;
    const { http } = region.nodes.find(({ id }) => id === node)!;
    let health: unknown;
    try {
      health = await fetchHealth(http);
      if ((health as { readonly node?: string } | null)?.node !== node)
        throw new Error('another process answered');
    } catch (error) {
      const reason =
        `the version of ${node} is unknown, because its /health at ${http.host}:${http.port} ` +
        `failed: ${(error as Error).message}. Let the nodes reach each other's http ports.`;
      if ((error as NodeJS.ErrnoException).code !== 'ECONNREFUSED')
        return this.#reject(node, reason);
      // This is not logged, because a node that is starting dials before it serves that page.
      this.#refusals.set(node, { reason, atMs: clock.nowMs() });
      return reason;
    }
    const reason = whyTooOld(node, programOf(health)?.version);
    return reason && this.#reject(node, reason);
  }

  /** Rejects a peer whose handshake is missing or lacks a field, such as `formats`. Returns why. */
  rejectUnreadable(node: string): string {
    const cause = `${node} sends no valid handshake, like a version older than ${lastRelease.version}`;
    return this.#reject(node, `${cause}. ${tooOldRemedy}.`);
  }

  /** Returns why the peer is rejected, or undefined if it is accepted. */
  receiveHandshake(peerHandshake: HandshakeInfo): string | undefined {
    const { node, version } = peerHandshake;
    // Without a version, the peer has passed `checkVersion`.
    const reason =
      (version === undefined ? undefined : whyTooOld(node, version)) ??
      findIncompatibility(this.terms, peerHandshake);
    if (reason !== undefined) return this.#reject(node, reason);
    this.#peerHandshakes.set(node, peerHandshake);
    this.#recordDiskFlags(node, peerHandshake);
    this.#refusals.delete(node);
    this.#learnHistoryId(peerHandshake);
    this.formats.receiveAnnouncement(node, peerHandshake.formats);
    return undefined;
  }

  #reject(node: string, reason: string): string {
    if (this.#refusals.get(node)?.reason !== reason) this.#options.onPeerRejected(reason);
    this.#refusals.set(node, { reason, atMs: this.#options.clock.nowMs() });
    return reason;
  }

  /**
   * Whether a bootstrapping node must defer this peer's frames. Only the founder's history ID is
   * trusted, because another peer's data may be left from an older region and must not enter the
   * new one.
   */
  mustDefer({ node, history: historyId }: HandshakeInfo): boolean {
    if (!this.#options.fresh || this.#ownHandshake.history !== '') return false;
    return historyId !== '' && node !== this.#founder;
  }

  /**
   * Runs the callback once this node knows its region's history ID. Callbacks run in the order of
   * registration.
   */
  defer(redeliver: () => void): void {
    if (this.#deferredDeliveries.length >= deferredFramesMax)
      throw new Malformed("it has not received the region's identity yet");
    this.#deferredDeliveries.push(redeliver);
  }

  #learnHistoryId(peerHandshake: HandshakeInfo | undefined): void {
    const { region, node } = this.#options;
    if (this.#ownHandshake.history !== '') return;
    if (peerHandshake !== undefined && peerHandshake.history !== '')
      return this.#adoptHistoryId(peerHandshake.history);
    // No node has a history ID if the region predates them, or if its founder lost its disk during
    // bootstrap. The founder then assigns one, once it has heard from all other nodes.
    const isFounderWithAllHandshakes =
      node === this.#founder && this.#peerHandshakes.size === region.nodes.length - 1;
    const anyPeerHasHistory = [...this.#peerHandshakes.values()].some(
      ({ history }) => history !== '',
    );
    if (isFounderWithAllHandshakes && !anyPeerHasHistory) this.#adoptHistoryId(newHistoryId());
  }

  #adoptHistoryId(historyId: string): void {
    const { own, region, node, onChanged } = this.#options;
    own.setHistory(historyId).then(
      () => {
        this.#ownHandshake = buildHandshakeInfo(region, node, own.history);
        onChanged();
        for (const redeliver of this.#deferredDeliveries.splice(0)) redeliver();
      },
      // If the disk rejects the write, the next handshake retries it.
      () => undefined,
    );
  }
}
