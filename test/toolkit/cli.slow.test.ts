/** Tests the command line as a process. The transcripts of `utilities` have its help and usage errors. */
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
  it('publishes the schema of its JSON', { tags: 'full' }, async () => {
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

  it.each(['SIGINT', 'SIGTERM'])(
    'reports a %s that arrives during startup',
    { tags: 'full' },
    async (name) => {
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
    },
  );
});
