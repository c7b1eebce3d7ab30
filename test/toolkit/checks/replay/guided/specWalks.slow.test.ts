import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { verifyReportSchema } from '../../../../../conformance/report/schemas/verifyReport.ts';
import { runInProcess } from '../../../runInProcess.ts';
import { hasJava, testJar } from '../../../tlcPresent.ts';
import { ToyProject } from '../../../toyProject.ts';

/** Has infinitely many states, so only walks can check it. */
const stairs = `---- MODULE Stairs ----
EXTENDS Naturals
VARIABLES up, down
Init == up = 0 /\\ down = 0
Climb == up' = up + 1 /\\ UNCHANGED down
Descend == down < up /\\ down' = down + 1 /\\ UNCHANGED up
Next == Climb \\/ Descend
Spec == Init /\\ [][Next]_<<up, down>>
AboveGround == down <= up
NeverFalls == [][up' >= up]_up
FewDescents == [][down' < 3]_down
Returns == up > 2 /\\ up = down
Underground == down > up
====
`;

let project: ToyProject;
beforeAll(async () => {
  project = new ToyProject({
    'bisim.config.ts': "export default { rooms: [{ specs: 'specs' }] };",
    'specs/Stairs.tla': stairs,
  });
  if (hasJava) vi.stubEnv('TLA2TOOLS_JAR', (await testJar()).path);
  vi.stubEnv('BISIM_CACHE', project.cache);
});
afterAll(() => {
  vi.unstubAllEnvs();
  project.remove();
});

async function verify(property: string, goal: string) {
  const guided = { steps: 300, specOnly: true };
  const row = { model: 'Stairs', cfg: 'Stairs.cfg', mode: 'guided', guided, reach: [goal] };
  project.write({
    'specs/Stairs.cfg': `SPECIFICATION Spec\nINVARIANT AboveGround\nPROPERTY ${property}\n`,
    'specs/models.json': { models: [row] },
  });
  const { exitCode, stdout } = await runInProcess(project, ['verify', '--json']);
  return { ...verifyReportSchema.parse(JSON.parse(stdout)), exitCode };
}

describe.skipIf(!hasJava)('guided walks of a spec alone', () => {
  it('check its properties without a binding, and claim nothing about code', async () => {
    const { exitCode, models, behaviours } = await verify('NeverFalls', 'Returns');
    expect([exitCode, behaviours]).toEqual([0, 0]);
    expect(models).toMatchObject([
      {
        verdict: 'ok',
        modelChecked: false,
        guided: { steps: 300, checked: ['AboveGround', 'NeverFalls'] },
        goals: [{ name: 'Returns', reached: true }],
      },
    ]);
  });

  it('find a step that violates an action property', async () => {
    const { exitCode, models, problems } = await verify('FewDescents', 'Returns');
    expect([exitCode, models[0]!.verdict]).toEqual([1, 'violation']);
    expect(problems).toEqual([expect.stringContaining('FewDescents')]);
  });

  it('are inconclusive if they miss a goal', async () => {
    const { exitCode, models } = await verify('NeverFalls', 'Underground');
    expect(exitCode).toBe(4);
    expect(models).toMatchObject([{ verdict: 'unknown', goals: [{ reached: false }] }]);
  });
});
