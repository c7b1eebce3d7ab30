/** Tests the TLS and credentials settings of an endpoint that other machines can reach. */
import { DynamoDBClient, ListTablesCommand } from '@aws-sdk/client-dynamodb';
import { mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import {
  loadEndpointAccess,
  clientSetupLine,
} from '../../../src/services/region/endpointAccess.ts';
import type { AccessFlags } from '../../../src/services/region/endpointAccess.ts';
import { makeKeys } from '../../../src/services/region/certificateAuthority.ts';
import { realDisk } from '../../../src/platform/disk.ts';
import { threeNodes } from '../services/region/threeNodes.ts';
import { startedEndpoint } from './startedEndpoint.ts';

const folder = mkdtempSync(join(tmpdir(), 'triad-access-'));
const pathOf = (name: string): string => join(folder, name);
const writeTempFile = (name: string, content: string): string => {
  writeFileSync(pathOf(name), content);
  return pathOf(name);
};
const profile = (name: string, id: string, secret: string): string =>
  `[${name}]\naws_access_key_id = ${id}\naws_secret_access_key = ${secret}\n`;

const publicHost = { host: '0.0.0.0', auth: true };
let tlsFiles: Required<Pick<AccessFlags, 'certificate' | 'certificateKey'>>;

beforeAll(async () => {
  const region = threeNodes({ leaseMs: 1_000, driftMs: 50 }, 1);
  const disk = await realDisk(pathOf('keys'));
  await makeKeys({ region, disk, changeAuthority: false, nowMs: Date.now() });
  const pem = readFileSync(join(folder, 'keys', 'client.pem'), 'utf8');
  const certificate = /-----BEGIN CERT[^]*?-----END CERTIFICATE-----/.exec(pem)![0];
  const key = /-----BEGIN [A-Z ]*PRIVATE KEY[^]*?PRIVATE KEY-----\n/.exec(pem)![0];
  tlsFiles = {
    certificate: writeTempFile('own.pem', certificate),
    certificateKey: writeTempFile('key.pem', key),
  };
});
afterAll(() => rmSync(folder, { recursive: true }));

it('refuses to listen publicly without TLS or with the well-known default key', () => {
  expect(() => loadEndpointAccess(publicHost)).toThrow(/--certificate and --certificate-key/);
  expect(() => loadEndpointAccess({ ...publicHost, certificate: tlsFiles.certificate })).toThrow(
    /must be given together/,
  );
  expect(() => loadEndpointAccess({ ...publicHost, ...tlsFiles })).toThrow(
    /--credentials .* or --no-auth/,
  );
  const credentials = writeTempFile('some', profile('a', 'A', 'a'));
  expect(() =>
    loadEndpointAccess({ ...publicHost, ...tlsFiles, auth: false, credentials }),
  ).toThrow(/omit --credentials/);
  expect(loadEndpointAccess({ ...publicHost, ...tlsFiles, auth: false }).secrets).toBeUndefined();
  expect(loadEndpointAccess({ host: '127.0.0.1', auth: true }).secrets?.get('local')).toBe('local');
});

it('reports which file is unusable, and why', () => {
  const loadingCredentials = (credentials: string) => () =>
    loadEndpointAccess({ host: '::1', auth: true, credentials });
  expect(loadingCredentials(pathOf('none'))).toThrow(/none cannot be used: ENOENT/);
  expect(loadingCredentials(writeTempFile('empty', ''))).toThrow(
    /empty cannot be used: it has no profile/,
  );
  expect(loadingCredentials(writeTempFile('half', '[my.app]\naws_access_key_id = A\n'))).toThrow(
    /\[my\.app\] needs both/,
  );
  const withTypo = `${profile('shop', 'A', 'a')}triad_reads = prices\n`;
  expect(loadingCredentials(writeTempFile('slip', withTypo))).toThrow(
    /slip cannot be used: unknown setting triad_reads/,
  );
  const swapped = { certificate: tlsFiles.certificateKey, certificateKey: tlsFiles.certificate };
  expect(() => loadEndpointAccess({ ...publicHost, ...swapped })).toThrow(
    /key\.pem with .*own\.pem cannot be used/,
  );
});

it.each([
  ['traid_read = prices', 'unknown setting traid_read in [shop]'],
  ['read = prices', 'unknown setting read in [shop]'],
  ['triad_read: prices', 'unknown setting triad_read in [shop]'],
  ['triad_read = prices,\n  carts', 'unknown setting carts in [shop]'],
  ['wJalrXUtnFEMI/K7MDENG', 'unknown setting in [shop]'],
  ['[shops]\ntriad_read = prices', 'triad_read in [shops] belongs to no key'],
])(
  'rejects a misspelt line in the credentials file, which could leave a key unrestricted: %j',
  (line, message) => {
    const credentials = writeTempFile(
      'misspelt',
      `${profile('shop', 'A', 'a')}region = local\n${line}\n`,
    );
    expect(() => loadEndpointAccess({ host: '::1', auth: true, credentials })).toThrow(message);
  },
);

it('keeps the old keys and warns once if the credentials file is replaced by an unusable one', () => {
  const credentials = writeTempFile('replaced', profile('a', 'A', 'a'));
  const warn = vi.fn();
  const { secrets } = loadEndpointAccess({ host: '::1', auth: true, credentials }, warn);
  utimesSync(writeTempFile('replaced', ''), 1, 1);
  const [startedMs, now] = [performance.now(), vi.spyOn(performance, 'now')];
  for (const aheadMs of [10_000, 20_000]) {
    now.mockReturnValue(startedMs + aheadMs);
    expect(secrets?.get('A')).toBe('a');
  }
  now.mockRestore();
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/replaced cannot be used.*no profile/)]]);
});

it('serves HTTPS to clients with a valid key, and reloads keys without a restart', async () => {
  const credentials = writeTempFile('keys.ini', profile('my.app', 'A', 'first'));
  const access = loadEndpointAccess({ ...publicHost, ...tlsFiles, credentials });
  const endpoint = await startedEndpoint(access);
  // The certificate is issued to a process of the region, so it does not match the host name.
  const httpsAgent = new Agent({ rejectUnauthorized: false });
  const listTablesWithSecret = async (secretAccessKey: string): Promise<unknown> => {
    const client = new DynamoDBClient({
      endpoint: endpoint.url,
      region: 'local',
      requestHandler: { httpsAgent },
      credentials: { accessKeyId: 'A', secretAccessKey },
    });
    const result = client.send(new ListTablesCommand({})).then(
      ({ TableNames }) => TableNames,
      ({ name }: Error) => name,
    );
    return result.finally(() => client.destroy());
  };
  try {
    expect(await listTablesWithSecret('first')).toEqual([]);
    expect(await listTablesWithSecret('second')).toBe('InvalidSignatureException');
    writeTempFile('keys.ini', profile('my.app', 'A', 'second'));
    utimesSync(credentials, 1, 1);
    const laterMs = performance.now() + 10_000;
    vi.spyOn(performance, 'now').mockReturnValue(laterMs);
    expect(access.secrets?.get('A')).toBe('second');
    vi.restoreAllMocks();
    expect(await listTablesWithSecret('second')).toEqual([]);
    expect(clientSetupLine({ host: '::1', port: 8000, credentials }, access)).toContain(
      `https://[::1]:8000 AWS_REGION=local AWS_DEFAULT_REGION=local AWS_SHARED_CREDENTIALS_FILE=${credentials} AWS_PROFILE=my.app`,
    );
  } finally {
    httpsAgent.destroy();
    await endpoint.close();
  }
});

it('parses secrets that contain comment characters, ignores empty ones, and rejects conflicting key IDs', () => {
  const secretsOf = (text: string) =>
    loadEndpointAccess({ host: '::1', auth: true, credentials: writeTempFile('secrets', text) })
      .secrets!;
  const secrets = ['ab#cd;e # a comment', '"ab#cd"', '', ';none'];
  const parsed = secretsOf(secrets.map((secret, i) => profile(`p${i}`, `K${i}`, secret)).join(''));
  expect(secrets.map((_, i) => parsed.get(`K${i}`))).toEqual([
    'ab#cd;e',
    'ab#cd',
    undefined,
    undefined,
  ]);
  const duplicateKeyProfiles = profile('all', 'A', 'a') + profile('shop', 'A', 'a');
  expect(secretsOf(duplicateKeyProfiles).get('A')).toBe('a');
  expect(() => secretsOf(`${duplicateKeyProfiles}triad_read = prices`)).toThrow(
    /have the same access key ID/,
  );
});
