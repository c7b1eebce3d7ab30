// Tests downloading the TLA+ CommunityModules, from a local server that stands in for the release
// site.

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm, mkdir, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import {
  communityFolder,
  communityModules,
} from '../../../../conformance/tla/tlc/communityModules.ts';
import { missingModuleHint } from '../../../../conformance/tla/tlc/missingModule.ts';
import { zipOf } from './zipOf.ts';
import {
  fetchNeededModules,
  neededCommunityModules,
} from '../../../../conformance/tla/tlc/communityNeeds.ts';
import { specClosure } from '../../../../conformance/tla/modules/specClosure.ts';
import { specFiles } from '../../../../conformance/project/config/specFiles.ts';
import { getJar } from '../../../../conformance/tla/tlc/jar.ts';
import { loadSyntax } from '../../../../conformance/tla/spec/loadSpec.ts';
import { hasJava } from '../../tlcPresent.ts';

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
  vi.unstubAllEnvs();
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

async function specWith(
  body: string,
  others: Record<string, string> = {},
): Promise<{ module: string }> {
  for (const [name, text] of Object.entries({ Sort: body, ...others }))
    await writeFile(join(folder, `${name}.tla`), `---- MODULE ${name} ----\n${text}\n====\n`);
  await writeFile(join(folder, 'Sort.cfg'), '');
  return { module: join(folder, 'Sort.tla') };
}

describe('the need for the modules', () => {
  it.each([
    ['EXTENDS BagsExt', {}, ['BagsExt', 'Folds']],
    ['EXTENDS Mine', { Mine: 'B ≜ INSTANCE Bitwise' }, ['Bitwise']],
    ['EXTENDS BagsExt', { Folds: '' }, ['BagsExt']],
    [
      'EXTENDS SequencesExtTheorems\nA == SetToSeq({})',
      { Functions: '', Folds: '' },
      ['SequencesExt', 'FiniteSetsExt'],
    ],
    ['EXTENDS SequencesExtTheorems, Functions, Json', {}, []],
    ['EXTENDS Graphs', { Graphs: '' }, []],
    ['EXTENDS Graphs\n====\n---- MODULE Graphs ----', {}, []],
    ['---- MODULE Graphs ----\n====\nINSTANCE Graphs', {}, []],
    ['EXTENDS SequenceExt', {}, []],
    ['Graphs == "INSTANCE SVG" \\* EXTENDS Bitwise', { Unused: 'EXTENDS Graphs' }, []],
  ])('of %j beside %j is %j', async (body, others, needed) => {
    expect(neededCommunityModules(await specWith(body, others))).toEqual(needed);
  });

  it("counts the user's module among the spec's files if only one of them imports it", async () => {
    const { module } = await specWith('EXTENDS Graphs', { Folds: '' });
    expect(specClosure(module, []).files).toContain(join(folder, 'Folds.tla'));
  });

  it('is an error if the flag or the config declines them', async () => {
    await specWith('EXTENDS Graphs');
    const request = { spec: 'Sort.tla', from: folder };
    await expect(specFiles(request)).resolves.toMatchObject({ libraryPaths: [] });
    await expect(specFiles({ ...request, community: false })).rejects.toThrow('--no-community');
    await writeFile(
      join(folder, 'bisim.config.ts'),
      "export default { specDirectories: [{ specs: '.' }], community: false };",
    );
    await expect(specFiles(request)).rejects.toThrow('community: false');
  });
});

describe.skipIf(!hasJava)('a spec that needs the modules', () => {
  it('has them downloaded once, unless the environment declines', async () => {
    const tlc = await getJar();
    const options = { environment, pin: { release: '20', sha256 } };
    await fetchNeededModules(await specWith('EXTENDS SequenceExt'), tlc, options);
    const spec = await specWith('EXTENDS SequencesExt');
    const offline = { ...options, environment: { ...environment, BISIM_COMMUNITY: 'off' } };
    await expect(fetchNeededModules(spec, tlc, offline)).rejects.toMatchObject({
      next: expect.stringContaining('--library FOLDER'),
    });
    expect(requestedUrls).toEqual([]);
    for (const each of [options, options, offline]) await fetchNeededModules(spec, tlc, each);
    expect(requestedUrls).toHaveLength(1);
  });

  it('is parsed with those in the cache, and never with an archive that has another hash', async () => {
    const spec = { ...(await specWith('EXTENDS Bitwise')), jar: { jar: (await getJar()).path } };
    for (const [name, value] of Object.entries({ ...environment, BISIM_COMMUNITY: '' }))
      vi.stubEnv(name, value);
    await expect(loadSyntax(spec)).rejects.toMatchObject({ code: 'wrong-hash' });
    await mkdir(communityFolder());
    await writeFile(
      join(communityFolder(), 'Bitwise.tla'),
      '---- MODULE Bitwise ----\nOne == 1\n====\n',
    );
    expect((await loadSyntax(spec)).named('One')?.span.module).toBe('Bitwise');
  });
});

describe('missingModule', () => {
  it.each([
    ['SequencesExt', /CommunityModules: add --community/],
    ['Mine', /Put Mine.tla beside the spec/],
  ])('suggests where to get %s', (name, advice) => {
    const message = `Cannot find source file for module ${name} imported in module Sort.`;
    expect(missingModuleHint(message)).toMatch(advice);
  });

  it('returns undefined for other errors', () => {
    expect(missingModuleHint("Unknown operator: `y'.")).toBeUndefined();
  });
});
