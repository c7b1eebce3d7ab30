import { messageOf, usageError } from './errors.ts';

/** An `@` or a `#` after the host means that a password has a character that should be encoded. */
const urlPattern = /^(postgres(?:ql)?:\/\/(?:([^/?#]*)@)?([^/?#@]*))(?:\/[^?#@]*)?(\?[^#@]*)?$/;

/** The URL of a server. Its password is private, so that printing this object does not show it. */
export class ServerUrl {
  /** The host and port, for messages. */
  readonly address: string;
  readonly #text: string;
  readonly #origin: string;
  readonly #query: string;
  readonly #secrets: readonly string[];

  constructor(text: unknown) {
    const match = typeof text === 'string' ? urlPattern.exec(text) : null;
    if (match === null || !/^(\[[^\]]*\]|[^:]*)(:\d*)?$/.test(match[3]!)) {
      throw usageError(
        'the `url` of scratchDatabase is not a PostgreSQL URL',
        'Write it as postgres://user:password@host:5432/postgres, and percent-encode any of @ / ? # in the password.',
      );
    }
    const [whole, origin, credentials = '', host, query = ''] = match;
    const parameters = new URLSearchParams(query);
    [this.#text, this.#origin, this.#query] = [whole, origin!, query];
    this.address = parameters.get('host') ?? (host === '' ? 'the default host' : host!);
    const password = credentials.split(':').slice(1).join(':');
    const decoded = new URLSearchParams(`p=${password.replaceAll(/[+&]/g, encodeURIComponent)}`);
    this.#secrets = [password, decoded.get('p')!, ...parameters.getAll('password')].filter(Boolean);
  }

  /** The URL as it was given, or that of another database on the same server. */
  connectionString(database?: string): string {
    return database === undefined ? this.#text : `${this.#origin}/${database}${this.#query}`;
  }

  /** The message of an error, without the password. */
  describe(error: unknown): string {
    return this.#secrets.reduce((text, secret) => text.replaceAll(secret, '***'), messageOf(error));
  }
}
