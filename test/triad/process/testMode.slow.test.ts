/**
 * Tests `triad dev --test`, a region for applications' own tests, both as a command and through the
 * Vitest setup that the manual shows.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { officialClient } from '../api/officialClient.ts';

const repository = join(import.meta.dirname, '../../..');
const main = join(repository, 'dist/src/main.js');

it('a test region serves on the port that it prints, until Ctrl-C', async () => {
  const child = spawn(process.execPath, [main, 'dev', '--stale', '0', '--port', '0']);
  onTestFinished(() => void child.kill());
  const greeting = String(await once(child.stdout, 'data'));
  expect(greeting).toContain('(seed 0)');
  const client = officialClient(/AWS_ENDPOINT_URL_DYNAMODB=(\S+)/.exec(greeting)![1]!);
  expect((await client.listTables({})).TableNames).toEqual([]);
  child.kill('SIGINT');
  expect(await once(child, 'exit')).toEqual([0, null]);
});

it.each([
  ['--test --host 0.0.0.0', 'pass --allow-remote'],
  ['--test --data folder', '--data needs a full region'],
  ['--host 127.0.0.1', 'require --test'],
  ['--port 0', 'requires --test'],
])('refuses %s', (flags, message) => {
  const result = spawnSync(process.execPath, [main, 'dev', ...flags.split(' ')], {
    timeout: 60_000,
  });
  expect(String(result.stderr)).toContain(message);
  expect(result.status).toBe(2);
});

it('runs the setup from the manual, and then lets the process exit', { tags: 'full' }, () => {
  const page = readFileSync(join(repository, 'docs/triad/testing.md'), 'utf8');
  const input = `${/```js test=\S+\n(.*?)```/s.exec(page)![1]}
    const teardown = await setup();
    console.log((await fetch(process.env.AWS_ENDPOINT_URL_DYNAMODB)).status);
    await teardown();`;
  const options = { input, cwd: repository, encoding: 'utf8', timeout: 120_000 } as const;
  const result = spawnSync(process.execPath, ['--input-type=module'], options);
  expect(result).toMatchObject({ status: 0, stdout: '200\n', stderr: '' });
});
