// Tests downloading the TLA+ CommunityModules, from a local server that stands in for the release
// site.

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { communityModules } from '../../../../conformance/tla/tlc/communityModules.ts';
import { missingModuleHint } from '../../../../conformance/tla/tlc/missingModule.ts';
import { zipOf } from './zipOf.ts';

const sequencesExtText = `---- MODULE SequencesExt ----\n${'\\* a long text\n'.repeat(100)}====\n`;
const jar = zipOf([
  { name: 'SequencesExt.tla', text: sequencesExtText },
  { name: 'Folds.tla', text: '---- MODULE Folds ----\n====\n', stored: true },
  { name: 'tlc2/overrides/SequencesExt.class', text: 'code' },
]);
const sha256 = createHash('sha256').update(jar).digest('hex');

let folder: string;
let server: Server;
let requestedUrls: string[];
let environment: NodeJS.ProcessEnv;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'bisim-modules-'));
  requestedUrls = [];
  server = createServer((request, response) => {
    requestedUrls.push(request.url ?? '');
    response.end(jar);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  environment = { BISIM_CACHE: folder, BISIM_COMMUNITY_RELEASES: `http://127.0.0.1:${port}` };
});
afterEach(async () => {
  server.closeAllConnections();
  server.close();
  await rm(folder, { recursive: true, force: true });
});

describe('communityModules', () => {
  it('downloads the modules once, and caches them without their Java code', async () => {
    const options = { environment, pin: { release: '20', sha256 } };
    const modules = await communityModules(options);
    expect(await communityModules(options)).toBe(modules);
    expect(requestedUrls).toEqual(['/20/CommunityModules-deps.jar']);
    expect((await readdir(modules)).sort()).toEqual(['Folds.tla', 'SequencesExt.tla']);
    expect(await readFile(join(modules, 'SequencesExt.tla'), 'utf8')).toBe(sequencesExtText);
    expect(await readdir(join(folder, 'modules'))).toHaveLength(1);
  });

  it('rejects an archive with the wrong hash, reports both hashes and a next step, and leaves no files', async () => {
    const pin = { release: '20', sha256: '0'.repeat(64) };
    await expect(communityModules({ environment, pin })).rejects.toMatchObject({
      code: 'wrong-hash',
      message: expect.stringMatching(new RegExp(`${pin.sha256}[^]*${sha256}`)),
      next: expect.stringContaining('--library FOLDER'),
    });
    expect(await readdir(join(folder, 'modules'))).toEqual([]);
  });
});

describe('missingModule', () => {
  it.each([
    ['SequencesExt', /CommunityModules: add --community/],
    ['Apalache', /comes with Apalache/],
    ['Mine', /Put Mine.tla beside the spec/],
  ])('suggests where to get %s', (name, advice) => {
    const message = `Cannot find source file for module ${name} imported in module Sort.`;
    expect(missingModuleHint(message)).toMatch(advice);
  });

  it('returns undefined for other errors', () => {
    expect(missingModuleHint("Unknown operator: `y'.")).toBeUndefined();
  });
});
