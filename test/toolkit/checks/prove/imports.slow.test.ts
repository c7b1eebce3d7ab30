// Tests a proof that imports others. `Base` admits jobs up to a limit, and `Layer` wraps its actions.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import { listedRequest } from '../../../../conformance/checks/prove/listedRequest.ts';
import { openSolver } from '../../../../conformance/checks/prove/solver/solver.ts';
import { proveWithStoredHints } from '../../../../conformance/checks/prove/storedHints.ts';
import { findImport } from '../../../../conformance/project/config/declaredProof.ts';
import type { ProofReport } from '../../../../conformance/results/schemas/proveReport.ts';
import { hasJava } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';

const baseSpec = String.raw`---- MODULE Base ----
EXTENDS Integers
CONSTANTS Job, Limit
Least == 0
ASSUME Limit \in Int /\ Limit >= Least
VARIABLES queued, started, done, n
vars == <<queued, started, done, n>>
TypeOK == queued \subseteq Job /\ started \subseteq Job /\ done \subseteq Job /\ n \in Nat
Init == queued = {} /\ started = {} /\ done = {} /\ n = 0
HasRoom == n < Limit
Always == TRUE
Queue(j) == HasRoom /\ queued' = queued \cup {j} /\ n' = n + 1 /\ UNCHANGED <<started, done>>
Start(j) == j \in queued /\ started' = started \cup {j} /\ UNCHANGED <<queued, done, n>>
Finish(j) == j \in started /\ done' = done \cup {j} /\ UNCHANGED <<queued, started, n>>
Next == \E j \in Job : Queue(j) \/ Start(j) \/ Finish(j)
StartedQueued == started \subseteq queued
DoneQueued == done \subseteq queued
Bounded == n <= Limit
Inv == TypeOK /\ StartedQueued /\ DoneQueued /\ Bounded
AllQueued == started \cup done \subseteq queued
====
`;
const layerSpec = String.raw`---- MODULE Layer ----
EXTENDS Base
VARIABLE paid
LayerInit == Init /\ paid = {}
Pay(k) == k \notin paid /\ Queue(k) /\ paid' = paid \cup {k}
Run(k) == (Start(k) \/ Finish(k)) /\ UNCHANGED paid
LayerNext == \E k \in Job : Pay(k) \/ Run(k)
LayerTypeOK == paid \subseteq Job
QueuedPaid == queued \subseteq paid
LayerInv == LayerTypeOK /\ QueuedPaid
PayWhenIdle(m) == started = done /\ Pay(m)
TopNext == \E m \in Job : PayWhenIdle(m) \/ Run(m)
TopInv == paid \subseteq queued
Drop == queued' = {} /\ UNCHANGED <<started, done, n, paid>>
Toggle == done' = started \ done /\ UNCHANGED <<queued, started, n, paid>>
BusyInit == queued = {} /\ started = Job /\ done = {} /\ n = 0 /\ paid = {}
Negative == -1
B == INSTANCE Base
InstanceInv == B!TypeOK /\ LayerTypeOK /\ B!DoneQueued
====
`;

const cfg = (behaviour: string, constants = 'Limit = 2'): string =>
  `${behaviour} CONSTANTS Job = {j1, j2} ${constants}\n`;
const [baseSteps, layerSteps] = ['INIT Init NEXT Next', 'INIT LayerInit NEXT LayerNext'];
const row = (name: string, module: string, invariant: string, imports: string[] = []) => ({
  name,
  module,
  cfg: `${name}.cfg`,
  invariant,
  imports,
  any: ['Job', 'Limit'],
});
const base = { ...row('Base', 'Base', 'Inv'), lemmas: ['AllQueued'] };
const layer = row('Layer', 'Layer', 'LayerInv', ['Base']);
const listing = (...proofs: object[]) => ({ 'models.json': { proofs } });
const baseHint = (id: string, uses: string[]) => ({
  'Base.hints.json': {
    schema: 'bisim.hints.1',
    proofs: { Inv: { [id]: [{ uses, rlimit: 123_456, strategy: 0, triggers: false }] } },
  },
});

const project = new ToyProject();
const solver = await openSolver();
const cache = new Cache({ folder: join(project.cache, 'results') });
afterAll(() => {
  solver.close();
  project.remove();
});
beforeEach(() => {
  rmSync(join(project.root, 'Base.hints.json'), { force: true });
  project.write({
    'Base.tla': baseSpec,
    'Layer.tla': layerSpec,
    'Base.cfg': cfg(baseSteps),
    'Layer.cfg': cfg(layerSteps),
    'Top.cfg': cfg('INIT LayerInit NEXT TopNext'),
    ...listing(base, layer, row('Top', 'Layer', 'TopInv', ['Layer'])),
  });
});

const find = (name: string, libraries: string[] = []) =>
  findImport(name, { folder: project.root, libraries });

/** Skips the search at the cfg's constants, which would find a fault before any import could hide it. */
async function reportOf(name: string): Promise<ProofReport> {
  const request = { ...(await listedRequest(find(name), {})), skipInstance: true };
  return (await proveWithStoredHints(request, { solver, cache })).report;
}

const obligation = ({ obligations }: ProofReport, id: string) =>
  obligations.find((each) => each.id === id)!;

describe.skipIf(!hasJava)('a proof with imports', () => {
  it('reuses every layer, and proves only what is new', { tags: 'full' }, async () => {
    await reportOf('Base');
    const report = await reportOf('Top');
    expect(report).toMatchObject({
      result: 'proved',
      invariants: ['Inv', 'LayerInv', 'TopInv'],
      intermediateLemmas: ['AllQueued'],
      imports: [
        { name: 'Base', cached: true },
        { name: 'Layer', cached: false },
      ],
    });
    const own = report.obligations.filter((each) => each.queries > 0 && !each.importedFrom);
    expect(own.map(({ id }) => id)).toEqual(['consecution/PayWhenIdle/TopInv']);
  });

  it('inherits the invariant through an unnamed instance that renames a variable', async () => {
    project.write({
      'Renamed.tla': String.raw`---- MODULE Renamed ----
CONSTANTS Job, Limit
VARIABLES queued, started, done, count
INSTANCE Base WITH n <- count
ASSUME Limit \in Int /\ Limit >= Least
====`,
      ...listing(base, { ...row('Renamed', 'Renamed', 'TypeOK', ['Base']), cfg: 'Base.cfg' }),
    });
    const report = await reportOf('Renamed');
    expect(obligation(report, 'consecution/Queue/Bounded').importedFrom).toBe('Base');
  });

  it('stays cached when a comment of the base changes', async () => {
    await reportOf('Layer');
    project.write({
      'copy/Base.tla': baseSpec.replace('HasRoom ==', '\\* A comment.\nHasRoom =='),
      ...listing({ ...base, module: 'copy/Base' }, layer),
    });
    expect(await reportOf('Layer')).toMatchObject({ result: 'proved', cached: true });
  });

  it('tries the imported hints on an action that wraps none', async () => {
    project.write({
      'Layer.cfg': cfg('INIT LayerInit NEXT Toggle'),
      ...baseHint('consecution/Finish/DoneQueued', ['StartedQueued', 'DoneQueued']),
      ...listing({ ...base, lemmas: [] }, layer),
    });
    const checks = vi.spyOn(solver, 'check');
    const report = await reportOf('Layer');
    expect(report.result).toBe('proved');
    expect(obligation(report, 'consecution/Toggle/DoneQueued').importedFrom).toBeUndefined();
    expect(checks.mock.calls.map(([, { rlimit }]) => rlimit)).toContain(123_456);
    checks.mockRestore();
  });

  const unguarded = 'Limit = 2 HasRoom <- Always';
  const falseBase = {
    'Base.cfg': cfg(baseSteps, unguarded),
    'Layer.cfg': cfg(layerSteps, unguarded),
  };
  const overflow = 'consecution/Pay/Bounded';
  it.each([
    [
      'a new action',
      'consecution/Drop/StartedQueued',
      { 'Layer.cfg': cfg('INIT LayerInit NEXT Drop') },
    ],
    [
      'another Init',
      'initiation/BusyInit/StartedQueued',
      { 'Layer.cfg': cfg('INIT BusyInit NEXT LayerNext') },
    ],
    ['an override', overflow, { 'Layer.cfg': cfg(layerSteps, unguarded) }],
    [
      'a weaker assumption',
      'initiation/LayerInit/Bounded',
      { 'Layer.cfg': cfg(layerSteps, 'Limit = 2 Least <- Negative') },
    ],
    [
      'a constant that only the base fixes',
      'initiation/LayerInit/Bounded',
      {
        'Layer.cfg': cfg(layerSteps, 'Limit = 2 Least <- Negative'),
        ...listing({ ...base, any: ['Job'] }, layer),
      },
    ],
    [
      'a false base with edited hints',
      overflow,
      { ...falseBase, ...baseHint('consecution/Queue/Bounded', []) },
    ],
    ['an undecided base', overflow, { ...falseBase, ...listing({ ...base, rlimit: 1 }, layer) }],
    [
      'a changed base',
      overflow,
      { 'Base.tla': baseSpec.replace('n < Limit', 'n <= Limit - 1 \\/ n = 0') },
    ],
  ])('is refuted by %s', { tags: 'full' }, async (_, id, files) => {
    expect((await reportOf('Layer')).result).toBe('proved');
    project.write(files);
    expect(obligation(await reportOf('Layer'), id).status).toBe('refuted');
  });

  it('reuses a query through an instance, but not without the lemmas that it needed', async () => {
    project.write(listing(base, { ...layer, invariant: 'InstanceInv' }));
    const request = await listedRequest(find('Layer'), {});
    const weaker = { ...request, invariants: ['InstanceInv'], lemmas: [], skipInstance: true };
    const { report } = await proveWithStoredHints(weaker, { solver, cache });
    const steps = report.obligations.filter(
      ({ kind, goal }) => kind === 'consecution' && goal!.endsWith('DoneQueued'),
    );
    expect(steps).toMatchObject([{ importedFrom: 'Base' }, { status: 'refuted' }]);
  });

  it.each([{ invariant: 'Missing' }, { any: ['Missing'] }])(
    'refuses a base with %j',
    async (fault) => {
      project.write(listing({ ...base, ...fault }, layer));
      await expect(reportOf('Layer')).rejects.toThrow(/Base cannot be imported: .*"Missing"/);
    },
  );
});

describe('the name of an import', () => {
  it('is found in a library, or in the folder that it names', () => {
    const far = { ...base, name: 'Far', module: '../Base', cfg: '../Base.cfg' };
    project.write({ 'other/models.json': { proofs: [far] } });
    expect(find('other/Far').row.name).toBe('Far');
    expect(find('Far', [join(project.root, 'other')]).row.name).toBe('Far');
    expect(() => find('Far')).toThrow('there is no proof "Far"');
  });

  it('must not lead to a cycle', () => {
    project.write(listing({ ...base, imports: ['Layer'] }, layer));
    expect(() => find('Layer')).toThrow('Layer imports Base imports Layer');
  });
});
