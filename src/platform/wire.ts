/**
 * The network interface that services use. A link is a connection that carries frames (whole
 * messages) in order until it closes. Frames in flight at that point are lost. `realWire`
 * implements the interface over TCP, and tests substitute simulated networks.
 *
 * Invariants:
 * - Malformed input closes its link and has no other effect.
 * - The data buffered for a slow peer is bounded.
 * - A peer that stalls in the middle of a frame is dropped.
 */
import { createServer } from 'node:net';
import type { Socket } from 'node:net';
import { Malformed } from './bytes.ts';
import { frame, FrameReader } from './frames.ts';
import type { Identity, KeyRing, KeyRole } from './keys.ts';
import { dial, createTlsAcceptor } from './mutualTls.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface LinkEvents {
  readonly frame: (content: Buffer, link: Link) => void;
  /**
   * Called exactly once, however the link closed. `reason` is set if this side closed it because of
   * an error.
   */
  readonly closed: (link: Link, reason?: string) => void;
}

export interface Link {
  /**
   * Sends a frame immediately in its own write, so callers should batch their messages. Returns
   * false and drops the frame if the link is closed or too much unsent data is buffered.
   */
  send(content: Uint8Array): boolean;
  /** Replaces the frame handler that the link was created with. */
  heardBy(handler: (content: Buffer) => void): void;
  /** With a reason, closes immediately. Without one, first flushes the data already sent. */
  close(reason?: string): void;
  /** Describes the peer for logs, usually as HOST:PORT. */
  readonly remote: string;
  /** The peer's authenticated identity, or undefined if the link does not use TLS. */
  readonly identity?: Identity;
}

export interface Listener {
  readonly address: Address;
  close(): Promise<void>;
}

export interface Wire {
  listen(address: Address, events: LinkEvents): Promise<Listener>;
  connect(address: Address, events: LinkEvents): Promise<Link>;
}

/** The limit on data buffered for one peer. */
const unsentBytesMax = 64 << 20;

/** The idle time after which TCP keep-alive probes start. */
const keepAliveMs = 10_000;

/**
 * A link with stall detection. `checkStalled` returns true if the peer's first frame, or the rest
 * of a partial frame, was already awaited at the previous call and has still not arrived.
 */
interface WatchedLink {
  readonly link: Link;
  checkStalled(): boolean;
}

function createLink(socket: Socket, events: LinkEvents, identity?: Identity): WatchedLink {
  const reader = new FrameReader();
  let onFrame = (content: Buffer): void => events.frame(content, link);
  let frameCount = 0;
  let [isAwaitingFrame, framesAtLastCheck] = [false, 0];
  let reason: string | undefined;
  const link: Link = {
    remote: `${socket.remoteAddress}:${socket.remotePort}`,
    ...(identity !== undefined && { identity }),
    send(content) {
      if (socket.destroyed || socket.writableLength > unsentBytesMax) return false;
      socket.write(frame(content));
      return true;
    },
    heardBy(handler) {
      onFrame = handler;
    },
    close(closeReason) {
      reason ??= closeReason;
      if (closeReason === undefined) socket.destroySoon();
      else socket.destroy();
    },
  };
  socket.setNoDelay(true);
  socket.setKeepAlive(true, keepAliveMs);
  socket.on('data', (chunk: Buffer) => {
    try {
      reader.add(chunk);
      for (let content = reader.next(); content !== undefined; content = reader.next()) {
        if (socket.destroyed) return;
        frameCount += 1;
        onFrame(content);
      }
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
      link.close(error.message);
    }
  });
  socket.on('error', (error) => link.close(error.message));
  socket.on('close', () => events.closed(link, reason));
  const checkStalled = (): boolean => {
    const wasAwaitingFrame = isAwaitingFrame && framesAtLastCheck === frameCount;
    isAwaitingFrame = frameCount === 0 || reader.isPartial;
    framesAtLastCheck = frameCount;
    return wasAwaitingFrame && isAwaitingFrame;
  };
  return { link, checkStalled };
}

/** The limit on inbound links. Further connections are refused. */
const linksMax = 8_192;
/** How long buffered data may take to drain when a listener closes. */
const drainTimeoutMs = 1_000;

/**
 * A peer that does not accept a connection within this time is considered unavailable. The kernel
 * retries after one second and then backs off, so a fresh attempt notices a recovered network
 * sooner.
 */
const connectTimeoutMs = 1_500;

interface WireOptions {
  /**
   * A peer that stalls after opening a link or starting a frame is dropped within twice this time.
   */
  readonly stalledMs: number;
  /** If set, all links use mutual TLS. */
  readonly keys?: KeyRing | undefined;
  /**
   * The role that outbound peers must have. A peer that authenticates with another role is
   * disconnected.
   */
  readonly to?: KeyRole;
}

export const makeWire = ({ stalledMs, keys, to: peerRole = 'node' }: WireOptions): Wire => ({
  listen: ({ host, port }, events) =>
    new Promise((resolve, reject) => {
      const openLinks = new Map<Socket, WatchedLink>();
      const { accept, close: closeAcceptor } = createTlsAcceptor(
        keys,
        stalledMs,
        (socket, identity) => {
          openLinks.set(socket, createLink(socket, events, identity));
          socket.on('close', () => openLinks.delete(socket));
        },
      );
      const server = createServer(accept);
      server.maxConnections = linksMax;
      const stallTimer = setInterval(() => {
        for (const connection of openLinks.values())
          if (connection.checkStalled()) connection.link.close('it has stalled');
      }, stalledMs);
      server.once('close', () => clearInterval(stallTimer));
      server.once('error', reject);
      server.listen(port, host, () => {
        server.off('error', reject);
        const boundAddress = server.address();
        const address = {
          host,
          port: typeof boundAddress === 'object' ? (boundAddress?.port ?? port) : port,
        };
        const close = (): Promise<void> =>
          new Promise((onClosed) => {
            const drainTimer = setTimeout(() => {
              for (const socket of openLinks.keys()) socket.destroy();
            }, drainTimeoutMs);
            server.close(() => {
              clearTimeout(drainTimer);
              onClosed();
            });
            for (const connection of openLinks.values()) connection.link.close();
            closeAcceptor();
          });
        resolve({ address, close });
      });
    }),
  connect: (address, events) =>
    dial(address, { keys, roles: [peerRole], timeoutMs: connectTimeoutMs }, (socket, identity) => {
      return createLink(socket, events, identity).link;
    }),
});

const stalledMs = 10_000;
export const realWire = makeWire({ stalledMs });
export const securedWire = (keys: KeyRing | undefined, peerRole?: KeyRole): Wire =>
  keys === undefined ? realWire : makeWire({ stalledMs, keys, ...(peerRole && { to: peerRole }) });
