import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runInProcess } from '../runInProcess.ts';
import { hasJava, testJar } from '../tlcPresent.ts';
import { ToyProject } from '../toyProject.ts';

it.skipIf(!hasJava)(
  'is strict about a spec outside the project only with a cfg of the project',
  async () => {
    const cfg = 'INIT Init NEXT Next';
    const project = new ToyProject({
      'bisim.config.ts': 'export default { gaps: { strict: true } };',
      'Own.cfg': cfg,
    });
    const outside = mkdtempSync(join(tmpdir(), 'bisim-outside-'));
    onTestFinished(() => project.remove());
    onTestFinished(() => rmSync(outside, { recursive: true }));
    const spec = join(outside, 'Flip.tla');
    writeFileSync(
      spec,
      "---- MODULE Flip ----\nVARIABLE x\nInit == x = TRUE\nNext == x' = ~x\n====",
    );
    writeFileSync(join(outside, 'Flip.cfg'), cfg);
    const environment = { TLA2TOOLS_JAR: (await testJar()).path };
    const run = (args: string[]) => runInProcess(project, args, environment);
    const check = async (...flags: string[]): Promise<unknown> =>
      JSON.parse((await run(['check', spec, '--checker', 'engine', '--json', ...flags])).stdout);
    expect(await check()).toMatchObject({ exitCode: 0, strict: false });
    expect(await check('--config', 'Own.cfg')).toMatchObject({ exitCode: 4, strict: true });
    const both = ['--config', join(outside, 'Flip.cfg'), '--config', 'Own.cfg'];
    expect(await check(...both)).toMatchObject({ exitCode: 4, strict: true });

    const log = join(outside, 'run.ndjson');
    writeFileSync(log, '{"bisim":"trace","version":1,"process":"p"}\n{"action":"Next"}\n');
    const { stdout } = await run(['validate', spec, log, '--config', 'Own.cfg', '--json']);
    expect(JSON.parse(stdout)).toMatchObject({ strict: true });
  },
);
