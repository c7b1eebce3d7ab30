/** Tests the command line itself: help, flags and exit codes. */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { assertBuildIsFresh, ToyProject } from './toyProject.ts';

let toy: ToyProject;
beforeAll(() => {
  assertBuildIsFresh();
  toy = new ToyProject();
});
afterAll(() => toy.remove());

describe('bisim', () => {
  it('prints help for itself and its commands, with an example', async () => {
    const generalHelp = await toy.run(['--help']);
    expect([generalHelp.exitCode, generalHelp.stderr]).toEqual([0, '']);
    expect(generalHelp.stdout).toContain('verify');
    const commandHelp = await toy.run(['verify', '--help']);
    expect(commandHelp.exitCode).toBe(0);
    expect(commandHelp.stdout).toMatch(/^Examples:\n.*\n {2}bisim verify/m);
    expect(commandHelp.stdout).toContain('--no-cache');
  });

  it('prints its version', async () => {
    const { exitCode, stdout } = await toy.run(['--version']);
    expect([exitCode, /^\d+\.\d+\.\d+$/m.test(stdout)]).toEqual([0, true]);
  });

  it('publishes the schema of its JSON', async () => {
    const { exitCode, stdout } = await toy.run(['schema']);
    expect(exitCode).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({
      properties: { schema: { const: 'bisim.verify.1' } },
    });
  });

  it('keeps its exit code if the reader of its output closes the pipe early', () => {
    const cli = fileURLToPath(new URL('../../dist/conformance/cli.js', import.meta.url));
    const piped = `"$0" "$1" schema | true; echo "\${PIPESTATUS[0]}"`;
    const output = execFileSync('bash', ['-c', piped, process.execPath, cli], { encoding: 'utf8' });
    expect(output).toBe('0\n');
  });

  it.each(['SIGINT', 'SIGTERM'])('reports a %s that arrives during startup', async (name) => {
    toy.write({
      'hooks.mjs': `export function resolve(specifier, context, next) {
        if (specifier.endsWith('runCommandLine.js')) process.kill(process.pid, '${name}');
        return next(specifier, context);
      }`,
    });
    const NODE_OPTIONS = '--loader ./hooks.mjs';
    const { exitCode, stdout } = await toy.run(['verify', '--json'], { NODE_OPTIONS });
    expect(exitCode).toBe(130);
    expect(JSON.parse(stdout)).toMatchObject({ verb: 'verify', verdict: 'interrupted' });
  });

  for (const args of [
    ['verfy'],
    ['verify', '--jsn'],
    ['verify', '--tier', 'slow'],
    ['verify', 'x'],
  ]) {
    it(`exits with 2 on: ${args.join(' ')}`, async () => {
      const { exitCode, stdout, stderr } = await toy.run(args);
      expect([exitCode, stdout]).toEqual([2, '']);
      expect(stderr).not.toBe('');
    });
  }

  it('exits with 2 if there is no config, and explains how to write one', async () => {
    const { exitCode, stderr } = await toy.run(['verify', '--config', 'no.config.ts']);
    expect(exitCode).toBe(2);
    expect(stderr).toMatch(/no\.config\.ts\nnext: /);
  });
});
