/**
 * The storage nodes that a client knows: those that it was configured with, and those that were
 * added to the region later.
 *
 * Invariant: When a node is asked about a group of which it has no replica, its response lists the
 * region's other nodes. A group that lives only on new nodes is therefore not mistaken for a
 * deleted one.
 */
import type { Address } from '../../platform/wire.ts';
import { parseHostPort } from '../region/parseHostPort.ts';
import type { NodeLink } from './nodeLink.ts';

/** A node, as listed in region.json. */
export interface NodeAddress {
  /** The node's ID, such as `n1`. */
  readonly id: string;
  /** The node's `address` in the config, not its `http` address. */
  readonly address: Address;
  /** Default: `storage`. The client ignores `log` nodes, which serve no requests. */
  readonly role?: 'storage' | 'log';
  /** Whether the node is being removed from the region, or has been. */
  readonly leaving?: boolean | undefined;
}

const storageNodes = (nodes: readonly NodeAddress[]): readonly NodeAddress[] =>
  nodes.filter(({ role }) => role !== 'log');

/** The storage nodes, without those that are leaving the region, because they may never respond. */
export const stayingNodes = (
  nodes: readonly NodeAddress[],
): { readonly id: string; readonly hostPort: string }[] =>
  storageNodes(nodes)
    .filter(({ leaving }) => leaving !== true)
    .map(({ id, address: { host, port } }) => ({ id, hostPort: `${host}:${port}` }));

/** Formats the staying nodes for a `noGroup` response: one `ID HOST:PORT` line per node. */
export const formatNodeList = (nodes: readonly NodeAddress[]): string =>
  stayingNodes(nodes)
    .map(({ id, hostPort }) => `${id} ${hostPort}`)
    .join('\n');

/**
 * A node appends this line to the node list if it was told to delete the group. The line has no
 * address, so it names no node.
 */
const droppedLine = 'dropped';

/** The value of a `noGroup` response. */
interface NoGroup {
  /** The result of `formatNodeList`. */
  readonly nodeList: string;
  readonly isDropped: boolean;
}

export const encodeNoGroup = ({ nodeList, isDropped }: NoGroup): string =>
  isDropped ? `${nodeList}\n${droppedLine}` : nodeList;

export function decodeNoGroup(value: string | null): NoGroup {
  const lines = value?.split('\n') ?? [];
  const isDropped = lines.at(-1) === droppedLine;
  if (isDropped) lines.pop();
  return { nodeList: lines.join('\n'), isDropped };
}

type LinkFactory = (id: string, address: Address) => NodeLink;

export class KnownNodes {
  /** The IDs of the configured storage nodes that are not leaving. */
  readonly staying: readonly string[];
  readonly #links: NodeLink[];
  readonly #createLink: LinkFactory;

  constructor(nodes: readonly NodeAddress[], createLink: LinkFactory) {
    this.#createLink = createLink;
    this.staying = stayingNodes(nodes).map(({ id }) => id);
    this.#links = storageNodes(nodes).map(({ id, address }) => createLink(id, address));
  }

  /** Always the same array, which grows as nodes are discovered. */
  get links(): readonly NodeLink[] {
    return this.#links;
  }

  /** Returns the link to a node. An unknown node is added if its HOST:PORT is given. */
  linkOf(node: string, hostPort: string | null = null): NodeLink | undefined {
    const known = this.#links.find(({ id }) => id === node);
    if (known !== undefined || node === '' || hostPort === null) return known;
    const address = parseHostPort(hostPort);
    if (address === undefined) return undefined;
    const link = this.#createLink(node, address);
    this.#links.push(link);
    return link;
  }

  /** Adds the nodes listed by `formatNodeList`. */
  addNodes(text: string | null): void {
    for (const line of decodeNoGroup(text).nodeList.split('\n')) {
      const [node = '', hostPort] = line.split(' ');
      this.linkOf(node, hostPort);
    }
  }
}
