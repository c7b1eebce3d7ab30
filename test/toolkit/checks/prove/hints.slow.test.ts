// Tests how a proof finds and stores the lemmas that each obligation needs, and how it explains an
// obligation that the solver does not decide.

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { loadInput } from '../../../../conformance/checks/prove/loadInput.ts';
import type { ProofRequest } from '../../../../conformance/checks/prove/request.ts';
import type { ProofProgress } from '../../../../conformance/checks/prove/run.ts';
import { Scopes } from '../../../../conformance/checks/prove/scope.ts';
import { openSolver } from '../../../../conformance/checks/prove/solver/solver.ts';
import {
  hintsPath,
  proveWithStoredHints,
} from '../../../../conformance/checks/prove/storedHints.ts';
import { failureParagraphs } from '../../../../conformance/report/text/proofText.ts';
import { proofSchema } from '../../../../conformance/results/schemas/proveReport.ts';
import { hasJava } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';
import { proofProblems } from '../../../../conformance/checks/prove/proofProblems.ts';

const project = new ToyProject({
  'Jobs.tla': String.raw`---- MODULE Jobs ----
EXTENDS Integers
CONSTANTS Job, Worker
VARIABLES queued, started, done, owner, n
TypeOK == /\ queued \subseteq Job /\ started \subseteq Job /\ done \subseteq Job
          /\ owner \in [Job -> Worker] /\ n \in Nat
Init == queued = {} /\ started = {} /\ done = {} /\ owner \in [Job -> Worker] /\ n = 0
Queue(j) == queued' = queued \cup {j} /\ UNCHANGED <<started, done, owner, n>>
Start(j) == j \in queued /\ started' = started \cup {j} /\ UNCHANGED <<queued, done, owner, n>>
Finish(j) == j \in started /\ done' = done \cup {j} /\ UNCHANGED <<queued, started, owner, n>>
Next == \E j \in Job : Queue(j) \/ Start(j) \/ Finish(j)
StartedQueued == started \subseteq queued
DoneQueued == done \subseteq queued
Zero == n = 0
Inv == TypeOK /\ Zero /\ StartedQueued /\ DoneQueued
Weak == TypeOK /\ Zero /\ DoneQueued
Busy == \A w \in Worker : \E j \in started : owner[j] = w
Stratified == \A j \in done : \E k \in 1 .. n : k > 3 /\ j \in queued
Square == n * n # 2
Ascending == \A i \in 1 .. n : \E k \in 1 .. n : k > i /\ k * 2 # n
====
`,
  'Jobs.cfg': 'INIT Init NEXT Next CONSTANTS Job = {j1, j2} Worker = {w1, w2}\n',
});
const solver = await openSolver();
afterAll(() => {
  solver.close();
  project.remove();
});

describe.skipIf(!hasJava)('a proof', () => {
  const module = join(project.root, 'Jobs.tla');
  const path = hintsPath(module);
  const id = 'consecution/Finish/DoneQueued';
  let base: ProofRequest;

  beforeAll(async () => {
    const input = await loadInput({ module }, join(project.root, 'Jobs.cfg'));
    const scope = { fixed: [] };
    base = { ...input, invariants: ['Inv'], properties: [], scope, skipInstance: true };
  });
  beforeEach(() => rmSync(path, { force: true }));

  const reportOf = async (changes: Partial<ProofRequest> = {}, shouldSave = false) =>
    (await proveWithStoredHints({ ...base, ...changes }, { solver }, shouldSave)).report;

  function writeHint(invariant: string, attempt: object): void {
    const attempts = [{ rlimit: 200_000, strategy: 0, triggers: false, ...attempt }];
    const proofs = { [invariant]: { [id]: attempts } };
    writeFileSync(path, JSON.stringify({ schema: 'bisim.hints.1', proofs }));
  }

  it(
    'saves a minimal core, and then repeats the proof without searching',
    { tags: 'full' },
    async () => {
      writeHint('Other', {});
      const sessions = vi.spyOn(solver, 'session');
      const searched = (): boolean => sessions.mock.calls.some(([each]) => each.producesCores);
      expect((await reportOf({}, true)).result).toBe('proved');
      expect(searched()).toBe(true);
      const text = readFileSync(path, 'utf8');
      expect(JSON.parse(text)).toMatchObject({
        proofs: {
          Other: { [id]: [{}] },
          Inv: { [id]: [{ uses: ['StartedQueued', 'DoneQueued'] }] },
        },
      });
      sessions.mockClear();
      await reportOf({}, true);
      expect([searched(), readFileSync(path, 'utf8')]).toEqual([false, text]);
      sessions.mockRestore();
      expect((await reportOf()).notes.join()).not.toContain('hints.json');
    },
  );

  it('retains the hints that another proof saved while it ran', async () => {
    const saving = reportOf({ invariants: ['TypeOK'] }, true);
    writeHint('Other', {});
    await saving;
    expect(JSON.parse(readFileSync(path, 'utf8'))).toMatchObject({
      proofs: { Other: { [id]: [{}] }, TypeOK: {} },
    });
  });

  const storedHints = (invariant: string): Record<string, unknown> =>
    (JSON.parse(readFileSync(path, 'utf8')) as { proofs: Record<string, Record<string, unknown>> })
      .proofs[invariant]!;

  it('writes no file if it proved nothing that needs a hint', async () => {
    const { notes } = await reportOf({ invariants: ['Weak'] }, true);
    expect([notes.at(-1), existsSync(path)]).toEqual([expect.stringMatching(/^No hints/), false]);
  });

  it('saves what it proved although a property is refuted', async () => {
    expect((await reportOf({ properties: ['Busy'] }, true)).result).toBe('refuted');
    expect(storedHints('Inv')[id]).toMatchObject([{ uses: ['StartedQueued', 'DoneQueued'] }]);
  });

  it.each(['TimeoutError', 'AbortError'])(
    'saves what it proved before a %s, and keeps the hints of the rest',
    async (errorName) => {
      const [property, older] = [
        'implication//Stratified',
        [{ rlimit: 7, strategy: 0, triggers: true }],
      ];
      const proofs = { Inv: { [property]: older } };
      writeFileSync(path, JSON.stringify({ schema: 'bisim.hints.1', proofs }));
      const controller = new AbortController();
      const onProgress = ({ proved, total }: ProofProgress): void => {
        if (proved === total - 1) controller.abort(new DOMException('', errorName));
      };
      const tools = { solver, signal: controller.signal, onProgress };
      const ending = await proveWithStoredHints(
        { ...base, properties: ['Stratified'] },
        tools,
        true,
      ).then(
        ({ report }) => report.problems[0]?.open,
        (error: Error) => error.name,
      );
      expect(ending).toEqual(errorName === 'AbortError' ? errorName : [property]);
      expect(storedHints('Inv')).toMatchObject({ [property]: older, [id]: [{}] });
    },
  );

  it.each([{ uses: [] }, { uses: ['Renamed'], strategy: 99 }])(
    'succeeds despite the stale hint %j',
    { tags: 'full' },
    async (attempt) => {
      writeHint('Inv', attempt);
      const { result, notes } = await reportOf();
      expect([result, notes.at(-1)]).toEqual(['proved', expect.stringContaining('out of date')]);
    },
  );

  it.each(['{', '{"schema": "bisim.hints.2", "proofs": {}}'])(
    'ignores the file %s',
    async (text) => {
      writeFileSync(path, text);
      const { result, notes } = await reportOf();
      expect([result, notes.at(-1)]).toEqual(['proved', expect.stringContaining('was ignored')]);
    },
  );

  it('does not assume a lemma that only a hint names', async () => {
    writeHint('Weak', { uses: ['StartedQueued', 'DoneQueued'] });
    expect((await reportOf({ invariants: ['Weak'] })).result).toBe('refuted');
  });

  it.each([
    ['Stratified', 'instances', 18],
    ['Square', 'nonlinear', 19],
    ['Ascending', 'cycle', 20],
  ])('attributes the difficulty of %s to %s', async (name, cause, line) => {
    const request = { ...base, invariants: ['TypeOK', name], properties: ['Zero'] };
    const { obligations } = (await new Scopes(request).widest()).scope.translation;
    const { queries, span } = obligations.at(-1)!;
    const suspects = queries[0]!.suspects({ name: 'Zero', span })!;
    expect(suspects.cause).toBe(cause);
    expect(suspects.items.map((each) => each.span.line)).toContain(line);
  });

  it('names the quantifiers of a cycle when an obligation is undecided', async () => {
    const invariants = ['TypeOK', 'Busy'];
    const report = await reportOf({ invariants, properties: ['Zero'], focus: 'Zero', rlimit: 1 });
    expect(proofSchema.parse(report)).toEqual(report);
    const text = failureParagraphs(proofProblems(report)).join('\n');
    expect(text).toContain(
      String.raw`Jobs.tla:17:27: \E j in Busy needs a new value for each instance of \A w`,
    );
    expect(text).toContain(
      String.raw`Jobs.tla:6:14: an implicit quantifier in TypeOK yields a new value of owner for each instance`,
    );
  });
});
