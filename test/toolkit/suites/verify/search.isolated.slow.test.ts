import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { verifyReportSchema } from '../../../../conformance/results/schemas/verifyReport.ts';
import { runInProcess, verifyInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';

/** Has infinitely many states, so it can only be sampled. */
const stairs = `---- MODULE Stairs ----
EXTENDS Naturals
VARIABLES up, down, width
Init == width = 1 /\\ up = 0 /\\ down = 0
Climb == up' = up + 1 /\\ UNCHANGED <<down, width>>
Descend == down < up /\\ down' = down + 1 /\\ UNCHANGED <<up, width>>
Next == Climb \\/ Descend
Spec == Init /\\ [][Next]_<<up, down, width>>
AboveGround == down <= up
NeverFalls == [][up' >= up]_up
FewDescents == [][down' < 3]_down
NeverNarrows == [][width' > width]_width
Returns == up > 2 /\\ up = down
Low == up < 2
====
`;

let project: ToyProject;
beforeAll(async () => {
  project = new ToyProject({
    'bisim.config.ts': "export default { specDirectories: [{ specs: 'specs' }] };",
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
  const search = { steps: 15_000 };
  const row = { model: 'Stairs', cfg: 'Stairs.cfg', mode: 'search', search, reach: [goal] };
  project.write({
    'specs/Stairs.cfg': `SPECIFICATION Spec\nINVARIANT AboveGround\nPROPERTY ${property}\n`,
    'specs/models.json': { models: [row] },
  });
  const { exitCode, stdout } = await runInProcess(project, ['verify', '--json']);
  return { ...verifyReportSchema.parse(JSON.parse(stdout)), exitCode };
}

it.skipIf(!hasJava)(
  'scores a search by the listed mutants that it kills',
  { tags: 'full' },
  async () => {
    const search = { steps: 300, seeds: 2, mutantSteps: 1_000 };
    const mutant = {
      title: 'edited',
      file: 'specs/Stairs.tla',
      find: 'down < up',
      property: 'AboveGround',
      killedBy: 'Stairs-Low',
      control: 'Stairs-Low',
    };
    const cfg = 'SPECIFICATION Spec\nINVARIANT AboveGround\n';
    project.write({
      'specs/Stairs-Low.cfg': `${cfg}CONSTRAINT Low\n`,
      'specs/Stairs-High.cfg': cfg,
      'specs/listed.json': [
        { ...mutant, id: 'wrong', replace: 'down <= up' },
        { ...mutant, id: 'harmless', replace: 'up > down' },
      ],
      'specs/models.json': {
        mutants: 'listed.json',
        models: [
          { model: 'Stairs-Low', cfg: 'Stairs-Low.cfg', mode: 'check' },
          { model: 'Stairs-High', cfg: 'Stairs-High.cfg', mode: 'search', tier: 'long', search },
        ],
      },
    });
    const { exitCode, report } = await verifyInProcess(project, ['--only', 'High']);
    expect(exitCode).toBe(0);
    expect(report.models[0]!.search).toMatchObject({
      steps: 600,
      mutants: [
        { id: 'wrong', kills: 2 },
        { id: 'harmless', kills: 0 },
      ],
    });
  },
);

describe.skipIf(!hasJava)('searched models', () => {
  it('check their properties without a binding, and claim nothing about code', async () => {
    const { exitCode, models, behaviours, gaps } = await verify(
      'NeverFalls NeverNarrows',
      'Returns',
    );
    expect([exitCode, behaviours]).toEqual([0, 0]);
    // No step changes the variables of NeverNarrows, so it is never evaluated.
    const unchecked = gaps!.filter(({ id }) => id === 'ineffective-formula');
    expect(unchecked).toMatchObject([{ name: 'NeverNarrows' }]);
    expect(models).toMatchObject([
      {
        verdict: 'ok',
        modelChecked: false,
        goals: [{ name: 'Returns', reached: true }],
      },
    ]);
  });

  it('find a step that violates an action property', async () => {
    const { exitCode, models, problems } = await verify('FewDescents', 'Returns');
    expect([exitCode, models[0]!.verdict]).toEqual([1, 'violation']);
    expect(problems).toEqual([expect.stringContaining('FewDescents')]);
  });
});
