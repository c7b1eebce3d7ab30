// Tests the download of a JRE from a local server. A shell script is the fake Java.

import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import type { RequestListener } from 'node:http';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { extractArchive } from '../../../../conformance/base/io/extractArchive.ts';
import { download } from '../../../../conformance/tla/tlc/download.ts';
import { findJava, getJava, type Java } from '../../../../conformance/tla/tlc/java.ts';
import { jrePin } from '../../../../conformance/tla/tlc/jre/jrePin.ts';
import { hasToolchain } from '../../toolchains.ts';
import { serveJre, tarGz } from './jreMirror.ts';

let folder: string;
let notices: string[];

beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), 'bisim-jre-'));
  fs.mkdirSync(at('cache'));
  notices = [];
});
afterEach(() => {
  vi.unstubAllEnvs();
  fs.rmSync(folder, { recursive: true });
});

const at = (name: string): string => join(folder, name);
const cached = (): string[] => fs.readdirSync(at('cache'));
const advice = { code: 'no-java', next: expect.stringContaining('Install Java 25') };

function write(name: string, text: string): void {
  fs.mkdirSync(dirname(at(name)), { recursive: true });
  fs.writeFileSync(at(name), text, { mode: 0o755 });
}

function fakeJre({ home = 'jre', version = '25.0.5', exitCode = 0 } = {}): Buffer {
  write(`${home}/bin/java`, `#!/bin/sh\nexit ${exitCode}\n`);
  write(`${home}/release`, `JAVA_VERSION="${version}"\n`);
  write(`${home}/lib/modules`, 'classes');
  return tarGz(folder, home);
}

function get(variables: NodeJS.ProcessEnv, signal?: AbortSignal): Promise<Java> {
  const environment = { ...variables, BISIM_CACHE: at('cache') };
  return getJava({ environment, signal, onNotice: (text) => notices.push(text) });
}

describe('getJava', () => {
  it.each(['jre', 'jre/Contents/Home'])(
    'downloads a JRE in %s once for all callers',
    { tags: 'full' },
    async (home) => {
      const { environment, requests } = await serveJre(fakeJre({ home }));
      const found = await Promise.all([get(environment), get(environment), get(environment)]);
      const path = at(`cache/${cached()[0]}/${home}/bin/java`);
      expect(found).toEqual(Array(3).fill({ path, version: '25.0.5', major: 25 }));
      expect(requests).toHaveLength(1);
      expect(notices.filter((text) => text.includes('BISIM_JRE=off'))).toHaveLength(1);
    },
  );

  it.each([
    ['26.0.1', 26],
    ['21.0.10', 25],
  ])('with Java %s on PATH returns Java %i', async (version, major) => {
    fakeJre({ home: 'installed', version });
    const { environment } = await serveJre(fakeJre());
    expect(await get({ ...environment, PATH: at('installed/bin') })).toMatchObject({ major });
  });

  it.each([{ BISIM_JRE: 'off' }, { JAVA_HOME: '/nowhere' }])(
    'neither downloads nor uses a JRE with %j',
    async (setting) => {
      const { environment, requests } = await serveJre(fakeJre());
      await expect(get({ ...environment, ...setting })).rejects.toMatchObject(advice);
      expect(requests).toEqual([]);
      await get(environment);
      await expect(get({ ...environment, ...setting })).rejects.toMatchObject(advice);
    },
  );

  it.each<[string, RequestListener]>([
    ['404', (_request, response) => response.writeHead(404).end()],
    ['wrong checksum', (_request, response) => response.end('another file')],
    ['closed', (_request, response) => response.write('half', () => response.destroy())],
  ])('gives advice, keeps nothing and asks only once after "%s"', async (reason, respond) => {
    const { environment, requests } = await serveJre(fakeJre(), respond);
    const failure = { ...advice, message: expect.stringContaining(reason) };
    await expect(get(environment)).rejects.toMatchObject(failure);
    await expect(get(environment)).rejects.toMatchObject(failure);
    expect(requests).toHaveLength(1);
    expect(cached()).toEqual([]);
  });

  it('does not keep a JRE that cannot start', async () => {
    const { environment } = await serveJre(fakeJre({ exitCode: 1 }));
    await expect(get(environment)).rejects.toMatchObject(advice);
    expect(cached()).toEqual([]);
  });

  it('interrupts both the download and the wait for it', async () => {
    const { environment, server } = await serveJre(fakeJre(), () => undefined);
    const controller = new AbortController();
    const downloading = get(environment, controller.signal);
    await once(server, 'request');
    await expect(get(environment, AbortSignal.abort())).rejects.toMatchObject({
      code: 'interrupted',
    });
    controller.abort();
    await expect(downloading).rejects.toMatchObject({ code: 'interrupted' });
    expect(cached()).toEqual([]);
  });

  it.each<[string, (jre: string) => void]>([
    ['has lost a file', (jre) => fs.rmSync(join(jre, 'jre/lib/modules'))],
    ['has a truncated file', (jre) => fs.truncateSync(join(jre, 'jre/lib/modules'))],
    ['was not installed to the end', (jre) => fs.rmSync(join(jre, 'manifest.json'))],
    ['others can write', (jre) => fs.chmodSync(jre, 0o777)],
  ])('replaces a JRE that %s', async (_title, damage) => {
    const { environment, requests } = await serveJre(fakeJre());
    const java = await get(environment);
    damage(at(`cache/${cached()[0]}`));
    // With another PATH, the search is repeated as in a new process.
    expect(await get({ ...environment, PATH: '' })).toEqual(java);
    expect(requests).toHaveLength(2);
  });
});

it('downloads nothing in findJava', async () => {
  const { environment, requests } = await serveJre(fakeJre());
  await expect(findJava({ environment })).rejects.toMatchObject(advice);
  expect(requests).toEqual([]);
});

it('declines the JRE in all other tests', () => {
  expect(process.env['BISIM_JRE']).toBe('off');
});

describe('download', () => {
  async function expectTimeout(url: string): Promise<void> {
    const attempt = download({ url, sha256: '', idleTimeoutMs: 200 });
    await expect(attempt).rejects.toThrow('no answer');
  }

  it.each<[string, RequestListener]>([
    ['before', () => undefined],
    ['during', (_request, response) => response.write('half')],
  ])('gives up on a server that hangs %s its answer', async (_title, respond) => {
    await expectTimeout((await serveJre(Buffer.of(), respond)).url);
  });

  it('gives up on a proxy that hangs', async () => {
    const proxy = await serveJre(Buffer.of(), () => undefined);
    const tunnels: Socket[] = [];
    proxy.server.on('connect', (_request, socket: Socket) => tunnels.push(socket));
    onTestFinished(() => tunnels.forEach((socket) => socket.destroy()));
    vi.stubEnv('http_proxy', proxy.url);
    vi.stubEnv('no_proxy', '');
    await expectTimeout((await serveJre(Buffer.of())).url);
  });
});

describe('jrePin', () => {
  it('has a build of its own for each of seven platforms, and none for others', () => {
    const systems = ['linux', 'musl', 'darwin', 'win32'] as const;
    const pins = systems
      .flatMap((each) => [jrePin({}, each, 'x64'), jrePin({}, each, 'arm64')])
      .filter((pin) => pin !== undefined);
    expect(new Set(pins.map((pin) => pin.folder)).size).toBe(7);
    expect(pins.at(-1)!.url).toBe(
      'https://github.com/adoptium/temurin25-binaries/releases/download/jdk-25.0.5.1%2B2/OpenJDK25U-jre_x64_windows_hotspot_25.0.5.1_2.zip',
    );
    expect(jrePin({}, 'win32', 'arm64')).toBeUndefined();
    expect(jrePin({}, 'freebsd', 'x64')).toBeUndefined();
    expect(jrePin({}, 'linux', 'arm')).toBeUndefined();
  });
});

describe('extractArchive', () => {
  it.each(['ustar', 'pax', 'gnu'])('reads long names and copies links in %s', async (format) => {
    const long = `in/${'a'.repeat(80)}/${'b'.repeat(80)}`;
    write(long, 'long');
    write('in/base/LICENSE', 'terms');
    fs.linkSync(at('in/base/LICENSE'), at('in/hard'));
    fs.symlinkSync('../in/base/LICENSE', at('in/soft'));
    const sizes = await extractArchive(tarGz(folder, `--format=${format}`, './in'), at('out'));
    expect(Object.fromEntries(sizes)).toEqual({
      [long]: 4,
      'in/base/LICENSE': 5,
      'in/hard': 5,
      'in/soft': 5,
    });
    expect(fs.readFileSync(at('out/in/soft'), 'utf8')).toBe('terms');
  });

  it.skipIf(!hasToolchain('java'))('reads a zip archive with an empty file', async () => {
    write('in/bin/java.exe', 'program');
    write('in/empty', '');
    execFileSync('jar', ['cfM', 'in.zip', 'in'], { cwd: folder });
    const sizes = await extractArchive(fs.readFileSync(at('in.zip')), at('out'));
    expect(Object.fromEntries(sizes)).toEqual({ 'in/bin/java.exe': 7, 'in/empty': 0 });
  });

  it('rejects a tar archive that is cut short', async () => {
    write('in/file', 'x'.repeat(2_000));
    const cut = gzipSync(gunzipSync(tarGz(folder, 'in')).subarray(0, 1_500));
    await expect(extractArchive(cut, at('out'))).rejects.toThrow('truncated');
  });

  it('writes nothing outside its folder', async () => {
    write('outside/file', 'archived');
    fs.symlinkSync(at('outside'), at('link'));
    const escaping = ['../outside/file', at('outside/file')].map((name) =>
      tarGz(at('cache'), '-P', name),
    );
    const throughLink = tarGz(folder, 'link', 'link/file');
    fs.rmSync(at('outside/file'));
    for (const archive of escaping)
      await expect(extractArchive(archive, at('out'))).rejects.toThrow('outside its folder');
    await extractArchive(throughLink, at('out'));
    expect(fs.readdirSync(at('outside'))).toEqual([]);
  });
});
