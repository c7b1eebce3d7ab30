/**
 * Tests how `triad` refuses to start. The message must say what is wrong, where, and what to do
 * next, and no file may be created or modified.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import { canMount } from './badDisk.ts';
import { contentOf } from './contentOf.ts';
import { startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';

const main = join(import.meta.dirname, '../../../dist/src/main.js');
const limitMs = 180_000;

interface ExitResult {
  readonly code: number | null;
  readonly stderr: string;
}

/** Runs `triad` until it exits. If it hangs, the test times out. */
async function triad(...args: string[]): Promise<ExitResult> {
  const child = spawn(process.execPath, [main, ...args], {
    stdio: ['ignore', 'ignore', 'pipe'],
    env: { ...process.env, TRIAD_LOG: 'silent' },
  });
  let stderr = '';
  child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, stderr };
}

async function occupyPort(port = 0): Promise<{ port: number; server: Server }> {
  const server = createServer().listen(port, '127.0.0.1');
  await once(server, 'listening');
  return { port: (server.address() as AddressInfo).port, server };
}

let root: string;
let region: ProcessRegion;
let stoppedFolder: string;
beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'triad-refusals-'));
  region = await startProcessRegion({ groups: 1 });
  await region.client.put('a', 'b');
  // Make a second, stopped region by copying this one and giving it its own ports.
  const ids = region.dev.region.nodes.map(({ id }) => id);
  await Promise.all(ids.map((id) => region.dev.halt(id)));
  stoppedFolder = join(root, 'stopped');
  cpSync(region.folder, stoppedFolder, { recursive: true });
  for (const name of ['region.lock', ...ids.map((id) => join(id, 'lock'))]) {
    rmSync(join(stoppedFolder, name), { recursive: true, force: true });
  }
  const ports = await freePorts(2 * ids.length + 1, '127.0.0.1');
  const nextAddress = (): { host: string; port: number } => ({
    host: '127.0.0.1',
    port: ports.pop()!,
  });
  const { nodes, ...config } = region.dev.region;
  const nodesOnNewPorts = nodes.map((node) => ({
    ...node,
    address: nextAddress(),
    http: nextAddress(),
  }));
  const text = JSON.stringify({ ...config, control: nextAddress(), nodes: nodesOnNewPorts });
  writeFileSync(join(stoppedFolder, 'region.json'), text);
  for (const id of ids) region.dev.resume(id);
});
afterAll(async () => {
  await region.close();
  rmSync(root, { recursive: true });
});

describe('triad dev', () => {
  it(
    'refuses a folder that cannot be created, including one below /proc',
    { tags: 'full', timeout: limitMs },
    async () => {
      const file = join(root, 'file');
      writeFileSync(file, '');
      for (const folder of ['/proc/triad', join(file, 'region'), file]) {
        const { code, stderr } = await triad('dev', '--data', folder);
        expect([code, stderr]).toEqual([1, expect.stringContaining(`triad dev: ${folder} cannot`)]);
        expect(stderr).toMatch(/Pass a writable folder to --data\.\n$/);
      }
      expect([existsSync('/proc/triad'), readFileSync(file, 'utf8')]).toEqual([false, '']);
    },
  );

  it.skipIf(!canMount)(
    'refuses a read-only folder (skipped if tmpfs cannot be mounted)',
    { timeout: limitMs },
    async () => {
      const folder = join(root, 'read-only');
      mkdirSync(folder);
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'ro', 'tmpfs', folder]);
      try {
        for (const data of [folder, join(folder, 'below')]) {
          const { code, stderr } = await triad('dev', '--data', data);
          expect([code, stderr]).toEqual([1, expect.stringMatching(/EROFS.*to --data\.\n$/)]);
        }
      } finally {
        execFileSync('umount', [folder]);
      }
      expect(readdirSync(folder)).toEqual([]);
    },
  );

  it(
    'refuses a folder in which a region is running',
    { tags: 'full', timeout: limitMs },
    async () => {
      const link = join(root, 'link');
      symlinkSync(region.folder, link);
      const config = readFileSync(join(region.folder, 'region.json'));
      for (const folder of [region.folder, link]) {
        const { code, stderr } = await triad('dev', '--data', folder);
        expect([code, stderr]).toEqual([
          1,
          expect.stringContaining('a region is already running in this folder'),
        ]);
        expect(stderr).toContain('Stop it, or pass another folder to --data.');
      }
      expect(readFileSync(join(region.folder, 'region.json'))).toEqual(config);
      await region.client.put('a', 'still there');
    },
  );

  it(
    'refuses a port that is in use, and leaves nothing behind',
    { tags: 'full', timeout: limitMs },
    async () => {
      const { port, server } = await occupyPort();
      const newFolder = join(root, 'fresh');
      const { code, stderr } = await triad(
        'dev',
        '--data',
        join(newFolder, 'er'),
        '--control',
        `${port}`,
      );
      server.close();
      expect([code, stderr]).toEqual([
        1,
        expect.stringContaining(`127.0.0.1:${port}, needed by the control`),
      ]);
      expect(stderr).toContain('choose another with --control');
      expect(existsSync(newFolder)).toBe(false);
    },
  );

  it(
    'exits if the endpoint of an in-process region cannot start',
    { tags: 'full', timeout: limitMs },
    async () => {
      const [port] = await freePorts(1, '127.0.0.1');
      // The port is free until the control plane binds it.
      const flags = `--in-process --in-memory --groups 1 --control ${port} --port ${port}`;
      const { code, stderr } = await triad('dev', ...flags.split(' '));
      expect([code, stderr]).toEqual([1, expect.stringContaining('needed by the endpoint')]);
    },
  );

  it(
    'refuses to start an existing region if one of its ports is in use',
    { tags: 'full', timeout: limitMs },
    async () => {
      const config = JSON.parse(
        readFileSync(join(stoppedFolder, 'region.json'), 'utf8'),
      ) as RegionConfig;
      const before = contentOf(stoppedFolder);
      // A stale lock file, as left by a killed region, must not block the folder.
      writeFileSync(join(stoppedFolder, 'region.lock'), '999999999 1\n');
      const { port, server } = await occupyPort(config.nodes[1]!.address.port);
      const dev = await triad('dev', '--data', stoppedFolder);
      const node = await triad(
        'node',
        '--config',
        join(stoppedFolder, 'region.json'),
        '--node',
        'n2',
      );
      server.close();
      for (const { code, stderr } of [dev, node]) {
        expect([code, stderr]).toEqual([1, expect.stringContaining(`:${port}, needed by n2`)]);
        expect(stderr).toMatch(/Stop the process that uses the port, or change /);
      }
      expect(contentOf(stoppedFolder)).toEqual(before);
    },
  );

  it('refuses a config that it cannot read', { tags: 'full', timeout: limitMs }, async () => {
    const folder = join(root, 'newer');
    mkdirSync(folder);
    const config = JSON.parse(
      readFileSync(join(stoppedFolder, 'region.json'), 'utf8'),
    ) as RegionConfig;
    writeFileSync(join(folder, 'region.json'), JSON.stringify({ ...config, shards: 3 }));
    const before = contentOf(folder);
    const { code, stderr } = await triad('dev', '--data', folder);
    expect([code, stderr]).toEqual([2, expect.stringMatching(/region\.json: .*'shards'/)]);
    expect(contentOf(folder)).toEqual(before);
  });

  it.each([
    ['--groups', '0'],
    ['--groups', '-1'],
    ['--groups', 'x'],
    ['--control', '0'],
    ['--control', '65536'],
  ])('refuses %s %s', { tags: 'full', timeout: limitMs }, async (flag, value) => {
    const { code, stderr } = await triad('dev', flag, value);
    expect([code, stderr]).toEqual([2, expect.stringContaining(`Failed to parse "${value}"`)]);
  });
});

describe('triad node', () => {
  it(
    'refuses an invalid region config, and lists all its errors',
    { timeout: limitMs },
    async () => {
      const path = join(root, 'no-region.json');
      const config = JSON.parse(
        readFileSync(join(stoppedFolder, 'region.json'), 'utf8'),
      ) as RegionConfig;
      const [first, second] = config.nodes;
      const [group] = config.groups;
      const [member, ...members] = group!.members;
      const invalidMembers = [
        { ...member!, node: 'l1' },
        { ...member!, node: 'n9' },
        ...members,
        members[0]!,
      ];
      writeFileSync(
        path,
        JSON.stringify({
          ...config,
          nodes: [...config.nodes, { ...first, http: second!.http }],
          groups: [{ number: 2, members: invalidMembers }],
        }),
      );
      const { code, stderr } = await triad('node', '--config', path, '--node', 'n1');
      const errors = stderr.trim().replace(`triad node: ${path}: `, '').split('; ');
      const { host, port } = first!.address;
      expect([code, errors]).toEqual([
        2,
        [
          'two nodes are called n1',
          `${host}:${port} is listed twice`,
          `${second!.http.host}:${second!.http.port} is listed twice`,
          'groups must be numbered from 1 to 1, each number once',
          `group 2 has two members on ${members[0]!.node}`,
          `group 2 has two replicas called ${member!.replica}`,
          `group 2 has two replicas called ${members[0]!.replica}`,
          'group 2 has a storage replica on l1, which only hosts log replicas',
          'group 2 has a member on n9, which is not a configured node',
        ],
      ]);
    },
  );

  it('refuses an unknown node, and creates no folder for it', { timeout: limitMs }, async () => {
    const path = join(stoppedFolder, 'region.json');
    const { code, stderr } = await triad('node', '--config', path, '--node', 'n9');
    expect([code, stderr]).toEqual([
      2,
      expect.stringContaining("not one of the region's nodes: n1, n2"),
    ]);
    expect(existsSync(join(stoppedFolder, 'n9'))).toBe(false);
  });

  const runNode = (): Promise<ExitResult> =>
    triad('node', '--config', join(stoppedFolder, 'region.json'), '--node', 'n1');

  it(
    'refuses data that belongs to another config, and leaves it unchanged',
    { tags: 'full', timeout: limitMs },
    async () => {
      const path = join(stoppedFolder, 'region.json');
      const text = readFileSync(path, 'utf8');
      const config = JSON.parse(text) as RegionConfig;
      const [group] = config.groups;
      const changes: readonly [Partial<RegionConfig>, string][] = [
        [
          { groups: [group!, { ...group!, number: 2 }] },
          'groups is 2 in region.json but 1 in its data',
        ],
        [
          { groups: [{ ...group!, members: group!.members.slice(1) }] },
          'the members of group 1 are ',
        ],
        [{ region: 'other' }, "its data belongs to the region 'local'"],
      ];
      for (const [change, message] of changes) {
        writeFileSync(path, JSON.stringify({ ...config, ...change }));
        const before = contentOf(stoppedFolder);
        const result = await runNode();
        expect([result.code, result.stderr]).toEqual([2, expect.stringContaining(message)]);
        expect(result.stderr).toMatch(/Restore the region's original region\.json/);
        expect(contentOf(stoppedFolder)).toEqual(before);
      }
      writeFileSync(path, text);
      // Swap the folders of two nodes.
      const [firstFolder, secondFolder] = [join(stoppedFolder, 'n1'), join(stoppedFolder, 'n2')];
      const swapFolders = (): void => {
        renameSync(firstFolder, `${firstFolder}.aside`);
        renameSync(secondFolder, firstFolder);
        renameSync(`${firstFolder}.aside`, secondFolder);
      };
      swapFolders();
      const { code, stderr } = await runNode();
      swapFolders();
      expect([code, stderr]).toEqual([
        2,
        expect.stringContaining('belongs to n2. Start n2 on that data'),
      ]);
    },
  );

  /** Higher than the format version of any kind of file. */
  const newerFormat = 1_000;

  /** The first 16 bytes of a file identify its format. See src/storage/fileFormat.ts. */
  function markAsNewerFormat(path: string): void {
    const bytes = readFileSync(path);
    bytes.writeUInt32LE(newerFormat, 8);
    bytes.writeUInt32LE(crc32(bytes.subarray(0, 12)), 12);
    writeFileSync(path, bytes);
  }

  it(
    'refuses files in a newer format, and leaves them unchanged',
    { tags: 'full', timeout: limitMs },
    async () => {
      const folder = join(stoppedFolder, 'n1');
      const names = readdirSync(folder).filter((name) =>
        /^manifest|\.wal$|^items-format$/.test(name),
      );
      expect(names.length).toBeGreaterThan(2);
      for (const name of names) {
        const path = join(folder, name);
        const original = readFileSync(path);
        markAsNewerFormat(path);
        const before = contentOf(stoppedFolder);
        const { code, stderr } = await runNode();
        expect([name, code, stderr]).toEqual([
          name,
          1,
          expect.stringContaining(`${name} has format`),
        ]);
        expect(stderr).toMatch(/Run a newer version, or use another data folder\./);
        expect([name, contentOf(stoppedFolder)]).toEqual([name, before]);
        writeFileSync(path, original);
      }
    },
  );
});
