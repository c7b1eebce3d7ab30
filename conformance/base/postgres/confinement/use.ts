/** What the watchers of sockets, of `pg` and of native clients report, and how a report is worded. */
import type { CallSite } from '../../runtime/callSites.ts';
import { usageError } from '../errors.ts';
import type { Refusal } from '../refusal.ts';
import type { StatementCheck } from '../statementCheck.ts';

export interface Address {
  /** A name, an IP address, or the path of a Unix socket. */
  readonly host?: string | undefined;
  readonly port?: number | undefined;
  readonly database?: string | undefined;
}

/** A client is about to connect, or to send a statement. */
export interface Use {
  readonly address: () => Address;
  /** Absent if the client only connects, and empty if the statement's text is unknown. */
  readonly text?: string | undefined;
  readonly socket?: object;
  /** Where the socket was opened. */
  readonly site?: CallSite | undefined;
}

/** Returns a promise to stop the use. If that rejects, the client gets the error. */
export type Interceptor = (use: Use) => Promise<never> | undefined;

const externalAdvice =
  'To use a second database on purpose, wrap its client in `runtime.interleave(client, { external: true })`, and use it only through that wrapper.';

/** As in ` to shop on localhost:5432`. */
export function targetText({ host = '', port, database }: Address): string {
  // A driver takes the password of a malformed URL for a part of the address.
  if (database !== undefined && !/^[\w.-]+$/.test(database)) return '';
  const server = /^[\w.:/[\]-]+$/.test(host) ? [host, port].filter(Boolean).join(':') : '';
  const target = [database, server].filter(Boolean).join(' on ');
  return target === '' ? '' : ` to ${target}`;
}

export function connectionRefusal(use: Use, advice: string, outcome = 'it was stopped'): Refusal {
  const target = targetText(use.address());
  return (line) =>
    usageError(
      `the code uses its own PostgreSQL connection${target} at ${line}, not the pool of the scratch database; ${outcome}`,
      `${advice} ${externalAdvice}`,
    );
}

/** A migration may use only the scratch database, which PGlite does not offer. */
export function migrationRefusal(
  use: Use,
  check: StatementCheck | undefined,
  advice: string,
): Refusal | undefined {
  const { database } = use.address();
  // A client asks for TLS before it names its database.
  if (database === undefined && use.text === undefined) return undefined;
  if (check === undefined || database !== check.database) return connectionRefusal(use, advice);
  return check.refusalOf(use.text ?? '');
}

type Method<This> = (this: This, ...args: unknown[]) => unknown;

/** The wrapper stays, because code that swallowed a refusal may try again after its run. */
export function wrap<This>(
  holder: object,
  name: string,
  wrapper: (original: Method<This>) => Method<This>,
): void {
  const value = wrapper(Reflect.get(holder, name) as Method<This>);
  Object.defineProperty(holder, name, { value, writable: true, configurable: true });
}
