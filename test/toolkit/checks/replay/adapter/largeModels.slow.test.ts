/** Tests the modes that need no state graph, guided walks and simulation, through an adapter. */
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { hasJava } from '../../../tlcPresent.ts';
import { adapter, MailProject } from './mailProject.ts';

const mail = new MailProject();
const guided = ['--mode', 'guided', '--steps', '300'];
const simulation = ['--mode', 'simulate', '--num', '20'];
afterEach(() => expect(mail.runningProcessIds()).toEqual([]));
afterAll(() => mail.toy.remove());

describe.skipIf(!hasJava)('guided walks through an adapter', () => {
  // The adapter throws if it is asked to receive a message that was never sent.
  it.each(['', 'hides', 'chooses'])(
    'pass correct code with the option "%s"',
    { tags: 'full' },
    async (option) => {
      const { report } = await mail.replay(adapter(option), ...guided);
      expect(report).toMatchObject({ verdict: 'ok', steps: 300 });
      expect(report.guided!.actions.filter(({ taken }) => taken === 0)).toEqual([]);
      expect(report.knownBad.map(({ rejected }) => rejected)).toEqual([true, true]);
    },
  );

  it.each([
    ['lax', 'forbidden', 'Receive', 3],
    ['swaps', 'forbidden', 'Lose', 2],
    ['strict', 'missing', 'Read', 4],
    ['mutates', 'mutated', 'Send', 2],
    ['crashes', 'threw', 'Read', 2],
  ])('shrink the fault "%s" to a trace that fails again', async (fault, kind, action, steps) => {
    const { failure } = await mail.replay(adapter(fault), ...guided, '--save', 'saved');
    expect(failure).toMatchObject({ kind, action, steps });
    const again = await mail.replay(adapter(fault), '--trace', failure!.saved!);
    expect(again.failure).toMatchObject({ kind, action });
  });

  it('run from models.json, and never from the cache', { tags: 'full' }, async () => {
    const row = { model: 'Mail', cfg: 'Mail.cfg', mode: 'guided', guided: { steps: 100 } };
    const config = { parallel: 1, specDirectories: [{ specs: 'mail', exec: adapter() }] };
    mail.toy.write({
      'package-lock.json': '{}',
      'bisim.config.ts': `export default ${JSON.stringify(config)};`,
      'mail/models.json': { models: [row] },
    });
    for (let run = 0; run < 2; run += 1) {
      const { exitCode, stdout, stderr } = await mail.run(['verify']);
      expect(exitCode, stdout + stderr).toBe(0);
      expect(mail.readLines('requests').join()).toContain('"action":"Receive"');
    }
  });
});

describe.skipIf(!hasJava)('simulation through an adapter', () => {
  it('tries the disabled actions, with their picked arguments', async () => {
    const { failure } = await mail.replay(adapter('lax'), ...simulation);
    expect(failure).toMatchObject({ kind: 'forbidden', action: 'Receive', steps: 3 });
  });

  it('accepts correct code with hidden variables', { tags: 'full' }, async () => {
    const { report } = await mail.replay(adapter('hides'), ...simulation);
    expect(report.verdict).toBe('ok');
    expect(report.refusalsSkipped).toBeUndefined();
  });
});
