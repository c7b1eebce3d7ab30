/**
 * Who a process is, to the others of its region: a private key, its certificate, and the authorities
 * whose certificates it believes, in one PEM file. What must hold: a file that was replaced counts for
 * all links made five seconds after it; one that cannot be used, or is another process's, leaves the
 * last good one in force.
 */
import { X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import type { PeerCertificate, SecureContextOptions } from 'node:tls';
import { FileAgain } from './fileAgain.ts';

export const keyRoles = ['node', 'control', 'client', 'metadata'] as const;
export type KeyRole = (typeof keyRoles)[number];

/** Of whom a certificate speaks. */
export interface Identity {
  readonly region: string;
  readonly role: KeyRole;
  readonly name: string;
}

export interface KeyRing {
  readonly identity: Identity;
  /** When its certificate ends, or the authority that made it, by the wall clock. */
  readonly endsMs: number;
  /** Others that have no keys yet are spoken to all the same: while a region gets its keys. */
  readonly isOffered: boolean;
  /** For node:tls; another object where the file was replaced. */
  readonly secure: SecureContextOptions;
  /** Why its file, as it is now, is not in force. */
  readonly unusable?: string | undefined;
  /** Whether one of the authorities that it believes now has made a certificate. */
  believes(certificate: X509Certificate): boolean;
}

/** A file that holds no usable key; the message says why. */
export class BadKeys extends Error {
  override readonly name = 'BadKeys';
}

const blocks = /-----BEGIN ([A-Z ]+)-----[^-]+-----END \1-----/g;

/** Of what a certificate tells of its owner; undefined: no process of a region. */
export function identityOf(subject: PeerCertificate['subject'] | undefined): Identity | undefined {
  const { O: region, OU: unit, CN: name } = subject ?? {};
  const role = keyRoles.find((one) => one === unit);
  if (role === undefined || typeof region !== 'string' || typeof name !== 'string')
    return undefined;
  return { region, role, name };
}

/** As OpenSSL prints it, a line for each part. */
function subjectOf(certificate: X509Certificate): PeerCertificate['subject'] {
  const parts = certificate.subject.split('\n').map((line) => {
    const at = line.indexOf('=');
    return [line.slice(0, at), line.slice(at + 1)];
  });
  return Object.fromEntries(parts) as PeerCertificate['subject'];
}

export const isMadeBy = (certificate: X509Certificate, authority: X509Certificate): boolean =>
  certificate.checkIssued(authority) && certificate.verify(authority.publicKey);

export const endOf = ({ validTo }: X509Certificate): number => Date.parse(validTo);

export function readKeys(pem: string, isOffered = false): KeyRing {
  const found = [...pem.matchAll(blocks)];
  const key = found.find(([, kind = '']) => kind.endsWith('PRIVATE KEY'))?.[0];
  const [own, ...authorities] = found.flatMap(([text, kind]) =>
    kind === 'CERTIFICATE' ? [text] : [],
  );
  if (key === undefined || own === undefined || authorities.length === 0) {
    throw new BadKeys(
      'it must contain a private key, a certificate and a CA ' +
        'certificate: use a file from `triad keys`',
    );
  }
  const certificate = new X509Certificate(own);
  const identity = identityOf(subjectOf(certificate));
  if (identity === undefined)
    throw new BadKeys('its certificate does not identify a triad process');
  const secure = { key, cert: own, ca: authorities, minVersion: 'TLSv1.3' } as const;
  // Throws where they do not belong together.
  createSecureContext(secure);
  const believed = authorities.map((text) => new X509Certificate(text));
  const makersOf = (made: X509Certificate): readonly X509Certificate[] =>
    believed.filter((authority) => isMadeBy(made, authority));
  const endsMs = Math.min(...[certificate, ...makersOf(certificate)].map(endOf));
  return { identity, endsMs, isOffered, secure, believes: (other) => makersOf(other).length > 0 };
}

/** Of a server that anybody may call, and its key. */
export function readCertificate([cert = '', key = '']: readonly string[]): SecureContextOptions {
  const secure = { cert, key, minVersion: 'TLSv1.2' } as const;
  // Throws where they do not belong together.
  createSecureContext(secure);
  return secure;
}

export const sameIdentity = (a: Identity, b: Identity): boolean =>
  a.region === b.region && a.role === b.role && a.name === b.name;

/** Of a file, which is read again when it was replaced. */
export class KeyFile implements KeyRing {
  readonly #file: FileAgain<KeyRing>;
  readonly isOffered: boolean;

  constructor(path: string, isOffered = false) {
    this.isOffered = isOffered;
    const read = ([pem = '']: readonly string[], last?: KeyRing): KeyRing => {
      const ring = readKeys(pem, isOffered);
      if (last === undefined || sameIdentity(ring.identity, last.identity)) return ring;
      throw new BadKeys('it was issued to another process');
    };
    try {
      this.#file = new FileAgain([path], read);
    } catch (cause) {
      throw new BadKeys(`${path} cannot be used: ${(cause as Error).message}`, { cause });
    }
  }

  get identity(): Identity {
    return this.#file.current.identity;
  }

  get endsMs(): number {
    return this.#file.current.endsMs;
  }

  get secure(): SecureContextOptions {
    return this.#file.current.secure;
  }

  get unusable(): string | undefined {
    return this.#file.unusable;
  }

  believes(certificate: X509Certificate): boolean {
    return this.#file.current.believes(certificate);
  }
}
