/**
 * `triad page` proxies the dashboard of an mTLS-protected region to a browser that has no
 * certificate.
 */
import { buildCommand } from '@stricli/core';
import type { CommandContext } from '@stricli/core';
import { operatorsPage } from '../services/control/page/operatorsPage.ts';
import { overviewPage } from '../services/control/page/overview.ts';
import type { Overview } from '../services/control/page/overview.ts';
import { loopback } from '../services/region/endpointAccess.ts';
import { jsonPage, startHttpServer } from '../services/region/httpServer.ts';
import { portsFree } from '../services/region/portsFree.ts';
import { asked, portMax, until, within } from './command.ts';
import { controlPage, regionFlags, whereOf } from './whereRegion.ts';
import type { RegionFlags } from './whereRegion.ts';

interface PageFlags extends Omit<RegionFlags, 'json'> {
  readonly port: number;
}

async function page({ port, ...flags }: PageFlags): Promise<void> {
  const { address, keys } = await whereOf({ ...flags, json: false });
  const overview = (): Promise<unknown> => controlPage(address, overviewPage, keys);
  await controlPage(address, '/region', keys);
  const own = { host: loopback, port };
  const next = 'Stop the process that uses the port, or choose another with --port.';
  await portsFree([{ whose: 'the dashboard', address: own }], next);
  const ended = asked();
  const httpServer = await startHttpServer(own, {
    '/': async () => operatorsPage((await overview()) as Overview),
    [overviewPage]: async () => jsonPage(await overview()),
  });
  process.stdout.write(`Watch it in a browser: http://${loopback}:${port}/ Stop: Ctrl-C.\n`);
  await ended;
  await httpServer.close();
}

const { data, control, keys } = regionFlags;

export const pageCommand = buildCommand<PageFlags, [], CommandContext>({
  docs: {
    brief: 'Proxy the dashboard of an mTLS-protected region to a local browser',
    fullDescription:
      'With mTLS, the control plane serves its dashboard only to clients that present a ' +
      'certificate. This command fetches it with a certificate and serves it, without ' +
      'authentication, to every user of this machine until Ctrl-C.\n\n' +
      'Example: triad page --control 10.0.0.9:7400 --keys region.keys/control.pem',
  },
  parameters: {
    flags: {
      data,
      control,
      keys,
      port: {
        kind: 'parsed',
        parse: within(1, portMax),
        brief: 'Port on 127.0.0.1 to serve the dashboard on',
        default: '7480',
      },
    },
  },
  func: (flags: PageFlags) => until('page', () => page(flags)),
});
