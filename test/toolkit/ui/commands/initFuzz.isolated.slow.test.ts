/**
 * `bisim init --fuzz` writes a small replicated protocol. Each example must pass as written, and
 * fail after the edit that its comment describes.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { clusterExamples } from '../../../../conformance/ui/commands/init/examples.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasToolchain, noOptimizationEnvironment } from '../../toolchains.ts';
import { emptyProject, otherLanguages, testClusterExamples } from './languageExamples.ts';

describe('init --fuzz', () => {
  testClusterExamples([undefined]);
  describe('in other languages', { tags: 'full' }, () => {
    testClusterExamples(otherLanguages(clusterExamples));
  });

  it.skipIf(!hasToolchain('go'))(
    'writes a Go helper that reports a panic, and continues to serve',
    { tags: 'full', timeout: 600_000 },
    async () => {
      const project = emptyProject();
      await runInProcess(project, ['init', '--fuzz', '--language', 'go']);
      const requests = [
        { op: 'reset', seed: 1, detail: false },
        { op: 'start', node: 'a' },
        { op: 'deliver', node: 'a', from: 'b', id: 7 },
        { op: 'timer', node: 'a', name: 'heartbeat' },
      ];
      const output = execFileSync('go', ['run', './adapter'], {
        cwd: project.root,
        env: { ...process.env, ...noOptimizationEnvironment },
        input: requests.map((request) => JSON.stringify(request)).join('\n'),
        encoding: 'utf8',
      });
      expect(output.trimEnd().split('\n').slice(2)).toEqual([
        expect.stringMatching(/^@bisim {"error":"runtime error: index out of range.*goroutine/),
        '@bisim {"skipped":true}',
      ]);
    },
  );

  it('keeps an existing go.mod, and refuses to run twice', async () => {
    const project = emptyProject();
    project.write({ 'go.mod': 'module mine\n' });
    const args = ['init', '--fuzz', '--language', 'go'];
    expect((await runInProcess(project, args)).exitCode).toBe(0);
    expect(readFileSync(join(project.root, 'go.mod'), 'utf8')).toBe('module mine\n');
    expect((await runInProcess(project, args)).exitCode).toBe(2);
  });

  it.each(['c', 'cpp', 'c++'])('writes the header for %s', async (name) => {
    const project = emptyProject();
    await runInProcess(project, ['init', '--fuzz', '--language', name]);
    expect(existsSync(join(project.root, 'adapter/bisim_cluster.h'))).toBe(true);
  });
});
