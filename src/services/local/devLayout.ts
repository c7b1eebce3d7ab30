/**
 * Creates the config of a local region: three zones with one storage node each, plus a host for log
 * replicas, all on loopback. The config is written once per folder and read on later starts, so
 * that the region restarts unchanged.
 */
import { access, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from './freePorts.ts';
import { readRegion } from '../region/regionConfig.ts';
import type { ArchiveConfig, NodeEntry, RegionConfig } from '../region/regionConfig.ts';
import { checkPortsFree } from '../region/portCheck.ts';
import { listenAddresses } from '../region/configValidation.ts';

export const controlPort = 7400;
const host = '127.0.0.1';
const zones = ['z1', 'z2', 'z3'];

export type Host = Pick<NodeEntry, 'id' | 'zone' | 'rack' | 'role'>;

const defaultHosts: readonly Host[] = [
  ...zones.map((zone, i): Host => ({ id: `n${i + 1}`, zone, role: 'storage' })),
  // A node for log replicas. It has a zone of its own, so it can replace any other node without
  // giving one zone a quorum.
  { id: 'l1', zone: 'z4', role: 'log' },
];

export interface DevLayoutOptions {
  readonly folder: string;
  /** Whether the caller created the folder for this run alone, so that no other region can use it. */
  readonly isTemporary?: boolean;
  readonly groups: number;
  readonly inMemory: boolean;
  readonly controlPort: number;
  /** Whether a new region gets an instance of the metadata service for its endpoints. */
  readonly hasMetadata?: boolean;
  readonly leaseMs?: number;
  readonly splitBytes?: number;
  /** The nodes of a new region. Its initial replication groups are placed on the first three. */
  readonly hosts?: readonly Host[];
  /**
   * The archive of a new region that persists its data. The default is a directory next to the
   * config.
   */
  readonly archive?: ArchiveConfig;
}

export const regionFile = (folder: string): string => join(folder, 'region.json');
/**
 * The path of a marker file that exists until all the nodes have started once. While it exists,
 * they start with `--fresh`, which bootstraps a new region.
 */
const firstStartMarker = (folder: string): string => join(folder, 'region.begins');

/** The files that `loadOrCreateLayout` writes for a new region. */
export const layoutFiles = (folder: string): readonly string[] => [
  regionFile(folder),
  `${regionFile(folder)}.new`,
  firstStartMarker(folder),
];

/**
 * Records that all the nodes have started. From then on, a node with an empty disk has lost its
 * data.
 */
export const markStarted = (folder: string): Promise<void> =>
  rm(firstStartMarker(folder), { force: true });

const exists = (path: string): Promise<boolean> =>
  access(path).then(
    () => true,
    (error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return false;
      throw error;
    },
  );

/** The folder cannot be used for this region. */
export class ForeignFolder extends Error {
  override readonly name = 'ForeignFolder';
}

/** Converts a file system error to one that tells the user what to do. */
export function unusableFolderError(
  folder: string,
  { message, code }: NodeJS.ErrnoException,
): Error {
  if (code === undefined) return new Error(message);
  return new ForeignFolder(
    `${folder} cannot hold a region: ${message}. Pass a writable folder to --data.`,
  );
}

/**
 * Reads the folder's config, or creates one. The folder must exist. If a port is in use, this
 * throws without writing anything. `fresh` means that the region was just created or has never
 * finished starting.
 */
export async function loadOrCreateLayout(
  options: DevLayoutOptions,
): Promise<{ readonly region: RegionConfig; readonly fresh: boolean }> {
  const path = regionFile(options.folder);
  if (await exists(path)) {
    const region = await readRegion(path);
    await checkPortsFree(
      listenAddresses(region),
      `Stop the process that uses the port, or change ${path}.`,
    );
    return { region, fresh: await exists(firstStartMarker(options.folder)) };
  }
  const region = await newRegion(options);
  const advice = 'Stop the process that uses the port, or choose another with --control.';
  await checkPortsFree(listenAddresses(region), advice);
  await writeFile(firstStartMarker(options.folder), '', { flush: true });
  await writeFile(`${path}.new`, `${JSON.stringify(region, null, 2)}\n`, { flush: true });
  await rename(`${path}.new`, path);
  return { region: await readRegion(path), fresh: true };
}

async function newRegion(options: DevLayoutOptions): Promise<RegionConfig> {
  const { hosts = defaultHosts, splitBytes } = options;
  // Each node needs two ports, and so does the metadata instance.
  const ports = await freePorts(2 * hosts.length + 2, host);
  const nodes = hosts.map((entry, i) => ({
    ...entry,
    address: { host, port: ports[2 * i]! },
    http: { host, port: ports[2 * i + 1]! },
  }));
  const groups = Array.from({ length: options.groups }, (_, i) => {
    // Rotate the members, because the first one campaigns first and so becomes the leader.
    const memberNodes = zones.map((_, j) => nodes[(i + j) % zones.length]!);
    const members = memberNodes.map(({ id }) => ({
      replica: `${id}-1`,
      node: id,
      role: 'storage' as const,
    }));
    return { number: i + 1, members };
  });
  const [address, http] = ports.slice(-2).map((port) => ({ host, port }));
  const metadata = options.hasMetadata === true && {
    metadata: [{ id: 'm1', address: address!, http: http! }],
  };
  const control = { host, port: options.controlPort };
  const { inMemory, leaseMs = 2_000 } = options;
  // Allow a drift of 5%, which is far more than a quartz clock has but shortens a lease only
  // slightly.
  const driftMs = Math.ceil(leaseMs / 20);
  const { archive: archiveConfig = { kind: 'directory', path: 'archive' } } = options;
  const archive = inMemory ? {} : { archive: archiveConfig };
  const region = { region: 'local', control, nodes, ...metadata, groups };
  return { ...region, leaseMs, driftMs, inMemory, ...archive, splitBytes };
}
