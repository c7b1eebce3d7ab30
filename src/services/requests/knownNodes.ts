/**
 * The storage nodes that a client knows: those it was given, and those that were added to the region since.
 * What must hold: a node that has nothing of a group names all others, so that no group is taken for gone
 * which stands on new nodes alone.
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

/** What comes with `noGroup`: a line `ID HOST:PORT` for each that stays, since the others may never answer. */
export const nodesText = (nodes: readonly NodeEntry[]): string =>
  answering(nodes.filter(({ leaving }) => leaving !== true))
    .map(({ id, address: { host, port } }) => `${id} ${host}:${port}`)
    .join('\n');

/** One more line, of a node that was told to drop the group. It has no address: earlier clients skip it. */
export const droppedLine = '\ndropped';

type LinkTo = (id: string, address: Address) => NodeLink;

export class KnownNodes {
  readonly #links: NodeLink[];
  readonly #linkTo: LinkTo;

  constructor(nodes: readonly NodeAddress[], linkTo: LinkTo) {
    this.#linkTo = linkTo;
    this.#links = answering(nodes).map(({ id, address }) => linkTo(id, address));
  }

  /** The same list for good: it grows. */
  get links(): readonly NodeLink[] {
    return this.#links;
  }

  /** `told`: HOST:PORT, for a node that is not known yet. */
  linkOf(node: string, told: string | null = null): NodeLink | undefined {
    const known = this.#links.find(({ id }) => id === node);
    if (known !== undefined || node === '' || told === null) return known;
    const address = readAddress(told);
    if (address === undefined) return undefined;
    const link = this.#linkTo(node, address);
    this.#links.push(link);
    return link;
  }

  /** Of `nodesText`; nodes of earlier versions give none. */
  meet(text: string | null): void {
    for (const line of text?.split('\n') ?? []) {
      const [node = '', told] = line.split(' ');
      this.linkOf(node, told);
    }
  }
}
