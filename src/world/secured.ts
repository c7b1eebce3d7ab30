/**
 * Mutual TLS between the processes of a region.
 *
 * Invariants:
 * - Nothing is read from an unauthenticated peer, unless TLS is optional because keys are still
 *   being rolled out.
 * - A connection is dropped if its handshake times out, or if its CA is no longer trusted.
 */
import { X509Certificate } from 'node:crypto';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as connectSecurely, createServer } from 'node:tls';
import type { PeerCertificate, TLSSocket } from 'node:tls';
import { everyLook } from './fileAgain.ts';
import { identityOf } from './keys.ts';
import type { Identity, KeyRing, KeyRole } from './keys.ts';
import type { Address } from './wire.ts';

/**
 * A TLS connection starts with the record type 22 and a version, 3.1 or later. A plain one starts
 * with the little-endian length of its first frame, which is under 64 KB, so its third byte is 0.
 */
const prefixBytes = 3;
const isTls = (prefix: Buffer): boolean => prefix[0] === 22 && prefix[1] === 3 && prefix[2] !== 0;

/** Returns the identity in the peer's certificate. */
export const peerIdentity = (socket: TLSSocket): Identity | undefined =>
  identityOf((socket.getPeerCertificate() as Partial<PeerCertificate>).subject);

/**
 * Closes a connection once its peer's CA is no longer trusted. TLS checks certificates only during
 * the handshake, and a connection may last for months.
 */
export function whileBelieved(socket: TLSSocket, keys: KeyRing): void {
  const { raw } = socket.getPeerCertificate() as Partial<PeerCertificate>;
  if (raw === undefined || socket.destroyed) return;
  /**
   * Initially undefined, so that the first poll checks: the key file may have changed during the
   * handshake.
   */
  let checked: KeyRing['secure'] | undefined;
  const looks = everyLook(() => {
    if (keys.secure === checked) return;
    checked = keys.secure;
    if (!keys.believes(new X509Certificate(raw))) socket.destroy();
  });
  socket.once('close', () => looks.cancel());
}

export interface Gate {
  /** Must be called with every incoming socket. */
  readonly enter: (socket: Socket) => void;
  /** Drops the connections that have not authenticated yet. */
  close(): void;
}

/**
 * Receives an accepted socket. The identity is absent if the peer has no keys and none are
 * required.
 */
export type Taken = (socket: Socket, identity?: Identity) => void;

export function gate(keys: KeyRing | undefined, patienceMs: number, taken: Taken): Gate {
  if (keys === undefined) return { enter: (socket) => taken(socket), close: () => undefined };
  /**
   * Sockets in their handshake, keyed by remote address, because the TLS socket is a different
   * object from the incoming one.
   */
  const waiting = new Map<string, Socket>();
  let { secure } = keys;
  const server = createServer({
    ...secure,
    requestCert: true,
    rejectUnauthorized: true,
    handshakeTimeout: patienceMs,
  });
  const take: Taken = (socket, identity) => {
    waiting.delete(remoteOf(socket));
    taken(socket, identity);
  };
  server.on('secureConnection', (socket) => {
    const identity = peerIdentity(socket);
    if (identity?.region !== keys.identity.region) return void socket.destroy();
    whileBelieved(socket, keys);
    take(socket, identity);
  });
  server.on('tlsClientError', (_, socket) => socket.destroy());
  const prove = (socket: Socket): void => {
    if (keys.secure !== secure) server.setSecureContext((secure = keys.secure));
    server.emit('connection', socket);
  };
  const enter = (socket: Socket): void => {
    const remote = remoteOf(socket);
    waiting.set(remote, socket);
    socket.once('close', () => waiting.delete(remote));
    if (!keys.isOffered) return prove(socket);
    peekPrefix(socket, patienceMs, (prefix) => (isTls(prefix) ? prove : take)(socket));
  };
  const close = (): void => {
    for (const socket of waiting.values()) socket.destroy();
  };
  return { enter, close };
}

const remoteOf = ({ remoteAddress, remotePort }: Socket): string =>
  `${remoteAddress}:${remotePort}`;

/** Passes the socket's first `prefixBytes` bytes to the callback without consuming them. */
function peekPrefix(socket: Socket, patienceMs: number, onPrefix: (prefix: Buffer) => void): void {
  const drop = (): void => void socket.destroy();
  const onReadable = (): void => {
    const prefix = socket.read(prefixBytes) as Buffer | null;
    if (prefix === null) return;
    if (prefix.length < prefixBytes) return drop();
    socket.setTimeout(0);
    socket.off('timeout', drop).off('error', drop).off('end', drop).off('readable', onReadable);
    socket.unshift(prefix);
    onPrefix(prefix);
  };
  socket.on('error', drop).on('end', drop).on('readable', onReadable);
  socket.setTimeout(patienceMs, drop);
}

/**
 * Connects to a process of the same region that has one of the given roles. `taken` is called
 * synchronously on connection, before any other event can fire on the socket.
 */
export async function dial<T>(
  address: Address,
  { keys, roles, patienceMs }: DialOptions,
  taken: (socket: Socket, identity?: Identity) => T,
): Promise<T> {
  const plainly = (): Promise<T> =>
    opened({ socket: readAtOnce(address), event: 'connect', address, patienceMs }, taken);
  if (keys === undefined) return plainly();
  const socket = connectSecurely({
    ...address,
    ...keys.secure,
    checkServerIdentity: ofRegion(keys, roles),
  });
  return opened({ socket, event: 'secureConnect', address, patienceMs }, (secured) => {
    whileBelieved(secured, keys);
    return taken(secured, peerIdentity(secured));
  }).catch((error: unknown) => {
    if (keys.isOffered) return plainly();
    throw error;
  });
}

/**
 * The read buffer that all sockets share. Without it, every read would allocate a buffer of this
 * size.
 */
const readInto = Buffer.allocUnsafeSlow(64 << 10);

/**
 * Opens a connection that emits its data directly. Bypassing the stream halves the cost, but
 * listeners must consume data as it arrives.
 */
function readAtOnce(address: Address): Socket {
  const callback = (bytes: number): boolean => {
    socket.emit('data', Buffer.from(readInto.subarray(0, bytes)));
    return true;
  };
  const socket: Socket = connect({ ...address, onread: { buffer: readInto, callback } });
  return socket;
}

interface DialOptions {
  readonly keys: KeyRing | undefined;
  readonly roles: readonly KeyRole[];
  /** A peer that does not accept the connection within this time is considered unavailable. */
  readonly patienceMs: number;
}

/**
 * Replaces the TLS host name check, because a process is identified by the region and role in its
 * certificate, not by its address.
 */
export const ofRegion =
  (
    { identity: { region } }: KeyRing,
    roles: readonly KeyRole[] = ['node', 'control', 'metadata'],
  ) =>
  (_: string, { subject }: PeerCertificate): Error | undefined => {
    const { role, region: other } = identityOf(subject) ?? {};
    if (other === region && role !== undefined && roles.includes(role)) return undefined;
    const wanted = `${roles.join(' or ')} in '${region}'`;
    return new Error(
      `its certificate was issued to ${role ?? 'an unknown role'} in '${other ?? ''}', not to ${wanted}`,
    );
  };

interface Opening<S> {
  readonly socket: S;
  readonly event: 'connect' | 'secureConnect';
  readonly address: Address;
  readonly patienceMs: number;
}

function opened<S extends Socket, T>(
  { socket, event, address: { host, port }, patienceMs }: Opening<S>,
  taken: (socket: S) => T,
): Promise<T> {
  return new Promise((done, failed) => {
    socket.once('error', failed);
    const none = new Error(`no connection to ${host}:${port} in ${patienceMs} ms`);
    socket.setTimeout(patienceMs, () => socket.destroy(none));
    socket.once(event, () => {
      socket.setTimeout(0);
      socket.off('error', failed);
      done(taken(socket));
    });
  });
}
