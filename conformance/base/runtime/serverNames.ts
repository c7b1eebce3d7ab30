/** Compares the addresses of servers, and reads those that a binding declares. */
import { UsageError } from '../errors/usageError.ts';
import type { SocketAddress } from './socketAddress.ts';

const ownMachine = /^(localhost|127(\.\d+){3}|::1?|0\.0\.0\.0|)$/;
const portByProtocol: Readonly<Record<string, number>> = {
  'http:': 80,
  'ws:': 80,
  'https:': 443,
  'wss:': 443,
};

function hostKey(host = ''): string {
  const bare = host
    .replaceAll(/^\[|]$/g, '')
    .replace(/^::ffff:/, '')
    .toLowerCase();
  return ownMachine.test(bare) ? 'localhost' : bare;
}

/** Is the same for all names of this machine. */
export const serverName = ({ host, port }: SocketAddress): string =>
  port === undefined ? String(host) : `${hostKey(host)}:${port}`;

/** Whether this names a program that the code starts, or its threads, in place of a server. */
export const isChild = (name: string): boolean => /^(process:|thread$)/.test(name);

/** Only a bare host stands for all its ports. The entry is not quoted, as it may hold a password. */
export function parseServer(entry: unknown): SocketAddress {
  const text = typeof entry === 'string' ? entry : '';
  if (/^[/\\]/.test(text) || isChild(text)) return { host: text };
  const isUrl = text.includes('://');
  const url = isUrl ? text : `tcp://${text}`;
  const { hostname = '', port = '', protocol = '' } = URL.canParse(url) ? new URL(url) : {};
  const number = port === '' ? portByProtocol[protocol] : Number(port);
  if (hostname !== '' && (!isUrl || number !== undefined)) return { host: hostname, port: number };
  throw new UsageError(
    'servers',
    'an entry of `deterministic.servers` is no address, or is a URL without its port',
    "Write 'localhost:6379', a host alone for all its ports, a URL, or the path of a Unix socket.",
  );
}

export const covers = (declared: SocketAddress, { host, port }: SocketAddress): boolean =>
  hostKey(declared.host) === hostKey(host) &&
  (declared.port === undefined || declared.port === Number(port));
