// Tests that the claim of a proof is exactly what was proved: open constants may overlap unless an
// ASSUME separates them, and whatever else the proof assumes is part of the claim.

import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { loadInput } from '../../../../conformance/checks/prove/loadInput.ts';
import { outcomeText } from '../../../../conformance/report/text/outcomeText.ts';
import { separatingAssumptions } from '../../../../conformance/checks/prove/overlaps.ts';
import { prove, type Proof } from '../../../../conformance/checks/prove/prove.ts';
import type { ProofRequest } from '../../../../conformance/checks/prove/request.ts';
import { openSolver } from '../../../../conformance/checks/prove/solver/solver.ts';
import { suggest } from '../../../../conformance/checks/prove/suggest/suggest.ts';
import { githubSummary } from '../../../../conformance/ui/reporters/github.ts';
import { formatJunit } from '../../../../conformance/ui/reporters/junit.ts';
import { suggestionText } from '../../../../conformance/report/text/proofText.ts';
import { proofSummary } from '../../../../conformance/checks/prove/proofSummary.ts';
import { proveOutcome } from '../../../../conformance/report/outcomes/proveOutcome.ts';
import { proveReportSchema } from '../../../../conformance/results/schemas/proveReport.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { hasJava } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';

const tla = String.raw;

const spec = tla`---- MODULE Desk ----
EXTENDS Integers, FiniteSets
CONSTANTS A, B, Values, Names, Groups, Admins, Nil, Leader, Size, Case
ASSUME SizeIsNat == Case # "untyped" => Size \in Nat
ASSUME Named == SizeIsNat /\ (Case = "apart" => A \cap B = {} /\ Nil \notin A)
ASSUME \A m, n \in Nat : m <= n => m <= n + 1
ASSUME Case = "false" => \A n \in Nat : n < 100
VARIABLE x
Roots == {"admin"}
None == CHOOSE v : v \notin Values
Init == x = 0
Next == x' = 1 - x
TypeOK == x \in 0..1
Disjoint == \A a \in A, b \in B : a # b
Pairs == \A a \in A : <<a>> \notin {<<b>> : b \in B}
NoNil == Nil \notin A
NoNone == None \notin Values
NoString == "none" \notin A
NoName == "root" \notin Names
NoAdmin == A \cap Admins = {}
NotLeader == Leader # Nil
NoMember == \A g \in Groups : Nil \notin g
Both == Disjoint /\ NoNil
Unrelated == \A a \in A, b \in B : a \in A /\ b \in B
NoInteger == \A a \in A : a # -1
NoRecord == [id |-> 1] \notin A /\ {} \notin A
Strings == Names \subseteq STRING /\ A \cap STRING = {}
Mistyped == \A v \in (A \ {"none"}) \cup {"none"} : v # 1
Positive == Size >= 0
StaysZero == x = 0
Edges == {{n, a} : n \in 0..Size, a \in A}
MixedEdges == {{IF n > 0 THEN n ELSE TRUE, a} : n \in 0..Size, a \in A}
NoEdge == \A E \in SUBSET Edges, a \in A : {0, a} \notin E
NoMixedEdge == \A E \in SUBSET MixedEdges, a \in A : {TRUE, a} \notin E
Others(S) == IF \A a, b \in S : a = b THEN 0 ELSE 1
RECURSIVE Count(_)
Count(S) == IF Cardinality(S) = 0 THEN 0 ELSE 1 + Count(S \ {CHOOSE a \in S : TRUE})
CountsTwo == Count({1, 2}) = 2
====
`;

const project = new ToyProject({ 'Desk.tla': spec, 'Desk.cfg': '' });
const files = { spec: join(project.root, 'Desk.tla'), cfg: join(project.root, 'Desk.cfg') };
const solver = await openSolver();
afterAll(() => {
  solver.close();
  project.remove();
});

const cfgFor = (selected = 'plain', overrides = '') =>
  parseCfg(`INIT Init NEXT Next CONSTANTS A = {a1, a2} B = {b1} Names = {"n1"} Groups = {{g1}}
    Values = {v1} Admins <- Roots Nil = Nil None = None Leader = boss Size = 2 Case = "${selected}"
    ${overrides}`);

async function requestFor(
  goal: string,
  any: readonly string[],
  request: Partial<ProofRequest> = {},
): Promise<ProofRequest> {
  const input = await loadInput({ module: files.spec }, files.cfg, request.assume);
  const goals = { invariants: ['TypeOK'], properties: [goal], scope: { any } };
  return { ...input, cfg: cfgFor(), ...goals, skipInstance: true, ...request };
}

const proveGoal = async (...args: Parameters<typeof requestFor>): Promise<Proof> =>
  prove(await requestFor(...args), { solver });

describe.skipIf(!hasJava)('constants that no ASSUME separates', () => {
  it.each([
    ['Disjoint', ['A', 'B'], tla`A \cap B = {}`],
    ['Pairs', ['A', 'B'], tla`A \cap B = {}`],
    ['NoNil', ['A', 'B'], tla`Nil \notin A`],
    ['NoString', ['A'], tla`"none" \notin A`],
    ['NoName', ['Names'], tla`"root" \notin Names`],
    ['NoAdmin', ['A'], tla`A \cap Admins = {}`],
    ['NotLeader', ['Leader'], 'Leader # Nil'],
    ['NoMember', ['Groups'], tla`Nil \notin (UNION Groups)`],
  ])(
    'refute %s by an overlap that the engine confirms',
    { tags: 'full' },
    async (goal, any, assumption) => {
      const { verdict, refutations } = await proveGoal(goal, any, { focus: goal });
      expect(verdict).toBe('refuted');
      expect(separatingAssumptions(refutations[0]!)).toEqual([assumption]);
    },
  );

  it('get the complete ASSUME, under which the claim is then proved', async () => {
    const { report } = await proveGoal('Both', ['A', 'B']);
    const assume = report.separation?.assumptions ?? [];
    expect(assume.toSorted()).toEqual([tla`A \cap B = {}`, tla`Nil \notin A`]);
    expect(outcomeText(proveOutcome(files, report))).toContain(
      `add \`ASSUME ${assume.join(' /\\ ')}\` to the spec, or pass that formula to --assume ("assume" in models.json). The proof then succeeds.`,
    );

    const outcome = proveOutcome(files, (await proveGoal('Both', ['A', 'B'], { assume })).report);
    expect(proveReportSchema.parse(outcome.report)).toMatchObject({ exitCode: 0, assumed: assume });
    expect(outcomeText(outcome)).toContain(
      ` fixed, assuming that ${assume.join(', and that ')} (exit 0)`,
    );
    for (const text of [formatJunit(outcome), githubSummary(outcome)])
      expect(text).toMatch(/for any A, B that ASSUME allows.*assuming that.*notin A/);
  });

  it('are separated by an ASSUME in a suggestion', async () => {
    const request = await requestFor('Disjoint', ['A', 'B'], { skipSeparation: true });
    const suggestion = await suggest(request, await prove(request, { solver }), { solver });
    expect(suggestionText(suggestion)).toMatch(
      /ASSUME A \\cap B = \{\}\nIndInv == .*IndInv is proved .*, assuming that A \\cap B = \{\}\./s,
    );
  });

  it('are not blamed for a counterexample that needs no overlap', async () => {
    const { report } = await proveGoal('StaysZero', ['A', 'B'], {
      invariants: ['TypeOK', 'NoNil'],
      cfg: cfgFor('apart'),
    });
    expect(report.result).toBe('refuted');
    expect(report.separation).toBeUndefined();
  });

  it('still have strings that cannot be compared with integers', async () => {
    const { refutations } = await proveGoal('Mistyped', ['A'], { focus: 'Mistyped' });
    expect(refutations[0]?.counterexample.title).toBe('Mistyped is not always defined');
  });
});

describe.skipIf(!hasJava)('the claim of a proof', () => {
  it.each([
    ['Both', ['A', 'B'], 'apart', undefined],
    ['NoNone', ['Values'], 'plain', tla`None \notin Values`],
    ['NoInteger', ['B', 'A'], 'plain', 'the elements of A are distinct from all integers'],
    [
      'NoRecord',
      ['A'],
      'plain',
      'the elements of A are distinct from all records, tuples and functions and all sets',
    ],
    [
      'Strings',
      ['A', 'Names'],
      'plain',
      'the elements of A are distinct from all strings, and that Names is a set of strings',
    ],
    ['Positive', ['Size'], 'plain', 'Size is an integer'],
  ])('states what %s needs beyond the ASSUMEs', async (goal, any, selected, assumed) => {
    const { report } = await proveGoal(goal, any, { cfg: cfgFor(selected) });
    expect(report.result).toBe('proved');
    expect(proofSummary(report).split(', assuming that ')[1]).toBe(assumed);
  });

  it('needs no shared sort for sets that only an ASSUME compares', async () => {
    const { verdict, scope } = await proveGoal('Unrelated', ['A', 'B'], { cfg: cfgFor('apart') });
    expect(verdict).toBe('proved');
    expect(scope?.translation.merges.sorts.size).toBe(0);
  });
});

describe.skipIf(!hasJava)('a false statement', () => {
  it.each(['NoEdge', 'NoMixedEdge'])('about subsets of pairs is refuted: %s', async (goal) => {
    expect((await proveGoal(goal, ['A', 'Size'], { rlimit: 200_000 })).verdict).toBe('refuted');
  });

  it('is refuted if a recursion is a sum only until the cfg replaces Cardinality', async () => {
    expect((await proveGoal('CountsTwo', [])).verdict).toBe('proved');
    const cfg = cfgFor('plain', 'Cardinality <- Others');
    expect((await proveGoal('CountsTwo', [], { cfg })).verdict).toBe('refuted');
  });
});

describe.skipIf(!hasJava)('an assumption', () => {
  it('that an infinite set is finite makes the proof vacuous', async () => {
    const assume = [tla`IsFiniteSet({n \in Nat : n > Size})`];
    const { report } = await proveGoal('Positive', ['Size'], { assume, rlimit: 200_000 });
    expect(report).toMatchObject({ result: 'undecided', problems: [{ kind: 'vacuous' }] });
  });

  it('may use the name of another', async () => {
    const { report } = await proveGoal('Positive', ['Size']);
    expect(report).toMatchObject({ result: 'proved', notes: [] });
  });

  it('that the engine cannot evaluate blocks a refutation only if it is false', async () => {
    expect((await proveGoal('StaysZero', [])).verdict).toBe('refuted');
    const request = { cfg: cfgFor('false'), focus: 'StaysZero' };
    expect((await proveGoal('StaysZero', [], request)).verdict).toBe('undecided');
  });

  it.each([
    [tla`Nil \notin Nodes`, /cannot assume Nil \\notin Nodes: .*Nodes/s],
    ['TRUE) Extra == (TRUE', /not a single formula/],
    ['TRUE\n====', /several lines/],
  ])('is rejected if it is %j', async (formula, message) => {
    await expect(proveGoal('NoNil', ['A'], { assume: [formula] })).rejects.toThrow(message);
  });
});
