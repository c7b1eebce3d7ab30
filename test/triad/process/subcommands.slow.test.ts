/**
 * Runs the subcommands of the built `triad` once each, as an operator would, on one region of real
 * processes. The tests depend on each other's effects, in order.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { loadRoutes } from '../../../src/main/commandLine.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { officialClient, plainTable } from '../api/officialClient.ts';
import { hasJava } from '../../toolkit/tlcPresent.ts';
import { main } from './endpointProcess.ts';

const root = mkdtempSync(join(tmpdir(), 'triad-subcommands-'));
const [controlPort, apiPort, pagePort] = await freePorts(3, '127.0.0.1');
const endpoint = `http://127.0.0.1:${apiPort}`;
const client = officialClient(endpoint);
const pollOptions = { timeout: 120_000, interval: 200 };

const spawnTriad = (commandLine: string) =>
  execa(process.execPath, [main, ...commandLine.split(' ')], { reject: false, cwd: root });
type Child = ReturnType<typeof spawnTriad>;

const children: Child[] = [];
const tested = new Set<string>();

/** Declares the test of a subcommand. */
function testOf(name: string, title: string, body: () => Promise<void>, canRun = true): void {
  tested.add(name);
  it.skipIf(!canRun)(`triad ${name} ${title}`, body);
}

/** Runs a command that must succeed, and returns its output. */
async function run(commandLine: string): Promise<string> {
  const { exitCode, stdout, stderr } = await spawnTriad(commandLine);
  expect(exitCode, stdout + stderr).toBe(0);
  return stdout;
}

/** Starts a command that runs until Ctrl-C, and returns a function that stops it. */
async function start(commandLine: string): Promise<() => Promise<void>> {
  const child = spawnTriad(commandLine);
  children.push(child);
  await new Promise<void>((resolve, reject) => {
    child.stdout.on('data', (chunk) => String(chunk).includes('Ctrl-C') && resolve());
    void child.then(({ stderr }) => reject(new Error(`triad ${commandLine} ended: ${stderr}`)));
  });
  return async () => {
    child.kill('SIGINT');
    expect((await child).exitCode).toBe(0);
  };
}

let stopRegion: () => Promise<void>;
beforeAll(async () => {
  const ports = `--control ${controlPort} --port ${apiPort}`;
  stopRegion = await start(`dev --data region --groups 1 --record steps ${ports}`);
});
afterAll(async () => {
  client.destroy();
  for (const child of children) child.kill('SIGINT');
  await Promise.all(children);
  rmSync(root, { recursive: true, force: true });
});

const table = plainTable('music');
const item = { [table.KeySchema![0]!.AttributeName!]: { S: 'song' } };
const readItem = async (): Promise<unknown> =>
  (await client.getItem({ TableName: 'music', Key: item, ConsistentRead: true })).Item;

/** `dev` starts each of these in a process, and is not ready until they all respond. */
const startedByDev = ['node', 'control', 'metadata', 'endpoint'];

testOf('dev', 'serves the DynamoDB API', async () => {
  await client.createTable(table);
  const status = async (): Promise<unknown> =>
    (await client.describeTable({ TableName: 'music' })).Table?.TableStatus;
  await expect.poll(status, pollOptions).toBe('ACTIVE');
  await client.putItem({ TableName: 'music', Item: item });
  expect(await readItem()).toEqual(item);
});

testOf('status', 'lists the nodes', async () => {
  expect(await run('status --data region')).toMatch(/n1[^]*n2[^]*n3/);
});

testOf('top', 'lists the table', async () => {
  await expect.poll(() => run('top --data region --json'), pollOptions).toContain('music');
});

testOf('insights', 'says how to enable them', async () => {
  expect(await run('insights music --data region')).toContain('--table-name music');
});

testOf('page', 'serves the dashboard', async () => {
  const stop = await start(`page --data region --port ${pagePort}`);
  expect(await (await fetch(`http://127.0.0.1:${pagePort}/`)).text()).toContain('n1');
  await stop();
});

testOf('scrub', 'finds that the replicas agree', async () => {
  expect(await run('scrub --data region')).toContain(
    'groups equal, 0 differ, 0 not fully compared',
  );
});

testOf('split', 'splits a partition, and keeps its item', async () => {
  expect(await run('split music --data region --at V')).toContain('has split');
  expect(await readItem()).toEqual(item);
});

testOf('canary', 'creates the table that it probes', async () => {
  const stop = await start(`canary --config region/region.json --zone z1 --endpoint ${endpoint}`);
  const tables = async (): Promise<unknown> => (await client.listTables({})).TableNames;
  await expect.poll(tables, pollOptions).toContain('triad-canary');
  await stop();
});

testOf('recover', 'has nothing to do while every group has a quorum', async () => {
  expect(await run('recover --data region')).toBe('Every group has a quorum.');
});

testOf('upgrade', 'accepts the running version', async () => {
  expect(JSON.parse(await run('upgrade --check --data region --json'))).toHaveProperty('verdict');
});

testOf('backup', 'copies the stopped region', async () => {
  await stopRegion();
  expect(await run('backup --data region --to copy')).toContain('Copied n1, n2, n3');
});

testOf('restore', 'restores that copy', async () => {
  expect(await run('restore --from copy --data restored')).toContain('Restored n1, n2, n3');
});

testOf('keys', 'writes certificates', async () => {
  expect(await run('keys --config restored/region.json')).toContain('client.pem');
});

testOf(
  'validate',
  'accepts the steps that the region recorded',
  async () => {
    const output = await run('validate steps');
    expect(output).toMatch(/^ {2}\[unchecked-action\] .*Reconfigure/m);
    expect(output).toMatch(/^ok: \d+ groups, [1-9]\d* ok/m);
    expect(output).not.toContain('strict');
    expect(output.match(/^.*\(exit \d+\)$/gm)).toEqual([expect.stringMatching(/^ok: \d+ group/)]);
    expect(output).toMatch(/^Not checked:$[^]*^ {2}- range reads/m);
  },
  hasJava,
);

it('covers every subcommand but gameday, which runs a region of its own', async () => {
  const subcommands = Object.keys(await loadRoutes(undefined));
  expect(new Set(subcommands)).toEqual(new Set([...tested, ...startedByDev, 'gameday']));
});
