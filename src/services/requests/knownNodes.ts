/**
 * The storage nodes that a client knows: those that it was configured with, and those that were
 * added to the region later.
 *
 * Invariant: A node without a replica of a group lists all other nodes in its response, so that a
 * group which lives only on new nodes is not mistaken for a deleted one.
 */
import type { Address } from '../../world/wire.ts';
import { readAddress } from '../region/readAddress.ts';
import type { NodeEntry } from '../region/regionConfig.ts';
import type { NodeLink } from './nodeLink.ts';

/** A node, as listed in region.json. */
export interface NodeAddress {
  /** The node's ID, such as `n1`. */
  readonly id: string;
  /** The node's `address` in the config, not its `http` address. */
  readonly address: Address;
  /** Default: `storage`. The client ignores `log` nodes, which serve no requests. */
  readonly role?: 'storage' | 'log';
}

const answering = (nodes: readonly NodeAddress[]): readonly NodeAddress[] =>
  nodes.filter(({ role }) => role !== 'log');

/**
 * The value of a `noGroup` response: one `ID HOST:PORT` line per node. Leaving nodes are omitted,
 * because they may never respond.
 */
export const nodesText = (nodes: readonly NodeEntry[]): string =>
  answering(nodes.filter(({ leaving }) => leaving !== true))
    .map(({ id, address: { host, port } }) => `${id} ${host}:${port}`)
    .join('\n');

/**
 * Appended by a node that was told to drop the group. It has no address, so older clients skip it.
 */
export const droppedLine = '\ndropped';

type LinkTo = (id: string, address: Address) => NodeLink;

export class KnownNodes {
  readonly #links: NodeLink[];
  readonly #linkTo: LinkTo;

  constructor(nodes: readonly NodeAddress[], linkTo: LinkTo) {
    this.#linkTo = linkTo;
    this.#links = answering(nodes).map(({ id, address }) => linkTo(id, address));
  }

  /** Always the same array, which grows as nodes are discovered. */
  get links(): readonly NodeLink[] {
    return this.#links;
  }

  /** Returns the link to a node. An unknown node is added if its HOST:PORT is given. */
  linkOf(node: string, told: string | null = null): NodeLink | undefined {
    const known = this.#links.find(({ id }) => id === node);
    if (known !== undefined || node === '' || told === null) return known;
    const address = readAddress(told);
    if (address === undefined) return undefined;
    const link = this.#linkTo(node, address);
    this.#links.push(link);
    return link;
  }

  /** Adds the nodes listed by `nodesText`. Older nodes send no list. */
  meet(text: string | null): void {
    for (const line of text?.split('\n') ?? []) {
      const [node = '', told] = line.split(' ');
      this.linkOf(node, told);
    }
  }
}
