/**
 * Consistent hashing: servers and IDs are placed on a ring by their hashes, and each ID is assigned
 * to the next server on the ring.
 *
 * Invariant: Removing a server moves only the IDs that were assigned to it.
 */
import { crc32 } from 'node:zlib';

/** The number of virtual nodes per server, which evens out the load. */
const pointsPerServer = 64;

/** Equal for rings with the same servers. */
export const digestOf = (servers: readonly string[]): number => crc32(servers.toSorted().join(' '));

export class HashRing {
  readonly digest: number;
  /** The virtual nodes, sorted by their position (`at`) on the ring. */
  readonly #points: readonly { readonly at: number; readonly server: string }[];

  constructor(servers: readonly string[]) {
    this.digest = digestOf(servers);
    this.#points = servers
      .flatMap((server) =>
        Array.from({ length: pointsPerServer }, (_, i) => ({
          at: crc32(`${server}/${i}`),
          server,
        })),
      )
      .sort((a, b) => a.at - b.at || (a.server < b.server ? -1 : 1));
  }

  /** The server for an ID, followed by its fallbacks in order. */
  serversOf(id: string): readonly string[] {
    const at = crc32(id);
    const first = this.#points.findIndex((point) => point.at >= at);
    // Beyond the last point, `first` is -1, which starts at that point.
    const inOrder = [...this.#points.slice(first), ...this.#points.slice(0, first)];
    return [...new Set(inOrder.map(({ server }) => server))];
  }
}
