/**
 * Checks the files shipped for operators against the program. The systemd units must pass
 * `systemd-analyze verify`, and the commands in the units and the Containerfile must start a
 * region.
 */
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import pino from 'pino';
import { describe, expect, it } from 'vitest';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { startInProcessRegion } from '../../../src/services/local/inProcessRegion.ts';
import { connect } from '../../../src/services/requests/client.ts';

const repository = join(import.meta.dirname, '../../..');
const folder = join(repository, 'docs/triad/operating');
const main = join(repository, 'dist/src/main.js');
const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
const units = readdirSync(folder).filter((name) => name.endsWith('.service'));
const canVerify = spawnSync('systemd-analyze', ['--version']).status === 0;

describe('the systemd units', () => {
  it.skipIf(!canVerify)('pass systemd-analyze verify (skipped if it is not installed)', () => {
    const unitsFolder = mkdtempSync(join(tmpdir(), 'triad-units-'));
    const names = units.map((name) => {
      const instanceName = name.replace('@.', '@n1.');
      copyFileSync(join(folder, name), join(unitsFolder, instanceName));
      return join(unitsFolder, instanceName);
    });
    const { status, stderr } = spawnSync('systemd-analyze', ['verify', '--man=no', ...names], {
      encoding: 'utf8',
    });
    rmSync(unitsFolder, { recursive: true });
    expect([status, stderr]).toEqual([0, '']);
  });

  it.each(units)(
    '%s restarts without limit, and configures the archive as the manual describes',
    (name) => {
      const manual = readFileSync(join(repository, 'docs/triad/operating/deploy.md'), 'utf8');
      const unit = read(name);
      expect(unit.split('[Service]')[0]).toMatch(/^StartLimitIntervalSec=0$/m);
      if (/metadata|canary/.test(name)) return;
      for (const setting of ['ReadWritePaths', 'EnvironmentFile']) {
        const path = new RegExp(`^${setting}=-(.+)$`, 'm').exec(unit)?.[1];
        expect(manual).toContain(`\`${path}\``);
      }
    },
  );
});

/** Extracts the triad command lines that a file shows or runs. */
const commandsOf = (text: string): string[][] =>
  [...text.matchAll(/triad ((?:node|control|endpoint) --config .*)$/gm)].map(([, rest = '']) =>
    rest.split(' '),
  );

/** Returns the container's default command, followed by the examples in the Containerfile. */
function containerCommands(): string[][] {
  const text = read('Containerfile');
  const argumentsOf = (word: string): string[] =>
    JSON.parse(new RegExp(`^${word} (.*)$`, 'm').exec(text)![1]!) as string[];
  const [program = '', ...entrypointArgs] = argumentsOf('ENTRYPOINT');
  const { bin } = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8')) as {
    readonly bin: Readonly<Record<string, string>>;
  };
  const file = join(repository, bin[program] ?? program);
  return [argumentsOf('CMD'), ...commandsOf(text)].map((args) => [
    file,
    ...entrypointArgs,
    ...args,
  ]);
}

it(
  'the commands of the units and the container run a region, which stops on SIGTERM',
  { tags: 'full' },
  async () => {
    const data = mkdtempSync(join(tmpdir(), 'triad-commands-'));
    const [controlPort = 0, port = 0] = await freePorts(2, '127.0.0.1');
    const layout = { folder: data, groups: 1, inMemory: false, controlPort };
    // Create the region first, as an operator does by hand.
    const { region, close } = await startInProcessRegion({
      ...layout,
      logger: pino({ level: 'silent' }),
    });
    const client = connect(region.nodes, 1, { timeoutMs: 60_000 });
    await client.put('k', 'before');
    await close();
    const [unitNodeCommand, controlCommand, endpointCommand] = ['node@', 'control', 'endpoint'].map(
      (name) => {
        const unit = read(`triad-${name}.service`).replaceAll('/var/lib/triad', data);
        return [
          main,
          ...commandsOf(unit.replaceAll('%i', 'n2').replace(/8000 \$\w+/, `${port}`))[0]!,
        ];
      },
    );
    const [containerCommand, containerNodeCommand] = containerCommands();
    const start = (args: readonly string[]) =>
      execa(process.execPath, args, { cwd: data, reject: false });
    const isControlPlaneUp = () =>
      fetch(`http://127.0.0.1:${controlPort}/status`).then(({ ok }) => ok);

    // n3 is not started, so a write needs both of the other nodes.
    const processes = [
      controlCommand!,
      unitNodeCommand!,
      containerNodeCommand!,
      endpointCommand!,
    ].map(start);
    try {
      expect(await client.putIf('k', 'after', 'before')).toBe(true);
      await expect.poll(isControlPlaneUp, { timeout: 60_000 }).toBe(true);
      const isEndpointReady = () => fetch(`http://127.0.0.1:${port}/ready`).then(({ ok }) => ok);
      await expect.poll(isEndpointReady, { timeout: 60_000 }).toBe(true);
      // The container's default command also runs a control plane, which needs the same port.
      processes[0]!.kill('SIGTERM');
      await processes[0];
      processes.push(start(containerCommand!));
      await expect.poll(isControlPlaneUp, { timeout: 60_000 }).toBe(true);
    } finally {
      client.close();
      for (const child of processes) child.kill('SIGTERM');
    }

    expect((await Promise.all(processes)).map(({ exitCode }) => exitCode)).toEqual([0, 0, 0, 0, 0]);
    rmSync(data, { recursive: true });
  },
);
