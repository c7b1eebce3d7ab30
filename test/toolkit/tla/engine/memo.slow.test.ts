// Differential tests of the memo on generated protocols: however it is configured, a search must
// find the same states in the same order, with the same counts, violations and errors, as without
// it. The long tier (BISIM_LONG=1) tries 20 seeds, with more searches for each.
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { EvaluationError } from '../../../../conformance/tla/engine/errors.ts';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import {
  defaultMemoPolicy,
  type MemoPolicy,
  type MemoStatistics,
} from '../../../../conformance/tla/engine/memo/searchMemo.ts';
import type { Program, State } from '../../../../conformance/tla/engine/program.ts';
import { RecordTable } from '../../../../conformance/tla/engine/search/recordTable.ts';
import { ValueCodec } from '../../../../conformance/tla/engine/search/valueCodec.ts';
import { readProgram } from '../../../../conformance/tla/engine/readProgram.ts';
import { show, type Value } from '../../../../conformance/tla/engine/value/value.ts';
import { exportXml, readExport } from '../../../../conformance/tla/spec/loadSpec.ts';
import { runTlc } from '../../../../conformance/tla/tlc/run.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';
import {
  anyPartialProtocol,
  anyTotalProtocol,
  moduleOfProtocols,
  protocolConstants,
} from './anyProtocol.ts';
import { isLong } from '../../../tier.ts';

const firstSeed = Number(process.env['BISIM_SEED'] ?? 1);
const seeds = Array.from({ length: isLong ? 20 : 1 }, (_, i) => firstSeed + i);
const { writeModule } = createSpecFolder();

const off: MemoPolicy = { ...defaultMemoPolicy, warmUpStates: Infinity };
/** The shapes are guessed from one state and a few walks, so some searches start again. */
const alwaysOn: MemoPolicy = { ...defaultMemoPolicy, warmUpStates: 0, failuresMax: Infinity };
/** Every set and map is divided, and every leaf is wide. */
const divided: MemoPolicy = { ...alwaysOn, wideMin: 0 };
/** Trees are split and paused all the time, and the memo often starts again. */
const unsteady: MemoPolicy = {
  ...alwaysOn,
  wideMin: 3,
  bytesMax: 0,
  trees: { missesPerReview: 2, visitsToKeepWhole: 9, visitsToKeepTree: 2, firstPause: 2 },
};

const codec = new ValueCodec(new RecordTable());
/** The last state of a trace need not be stored, and may then hold a lazy set. */
const formatState = (state: State) =>
  state.map((value) => show(codec.decode(codec.encode(value)))).join(', ');

function search(program: Program, memoPolicy: MemoPolicy) {
  const states: string[] = [];
  let statistics: MemoStatistics | undefined;
  try {
    const {
      trace,
      workers: _,
      ...result
    } = explore(program, {
      checkDeadlock: false,
      checksTemporal: true,
      memoPolicy,
      onMemo: (each) => (statistics = each),
      onComplete: (reached) => {
        const state: Value[] = [];
        for (let i = 0; i < reached.size; i++) {
          reached.read(i, state);
          states.push(formatState(state));
        }
      },
    });
    return {
      outcome: { ...result, states: [...states, ...trace.map(formatState)].join('\n') },
      ...statistics!,
    };
  } catch (error) {
    if (!(error instanceof EvaluationError)) throw error;
    return { outcome: { verdict: 'error', message: error.message }, ...statistics! };
  }
}

async function loadModule(name: string, text: string) {
  const module = await writeModule(name, text);
  const syntax = readExport(await exportXml({ module }));
  const programOf = async (cfgText: string) =>
    (await readProgram({ module, cfgText, withTemporal: true }, syntax)).program;
  return { module, programOf };
}

const cfgEndings = [
  'CONSTRAINT Within§ ACTION_CONSTRAINT Allowed§',
  'INVARIANT Inv§ CONSTRAINT Within§',
  'PROPERTY Prop§ VIEW View§',
];

/** The hidden variable is the same for all nodes, so TLC's classes do not depend on its order. */
const courierSpec = String.raw`
EXTENDS Integers, TLC, Bags
CONSTANT Nodes
VARIABLES post, heard, parity
vars == <<post, heard, parity>>
Init == post = EmptyBag /\ heard = [n \in Nodes |-> {}] /\ parity = 0
Send(n, to) == /\ n # to /\ BagCardinality(post) < 2 /\ parity' = 1 - parity /\ UNCHANGED heard
               /\ post' = post (+) SetToBag({[from |-> n, to |-> to]})
Receive(n) == \E m \in DOMAIN post :
  /\ m.to = n /\ post' = post (-) SetToBag({m})
  /\ heard' = [heard EXCEPT ![n] = heard[n] \cup {m.from}] /\ UNCHANGED parity
Next == \E n \in Nodes : Receive(n) \/ \E to \in Nodes : Send(n, to)
Spec == Init /\ [][Next]_vars /\ \A n \in Nodes : SF_vars(Receive(n))
Typed == heard \in [Nodes -> SUBSET Nodes] /\ DOMAIN post \subseteq [from : Nodes, to : Nodes]
Alike == Permutations(Nodes)
Seen == <<post, heard>>
Drained == \A n \in Nodes : (\E m \in DOMAIN post : m.to = n) ~> heard[n] # {}
Quiet == []<>(post = EmptyBag)
`;

describe.skipIf(!hasJava)('the memo', () => {
  it.each(seeds)(
    'changes no result of a search, with BISIM_SEED=%i',
    { tags: 'full' },
    async (seed) => {
      const protocols = [
        ...(await fc.sample(anyTotalProtocol, { seed, numRuns: 12 })),
        ...(await fc.sample(anyPartialProtocol, { seed: -seed, numRuns: 12 })),
      ];
      const { programOf } = await loadModule(`Protocols${seed}`, moduleOfProtocols(protocols));
      const verdicts = new Set<string>();
      let restarts = 0;
      for (const [i, protocol] of protocols.entries()) {
        const ownEnding = cfgEndings[i % cfgEndings.length]!;
        for (const ending of new Set(isLong ? [cfgEndings[0]!, ownEnding] : [ownEnding])) {
          const cfgText = `INIT Init§ NEXT Next§ ${protocolConstants} ${ending}`.replaceAll(
            '§',
            `${i}`,
          );
          const program = await programOf(cfgText);
          const { outcome } = search(program, off);
          verdicts.add(outcome.verdict);
          for (const policy of [alwaysOn, divided, unsteady]) {
            const memoized = search(program, policy);
            expect(memoized.outcome, `${cfgText}\n${protocol}`).toEqual(outcome);
            restarts += memoized.restarts;
            // Otherwise the plain program would have been compared with itself.
            if (outcome.verdict === 'ok') expect(memoized.failures, protocol).toBe(0);
            if (outcome.verdict === 'ok') expect(memoized.states, protocol).toBeGreaterThan(0);
          }
        }
      }
      expect([...verdicts].sort()).toEqual(['error', 'ok', 'violated']);
      expect(restarts).toBeGreaterThan(0);
    },
  );

  it.each(seeds)('counts the same states as TLC, with BISIM_SEED=%i', async (seed) => {
    const protocols = await fc.sample(anyTotalProtocol, {
      seed: seed + 1_000,
      numRuns: isLong ? 8 : 3,
    });
    const { module, programOf } = await loadModule(`Counted${seed}`, moduleOfProtocols(protocols));
    const cfg = `INIT Init NEXT Next ${protocolConstants} CONSTRAINT Within ACTION_CONSTRAINT Allowed CHECK_DEADLOCK FALSE`;
    const { verdict, message, distinct, generated } = await runTlc({
      module,
      cfg,
      timeoutMs: 150_000,
      memoryMb: 1_024,
      tiny: true,
    });
    expect(verdict, message).toBe('ok');
    expect(search(await programOf(cfg), alwaysOn).outcome).toMatchObject({
      verdict,
      distinct,
      generated,
    });
  });

  it('fails where the plain program does, and nowhere else', async () => {
    const { programOf } = await loadModule(
      'Failing',
      String.raw`
EXTENDS Integers, Sequences
VARIABLES n, v
Init == n = 0 /\ v = <<1, 2>>
Shrink == n = 0 /\ n' = 0 /\ v # <<>> /\ v' = Tail(v)
Discarded == v' = Tail(v) /\ n = 1 /\ n' = n
FailsUnused == Shrink \/ Discarded
Retype == n' = 1 /\ v' = IF n = 0 THEN {1} ELSE {"a"}
FailsOnUnion == Retype \/ (n = 1 /\ n' = 2 /\ v' = v \cup {2} /\ FALSE)
Wrap == n = 0 /\ n' = 1 /\ v' = {[k |-> 1]}
FailsInField == Wrap \/ (n = 1 /\ [k |-> "a"] \notin v /\ UNCHANGED <<n, v>>)
FailsOnRemoval == Wrap \/ (n = 1 /\ n' = n /\ v' = v \ {[k |-> "a"]})
OutsideDomain == n < 5 /\ n' = n + 1 /\ v' = [v EXCEPT ![3] = 1 \div 0]
`,
    );
    const run = async (next: string, policy: MemoPolicy) =>
      search(await programOf(`INIT Init NEXT ${next}`), policy);
    for (const next of ['FailsUnused', 'FailsOnUnion', 'FailsInField', 'FailsOnRemoval']) {
      const { outcome } = await run(next, off);
      expect(outcome.verdict).toBe('error');
      expect((await run(next, alwaysOn)).outcome).toEqual(outcome);
    }
    // The memo evaluates an EXCEPT's new value even for a key outside the domain.
    expect(await run('OutsideDomain', { ...alwaysOn, failuresMax: 2 })).toMatchObject({
      outcome: { verdict: 'ok', distinct: 6 },
      failures: 3,
      states: 0,
    });
  });

  it("filters a set afresh for each value of x', and checks what the constraints exclude", async () => {
    const { programOf } = await loadModule(
      'Filtering',
      String.raw`
EXTENDS Integers
VARIABLES n, x, s
Init == n = 0 /\ x = <<1, 1>> /\ s = {[v |-> 2, w |-> 1]}
Late == IF n < 200 THEN 1 ELSE 2
Count(isBad) == n \in 0..300 /\ n' = (IF isBad THEN -1 ELSE n + 1) /\ UNCHANGED s
Assigned == x' = <<Late, 1>> /\ Count(\E m \in s : m.v = x'[1])
Updated == x' = [x EXCEPT ![1] = Late] /\ Count({m \in s : m.v = x'[1]} # {})
Compared == x' = [x EXCEPT ![1] = Late] /\ Count(\E m \in s : x' = [x EXCEPT ![1] = m.v])
Enabled == UNCHANGED x /\ Count(ENABLED (x' = Late /\ {m \in s : m.v = x'} # {}))
Mistyped == UNCHANGED x /\ Count(n > 200 /\ [v |-> 3, w |-> "u"] \in s)
Unbounded == (UNCHANGED x /\ Count(FALSE)) \/ (n = 200 /\ x' = Nat /\ Count(TRUE))
Good == n >= 0
`,
    );
    for (const [cfg, verdict] of [
      ['Assigned INVARIANT Good', 'violated'],
      ['Updated INVARIANT Good', 'violated'],
      ['Compared INVARIANT Good', 'violated'],
      ['Enabled INVARIANT Good', 'violated'],
      ['Mistyped', 'error'],
      ['Unbounded CONSTRAINT Good', 'ok'],
    ]) {
      const program = await programOf(`INIT Init NEXT ${cfg}`);
      const { outcome } = search(program, off);
      expect(outcome.verdict, cfg).toBe(verdict);
      for (const policy of [alwaysOn, divided])
        expect(search(program, policy).outcome, cfg).toEqual(outcome);
    }
  });

  it('sees the state and the actions that replace the constants of an INSTANCE', async () => {
    await writeModule(
      'Inner',
      String.raw`
EXTENDS Integers
CONSTANTS Limit, Size, Bump(_)
VARIABLES a, b
Allowed == 0..Limit
Slots == 1..Size
Move == \E i \in Slots : Bump(i) /\ \E j \in Slots : a' = (a + j) % 5 /\ a \in Allowed
`,
    );
    const { programOf } = await loadModule(
      'Outer',
      String.raw`
EXTENDS Integers
CONSTANTS Limit, Bump(_)
VARIABLES a, b
Current == b
Add(i) == b' = (b + i) % 4
I == INSTANCE Inner WITH Size <- 2
Init == a = 0 /\ b = 0
Next == I!Move
`,
    );
    const direct = await loadModule(
      'Direct',
      String.raw`
EXTENDS Integers
VARIABLES a, b
Init == a = 0 /\ b = 0
Next == \E i \in 1..2 : b' = (b + i) % 4 /\ \E j \in 1..2 : a' = (a + j) % 5 /\ a \in 0..b
`,
    );
    const cfgText = 'INIT Init NEXT Next';
    const { states } = search(await direct.programOf(cfgText), off).outcome as { states: string };
    for (const policy of [off, alwaysOn])
      expect(
        search(await programOf(`${cfgText} CONSTANTS Limit <- Current Bump <- Add`), policy),
      ).toMatchObject({
        outcome: { states },
        failures: 0,
      });
  });

  it(
    'starts again when a set has more elements than there are bits',
    { tags: 'full' },
    async () => {
      const { programOf } = await loadModule(
        'Window',
        String.raw`
EXTENDS Integers
VARIABLES n, msgs
Init == n = 0 /\ msgs = {}
Next == \/ n < 4500 /\ n' = n + 1 /\ msgs' = (msgs \ {<<n - 5>>}) \cup {<<n>>}
        \/ \E m \in msgs : m[1] % 3 = 0 /\ UNCHANGED <<n, msgs>>
Inv == \A m \in msgs : m[1] # 4499 \/ n < 0
`,
      );
      const program = await programOf('INIT Init NEXT Next INVARIANT Inv');
      const { outcome } = search(program, off);
      expect(outcome).toMatchObject({ verdict: 'violated', distinct: 4_501 });
      expect(search(program, alwaysOn)).toMatchObject({ outcome, failures: 0, misfits: 1 });
    },
  );

  it('starts again when a variable changes its shape late', async () => {
    const { programOf } = await loadModule(
      'Shifting',
      String.raw`
EXTENDS Integers, TLC
VARIABLES n, v
Init == n = 0 /\ v = [a |-> 0, b |-> {<<0>>}]
Count == n < 400 /\ n' = n + 1
Turn == v' = [v EXCEPT !.a = (@ + 1) % 3, !.b = {<<n % 50>>}]
NewField == Count /\ IF n = 300 THEN v' = v @@ [c |-> 1] ELSE Turn
NoRecord == Count /\ IF n < 300 THEN Turn ELSE v' = n
OtherElements == Count /\ IF n < 300 THEN Turn ELSE v' = [v EXCEPT !.b = {"text"}]
NoSet == Count /\ IF n < 300 THEN Turn ELSE v' = [v EXCEPT !.b = <<n>>]
`,
    );
    for (const next of ['NewField', 'NoRecord', 'OtherElements', 'NoSet']) {
      const program = await programOf(`INIT Init NEXT ${next}`);
      const { outcome } = search(program, off);
      expect(outcome).toMatchObject({ verdict: 'ok', distinct: 401 });
      expect(search(program, divided), next).toMatchObject({ outcome, failures: 0, misfits: 1 });
    }
  });

  it('changes no result under a VIEW, a SYMMETRY or fairness', { tags: 'full' }, async () => {
    const { module, programOf } = await loadModule('Courier', courierSpec);
    for (const [sections, verdict] of [
      ['SYMMETRY Alike', 'ok'],
      ['VIEW Seen', 'ok'],
      ['VIEW Seen SYMMETRY Alike', 'ok'],
      ['PROPERTY Drained', 'ok'],
      ['PROPERTY Drained VIEW Seen', 'ok'],
      ['PROPERTY Quiet', 'violated'],
    ]) {
      const cfg = `SPECIFICATION Spec CONSTANT Nodes = {a, b, c} INVARIANT Typed ${sections}`;
      const program = await programOf(cfg);
      const { outcome } = search(program, off);
      expect(outcome.verdict, cfg).toBe(verdict);
      for (const policy of [alwaysOn, divided, unsteady])
        expect(search(program, policy), cfg).toMatchObject({ outcome, failures: 0 });
      if (!sections!.includes('SYMMETRY')) continue;
      const limits = { timeoutMs: 150_000, memoryMb: 1_024, tiny: true };
      const { distinct, generated } = await runTlc({ module, cfg, ...limits });
      expect(outcome, cfg).toMatchObject({ distinct, generated });
    }
  });
});
