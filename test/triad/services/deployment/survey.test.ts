/**
 * Tests how the upgrade survey, which queries every process of a region, classifies those that do
 * not respond as expected. `silent` means that nothing listens at the address, `stopped` that the
 * process's data folder was found too, and `unknown` that the request failed in another way.
 */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer, globalAgent } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { generate } from 'selfsigned';
import { expect, it, onTestFinished } from 'vitest';
import { parseEndpointAddress } from '../../../../src/services/deployment/endpointAddress.ts';
import { survey } from '../../../../src/services/deployment/survey.ts';
import { upgradePlan } from '../../../../src/services/deployment/upgradePlan.ts';
import { withFreePorts } from '../../../../src/services/local/withFreePorts.ts';
import { makeKeys } from '../../../../src/services/region/certificateAuthority.ts';
import { program } from '../../../../src/services/region/formats.ts';
import { startHttpServer } from '../../../../src/services/region/httpServer.ts';
import { realDisk } from '../../../../src/platform/disk.ts';
import { KeyFile } from '../../../../src/platform/keys.ts';
import { ids, threeNodes } from '../region/threeNodes.ts';

const baseConfig = threeNodes({ leaseMs: 1_000, driftMs: 50 });

it('considers a node stopped only if nothing listens on its port', { tags: 'slow' }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'triad-survey-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const id of ids) mkdirSync(join(folder, id));
  const region = await withFreePorts(baseConfig);
  await makeKeys({
    region,
    disk: await realDisk(folder),
    changeAuthority: false,
    nowMs: Date.now(),
  });
  const keys = new KeyFile(join(folder, 'control.pem'));
  const { http } = region.nodes[1]!;
  const httpServer = await startHttpServer(http, {});
  onTestFinished(() => httpServer.close());

  const surveyResult = await survey({ region, keys, folder, endpoints: [] });
  expect(surveyResult.processes.map(({ state }) => state)).toEqual([
    'stopped',
    'unknown',
    'stopped',
    'silent',
  ]);
  expect(upgradePlan(surveyResult, program)).toMatchObject({
    verdict: 'wait',
    reasons: ['n2 may be running but cannot be queried: it uses plain HTTP', expect.any(String)],
  });
});

it('queries an endpoint over HTTPS if its certificate is trusted', async () => {
  const { private: key, cert } = await generate([{ name: 'commonName', value: 'endpoint' }], {
    keyType: 'ec',
    algorithm: 'sha256',
    extensions: [{ name: 'subjectAltName', altNames: [{ type: 7, ip: '127.0.0.1' }] }],
  });
  const server = createServer({ key, cert }, (_, response) =>
    response.end(JSON.stringify({ program })),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    delete globalAgent.options.ca;
    server.close().closeAllConnections();
  });
  const endpoints = [
    parseEndpointAddress(`https://127.0.0.1:${(server.address() as AddressInfo).port}`),
  ];
  const options = {
    region: await withFreePorts(baseConfig),
    keys: undefined,
    folder: undefined,
    endpoints,
  };
  const surveyEndpoint = async () =>
    (await survey(options)).processes.find(({ role }) => role === 'endpoint');

  expect(await surveyEndpoint()).toMatchObject({
    state: 'unknown',
    reasons: [expect.stringContaining('certificate')],
  });
  globalAgent.options.ca = cert;
  expect(await surveyEndpoint()).toMatchObject({ state: 'ready', ...program });
});

it('parses the address of an endpoint as a URL or as HOST:PORT', () => {
  expect(['https://[::1]', 'http://shop/', 'shop:8000'].map(parseEndpointAddress)).toEqual([
    { host: '::1', port: 443, isHttps: true },
    { host: 'shop', port: 80, isHttps: false },
    { host: 'shop', port: 8000 },
  ]);
  expect(() => parseEndpointAddress('ftp://shop:21')).toThrow(SyntaxError);
});
