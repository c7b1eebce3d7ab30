import { spawnSync } from 'node:child_process';
import { beforeAll, expect, it } from 'vitest';
import { assertBuildIsFresh } from '../toyProject.ts';

const signals = new URL('../../../dist/conformance/base/io/signals.js', import.meta.url);

beforeAll(assertBuildIsFresh);

it.each(['SIGINT', 'SIGTERM'])('handles a %s that arrives just before user code loads', (name) => {
  const script = `import { onTerminationSignal, withDefaultSignals } from '${signals.href}';
    onTerminationSignal(() => console.log('handled'));
    process.kill(process.pid, '${name}');
    const load = async () => console.log('loaded');
    await withDefaultSignals(load).catch(({ message }) => console.log(message));`;
  const { stdout } = spawnSync(process.execPath, ['--input-type=module', '--eval', script]);
  expect(stdout.toString()).toBe('handled\ninterrupted\n');
});
