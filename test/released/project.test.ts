/**
 * What the first released version (8fc4b4c) made and recorded is read by today's: the project that its
 * `bisim init` wrote, with its binding as it was, recordings of two processes, and a saved graph. The
 * project's own suite is beside this file, and runs with the other tests.
 */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { decodeGraph } from '../../conformance/index.ts';
import { readRecording } from '../../conformance/check/recordedGraph.ts';
import { findJava } from '../../conformance/tlc/java.ts';

const here = import.meta.dirname;
const cli = join(here, '../../dist/conformance/cli.js');
const hasJava = await findJava().then(
  () => true,
  () => false,
);

it.skipIf(!hasJava)('validates recordings of then with the binding of then', async () => {
  const runs = ['runs/server.ndjson', 'runs/ann.ndjson'];
  const args = [cli, 'validate', 'test/lockBinding.ts', ...runs, '--merge', '--no-cache', '--json'];
  const { stdout } = await promisify(execFile)(process.execPath, args, {
    cwd: join(here, 'project'),
  });
  expect(JSON.parse(stdout)).toMatchObject({ verdict: 'ok', events: 3 });
});

it('reads a graph that was saved then', () => {
  const path = join(here, 'graph/MCScrub-Flip.graph');
  const { nodeCount, edgeCount } = decodeGraph(readRecording(path, readFileSync(path)).graph);
  expect([nodeCount, edgeCount]).toEqual([10_698, 40_652]);
});
