/**
 * The oracle decides whether a spec allows a step between two given states. It must allow exactly
 * the steps that a search finds, and name the conjunct that rules out any other step.
 */
import { beforeAll, describe, expect, it } from 'vitest';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import type { Program } from '../../../../conformance/tla/engine/program.ts';
import { fromTla } from '../../../../conformance/tla/engine/fromTla.ts';
import {
  setOf,
  show,
  string,
  tuple,
  type Value,
} from '../../../../conformance/tla/engine/value/value.ts';
import { nearestAction } from '../../../../conformance/tla/transitions/nearestAction.ts';
import type { TlaValue } from '../../../../conformance/tla/value/value.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

/**
 * A lock with a queue and two clients. It has quantifiers, a nondeterministic choice, and a
 * variable that two actions leave unchanged.
 */
const lockSpec = String.raw`
EXTENDS Naturals, Sequences
CONSTANT Clients
VARIABLES holder, queue, turns
vars == <<holder, queue, turns>>
None == "none"
InQueue(c) == \E i \in 1..Len(queue) : queue[i] = c
Ask(c) ==
  /\ holder # c
  /\ ~InQueue(c)
  /\ queue' = Append(queue, c)
  /\ UNCHANGED <<holder, turns>>
Grant ==
  /\ holder = None
  /\ Len(queue) > 0
  /\ holder' = Head(queue)
  /\ queue' = Tail(queue)
  /\ turns' \in {turns, (turns + 1) % 3}
Release(c) == holder = c /\ holder' = None /\ UNCHANGED <<queue, turns>>
Init == holder = None /\ queue = <<>> /\ turns = 0
Next == Grant \/ \E c \in Clients : Ask(c) \/ Release(c)
Spec == Init /\ [][Next]_vars
`;
const cfgText = 'SPECIFICATION Spec\nCONSTANT Clients = {"a", "b"}\n';

type State = readonly Value[];
const formatState = (state: State): string => state.map(show).join(' ');

function reachableStates(program: Program): ReadonlyMap<string, State> {
  const states = new Map<string, State>();
  const addState = (): void => void states.set(formatState(program.next), [...program.next]);
  program.init(addState);
  for (const state of states.values()) program.step(state, addState);
  return states;
}

describe.skipIf(!hasJava)('the oracle', () => {
  let program: Program;
  beforeAll(async () => {
    const module = await writeModule('Lock', lockSpec);
    program = await loadProgram({ module, cfgText, withStepCheck: true, explainsSteps: true });
  });

  it.each(['Next', 'Apart'])(
    'distinguishes functions that change at one argument from those that change at several, in %s',
    { tags: 'full' },
    async (next) => {
      const module = await writeModule(
        'Places',
        String.raw`EXTENDS Naturals
VARIABLES a, b
P == {"p", "q"}
Set(f, p, n) == [f EXCEPT ![p] = n]
Own(p) == a' = Set(a, p, 1) /\ b' = [b EXCEPT ![p] = a[p]]
Both(p) == a' = [a EXCEPT !["p"] = 2, ![p] = 2] /\ UNCHANGED b
Other(p) == (IF a[p] = 2 THEN a' = [x \in P |-> 0] ELSE UNCHANGED a) /\ b' = Set(b, p, 3)
Init == a = [p \in P |-> 0] /\ b = a
Next == \E p \in P : Own(p) \/ Both(p) \/ Other(p)
Put(n, p, q) == a' = Set(a, p, n) /\ b' = Set(b, q, n)
Apart == (\E p \in P : Other(p)) \/ (\E p, q \in P : Put(1, p, q)) \/ \E p \in {"p"} : Put(2, p, p)`,
      );
      const functionsProgram = await loadProgram({
        module,
        cfgText: `INIT Init\nNEXT ${next}`,
        withStepCheck: true,
      });
      const states = reachableStates(functionsProgram);
      for (const [, before] of states) {
        const successors = new Set<string>();
        functionsProgram.step(before, () => successors.add(formatState(functionsProgram.next)));
        for (const [name, after] of states)
          expect(functionsProgram.judge(before, after) !== undefined).toBe(successors.has(name));
      }
    },
  );

  it('allows a pair of states if and only if the search finds it', () => {
    const states = [...reachableStates(program).values()];
    expect(states.length).toBeGreaterThan(20);
    for (const before of states) {
      const successors = new Set<string>();
      program.step(before, () => successors.add(formatState(program.next)));
      for (const after of states) {
        const isAllowed = program.judge(before, after) !== undefined;
        expect(isAllowed, `${formatState(before)} to ${formatState(after)}`).toBe(
          successors.has(formatState(after)),
        );
      }
    }
  });

  it('applies UNCHANGED within ENABLED to the step that ENABLED considers', async () => {
    const body = String.raw`
EXTENDS Naturals
VARIABLES x, y
Init == x = 0 /\ y = 0
Next == x' = x + 1 /\ UNCHANGED y /\ ENABLED (y' = 1 /\ x' = x /\ ~UNCHANGED y)`;
    const module = await writeModule('Inner', body);
    const innerProgram = await loadProgram({
      module,
      cfgText: 'INIT Init\nNEXT Next',
      withStepCheck: true,
    });
    const allows = (y: number): boolean => innerProgram.judge([0, y], [1, y]) !== undefined;
    expect([allows(0), allows(1)]).toEqual([true, false]);
  });

  it('names the action and its arguments', () => {
    const [a, none] = [string('a'), string('none')];
    const step = program.judge([none, tuple([]), 0], [none, tuple([a]), 0]);
    expect(step).toEqual({ action: 'Ask', args: [a] });
  });

  it('names the false conjunct of the closest action', () => {
    const [a, b, none] = [string('a'), string('b'), string('none')];
    const [before, after] = [
      [none, tuple([a, b]), 0],
      [a, tuple([b]), 2],
    ];
    expect(program.judge(before, after)).toBeUndefined();
    const { action, conjunct } = nearestAction(program, before, after);
    // Subtract one for the MODULE line that `writeModule` adds, and one because lines count from 1.
    const line = lockSpec.split('\n')[conjunct!.line - 2];
    expect([action, line]).toEqual(['Grant', String.raw`  /\ turns' \in {turns, (turns + 1) % 3}`]);
  });

  it('prefers the action whose effects hold to one whose guards hold', () => {
    const [a, b] = [string('a'), string('b')];
    // Release(b) is enabled, and Grant fails at its first conjunct.
    const nearest = nearestAction(program, [b, tuple([a]), 0], [a, tuple([]), 1]);
    expect(nearest).toMatchObject({ action: 'Grant', isDisabled: true });
    expect(lockSpec.split('\n')[nearest.conjunct!.line - 2]).toBe(String.raw`  /\ holder = None`);
  });

  it('names the false conjunct within a quantifier, for the element that satisfies the most conjuncts', async () => {
    const body = String.raw`
EXTENDS Naturals
VARIABLES mail, got
Init == mail = {<<"in", 1>>, <<"in", 5>>, <<"out", 9>>} /\ got = 0
Take ==
  /\ \E m \in mail :
       /\ m[1] = "in"
       /\ m[2] > 3
       /\ got' = m[2]
  /\ UNCHANGED mail
Next == Take`;
    const module = await writeModule('Mail', body);
    const mailProgram = await loadProgram({
      module,
      cfgText: 'INIT Init\nNEXT Next',
      withStepCheck: true,
      explainsSteps: true,
    });
    const [now] = reachableStates(mailProgram).values();
    const lineOf = (got: number, messages = now![0]!): string | undefined =>
      body
        .split('\n')
        [nearestAction(mailProgram, [messages, 0], [messages, got]).conjunct!.line - 2]?.trim();
    expect(mailProgram.judge(now!, [now![0]!, 5])).toMatchObject({
      action: 'Take',
    });
    expect(lineOf(1)).toBe(String.raw`/\ got' = m[2]`);
    expect(lineOf(1, setOf([tuple([string('in'), 1])]))).toBe(String.raw`/\ m[2] > 3`);
    expect(lineOf(1, setOf([]))).toBe(String.raw`/\ \E m \in mail :`);
  });

  it('names the false conjunct in the branch that an IF takes', async () => {
    const body = String.raw`
EXTENDS Integers
VARIABLE x
Init == x = 0
Go ==
  IF x > 0
  THEN /\ x' > x
       /\ x' = x + 1
  ELSE CASE x = 0 -> x' = 7
         [] OTHER -> x' = 8
Next == Go`;
    const module = await writeModule('Branch', body);
    const branchProgram = await loadProgram({
      module,
      cfgText: 'INIT Init\nNEXT Next',
      explainsSteps: true,
    });
    const lineOf = (now: number, next: number): string | undefined =>
      body.split('\n')[nearestAction(branchProgram, [now], [next]).conjunct!.line - 2]?.trim();
    expect([lineOf(1, 1), lineOf(1, 3)]).toEqual([
      String.raw`THEN /\ x' > x`,
      String.raw`/\ x' = x + 1`,
    ]);
    expect(lineOf(0, 1)).toBe("ELSE CASE x = 0 -> x' = 7");
    expect(lineOf(-1, 1)).toBe("[] OTHER -> x' = 8");
  });

  it.each([
    ['Deep(1) = 0', /Bad \(Without\.tla:\d+\) has no value: the recursion is too deep/],
    ['x \\in SUBSET (1..40)', /has no value: the integer 0 where a set should be/],
    ['Cardinality(SUBSET (1..40)) = x', /has no value: SUBSET of 1099511627776 elements/],
    ['(CHOOSE y \\in {1} : y = 2) = x', /has no value: CHOOSE finds no matching element/],
    ['Head(<<>>) = x', /has no value: Head of the empty sequence/],
  ])('fails immediately with the reason why %s cannot be evaluated', async (expression, reason) => {
    const module = await writeModule(
      'Without',
      `EXTENDS Integers, Sequences, FiniteSets\nVARIABLE x\nRECURSIVE Deep(_)\nDeep(n) == Deep(n) + 1\nBad == ${expression} /\\ x' = x\nInit == x = 0\nNext == Bad`,
    );
    const failingProgram = await loadProgram({
      module,
      cfgText: 'INIT Init\nNEXT Next',
      withStepCheck: true,
    });
    expect(() => failingProgram.judge([0], [0])).toThrow(reason);
  });

  it('rejects a state that contains a function, a fraction or a cycle', () => {
    const cycle: Record<string, TlaValue> = {};
    cycle['own'] = cycle;
    for (const value of [cycle, (() => 1) as unknown as TlaValue, 0.5, new Date() as never])
      expect(() => fromTla(value)).toThrow(/not a TLA\+ value/);
  });

  /** The expected numbers of states are TLC's. */
  it.each([
    [
      'a LET that uses an unassigned variable',
      'Init == LET k == x + 1 IN x \\in {1, 2} /\\ y = k',
      2,
    ],
    ['an unassigned variable as an argument', 'P(v) == x \\in {1, 2} /\\ y = v\nInit == P(x)', 2],
    [
      'an assignment under a universal quantifier',
      'Init == x = 0 /\\ (\\A i \\in 1..2 : y = 3) /\\ x < y',
      1,
    ],
  ])('finds the initial states with %s', async (_, init, count) => {
    const module = await writeModule(
      'Finds',
      `EXTENDS Integers\nVARIABLES x, y\n${init}\nNext == FALSE`,
    );
    const loaded = await loadProgram({ module, cfgText: 'INIT Init\nNEXT Next' });
    expect([...reachableStates(loaded).keys()]).toHaveLength(count);
  });

  it('accepts variables, actions and operators as arguments, and evaluates ENABLED of a changing step', async () => {
    const module = await writeModule(
      'Bumps',
      String.raw`
EXTENDS Integers
VARIABLES x, y
---- MODULE Floor ----
CONSTANT top
Below(n) == n < top
====
Under(t) == INSTANCE Floor WITH top <- t
Bump(v) == v' = v + 1
Still(act, v) == act /\ UNCHANGED v
Step(Act(_), v) == \E t \in {3} : /\ Under(t)!Below(v)
                                 /\ ENABLED <<Act(v) /\ UNCHANGED y>>_<<x, y>>
                                 /\ Still(Act(v), y)
Init == x = 0 /\ y = 0
Next == Step(Bump, x)`,
    );
    const bumpsProgram = await loadProgram({
      module,
      cfgText: 'INIT Init\nNEXT Next',
      withStepCheck: true,
    });
    expect([...reachableStates(bumpsProgram).keys()]).toEqual(['0 0', '1 0', '2 0', '3 0']);
  });
});
