// Each algorithm here is one that the real translator turns into a spec with another meaning.
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { translationOf } from '../../../../conformance/tla/tlc/currentTranslation.ts';
import { hasJava } from '../../tlcPresent.ts';
import { createSpecFolder } from '../spec/specFolder.ts';

const { writeModule } = createSpecFolder();

async function translate(algorithm: string, rest = '') {
  const module = await writeModule('Spec', `CONSTANT N\n(* ${algorithm} *)\n${rest}`);
  return translationOf(module, readFileSync(module, 'utf8'), { module });
}

const faults = [
  {
    shape: 'a parameter that an inner macro binds',
    algorithm: String.raw`--algorithm A { variables s = {};
      macro Evict() { with (g \in s) { s := s \ {g} } }
      macro Act(g) { Evict() }
      process (p \in 1..2) { a: Act(self) } }`,
    effect: 'replace the g of the with on line 4 by the argument of the macro Act',
  },
  {
    shape: 'a parameter that a macro two calls down assigns, in P-syntax',
    algorithm: `--algorithm A variables n = 0, m = 0;
      macro Set(v) begin v := 1; end macro;
      macro Reset() begin Set(n); end macro;
      macro Both(n) begin Reset(); end macro;
      begin a: Both(m); end algorithm;`,
    effect: 'replace n by the argument of the macro Both also in the macros',
  },
  {
    shape: 'a parameter self, which an inner macro takes from its process',
    algorithm: String.raw`--algorithm A { variables x = 0;
      macro Mark() { x := self }
      macro Visit(self) { Mark() }
      process (p \in 1..2) { a: Visit(7) } }`,
    effect: 'replace self by the argument of the macro Visit',
  },
  {
    shape: 'a label that a procedure renames, in a set of labels',
    algorithm: `**** --algorithm A { define { Busy == {"work"} IsBusy == pc \\in Busy }
      procedure work() { w: return } { work: call work() } }`,
    effect: 'rename this label to work_',
  },
  {
    shape: 'a procedure that a fair process reaches only through a macro',
    algorithm: `--algorithm A { macro Post() { call Send() }
      procedure Send() { s: return }
      procedure Work() { w: Post(); r: return }
      fair process (p = 1) { a: call Work() } }`,
    effect: 'omit the fairness of Send for the process p',
  },
  {
    shape: 'an unfair label without a process',
    algorithm: '--fair algorithm A { variables x = 0; { a:- x := 1 } }',
    effect: 'make the label a fair',
  },
  {
    shape: 'a tail call in a recursive procedure',
    algorithm: `--algorithm A { procedure Leaf() { l: return }
      procedure Walk(n) { a: if (n = 1) { call Leaf(); return }; b: call Walk(1); c: print n; return }
      { d: call Walk(0) } }`,
    effect: 'not restore the parameters of the recursive procedure Walk',
  },
  {
    shape: 'the end of an endless loop after a call',
    algorithm: `--algorithm A { procedure F() { f: return }
      { a: while (TRUE) { call F(); goto Done } } }`,
    effect: 'take the goto Done after this call for a deadlock',
  },
  {
    shape: 'a variable of two processes in a procedure',
    algorithm: `--algorithm A { procedure F() { f: x := 1; return }
      process (p = 1) variables x = 0; { a: call F() }
      process (q = 2) variables x = 0; { b: call F() } }`,
    effect: 'let F always use the same x, although p and q each have their own',
  },
  {
    shape: 'a label of two processes in an invariant',
    algorithm: '--algorithm A { process (p = 0) { cs: skip } process (q = 1) { cs: skip } }',
    rest: String.raw`Exclusive == ~(pc[0] = "cs" /\ pc[1] = "cs")`,
    effect: 'rename this label',
  },
  {
    shape: 'a choice that depends on the process',
    algorithm: String.raw`--algorithm A { process (p \in 1..2) variables a = self, b \in 1..a; { l: skip } }`,
    effect: 'choose b for all processes by the a of just one',
  },
  {
    shape: 'a disjunction on a second line',
    algorithm: String.raw`--algorithm A { variables x = TRUE, y = FALSE; { a: x := y
      \/ TRUE } }`,
    effect: String.raw`assign only what precedes the \/`,
  },
  {
    shape: 'a conjunction as the first value in a single process',
    algorithm: String.raw`--algorithm A { process (p = 1) variables b = TRUE /\ FALSE; { a: skip } }`,
    effect: 'assign only what precedes the /\\',
  },
];

/** Comes close to each of these shapes. */
const harmless = String.raw`--algorithm A { variables s = {}, r = [g |-> 1], ok = TRUE \/ FALSE;
  macro Evict(g) { s := s \ {g, r.g, k} }
  macro Act(g, k) { Evict(g) }
  macro Unused(k) { Evict(1) }
  macro Post() { call Send() }
  procedure Send() { m: return }
  procedure Count(n) { c: if (n > 0) { call Count(n - 1); return }; d: call Send(); return }
  fair process (p \in 1..2) variables x = N, y \in 1..x, z = FALSE; {
    a: Act(self, k); z := ok
       \/ TRUE;
    b: ok := IF z THEN TRUE
             ELSE ok /\ z;
       Post();
    e: call Count(2) }
  process (q = 3) variables x = 0; { a: x := 1; Post() } }`;

describe.skipIf(!hasJava)('the PlusCal translator', () => {
  it.each(faults)('is not trusted with $shape', async ({ algorithm, rest, effect }) => {
    const found = await translate(algorithm, rest).then(
      ({ fault }) => fault?.effect,
      (error: Error) => error.message,
    );
    expect(found).toContain(effect);
  });

  it('is trusted with similar algorithms that it gets right', async () => {
    const { text, fault } = await translate(harmless, 'Started == pc[1] # "b"');
    expect(fault).toBeUndefined();
    expect(text).toContain('WF_vars(Send(self))');
  });
});
