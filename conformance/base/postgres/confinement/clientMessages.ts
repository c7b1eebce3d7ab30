/**
 * Recognizes PostgreSQL's protocol in the bytes that a client writes. A message counts when its last
 * byte is written, since the server does nothing with a part of one.
 */

/** `text` is absent if the message opens the connection. */
export interface ClientMessage {
  readonly text?: string;
}

const protocolMajor = 3;
/** The codes with which a client asks for TLS or GSSAPI, before it names its database. */
const encryptionRequests = [80_877_103, 80_877_104];
const openingHeaderBytes = 8;
/** The server's own limit. */
const openingBytesMax = 10_000;
const headerBytes = 5;

export class ClientMessages {
  database: string | undefined;
  #phase: 'opening' | 'open' | 'joined' | 'foreign';
  #pending: Buffer = Buffer.alloc(0);

  /** `isJoined` says that the first bytes of the connection were missed. */
  constructor(isJoined: boolean) {
    this.#phase = isJoined ? 'joined' : 'opening';
  }

  /** Whether the connection has another protocol. */
  get isForeign(): boolean {
    return this.#phase === 'foreign';
  }

  /** Returns the openings and the statements that `bytes` completes. */
  read(bytes: Uint8Array): ClientMessage[] {
    this.#pending = Buffer.concat([this.#pending, bytes]);
    if (this.#phase === 'joined') this.#phase = isRequest(this.#pending) ? 'open' : 'foreign';
    const messages: ClientMessage[] = [];
    while (this.#phase === 'opening' && this.#takeOpening()) messages.push({});
    while (this.#phase === 'open' && this.#pending.length >= headerBytes) {
      const message = this.#take(1 + this.#pending.readUInt32BE(1));
      if (message === undefined) break;
      const text = statementOf(message);
      if (text !== undefined) messages.push({ text });
    }
    if (this.isForeign) this.#pending = Buffer.alloc(0);
    return messages;
  }

  #take(length: number): Buffer | undefined {
    if (this.#pending.length < length) return undefined;
    const taken = this.#pending.subarray(0, length);
    this.#pending = this.#pending.subarray(length);
    return taken;
  }

  #takeOpening(): boolean {
    if (this.#pending.length < openingHeaderBytes) return false;
    const length = this.#pending.readUInt32BE(0);
    const code = this.#pending.readUInt32BE(4);
    if (length === openingHeaderBytes && encryptionRequests.includes(code)) {
      this.#take(length);
      return true;
    }
    if (code >>> 16 !== protocolMajor || length > openingBytesMax) {
      this.#phase = 'foreign';
      return false;
    }
    const fields = this.#take(length)?.toString('utf8', openingHeaderBytes).split('\0');
    if (fields === undefined) return false;
    const valueOf = (name: string): string | undefined =>
      fields.findLast((_, i) => i % 2 === 1 && fields[i - 1] === name);
    this.database = valueOf('database') || valueOf('user');
    // Kafka's request for metadata has the same header.
    this.#phase = valueOf('user') === undefined ? 'foreign' : 'open';
    return this.#phase === 'open';
  }
}

/** Query and Parse have a text. Bind, Execute and FunctionCall run what the server already has. */
function statementOf(message: Buffer): string | undefined {
  const type = message.toString('latin1', 0, 1);
  if ('BEF'.includes(type)) return '';
  if (!'QP'.includes(type)) return undefined;
  return message.toString('utf8', headerBytes).split('\0', 2)[type === 'Q' ? 0 : 1];
}

/** Whether `bytes` consists of whole messages of the kinds that make up a query. */
function isRequest(bytes: Buffer): boolean {
  let offset = 0;
  while (offset + headerBytes <= bytes.length) {
    if (!'QPBDECHS'.includes(bytes.toString('latin1', offset, offset + 1))) return false;
    offset += 1 + bytes.readUInt32BE(offset + 1);
  }
  return offset > 0 && offset === bytes.length;
}
