/**
 * Connections whose both ends prove by certificates that they are of one region. What must hold:
 * nothing is read from one that has not, except where keys are only offered, since others do not have
 * theirs yet; one that does not come to the point is dropped, and so is one whose authority is forgotten.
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

/** The first byte of TLS. A frame begins with its length, and none is so long. */
const handshake = 0x16;

/** Whose certificate the other end has shown. */
export const peerIdentity = (socket: TLSSocket): Identity | undefined =>
  identityOf((socket.getPeerCertificate() as Partial<PeerCertificate>).subject);

/**
 * Ends a connection once the authority of its other end is believed no more: certificates are checked in
 * the handshake alone, and a link may last for months.
 */
export function whileBelieved(socket: TLSSocket, keys: KeyRing): void {
  const { raw } = socket.getPeerCertificate() as Partial<PeerCertificate>;
  if (raw === undefined || socket.destroyed) return;
  /** None at first: the file may have been replaced during the handshake. */
  let checked: KeyRing['secure'] | undefined;
  const looks = everyLook(() => {
    if (keys.secure === checked) return;
    checked = keys.secure;
    if (!keys.believes(new X509Certificate(raw))) socket.destroy();
  });
  socket.once('close', () => looks.cancel());
}

export interface Gate {
  /** To be given every socket that comes in. */
  readonly enter: (socket: Socket) => void;
  /** Drops those that have not proved themselves yet. */
  close(): void;
}

/** Without an identity: the other end has no keys, and needs none. */
export type Taken = (socket: Socket, identity?: Identity) => void;

export function gate(keys: KeyRing | undefined, patienceMs: number, taken: Taken): Gate {
  if (keys === undefined) return { enter: (socket) => taken(socket), close: () => undefined };
  /** By the port of the other end: what is encrypted is another socket than the one that came in. */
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
    firstByte(socket, patienceMs, (byte) => (byte === handshake ? prove : take)(socket));
  };
  const close = (): void => {
    for (const socket of waiting.values()) socket.destroy();
  };
  return { enter, close };
}

const remoteOf = ({ remoteAddress, remotePort }: Socket): string =>
  `${remoteAddress}:${remotePort}`;

/** Looks at it, and leaves it where it is. */
function firstByte(socket: Socket, patienceMs: number, seen: (byte: number) => void): void {
  const drop = (): void => void socket.destroy();
  socket.on('error', drop);
  socket.setTimeout(patienceMs, drop);
  socket.once('readable', () => {
    const chunk = socket.read() as Buffer | null;
    if (chunk === null) return drop();
    socket.setTimeout(0);
    socket.off('timeout', drop).off('error', drop);
    socket.unshift(chunk);
    seen(chunk[0]!);
  });
}

/**
 * A connection to a process of one of these roles, of the same region. `taken` makes something of it
 * before anything else can happen to it.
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

/** Where bytes come in first, of all sockets one after the other: else each read takes memory of this size. */
const readInto = Buffer.allocUnsafeSlow(64 << 10);

/** A connection whose data pass by its stream, at half of the cost: whoever listens takes them as they come. */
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
  /** Whoever does not take a connection within this time is as good as away. */
  readonly patienceMs: number;
}

/** In place of the check of host names: who a process is stands in its certificate, not where. */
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
