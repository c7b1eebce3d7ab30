/**
 * The recordings and the graph of the first release (8fc4b4c) open, and so do the failures of 8e5fea97.
 * `project/` has the lock for which they were written.
 */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { readResultFile } from '../../conformance/ui/explore/results/readResultFile.ts';
import { unpackSteps } from '../../conformance/ui/explore/results/savedSteps.ts';
import { decodeGraph } from '../../conformance/tla/graph/saved/savedGraph.ts';
import { readRecording } from '../../conformance/checks/modelCheck/recordedGraph.ts';
import { findJava } from '../../conformance/tla/tlc/java.ts';

const here = import.meta.dirname;
const cli = join(here, '../../dist/conformance/cli.js');
const hasJava = await findJava().then(
  () => true,
  () => false,
);

it.skipIf(!hasJava)('validates old recordings with the old binding', async () => {
  const runs = ['runs/server.ndjson', 'runs/ann.ndjson'];
  const args = [cli, 'validate', 'test/lockBinding.ts', ...runs, '--merge', '--no-cache', '--json'];
  const { stdout } = await promisify(execFile)(process.execPath, args, {
    cwd: join(here, 'project'),
  });
  expect(JSON.parse(stdout)).toMatchObject({ verdict: 'ok', events: 3 });
});

it('reads a graph saved by the first release', () => {
  const path = join(here, 'graph/MCScrub-Flip.graph');
  const { nodeCount, edgeCount } = decodeGraph(readRecording(path, readFileSync(path)).graph);
  expect([nodeCount, edgeCount]).toEqual([10_698, 40_652]);
});

// Release 8e5fea97 saved these for a version of the project's lock that serves its queue backwards.
describe('saved failures and scenarios', () => {
  const project = join(here, 'project');
  function scenarioIn(name: string) {
    const read = readResultFile(join(here, 'failures', name), project);
    if (!('scenarios' in read)) throw new Error(`${name} was not read as a scenario`);
    return { ...read.scenarios[0]!, directory: read.directory };
  }

  it.each(['stored.json', 'replay.json'])('opens %s with its model and its states', (name) => {
    const { directory, model, steps } = scenarioIn(name);
    expect([directory, model.binding]).toEqual([project, 'test/lockBinding.ts']);
    expect(unpackSteps(steps).at(-1)).toMatchObject({
      action: 'Grant',
      state: { holder: '"bob"', line: '<<"ann">>' },
    });
  });

  it('opens a scenario whose steps have no stored states', () => {
    const { model, steps, watches } = scenarioIn('burst.scenario.json');
    expect([model.constants, watches]).toEqual([{ BucketCap: '4' }, ['bucket', 'spent']]);
    expect(unpackSteps(steps)[1]).toEqual({ action: 'Ask', args: [{ name: 'r', value: '"r1"' }] });
  });
});
