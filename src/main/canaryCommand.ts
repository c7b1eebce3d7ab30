/**
 * `triad canary` acts as a client in one zone, and reports the availability that it sees to the
 * control plane.
 */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import type { Logger } from 'pino';
import { Canary, canaryTable } from '../services/availability/canary.ts';
import { sendReports } from '../services/availability/sendReports.ts';
import type { Key } from '../services/availability/signedHttp.ts';
import { clientKeyFile } from '../services/region/clientKeys.ts';
import { localKey } from '../services/region/endpointAccess.ts';
import { BadConfig, readRegion } from '../services/region/regionConfig.ts';
import { zonesOf } from '../services/region/regionFaults.ts';
import { keysFor } from '../services/region/regionKeys.ts';
import { realClock } from '../world/clock.ts';
import type { Warn } from '../world/fileAgain.ts';
import { asked, text, until } from './command.ts';
import { logger } from './logger.ts';
import type { AtEnd } from './startWhole.ts';

interface CanaryFlags {
  readonly config: string;
  readonly zone: string;
  readonly endpoint: string;
  readonly credentials?: string;
  readonly profile?: string;
}

function urlOf(endpoint: string): URL {
  const url = URL.canParse(endpoint) ? new URL(endpoint) : undefined;
  if (url?.protocol === 'http:' || url?.protocol === 'https:') return url;
  throw new BadConfig(`${endpoint} is not an endpoint URL, such as http://127.0.0.1:8000`);
}

function keyOf({ credentials, profile }: CanaryFlags, warn: Warn): () => Key {
  if (credentials === undefined) {
    if (profile !== undefined) throw new BadConfig('--profile requires --credentials.');
    return () => ({ keyId: localKey, secret: localKey });
  }
  const file = clientKeyFile(credentials, warn);
  const find = (): Key | undefined =>
    file.current.find((key) => profile === undefined || key.profile === profile);
  const first = find();
  if (first === undefined) throw new BadConfig(`${credentials} has no profile ${profile}.`);
  return () => find() ?? first;
}

async function startCanaryOf(flags: CanaryFlags, log: Logger): Promise<Canary> {
  const { config, zone } = flags;
  const warn = (message: string): void => log.warn(message);
  const [url, key, region] = [urlOf(flags.endpoint), keyOf(flags, warn), await readRegion(config)];
  const zones = zonesOf(region);
  if (!zones.includes(zone))
    throw new BadConfig(`The region has no zone ${zone}: choose one of ${zones.join(', ')}.`);
  const keys = keysFor({ region, config, role: 'client', name: 'client', warn });
  const send = sendReports(region, { keys }, (told, message) =>
    log.warn({ zone, ...told }, message),
  );
  // Imported lazily, so that other commands do not load the request signer.
  const { signedHttp } = await import('../services/availability/signedHttp.ts');
  return new Canary({
    zone,
    clock: realClock,
    ask: signedHttp(url, key),
    send,
    changed: (why) =>
      why === undefined
        ? log.info({ zone }, 'probes succeed again')
        : log.warn({ zone, why }, 'probes fail'),
  });
}

/**
 * Starts a canary in each zone that has storage nodes, using the default access key of a local
 * region.
 */
export async function startCanariesOf(
  config: string,
  endpoint: string,
  atEnd: AtEnd,
): Promise<void> {
  const { nodes } = await readRegion(config);
  const zones = zonesOf({ nodes: nodes.filter(({ role }) => role === 'storage') });
  const log = logger('canary');
  const started: Canary[] = [];
  atEnd(() => Promise.all(started.map((each) => each.close())));
  for (const zone of zones) started.push(await startCanaryOf({ config, zone, endpoint }, log));
}

async function canary(flags: CanaryFlags): Promise<void> {
  const ended = asked();
  const started = await startCanaryOf(flags, logger('canary'));
  process.stdout.write(
    `The canary in ${flags.zone} is probing the table ${canaryTable} at ` +
      `${flags.endpoint}. Results: triad status. Stop: Ctrl-C.\n`,
  );
  await ended;
  await started.close();
}

export const canaryCommand = buildCommand<CanaryFlags, [], CommandContext>({
  docs: {
    brief: 'Probe an endpoint continuously and report its availability',
    fullDescription:
      `Creates the table ${canaryTable}, then writes an item and reads it back every second, ` +
      'using signed requests on new connections. Results go to the control plane, which raises ' +
      'an alarm if probes fail or reports stop. Run one canary in each zone.\n\n' +
      'Example: triad canary --config region/region.json --zone z1 --endpoint http://127.0.0.1:8000',
  },
  parameters: {
    flags: {
      config: {
        kind: 'parsed',
        parse: text,
        brief: "Path to the region's config file (region.json)",
      },
      zone: {
        kind: 'parsed',
        parse: text,
        brief: 'Availability zone that this canary runs in, as named in the config',
      },
      endpoint: { kind: 'parsed', parse: text, brief: 'URL of the DynamoDB endpoint to probe' },
      credentials: {
        kind: 'parsed',
        parse: text,
        brief: 'AWS credentials file to sign probes with (default: access key and secret "local")',
        optional: true,
      },
      profile: {
        kind: 'parsed',
        parse: text,
        brief: 'Profile to use from the --credentials file (default: the first)',
        optional: true,
      },
    },
  },
  func: (flags: CanaryFlags) => until('canary', () => canary(flags)),
});
