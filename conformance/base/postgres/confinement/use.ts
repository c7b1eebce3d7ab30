/** What the watchers of sockets, of `pg` and of native clients report, and how a report is worded. */
import type { CallSite } from '../../runtime/callSites.ts';
import { usageError } from '../errors.ts';
import { callerLine, type Refusal } from '../refusal.ts';
import type { StatementCheck } from '../statementCheck.ts';
import { canRunReadOnly } from './readOnlySql.ts';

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
  readonly socket?: object | undefined;
  /** Whether the statement will take a way on which it cannot be made read-only, such as an add-on. */
  readonly isOpaque?: boolean;
  /** Where the socket was opened. */
  readonly site?: CallSite | undefined;
}

/** Stops a use. If the promise rejects, the client gets the error. */
export interface Stop {
  readonly refusal: Promise<never>;
}

/** Lets a statement run in a read-only transaction. */
export interface ReadOnly {
  readonly refusal?: undefined;
  /** Called if the server has found that it writes. */
  onWrite(): Stop;
}

/** Undefined allows the use. */
export type Answer = Stop | ReadOnly | undefined;
export type Interceptor = (use: Use) => Answer;

/** Reports a refusal to the owner that is responsible for the use. */
export type Stopper = (refusal: Refusal) => Stop;

const externalAdvice =
  'To use a second database on purpose, wrap its client in `start`, and send even its set-up through that wrapper, as in `await runtime.interleave(client, { external: true }).query(sql)`.';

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

export function allowOnlyReads(use: Use, advice: string, stop: Stopper): Answer {
  if (use.text === undefined) return undefined;
  const refusalFor = (reason: string): Refusal =>
    connectionRefusal(use, advice, `it was stopped, because ${reason}`);
  if (!canRunReadOnly(use.text)) return stop(refusalFor('its statement may write'));
  if (use.isOpaque === true) return stop(refusalFor('it cannot be made read-only'));
  // The server's reply will not have the caller's stack.
  const line = callerLine(undefined, use.site);
  return { onWrite: () => stop(() => refusalFor('its query writes')(line)) };
}

/** For `schema` and for children, which may change the scratch database. PGlite offers them none. */
export function allowScratch(
  use: Use,
  { check, mayRead }: { readonly check: StatementCheck | undefined; readonly mayRead: boolean },
  advice: string,
  stop: Stopper,
): Answer {
  const { database } = use.address();
  // A client asks for TLS before it names its database.
  if (database === undefined && use.text === undefined) return undefined;
  if (check === undefined || database !== check.database)
    return mayRead ? allowOnlyReads(use, advice, stop) : stop(connectionRefusal(use, advice));
  const refusal = check.refusalOf(use.text ?? '');
  return refusal && stop(refusal);
}
