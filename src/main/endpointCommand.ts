/** `triad endpoint` serves the DynamoDB API for a running region. */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import type { Logger } from 'pino';
import type { ApiError } from '../api/errors.ts';
import type { Endpoint } from '../api/http/endpoint.ts';
import { sendReports } from '../services/availability/sendReports.ts';
import { kinesisAt } from '../services/kinesis/kinesis.ts';
import { AskedKeys } from '../services/region/askedKeys.ts';
import { accessPage } from '../services/region/clientKeys.ts';
import type { ClientKey } from '../services/region/clientKeys.ts';
import { dateAt, fetchPage, keptAgents } from '../services/region/fetchPage.ts';
import type { FetchOptions } from '../services/region/fetchPage.ts';
import { readRegion } from '../services/region/regionConfig.ts';
import type { RegionConfig } from '../services/region/regionConfig.ts';
import { keysFor } from '../services/region/regionKeys.ts';
import { endpointFree } from '../services/region/portsFree.ts';
import { regionTime } from '../services/requests/regionTime.ts';
import { connect } from '../services/requests/client.ts';
import { Router } from '../services/router/router.ts';
import { realClock, wallMs } from '../world/clock.ts';
import type { KeyRing } from '../world/keys.ts';
import { securedWire } from '../world/wire.ts';
import { asked, portMax, text, until, within } from './command.ts';
import {
  accessOf,
  clientLine,
  localKey,
  localKeys,
  loopback,
} from '../services/region/endpointAccess.ts';
import type { Access, AccessFlags } from '../services/region/endpointAccess.ts';
import { letHeapGrow } from './heapGrowth.ts';
import { otherRegions, regionsFlags } from './regionsFlags.ts';
import type { RegionsFlags } from './regionsFlags.ts';
import { logger } from './logger.ts';
import { startWhole } from './startWhole.ts';
import type { AtEnd } from './startWhole.ts';

/**
 * The initial number of partitions of an on-demand table, as on AWS. A region with fewer storage
 * nodes uses one per node.
 */
const onDemandMax = 4;

interface EndpointFlags extends AccessFlags, RegionsFlags {
  readonly acceptSse: boolean;
  readonly authority: boolean;
  readonly config: string;
  readonly port: number;
  readonly throttle: boolean;
}

type Serving = Pick<
  EndpointFlags,
  'config' | 'host' | 'port' | 'throttle' | 'acceptSse' | 'region' | 'regions'
>;

/** Returns undefined if the region has no metadata service. */
function routerOf(
  { region, metadata = [] }: RegionConfig,
  keys: KeyRing | undefined,
): Router | undefined {
  if (metadata.length === 0) return undefined;
  const instances = metadata.map(({ address }) => address);
  return new Router({ instances, region, clock: realClock, wire: securedWire(keys, 'metadata') });
}

/** Clients only get AWS's error, which does not say which key would work. */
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

export function startEndpointOf(flags: Serving, access: Access, log: Logger): Promise<Endpoint> {
  return startWhole((atEnd) => startParts(flags, access, { log, atEnd }));
}

async function startParts(
  flags: Serving,
  { secrets, certificate, isAsked }: Access,
  { log, atEnd }: { readonly log: Logger; readonly atEnd: AtEnd },
): Promise<void> {
  const { config, host, port, throttle } = flags;
  const region = await readRegion(config);
  const warn = (message: string): void => log.warn(message);
  const regions = await otherRegions(flags, region.region, warn);
  atEnd(() => regions?.close());
  await endpointFree({ host, port });
  const keys = keysFor({ region, config, role: 'client', name: 'client', warn });
  const groups = region.groups.length;
  const staying = region.nodes.filter(({ role, leaving }) => role === 'storage' && !leaving);
  const client = connect(region.nodes, groups, { region: region.region, wire: securedWire(keys) });
  atEnd(() => client.close());
  const asked = isAsked === true ? await keysAskedFor(region, keys, log) : undefined;
  atEnd(() => asked?.close());
  const router = routerOf(region, keys);
  atEnd(() => router?.close());
  // Imported lazily, so that other commands do not load the expression grammars.
  const { startEndpoint } = await import('../api/http/endpoint.ts');
  const { archiveAccess } = await import('../services/backup/archiveAccess.ts');
  const archive = await archiveAccess(region);
  atEnd(() => archive?.store.close?.());
  atEnd(() => archive?.buckets.close());
  const agents = keptAgents();
  atEnd(() => agents.destroy());
  const kinesis = region.kinesis && kinesisAt(region.kinesis);
  atEnd(() => kinesis?.close());
  const endpoint = await startEndpoint({
    host,
    port,
    client,
    groups,
    nowMs: wallMs,
    ...(router && { router }),
    regionMs: regionTime({ region, clock: realClock, dateOf: (door) => dateAt(door, { keys }) }),
    archive,
    kinesis,
    report: sendReports(region, { keys, agents }, (told, message) => log.warn(told, message)),
    regions,
    regionKeys: keys,
    acceptsSse: flags.acceptSse,
    admission: { isHeld: throttle },
    ownGroups: {
      onDemand: Math.min(onDemandMax, staying.length),
      // A failure is harmless: the control plane also polls for tables to place, only later.
      wake: () => void fetchPage(region.control, '/placing', { keys }).catch(() => undefined),
    },
    ...((secrets ?? asked) && { secrets: secrets ?? asked! }),
    authFailed: secrets === localKeys ? explainLocalKeyOnce(log) : undefined,
    ...(certificate && { certificate }),
    warn: (err, worker) =>
      log.error(
        { err, worker },
        worker === undefined ? 'request failed' : 'background worker failed',
      ),
  });
  atEnd(() => endpoint.close());
}

/**
 * Fetches the accepted access keys from the control plane. If it is unavailable, the endpoint
 * rejects requests until a fetch succeeds.
 */
async function keysAskedFor(
  region: RegionConfig,
  keys: KeyRing | undefined,
  log: Logger,
): Promise<AskedKeys> {
  const kept: FetchOptions['kept'] = new Map();
  const asked = new AskedKeys({
    ask: async () => (await fetchPage(region.control, accessPage, { keys, kept })) as ClientKey[],
    clock: realClock,
    nowMs: wallMs,
    failed: (err) => log.warn({ err }, 'cannot fetch access keys from the control plane'),
  });
  await asked.ask();
  return asked;
}

async function runEndpoint(flags: EndpointFlags): Promise<void> {
  letHeapGrow();
  const ended = asked();
  const log = logger('endpoint');
  const access = accessOf(flags, (message) => log.warn(message));
  const started = await startEndpointOf(flags, access, log);
  // If `triad dev` started this process, the parent prints the client settings instead.
  if (process.send === undefined) process.stdout.write(clientLine(flags, access));
  await ended;
  await started.close();
}

export const endpointCommand = buildCommand<EndpointFlags, [], CommandContext>({
  docs: {
    brief: 'Serve the DynamoDB API for a running region',
    fullDescription:
      'Serves HTTP on a loopback address, or HTTPS if a certificate is given. A region can ' +
      'have several endpoints. Credential and certificate files are reloaded when they ' +
      'change.\n\n' +
      'Example: triad endpoint --config region/region.json --port 8000',
  },
  parameters: {
    flags: {
      config: {
        kind: 'parsed',
        parse: text,
        brief: "Path to the region's config file (region.json)",
      },
      port: { kind: 'parsed', parse: within(1, portMax), brief: 'Port to listen on' },
      host: {
        kind: 'parsed',
        parse: text,
        brief: 'Address to listen on; a non-loopback address requires --certificate',
        default: loopback,
      },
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
        parse: text,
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
        parse: text,
        brief: 'Serve HTTPS with this PEM certificate chain (requires --certificate-key)',
        optional: true,
      },
      certificateKey: {
        kind: 'parsed',
        parse: text,
        brief: 'PEM file with the private key for --certificate',
        optional: true,
      },
    },
  },
  func: (flags: EndpointFlags) => until('endpoint', () => runEndpoint(flags)),
});
