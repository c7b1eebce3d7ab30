/**
 * A lock excludes every other process that shares the folder, and is released when its holder
 * exits.
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClassicLevel } from 'classic-level';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { lockFile } from '../../src/world/lockFile.ts';
import { networkKind } from '../../src/world/networkFolder.ts';
import { apart, canBeApart } from './apart.ts';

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

const built = join(import.meta.dirname, '../../dist/src/world/lockFile.js');

interface Other {
  readonly says: string;
  readonly child: ChildProcess;
  end(): Promise<void>;
}

/** Spawns a process that tries to take the lock, prints the outcome, and keeps running. */
async function other(before: readonly string[] = []): Promise<Other> {
  const code = `
    import { lockFile } from ${JSON.stringify(built)};
    process.stdout.write((await lockFile(${JSON.stringify(path)})) === undefined ? 'refused' : 'held');
    setInterval(() => undefined, 1000);
  `;
  const command = [...before, process.execPath, '--input-type=module', '--eval', code];
  const child = spawn(command[0]!, command.slice(1), { stdio: ['ignore', 'pipe', 'inherit'] });
  children.push(child);
  const [said] = (await once(child.stdout, 'data')) as [Buffer];
  return {
    says: said.toString(),
    child,
    async end() {
      child.kill('SIGKILL');
      await once(child, 'exit');
    },
  };
}

describe('lockFile', () => {
  it('stays held by a process that is suspended', async () => {
    const { says, child } = await other();
    child.kill('SIGSTOP');
    expect([says, await lockFile(path)]).toEqual(['held', undefined]);
  });

  it('goes to exactly one of several contenders, and to the next once that one is killed', async () => {
    for (let round = 0; round < 2; round += 1) {
      const all = await Promise.all([other(), other(), other(), other()]);
      expect(all.map(({ says }) => says).sort()).toEqual(['held', 'refused', 'refused', 'refused']);
      expect(await lockFile(path)).toBeUndefined();
      for (const { end } of all) await end();
    }
    const release = await lockFile(path);
    expect(readdirSync(folder)).toEqual(['lock']);
    await release?.();
    expect(readdirSync(folder)).toEqual([]);
  });

  it.skipIf(!canBeApart)(
    'excludes a process in another container, which cannot see ours (skipped without root)',
    async () => {
      const release = await lockFile(path);
      expect((await other(apart)).says).toBe('refused');
      await release?.();
      const there = await other(apart);
      expect([there.says, await lockFile(path)]).toEqual(['held', undefined]);
    },
  );

  it('is taken over from an older release that has exited, whatever the file contains', async () => {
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

  it('detects an older release that runs in another container by its open item store', async () => {
    mkdirSync(join(folder, 'n1'));
    const items = new ClassicLevel(join(folder, 'n1/items'));
    await items.open();
    const kept = readFileSync(join(folder, 'n1/items/CURRENT'));
    await items.close();
    // The process id belongs to another container, so no such process exists here.
    writeFileSync(path, '999999999 1\n');
    const code = `
      import { ClassicLevel } from 'classic-level';
      await new ClassicLevel(${JSON.stringify(join(folder, 'n1/items'))}).open();
      process.stdout.write('open');
      setInterval(() => undefined, 1000);
    `;
    const earlier = spawn(process.execPath, ['--input-type=module', '--eval', code], {
      cwd: import.meta.dirname,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    children.push(earlier);
    await once(earlier.stdout, 'data');
    expect(await lockFile(path)).toBeUndefined();
    expect(readFileSync(path, 'utf8')).toBe('999999999 1\n');
    expect(kept.length).toBeGreaterThan(0);
    earlier.kill('SIGKILL');
    await once(earlier, 'exit');
    await (await lockFile(path))!();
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
  ])('is recognized: %s', (kind, type, device) => {
    expect(networkKind(type, mounts, device)).toBe(kind);
  });
});
