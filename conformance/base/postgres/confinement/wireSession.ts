/**
 * Makes single statements of a connection read-only, without its client noticing. It sends `readOnlySql`
 * in the same transaction as a query, and removes the server's confirmation from the replies:
 *
 *     client sends   SELECT 1
 *     server gets    SET transaction_read_only = on;SELECT 1
 *     server sends   CommandComplete, RowDescription, DataRow, CommandComplete, ReadyForQuery
 *     client gets    RowDescription, DataRow, CommandComplete, ReadyForQuery
 *
 * Invariants:
 * - The server answers in order, and ends each exchange with ReadyForQuery. After an error it skips the
 *   rest of that exchange, so a query never runs if the statement before it has failed.
 * - No setting outlives its transaction, so the connection may later serve an external store or a test.
 */
import type { ClientMessage } from './clientMessages.ts';
import { isQuery, nonEmptyStatementsOf, readOnlySql } from './readOnlySql.ts';
import type { ReadOnly } from './use.ts';

/** The messages of the client up to one that the server answers with ReadyForQuery. */
interface Exchange {
  /** For each confirmation that is still to come, whether it answers a message of ours. */
  readonly isOurs: boolean[];
  readOnly?: ReadOnly;
}

const headerBytes = 5;
/** Parse, Bind, Close and Execute get one confirmation each, and a Query one for each statement. */
const confirmedTypes = 'PBCE';
const confirmationTypes = '123CIs';
/** Query, Sync and FunctionCall. */
const finalTypes = 'QSF';
const replyTypes = '123ACDEGHIKNRSTVWZcdnstv';
const readOnlyViolation = '\0C25006\0';

function message(type: string, body: string): Buffer {
  const bytes = Buffer.from(`${type}\0\0\0\0${body}`);
  bytes.writeUInt32BE(bytes.length - 1, 1);
  return bytes;
}

/** The client may still need its unnamed statement, so ours has a name. */
const name = 'bisim_read_only\0';
const extendedPrefix: readonly Buffer[] = [
  message('P', `${name}${readOnlySql}\0\0\0`),
  message('B', `${name}${name}\0\0\0\0\0\0`),
  message('E', `${name}\0\0\0\0`),
  message('C', `P${name}`),
  message('C', `S${name}`),
];

export class WireSession {
  /** Whether the replies made no sense, as when the first ones that were seen began within a message. */
  isLost = false;
  /** Oldest first. The client is still writing the last one. */
  readonly #exchanges: Exchange[] = [{ isOurs: [] }];
  #pending: Buffer = Buffer.alloc(0);
  /** The rest of a message that is passed on as it arrives. */
  #passingBytes = 0;

  /** `isLoggingIn` says that the ReadyForQuery which ends the login is still to come. */
  constructor(isLoggingIn: boolean) {
    if (isLoggingIn) this.#exchanges.push({ isOurs: [] });
  }

  /** Returns what to send in place of the message. */
  send({ type, bytes, text = '' }: ClientMessage, readOnly: ReadOnly | undefined): Buffer {
    if (this.isLost) return bytes;
    const exchange = this.#exchanges.at(-1)!;
    let sent = bytes;
    if (readOnly !== undefined) {
      exchange.readOnly = readOnly;
      if (type === 'Q') sent = readOnlyQuery(text, exchange);
      if (type === 'B') sent = readOnlyBind(text, bytes, exchange);
    }
    if (confirmedTypes.includes(type)) exchange.isOurs.push(false);
    if (finalTypes.includes(type)) this.#exchanges.push({ isOurs: [] });
    return sent;
  }

  /** Returns what the client gets of these bytes, or else whose write the server has refused. */
  receive(chunk: Buffer): { bytes: Buffer } | { refused: ReadOnly } {
    this.#pending = Buffer.concat([this.#pending, chunk]);
    const passed: Buffer[] = [];
    for (;;) {
      const part = this.#take(this.isLost ? Infinity : this.#passingBytes);
      passed.push(part);
      this.#passingBytes -= part.length;
      if (this.#pending.length < headerBytes) break;
      const type = this.#pending.toString('latin1', 0, 1);
      const length = 1 + this.#pending.readUInt32BE(1);
      this.isLost = !replyTypes.includes(type) || length < headerBytes;
      if (this.isLost) continue;
      const { isOurs, readOnly } = this.#exchanges[0]!;
      const isHidden = confirmationTypes.includes(type) && isOurs[0] === true;
      const isInspected = type === 'E' && readOnly !== undefined;
      if ((isHidden || isInspected) && this.#pending.length < length) break;
      if (isInspected && this.#pending.subarray(0, length).includes(readOnlyViolation))
        return { refused: readOnly };
      if (confirmationTypes.includes(type)) isOurs.shift();
      if (type === 'Z' && this.#exchanges.length > 1) this.#exchanges.shift();
      if (isHidden) this.#take(length);
      else this.#passingBytes = length;
    }
    return { bytes: Buffer.concat(passed) };
  }

  #take(length: number): Buffer {
    const taken = this.#pending.subarray(0, length);
    this.#pending = this.#pending.subarray(taken.length);
    return taken;
  }
}

/** Each query gets its own prefix, since the statement before it may have ended the transaction. */
function readOnlyQuery(text: string, { isOurs }: Exchange): Buffer {
  const offsets = [0];
  for (const statement of nonEmptyStatementsOf(text)) {
    if (isQuery(statement)) {
      offsets.push(statement[0]!.offset);
      isOurs.push(true);
    }
    isOurs.push(false);
  }
  const parts = offsets.map((offset, i) => text.slice(offset, offsets[i + 1]));
  return message('Q', `${parts.join(`${readOnlySql};`)}\0`);
}

/** A prefix would fail in an aborted transaction, and take the client's ROLLBACK with it. */
function readOnlyBind(text: string, bytes: Buffer, { isOurs }: Exchange): Buffer {
  const [statement] = nonEmptyStatementsOf(text);
  if (statement !== undefined && !isQuery(statement)) return bytes;
  isOurs.push(...extendedPrefix.map(() => true));
  return Buffer.concat([...extendedPrefix, bytes]);
}
