/**
 * Recognizes PostgreSQL's protocol in the bytes that a client writes. A message counts when its last
 * byte is written, since the server does nothing with a part of one.
 */

export interface ClientMessage {
  /** The protocol's letter, or else `encryption` or `opening`, which have none. */
  readonly type: string;
  readonly bytes: Buffer;
  /** Present if the message gives or runs a statement, and empty if that is unknown. */
  readonly text?: string | undefined;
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
  readonly #textsByName = new Map<string, string>();

  /** `isJoined` says that the first bytes of the connection were missed. */
  constructor(isJoined: boolean) {
    this.#phase = isJoined ? 'joined' : 'opening';
  }

  /** Whether the connection has another protocol. */
  get isForeign(): boolean {
    return this.#phase === 'foreign';
  }

  /** Whether the connection is known to be one to PostgreSQL. */
  get isOpen(): boolean {
    return this.#phase === 'open';
  }

  /** The number of bytes that have been read of an unfinished message. */
  get pendingCount(): number {
    return this.#pending.length;
  }

  /** Returns the messages that `bytes` completes. */
  read(bytes: Uint8Array): ClientMessage[] {
    this.#pending = Buffer.concat([this.#pending, bytes]);
    if (this.#phase === 'joined') this.#phase = isRequest(this.#pending) ? 'open' : 'opening';
    const messages: ClientMessage[] = [];
    while (!this.isForeign) {
      const message = this.isOpen ? this.#takeRequest() : this.#takeOpening();
      if (message === undefined) break;
      messages.push(message);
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

  #takeOpening(): ClientMessage | undefined {
    if (this.#pending.length < openingHeaderBytes) return undefined;
    const length = this.#pending.readUInt32BE(0);
    const code = this.#pending.readUInt32BE(4);
    if (length === openingHeaderBytes && encryptionRequests.includes(code))
      return { type: 'encryption', bytes: this.#take(length)! };
    if (code >>> 16 !== protocolMajor || length > openingBytesMax) {
      this.#phase = 'foreign';
      return undefined;
    }
    const bytes = this.#take(length);
    if (bytes === undefined) return undefined;
    const fields = bytes.toString('utf8', openingHeaderBytes).split('\0');
    const valueOf = (name: string): string | undefined =>
      fields.findLast((_, i) => i % 2 === 1 && fields[i - 1] === name);
    this.database = valueOf('database') || valueOf('user');
    // Kafka's request for metadata has the same header.
    this.#phase = valueOf('user') === undefined ? 'foreign' : 'open';
    return this.isOpen ? { type: 'opening', bytes } : undefined;
  }

  #takeRequest(): ClientMessage | undefined {
    if (this.#pending.length < headerBytes) return undefined;
    const bytes = this.#take(1 + this.#pending.readUInt32BE(1));
    if (bytes === undefined) return undefined;
    const type = bytes.toString('latin1', 0, 1);
    return { type, bytes, text: this.#statementOf(type, bytes) };
  }

  /** Query and Parse have a text. Bind, Execute and FunctionCall run what the server already has. */
  #statementOf(type: string, bytes: Buffer): string | undefined {
    if ('EF'.includes(type)) return '';
    if (!'QPB'.includes(type)) return undefined;
    const [first = '', second = ''] = bytes.toString('utf8', headerBytes).split('\0', 2);
    if (type === 'Q') return first;
    if (type === 'B') return this.#textsByName.get(second) ?? '';
    this.#textsByName.set(first, second);
    return second;
  }
}

/** Whether `bytes` consists of whole messages of the kinds that make up a query or give a password. */
function isRequest(bytes: Buffer): boolean {
  let offset = 0;
  while (offset + headerBytes <= bytes.length) {
    if (!'QPBDECHSp'.includes(bytes.toString('latin1', offset, offset + 1))) return false;
    offset += 1 + bytes.readUInt32BE(offset + 1);
  }
  return offset > 0 && offset === bytes.length;
}
