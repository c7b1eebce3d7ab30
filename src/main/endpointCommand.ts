/** `triad endpoint` serves the DynamoDB API for a running region. */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import type { Logger } from 'pino';
import type { ApiError } from '../api/errors.ts';
import type { Endpoint } from '../api/http/endpoint.ts';
import { sendReports } from '../services/availability/sendReports.ts';
import { connectKinesis } from '../services/kinesis/kinesis.ts';
import { ControlPlaneKeyCache } from '../services/region/controlPlaneKeyCache.ts';
import { accessKeysPath } from '../services/region/clientKeys.ts';
import type { ClientKey } from '../services/region/clientKeys.ts';
import { fetchServerTime, fetchPage, createKeepAliveAgents } from '../services/region/fetchPage.ts';
import type { FetchOptions } from '../services/region/fetchPage.ts';
import { readRegion } from '../services/region/regionConfig.ts';
import type { RegionConfig } from '../services/region/regionConfig.ts';
import { loadProcessKeys } from '../services/region/regionKeys.ts';
import { checkEndpointPortFree } from '../services/region/portCheck.ts';
import { createRegionClock } from '../services/requests/regionTime.ts';
import { connect } from '../services/requests/client.ts';
import { Router } from '../services/router/router.ts';
import { realClock, wallMs } from '../platform/clock.ts';
import type { KeyRing } from '../platform/keys.ts';
import { securedWire } from '../platform/wire.ts';
import { allowFlags } from './allowFlags.ts';
import {
  waitForShutdown,
  portMax,
  parseText,
  runReportingErrors,
  wholeNumberBetween,
} from './command.ts';
import {
  loadEndpointAccess,
  clientSetupLine,
  localKey,
  localKeys,
  loopback,
} from '../services/region/endpointAccess.ts';
import type { Access, AccessFlags } from '../services/region/endpointAccess.ts';
import { tuneHeapGrowth } from './heapGrowth.ts';
import { connectOtherRegions, regionsFlags } from './regionsFlags.ts';
import type { RegionsFlags } from './regionsFlags.ts';
import { createLogger } from './logger.ts';
import { startWithCleanup } from './startWithCleanup.ts';
import type { OnClose } from './startWithCleanup.ts';

/**
 * The initial number of partitions of an on-demand table, as on AWS. A region with fewer storage
 * nodes uses one per node.
 */
const onDemandPartitionsMax = 4;

interface EndpointFlags extends AccessFlags, RegionsFlags {
  readonly acceptSse: boolean;
  readonly authority: boolean;
  readonly config: string;
  readonly port: number;
  readonly throttle: boolean;
}

type ServeOptions = Pick<
  EndpointFlags,
  'config' | 'host' | 'port' | 'throttle' | 'acceptSse' | 'region' | 'regions'
>;

/** Returns undefined if the region has no metadata service. */
function createRouter(
  { region, metadata = [] }: RegionConfig,
  tlsKeys: KeyRing | undefined,
): Router | undefined {
  if (metadata.length === 0) return undefined;
  const instances = metadata.map(({ address }) => address);
  return new Router({
    instances,
    region,
    clock: realClock,
    wire: securedWire(tlsKeys, 'metadata'),
  });
}

/**
 * Returns a callback that logs, at the first authentication failure, which key to sign with. The
 * client itself only gets AWS's error message, which does not name the key.
 */
function explainLocalKeyOnce(log: Logger): (error: unknown) => void {
  let isExplained = false;
  return (error) => {
    if (isExplained) return;
    isExplained = true;
    log.warn(
      { reason: (error as ApiError).code },
      `refused a request's credentials. Sign with access key '${localKey}' and secret '${localKey}', ` +
        'or accept any credentials with --no-auth or triad dev --test. Further refusals are not logged',
    );
  };
}

export function startRegionEndpoint(
  flags: ServeOptions,
  access: Access,
  log: Logger,
): Promise<Endpoint> {
  return startWithCleanup((onClose) => startComponents(flags, access, { log, onClose }));
}

async function startComponents(
  flags: ServeOptions,
  { secrets: accessKeySecrets, certificate, usesControlPlaneKeys, allowed }: Access,
  { log, onClose }: { readonly log: Logger; readonly onClose: OnClose },
): Promise<void> {
  const { config, host, port, throttle } = flags;
  const region = await readRegion(config);
  const warn = (message: string): void => log.warn(message);
  const otherRegions = await connectOtherRegions(flags, region.region, warn);
  onClose(() => otherRegions?.close());
  await checkEndpointPortFree({ host, port });
  const tlsKeys = loadProcessKeys({ region, config, role: 'client', name: 'client', warn });
  const groupCount = region.groups.length;
  const activeStorageNodes = region.nodes.filter(
    ({ role, leaving }) => role === 'storage' && !leaving,
  );
  const client = connect(region.nodes, groupCount, {
    region: region.region,
    wire: securedWire(tlsKeys),
  });
  onClose(() => client.close());
  const fetchedAccessKeys =
    usesControlPlaneKeys === true ? await fetchAccessKeys(region, tlsKeys, log) : undefined;
  onClose(() => fetchedAccessKeys?.close());
  const router = createRouter(region, tlsKeys);
  onClose(() => router?.close());
  // Imported lazily, so that other commands do not load the expression grammars.
  const { startEndpoint } = await import('../api/http/endpoint.ts');
  const { openArchiveAccess } = await import('../services/backup/archiveAccess.ts');
  const archive = await openArchiveAccess(region);
  onClose(() => archive?.store.close?.());
  onClose(() => archive?.buckets.close());
  const agents = createKeepAliveAgents();
  onClose(() => agents.destroy());
  const kinesis = region.kinesis && connectKinesis(region.kinesis);
  onClose(() => kinesis?.close());
  const endpoint = await startEndpoint({
    host,
    port,
    allowed,
    client,
    groups: groupCount,
    nowMs: wallMs,
    ...(router && { router }),
    regionMs: createRegionClock({
      region,
      clock: realClock,
      fetchTime: (address) => fetchServerTime(address, { keys: tlsKeys }),
    }),
    archive,
    kinesis,
    report: sendReports(region, { keys: tlsKeys, agents }, (fields, message) =>
      log.warn(fields, message),
    ),
    regions: otherRegions,
    regionKeys: tlsKeys,
    acceptsSse: flags.acceptSse,
    admission: { isEnforced: throttle },
    ownGroups: {
      onDemandGroupCount: Math.min(onDemandPartitionsMax, activeStorageNodes.length),
      // Asks the control plane to assign replication groups to a new table now. A failure only
      // causes a delay, because the control plane also polls for such tables.
      wake: () =>
        void fetchPage(region.control, '/placing', { keys: tlsKeys }).catch(() => undefined),
    },
    ...((accessKeySecrets ?? fetchedAccessKeys) && {
      secrets: accessKeySecrets ?? fetchedAccessKeys!,
    }),
    onAuthFailure: accessKeySecrets === localKeys ? explainLocalKeyOnce(log) : undefined,
    ...(certificate && { certificate }),
    warn: (err, worker) =>
      log.error(
        { err, worker },
        worker === undefined ? 'request failed' : 'background worker failed',
      ),
  });
  onClose(() => endpoint.close());
}

/**
 * Fetches the accepted access keys from the control plane. If it is unavailable, the endpoint
 * rejects requests until a fetch succeeds.
 */
async function fetchAccessKeys(
  region: RegionConfig,
  tlsKeys: KeyRing | undefined,
  log: Logger,
): Promise<ControlPlaneKeyCache> {
  const pageCache: FetchOptions['cache'] = new Map();
  const accessKeys = new ControlPlaneKeyCache({
    fetchKeys: async () =>
      (await fetchPage(region.control, accessKeysPath, {
        keys: tlsKeys,
        cache: pageCache,
      })) as ClientKey[],
    clock: realClock,
    nowMs: wallMs,
    onError: (err) => log.warn({ err }, 'cannot fetch access keys from the control plane'),
  });
  await accessKeys.refresh();
  return accessKeys;
}

async function runEndpoint(flags: EndpointFlags): Promise<void> {
  tuneHeapGrowth();
  const shutdown = waitForShutdown();
  const log = createLogger('endpoint');
  const access = loadEndpointAccess(flags, (message) => log.warn(message));
  const endpoint = await startRegionEndpoint(flags, access, log);
  // If `triad dev` started this process, the parent prints the client settings instead.
  if (process.send === undefined) process.stdout.write(clientSetupLine(flags, access));
  await shutdown;
  await endpoint.close();
}

export const endpointCommand = buildCommand<EndpointFlags, [], CommandContext>({
  docs: {
    brief: 'Serve the DynamoDB API for a running region',
    fullDescription:
      'Serves HTTP on a loopback address, or HTTPS if a certificate is given. A region can ' +
      'have several endpoints. Credential and certificate files are reloaded when they ' +
      'change.',
  },
  parameters: {
    flags: {
      config: {
        kind: 'parsed',
        placeholder: 'FILE',
        parse: parseText,
        brief: "Path to the region's config file (region.json)",
      },
      port: {
        kind: 'parsed',
        placeholder: 'PORT',
        parse: wholeNumberBetween(1, portMax),
        brief: 'Port to listen on',
      },
      host: {
        kind: 'parsed',
        placeholder: 'HOST',
        parse: parseText,
        brief: 'Address to listen on; a non-loopback address requires --certificate',
        default: loopback,
      },
      ...allowFlags,
      auth: {
        kind: 'boolean',
        brief:
          'Require signed requests (SigV4); access key and secret are "local" ' +
          'unless --credentials or --authority is given',
        default: true,
      },
      throttle: {
        kind: 'boolean',
        brief: "Throttle requests that exceed a table's capacity, as DynamoDB does",
        default: true,
      },
      acceptSse: {
        kind: 'boolean',
        brief:
          'Accept tables that request encryption at rest (SSESpecification). triad ' +
          'encrypts nothing itself: encrypt the disks and archive first',
        default: false,
      },
      credentials: {
        kind: 'parsed',
        placeholder: 'FILE',
        parse: parseText,
        brief: 'File of access keys to accept, in the format of ~/.aws/credentials',
        optional: true,
      },
      authority: {
        kind: 'boolean',
        brief: 'Fetch the accepted access keys from the control plane instead of a local file',
        default: false,
      },
      ...regionsFlags,
      certificate: {
        kind: 'parsed',
        placeholder: 'FILE',
        parse: parseText,
        brief: 'Serve HTTPS with this PEM certificate chain (requires --certificate-key)',
        optional: true,
      },
      certificateKey: {
        kind: 'parsed',
        placeholder: 'FILE',
        parse: parseText,
        brief: 'PEM file with the private key for --certificate',
        optional: true,
      },
    },
  },
  func: (flags: EndpointFlags) => runReportingErrors('endpoint', () => runEndpoint(flags)),
});
