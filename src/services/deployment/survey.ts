/**
 * Surveys which version each process of a region runs, and which storage formats its nodes have
 * pinned. A node pins a format before using it, and from then on cannot be run by a version that
 * does not read that format.
 *
 * Invariant: a survey changes nothing.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { FormatState } from '../../protocol/deployment.ts';
import { NewerFormat } from '../../storage/fileFormat.ts';
import { readIdentity } from '../../storage/identity.ts';
import { realDisk } from '../../platform/disk.ts';
import type { KeyRing } from '../../platform/keys.ts';
import type { Address } from '../../platform/wire.ts';
import { regionStatus } from '../control/status/regionStatus.ts';
import type { RegionStatus } from '../control/status/regionStatus.ts';
import { fetchNodeStatuses, withRuntimeGroups } from '../node/status/nodeStatus.ts';
import type { NodeStatus } from '../node/status/nodeStatus.ts';
import { fetchPage, isPlainHttpError } from '../region/fetchPage.ts';
import type { FetchOptions } from '../region/fetchPage.ts';
import { hasRecordedFormats, persistedFormats, newestFormat } from '../region/formats.ts';
import type { Program } from '../region/formats.ts';
import type { NodeEntry, RegionConfig } from '../region/regionConfig.ts';
import { programOf } from '../region/releases.ts';
import type { EndpointAddress } from './endpointAddress.ts';

/**
 * One process of the region. `reads` is the newest format that its program can read, `pinned` the
 * newest that it has pinned, and `inUse` the newest that may have been written. Fields that a
 * process does not report are absent.
 */
export interface SurveyedProcess extends Partial<Program>, Partial<FormatState> {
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
  readonly processes: readonly SurveyedProcess[];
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

/** Only a refused connection proves that a process is not running. */
function classifyFailure(error: unknown): Pick<SurveyedProcess, 'state' | 'reasons'> {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code === 'ECONNREFUSED') return { state: 'silent' };
  const why = isPlainHttpError(error as Error)
    ? 'it uses plain HTTP'
    : message.trim() || String(code);
  return { state: 'unknown', reasons: [why] };
}

async function surveyRunningNode(
  entry: NodeEntry,
  status: NodeStatus,
  keys?: KeyRing,
): Promise<SurveyedProcess> {
  const isReady = await fetchPage(entry.http, '/ready', { keys }).then(
    () => true,
    () => false,
  );
  return {
    ...(status.version !== undefined && { version: status.version }),
    ...status.terms?.formats,
    name: entry.id,
    role: 'node',
    state: isReady ? 'ready' : 'unready',
    reasons: status.reasons ?? [],
    peers: status.peers,
  };
}

async function surveyUnresponsiveNode(
  name: string,
  error: unknown,
  folder: string | undefined,
): Promise<SurveyedProcess> {
  const surveyed = { name, role: 'node', ...classifyFailure(error) } as const;
  const nodeFolder = folder === undefined ? undefined : join(folder, name);
  if (surveyed.state !== 'silent' || nodeFolder === undefined || !existsSync(nodeFolder))
    return surveyed;
  const stopped = { name, role: 'node', state: 'stopped' } as const;
  try {
    const identity = await readIdentity(await realDisk(nodeFolder));
    const lastProgram =
      identity !== undefined && hasRecordedFormats(identity) ? identity.formats?.program : {};
    return { ...stopped, ...lastProgram, ...persistedFormats(identity) };
  } catch (thrown) {
    if (!(thrown instanceof NewerFormat)) throw thrown;
    return { ...stopped, pinned: newestFormat + 1, reasons: [thrown.message] };
  }
}

async function surveyService(
  name: string,
  role: SurveyedProcess['role'],
  http: Address,
  options: FetchOptions,
): Promise<SurveyedProcess> {
  try {
    return { ...programOf(await fetchPage(http, '/health', options)), name, role, state: 'ready' };
  } catch (error) {
    return { name, role, ...classifyFailure(error) };
  }
}

export async function survey({ region, keys, folder, endpoints }: SurveyOptions): Promise<Survey> {
  const errors = new Map<Address, unknown>();
  const statuses = await fetchNodeStatuses(region, keys, (http, path) =>
    fetchPage(http, path, { keys }).catch((error: unknown) => {
      errors.set(http, error);
      throw error;
    }),
  );
  const status = regionStatus(withRuntimeGroups(region, statuses), statuses);
  const members = new Set(status.groups.flatMap((group) => group.members.map(({ node }) => node)));
  const nodes = region.nodes.flatMap((entry, i) => {
    const nodeStatus = statuses[i];
    if (nodeStatus !== undefined) return surveyRunningNode(entry, nodeStatus, keys);
    // If no node responds, `members` only has the region's initial members, which proves nothing.
    const hasLeft = entry.leaving === true && !(members.has(entry.id) && statuses.some(Boolean));
    return hasLeft ? [] : surveyUnresponsiveNode(entry.id, errors.get(entry.http), folder);
  });
  const processes = await Promise.all([
    ...nodes,
    ...(region.metadata ?? []).map(({ id, http }) => surveyService(id, 'metadata', http, { keys })),
    ...endpoints.map(({ isHttps = false, ...http }) =>
      surveyService(`${http.host}:${http.port}`, 'endpoint', http, { isHttps }),
    ),
    surveyService('control', 'control', region.control, { keys }),
  ]);
  return { processes, status };
}
