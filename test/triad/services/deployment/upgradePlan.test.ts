/**
 * Tests which process is restarted next in an upgrade, and how far a region can be rolled back.
 * `reads` is the newest data format that a program can read. A node that has `pinned` a format
 * refuses to start any program that cannot read it. The process `e` is an endpoint, and the state
 * `silent` means that nothing listens at a process's address.
 */
import { expect, it } from 'vitest';
import type { RegionStatus } from '../../../../src/services/control/status/regionStatus.ts';
import type { Survey, SurveyedProcess } from '../../../../src/services/deployment/survey.ts';
import { upgradePlan } from '../../../../src/services/deployment/upgradePlan.ts';
import { lastRelease } from '../../../../src/services/region/releases.ts';
import { persistedFormats } from '../../../../src/services/region/formats.ts';

const [oldProgram, newProgram] = [
  { version: '1.0.0', reads: 3 },
  { version: '2.0.0', reads: 5 },
];
const ids = ['n1', 'n2', 'n3'];

/**
 * Builds the survey of a region that runs the old program and has one group. `overrides` changes
 * the fields of individual processes.
 */
function surveyOf(
  overrides: Readonly<Record<string, Partial<SurveyedProcess>>> = {},
  leader = 'n1',
): Survey {
  const roles = { n1: 'node', n2: 'node', n3: 'node', control: 'control', e: 'endpoint' } as const;
  const processes = Object.entries(roles).map(([name, role]): SurveyedProcess => {
    return {
      name,
      role,
      state: 'ready',
      ...oldProgram,
      ...(role === 'node' && { pinned: 2 }),
      ...overrides[name],
    };
  });
  const nodes = ids.map((node) => ({ node, leads: Number(node === leader) }));
  const groups = [{ group: 1, leader, members: ids.map((node) => ({ node, phase: 'follower' })) }];
  return { processes, status: { region: 'shop', nodes, groups } as unknown as RegionStatus };
}

const allUpgraded = Object.fromEntries([...ids, 'e', 'control'].map((name) => [name, newProgram]));

it('upgrades the nodes first, with leaders last among them, and rolls back the control plane and endpoints first', () => {
  const upgradeOrder = ['n2', 'n3', 'n1', 'e', 'control'];
  expect(upgradePlan(surveyOf(), newProgram)).toMatchObject({
    verdict: 'go',
    next: 'n2',
    order: upgradeOrder,
  });
  expect(upgradePlan(surveyOf(allUpgraded), newProgram)).toMatchObject({
    verdict: 'done',
    order: [],
  });
  expect(upgradePlan(surveyOf(allUpgraded), oldProgram).order).toEqual([
    'control',
    'e',
    'n2',
    'n3',
    'n1',
  ]);
});

it.each([
  ['1.1.0', '1.2.0'],
  ['1.9.0', '1.10.0'],
  ['1.0.0-rc.2', '1.0.0-rc.10'],
  ['1.0.0-rc.1', '1.0.0'],
  ['1.0.0+9', '1.0.1-rc.1+1'],
])('orders by version between %s and %s, which read the same formats', (earlier, later) => {
  const program = (version: string) => ({ version, reads: 3 });
  const processesRunning = (version: string, names = Object.keys(allUpgraded)) =>
    Object.fromEntries(names.map((name) => [name, program(version)]));
  const order = (overrides: Parameters<typeof surveyOf>[0], version: string): string =>
    upgradePlan(surveyOf(overrides), program(version)).order.join(' ');
  expect(order(processesRunning(earlier), later)).toBe('n2 n3 n1 e control');
  expect(order(processesRunning(later), earlier)).toBe('control e n2 n3 n1');
  const halfway = { ...processesRunning(earlier), ...processesRunning(later, [...ids, 'e']) };
  expect([order(halfway, earlier), order(halfway, later)]).toEqual(['e n2 n3 n1', 'control']);
});

it.each([
  [
    surveyOf({ n2: { ...newProgram, state: 'unready', reasons: ['it is copying'] } }),
    'n2 is not ready: it is copying',
  ],
  [surveyOf({ n2: { ...newProgram, state: 'stopped' } }), 'n2 does not answer'],
  [surveyOf({}, ''), 'group 1 has no leader'],
])('restarts no node until the previous one has recovered: %#', (survey, reason) => {
  expect(upgradePlan(survey, newProgram)).toMatchObject({ verdict: 'wait', reasons: [reason] });
});

it('does not restart a node that is the only link between two others', () => {
  const survey = surveyOf({
    n1: { peers: ['n3'] },
    n2: { peers: ['n3'] },
    n3: { peers: ['n1', 'n2'] },
  });
  expect(upgradePlan(survey, newProgram, 'n3')).toMatchObject({
    verdict: 'wait',
    reasons: ['n1 has no connection to n2', 'n2 has no connection to n1'],
  });
  expect(upgradePlan(survey, newProgram, 'n2').verdict).toBe('go');
});

it('starts with a node that is already down', () => {
  const survey = surveyOf({ n3: { state: 'stopped' } });
  expect(upgradePlan(survey, newProgram)).toMatchObject({ verdict: 'go', next: 'n3' });
  expect(upgradePlan(survey, newProgram, 'n1').verdict).toBe('wait');
});

it('is not done until every process is known to run the new version', () => {
  const stopped = surveyOf({ ...allUpgraded, n3: { ...newProgram, state: 'stopped' } });
  expect(upgradePlan(stopped, newProgram)).toMatchObject({
    verdict: 'wait',
    reasons: ['n3 does not answer'],
  });
  const { processes, status } = surveyOf(allUpgraded);
  for (const name of ['n3', 'control']) {
    const withOneSilent = processes.map((surveyed): SurveyedProcess =>
      surveyed.name === name ? { name, role: surveyed.role, state: 'silent' } : surveyed,
    );
    const plan = upgradePlan({ processes: withOneSilent, status }, newProgram);
    expect(plan).toMatchObject({ verdict: 'go', next: name });
  }
});

it.each(['n2', 'e'])('restarts no process while one cannot be queried: %s', (name) => {
  const survey = surveyOf({ ...allUpgraded, [name]: { state: 'unknown', reasons: ['no answer'] } });
  const reason = `${name} may be running but cannot be queried: no answer`;
  const waitVerdict = { verdict: 'wait', reasons: expect.arrayContaining([reason]) };
  expect([upgradePlan(survey, newProgram), upgradePlan(survey, newProgram, name)]).toMatchObject([
    waitVerdict,
    waitVerdict,
  ]);
});

it('does not roll back below the format that any node has pinned', () => {
  const survey = surveyOf({ ...allUpgraded, n3: { ...newProgram, pinned: 4 } });
  expect(upgradePlan(survey, oldProgram)).toMatchObject({
    verdict: 'refused',
    backTo: 4,
    order: [],
  });
  expect(upgradePlan(survey, { ...oldProgram, reads: 4 }).verdict).toBe('go');
});

it('assumes that a program without format pins wrote its newest format, if one has run on the folder', () => {
  const identity = {
    region: 'shop',
    node: 'n1',
    history: '',
    groups: [],
    placement: '',
    grantMs: 0,
  };
  // `bears` means that the folder has hosted a group that was created at run time. A start count
  // above the one in `formats` shows that a program without pins has run since.
  const identityWithPins = {
    ...identity,
    bears: true,
    formats: { pinned: 3, inUse: 3, starts: 7 },
  };
  const pins = [7, 8].map((starts) => persistedFormats({ ...identityWithPins, starts }).pinned);
  expect([...pins, persistedFormats(identity).pinned, persistedFormats(undefined).pinned]).toEqual([
    3, 5, 1, 0,
  ]);
});

it('lets a service upgrade, but not roll back, while a node’s machine is off', () => {
  const survey = surveyOf({ n2: { state: 'unknown', reasons: ['no answer'] } });
  const verdicts = [newProgram, { version: '0.9.0', reads: 2 }].map(
    (targetProgram) => upgradePlan(survey, targetProgram, 'control').verdict,
  );
  expect(verdicts).toEqual(['go', 'wait']);
});

it('upgrades a node that the others reject because of its version', () => {
  const refusingNode = { ...newProgram, state: 'unready', inUse: 5, pinned: 5 } as const;
  const survey = surveyOf({ n1: refusingNode, n2: refusingNode });
  expect(upgradePlan(survey, newProgram)).toMatchObject({ verdict: 'go', next: 'n3' });
});

const remedy = `Upgrade every process to ${lastRelease.version} first, or stop them all and then start this version.`;

it.each(['n2', 'e', 'control'])(
  'refuses while %s runs a version before the last release',
  (name) => {
    expect(upgradePlan(surveyOf({ [name]: { version: '0.5.0' } }), newProgram)).toMatchObject({
      verdict: 'refused',
      order: [],
      reasons: [`${name} runs version 0.5.0, which is older than ${lastRelease.version}`, remedy],
    });
  },
);

it('refuses while a running process reports no version', () => {
  const { processes, status } = surveyOf();
  const unnumbered = { name: 'm1', role: 'metadata', state: 'ready' } as const;
  expect(upgradePlan({ processes: [...processes, unnumbered], status }, newProgram)).toMatchObject({
    verdict: 'refused',
    reasons: [expect.stringContaining('m1 runs a version that reports no number'), remedy],
  });
});

it('upgrades from the last release', () => {
  const survey = surveyOf({ n2: { version: lastRelease.version } });
  expect(upgradePlan(survey, newProgram).verdict).toBe('go');
});

it('starts the stopped nodes of any release, once no older service runs', () => {
  const stopped = { state: 'stopped', version: '0.3.0' } as const;
  const nodes = { n1: stopped, n2: stopped, n3: stopped };
  expect(upgradePlan(surveyOf(nodes), newProgram).verdict).toBe('stopped');
  const withOlderEndpoint = surveyOf({ ...nodes, e: { version: '0.3.0' } });
  expect(upgradePlan(withOlderEndpoint, newProgram).verdict).toBe('refused');
});
