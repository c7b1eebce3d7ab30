/**
 * A network between a region's nodes that tests can partition or slow down. Each node reaches each other node
 * through a dedicated TCP relay. A relay that is cut stops forwarding but keeps its connections
 * open, like a network that drops packets.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { join } from 'node:path';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';

interface Relay {
  readonly server: Server;
  readonly sockets: Set<Socket>;
  readonly port: number;
  isCut: boolean;
  /** The delay in each direction. */
  delayMs: number;
}

export interface RelayNetwork {
  /**
   * Writes a role's config file, in which the other nodes' addresses point to relays, and returns
   * its path.
   */
  configOf(role: string, region: RegionConfig): string;
  /** Blocks the messages that `from` sends to `to`. The opposite direction is unaffected. */
  cut(from: string, to: string): void;
  cutBothWays(a: string, b: string): void;
  healBothWays(a: string, b: string): void;
  healAll(): void;
  /** Gives every link this round trip. It must not shrink, or data would be reordered. */
  slowAll(roundTripMs: number): void;
  close(): Promise<void>;
}

const nodes = ['n1', 'n2', 'n3', 'l1'];

export async function createRelayNetwork(folder: string): Promise<RelayNetwork> {
  const relays = new Map<string, Relay>();
  const targets = new Map<string, { readonly host: string; readonly port: number }>();
  for (const from of nodes) {
    for (const to of nodes) {
      if (from !== to) relays.set(`${from} ${to}`, await startRelay(() => targets.get(to)));
    }
  }
  const setCut = (link: Relay, isCut: boolean): void => {
    link.isCut = isCut;
    for (const socket of link.sockets) {
      if (isCut) socket.pause();
      else socket.resume();
    }
  };
  const setCutBothWays = (a: string, b: string, isCut: boolean): void => {
    setCut(relays.get(`${a} ${b}`)!, isCut);
    setCut(relays.get(`${b} ${a}`)!, isCut);
  };
  return {
    configOf(role, region) {
      const path = join(folder, `${role}.json`);
      mkdirSync(folder, { recursive: true });
      const relayedNodes = region.nodes.map((node) => {
        targets.set(node.id, node.address);
        const nodeRelay = relays.get(`${role} ${node.id}`);
        if (nodeRelay === undefined) return node;
        return { ...node, address: { ...node.address, port: nodeRelay.port } };
      });
      writeFileSync(path, JSON.stringify({ ...region, nodes: relayedNodes }));
      return path;
    },
    cut: (from, to) => setCut(relays.get(`${from} ${to}`)!, true),
    cutBothWays: (a, b) => setCutBothWays(a, b, true),
    healBothWays: (a, b) => setCutBothWays(a, b, false),
    healAll() {
      for (const link of relays.values()) setCut(link, false);
    },
    slowAll(roundTripMs) {
      for (const link of relays.values()) link.delayMs = roundTripMs / 2;
    },
    async close() {
      for (const { server, sockets } of relays.values()) {
        for (const socket of sockets) socket.destroy();
        await new Promise((resolve) => server.close(resolve));
      }
    },
  };
}

function startRelay(target: () => { host: string; port: number } | undefined): Promise<Relay> {
  const sockets = new Set<Socket>();
  const server = createServer((from) => {
    const to = connect(target()!);
    for (const [source, destination] of [
      [from, to],
      [to, from],
    ] as const) {
      sockets.add(source);
      source.on('data', (bytes) => {
        if (newRelay.delayMs === 0) destination.write(bytes);
        else setTimeout(() => destination.write(bytes), newRelay.delayMs);
      });
      source.on('error', () => destination.destroy());
      source.on('close', () => {
        sockets.delete(source);
        destination.destroy();
      });
      if (newRelay.isCut) source.pause();
    }
  });
  const newRelay: Relay = { server, sockets, port: 0, isCut: false, delayMs: 0 };
  return new Promise((resolve) => {
    server.listen(0, '127.0.0.1', () => {
      const bound = server.address();
      resolve(
        Object.assign(newRelay, { port: typeof bound === 'object' ? (bound?.port ?? 0) : 0 }),
      );
    });
  });
}
