/**
 * Surveys which version each process of a region runs, and which storage formats its nodes have
 * pinned.
 *
 * Invariant: a survey changes nothing.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Kept } from '../../protocol/deployment.ts';
import { NewerFormat } from '../../storage/fileFormat.ts';
import { readIdentity } from '../../storage/identity.ts';
import { placedAfter } from '../../storage/placement.ts';
import { realDisk } from '../../world/disk.ts';
import type { KeyRing } from '../../world/keys.ts';
import type { Address } from '../../world/wire.ts';
import { regionStatus } from '../control/regionStatus.ts';
import type { RegionStatus } from '../control/regionStatus.ts';
import { nodeStatuses, withPlaced } from '../node/status/nodeStatus.ts';
import type { NodeStatus } from '../node/status/nodeStatus.ts';
import { fetchPage, isPlain } from '../region/fetchPage.ts';
import type { FetchOptions } from '../region/fetchPage.ts';
import { formatOf, isRecorded, keptIn, newestFormat, toldIn } from '../region/formats.ts';
import type { Program } from '../region/formats.ts';
import type { NodeEntry, RegionConfig } from '../region/regionConfig.ts';
import type { EndpointAddress } from './endpointAddress.ts';

/**
 * Fields that a process does not report are absent. Releases from before format pinning report no
 * version.
 */
export interface Surveyed extends Partial<Program>, Partial<Kept> {
  readonly name: string;
  readonly role: 'node' | 'metadata' | 'endpoint' | 'control';
  /**
   * `silent` means that nothing listens at the process's address, and `stopped` that in addition
   * its data folder was read. `unknown` means that the request failed in another way, given in
   * `reasons`, so the process may well be running.
   */
  readonly state: 'ready' | 'unready' | 'stopped' | 'silent' | 'unknown';
  readonly reasons?: readonly string[];
  /** For a running node, the nodes that it is connected to. */
  readonly peers?: readonly string[];
}

export interface Survey {
  readonly processes: readonly Surveyed[];
  readonly status: RegionStatus;
}

export interface SurveyOptions {
  readonly region: RegionConfig;
  readonly keys: KeyRing | undefined;
  /** The directory that may contain the nodes' data folders. */
  readonly folder: string | undefined;
  /** The caller supplies the endpoints, because the config does not list them. */
  readonly endpoints: readonly EndpointAddress[];
}

async function programAt(http: Address, o: FetchOptions): Promise<Partial<Program>> {
  const told = (await fetchPage(http, '/health', o)) as { readonly program?: Program } | null;
  return told?.program ?? {};
}

/** Only a refused connection proves that a process is not running. */
function unanswered(error: unknown): Pick<Surveyed, 'state' | 'reasons'> {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code === 'ECONNREFUSED') return { state: 'silent' };
  const why = isPlain(error as Error) ? 'it uses plain HTTP' : message.trim() || String(code);
  return { state: 'unknown', reasons: [why] };
}

async function running(entry: NodeEntry, status: NodeStatus, keys?: KeyRing): Promise<Surveyed> {
  const { reads, pinned, inUse } = toldIn(status.terms);
  const bears = status.groups.some(({ group }) => group > placedAfter);
  const least = bears ? formatOf('groups of tables') : 0;
  // The first release has no readiness page, so its readiness is judged by its groups instead.
  const isReady = await fetchPage(entry.http, '/ready', { keys }).then(
    () => true,
    (error: Error) => error.message === 'status 404',
  );
  return {
    ...(await programAt(entry.http, { keys }).catch(() => ({}))),
    name: entry.id,
    role: 'node',
    state: isReady ? 'ready' : 'unready',
    reads: Math.max(reads, least),
    pinned: Math.max(pinned, least),
    inUse,
    reasons: status.reasons ?? [],
    peers: status.peers,
  };
}

async function notAnswering(
  name: string,
  error: unknown,
  folder: string | undefined,
): Promise<Surveyed> {
  const seen = { name, role: 'node', ...unanswered(error) } as const;
  const own = folder === undefined ? undefined : join(folder, name);
  if (seen.state !== 'silent' || own === undefined || !existsSync(own)) return seen;
  const stopped = { name, role: 'node', state: 'stopped' } as const;
  try {
    const identity = await readIdentity(await realDisk(own));
    const last = identity !== undefined && isRecorded(identity) ? identity.formats?.program : {};
    return { ...stopped, ...last, ...keptIn(identity) };
  } catch (thrown) {
    if (!(thrown instanceof NewerFormat)) throw thrown;
    return { ...stopped, pinned: newestFormat + 1, reasons: [thrown.message] };
  }
}

async function service(
  name: string,
  role: Surveyed['role'],
  http: Address,
  o: FetchOptions,
): Promise<Surveyed> {
  try {
    return { ...(await programAt(http, o)), name, role, state: 'ready' };
  } catch (error) {
    return { name, role, ...unanswered(error) };
  }
}

export async function survey({ region, keys, folder, endpoints }: SurveyOptions): Promise<Survey> {
  const errors = new Map<Address, unknown>();
  const seen = await nodeStatuses(region, keys, (http, path) =>
    fetchPage(http, path, { keys }).catch((error: unknown) => {
      errors.set(http, error);
      throw error;
    }),
  );
  const status = regionStatus(withPlaced(region, seen), seen);
  const members = new Set(status.groups.flatMap((group) => group.members.map(({ node }) => node)));
  const nodes = region.nodes.flatMap((entry, i) => {
    const told = seen[i];
    if (told !== undefined) return running(entry, told, keys);
    // If no node responds, `members` only has the region's initial members, which proves nothing.
    const hasLeft = entry.leaving === true && !(members.has(entry.id) && seen.some(Boolean));
    return hasLeft ? [] : notAnswering(entry.id, errors.get(entry.http), folder);
  });
  const processes = await Promise.all([
    ...nodes,
    ...(region.metadata ?? []).map(({ id, http }) => service(id, 'metadata', http, { keys })),
    ...endpoints.map(({ isHttps = false, ...http }) =>
      service(`${http.host}:${http.port}`, 'endpoint', http, { isHttps }),
    ),
    service('control', 'control', region.control, { keys }),
  ]);
  return { processes, status };
}
