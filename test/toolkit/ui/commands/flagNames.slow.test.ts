import { afterAll, expect, it } from 'vitest';
import { configSchema } from '../../../../conformance/config.ts';
import { modelsSchema } from '../../../../conformance/project/config/manifests.ts';
import { runInProcess } from '../../runInProcess.ts';
import { ToyProject } from '../../toyProject.ts';

const project = new ToyProject({});
afterAll(() => project.remove());

async function outputOf(line: string): Promise<string> {
  const { stdout, stderr } = await runInProcess(project, line.split(' '));
  return stdout + stderr;
}

it.each([
  ['verify --parallel 2', 'did you mean --workers?'],
  ['replay a.ts --parallel=2', 'did you mean --workers?'],
  ['coverage a.ts --parallel 2', 'did you mean --workers?'],
  ['mutate a.ts --parallel 2', 'did you mean --workers?'],
  ['linearize a.jsonl --limit 1s', 'did you mean --timeout?'],
  ['check A.tla --no-second-opinion', 'did you mean --checker?'],
  ['verify --second-opinion', 'did you mean --checker?'],
  ['replay a.ts --memoize-steps', 'No flag registered for --memoize-steps'],
  ['verify --tier fast', '(first|rest|default|long)'],
  ['replay a.ts --mode simulation', '(edges|tours|simulate|walk|'],
  ['init --parallel 2', 'No flag registered for --parallel\n'],
  ['linearize a.jsonl --timeout soon', 'soon is not a valid duration'],
  ['verify --worker 1', 'did you mean --workers?'],
  ['verify --prune-baselin', 'did you mean --prune-baseline?'],
])('refuses %s with "%s"', async (line, message) => {
  const { exitCode, stderr } = await runInProcess(project, line.split(' '));
  expect(stderr).toContain(message);
  expect(exitCode).toBe(2);
});

it('completes flags and their values', async () => {
  const flags = await outputOf('__complete verify --workers 2 --');
  expect(flags).toContain('--help-all\n');
  expect(flags).not.toMatch(/--workers|[A-Z]/);
  expect(await outputOf('__complete verify --w')).toBe('--workers\n--watch\n');
  expect(await outputOf('__complete verify --tier d')).toBe('default\n');
  expect(await outputOf('__complete explain nothing-ch')).toBe('nothing-checked\n');
});

it.each(['default', 'fast'])('stores the tier %s of a config or a manifest as fast', (tier) => {
  const clusters = [{ name: 'a', file: 'a.ts', tier }];
  const config = configSchema.parse({ clusters, tierCommands: { [tier]: 'make' } });
  expect([config.clusters[0]?.tier, config.tierCommands]).toEqual(['fast', { fast: 'make' }]);
  const entry = { name: 'A', module: 'A', cfg: 'A.cfg' };
  const manifest = modelsSchema.parse({
    models: [{ model: 'A', cfg: 'A.cfg', mode: 'check', tier }],
    proofs: [{ ...entry, invariant: 'Inv', any: [], tier }],
    combinations: [{ ...entry, vary: { N: [1, 2] }, states: { [tier]: 7 } }],
  });
  expect(manifest).toMatchObject({
    models: [{ tier: 'fast' }],
    proofs: [{ tier: 'fast' }],
    combinations: [{ states: { fast: 7 } }],
  });
});

it('refuses a setting under both names of the default tier', () => {
  const { error } = configSchema.safeParse({ gaps: {}, tierCommands: { default: 'a', fast: 'b' } });
  expect(error?.issues.map(({ path }) => path)).toEqual([['tierCommands']]);
});
