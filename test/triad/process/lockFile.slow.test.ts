/**
 * Tests `lockFile` with real processes. A lock excludes every other process that shares the folder,
 * and is released when its holder exits.
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { lockFile } from '../../../src/platform/lockFile.ts';
import { networkKind } from '../../../src/platform/networkFolder.ts';
import { isolationPrefix, canIsolate } from './namespaces.ts';

let folder: string;
let path: string;
const children: ChildProcess[] = [];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'triad-lock-'));
  path = join(folder, 'lock');
});
afterEach(() => {
  for (const child of children.splice(0)) child.kill('SIGKILL');
  rmSync(folder, { recursive: true });
});

const lockFileModule = join(import.meta.dirname, '../../../dist/src/platform/lockFile.js');

interface Contender {
  readonly outcome: string;
  readonly child: ChildProcess;
  kill(): Promise<void>;
}

/** Spawns a process that tries to take the lock, prints the outcome, and keeps running. */
async function spawnContender(commandPrefix: readonly string[] = []): Promise<Contender> {
  const code = `
    import { lockFile } from ${JSON.stringify(lockFileModule)};
    process.stdout.write((await lockFile(${JSON.stringify(path)})) === undefined ? 'refused' : 'held');
    setInterval(() => undefined, 1000);
  `;
  const command = [...commandPrefix, process.execPath, '--input-type=module', '--eval', code];
  const child = spawn(command[0]!, command.slice(1), { stdio: ['ignore', 'pipe', 'inherit'] });
  children.push(child);
  const [output] = (await once(child.stdout, 'data')) as [Buffer];
  return {
    outcome: output.toString(),
    child,
    async kill() {
      child.kill('SIGKILL');
      await once(child, 'exit');
    },
  };
}

describe('lockFile', () => {
  it('stays held by a process that is suspended', async () => {
    const { outcome, child } = await spawnContender();
    child.kill('SIGSTOP');
    expect([outcome, await lockFile(path)]).toEqual(['held', undefined]);
  });

  it('goes to exactly one of several contenders, and to the next once that one is killed', async () => {
    for (let round = 0; round < 2; round += 1) {
      const contenders = await Promise.all([
        spawnContender(),
        spawnContender(),
        spawnContender(),
        spawnContender(),
      ]);
      expect(contenders.map(({ outcome }) => outcome).sort()).toEqual([
        'held',
        'refused',
        'refused',
        'refused',
      ]);
      expect(await lockFile(path)).toBeUndefined();
      for (const { kill } of contenders) await kill();
    }
    const release = await lockFile(path);
    expect(readdirSync(folder)).toEqual(['lock']);
    await release?.();
    expect(readdirSync(folder)).toEqual([]);
  });

  it.skipIf(!canIsolate)(
    'excludes a process in another container, which cannot see our processes (skipped without root)',
    async () => {
      const release = await lockFile(path);
      expect((await spawnContender(isolationPrefix)).outcome).toBe('refused');
      await release?.();
      const isolated = await spawnContender(isolationPrefix);
      expect([isolated.outcome, await lockFile(path)]).toEqual(['held', undefined]);
    },
  );

  it.runIf(process.platform === 'linux')(
    'is not taken from a live process that has recorded only its id and start time',
    async () => {
      const startTime = readFileSync(`/proc/${process.ppid}/stat`, 'utf8')
        .split(') ')[1]!
        .split(' ')[19];
      writeFileSync(path, `${process.ppid} ${startTime}\n`);
      expect(await lockFile(path)).toBeUndefined();
    },
  );

  it('is taken over from a process that has exited, whatever the file contains', async () => {
    for (const content of [
      '999999999 1\n',
      `${process.pid} 12\n`,
      '0 kernel:999999999:1\n',
      '',
      'x',
    ]) {
      writeFileSync(path, content);
      const release = await lockFile(path);
      expect([content, release]).toEqual([content, expect.any(Function)]);
      await release?.();
      expect(readdirSync(folder)).toEqual([]);
    }
  });
});

describe('a network file system', () => {
  const mounts = [
    '24 1 254:1 / / rw - ext4 /dev/vda rw',
    '90 24 0:51 / /data rw,nosuid shared:7 - fuse.sshfs me@there:/data rw,user_id=0',
    '91 24 0:52 / /usb rw - fuseblk /dev/sdb1 rw',
  ].join('\n');
  it.each([
    ['nfs', 0x6969, 0],
    ['cifs', 0xff534d42, 0],
    ['fuse.sshfs', 0x65735546, 51],
    [undefined, 0x65735546, 52],
    [undefined, 0xef53, 0],
  ])('is recognized from its statfs type and the mount table: %s', (kind, type, device) => {
    expect(networkKind(type, mounts, device)).toBe(kind);
  });
});
