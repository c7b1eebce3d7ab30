/** Tests type inference on specs without TypeOK, against the states that they reach. */
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import type { z } from 'zod';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import { textOf, toTla } from '../../../../conformance/tla/engine/tlaValues.ts';
import { specFiles } from '../../../../conformance/project/config/specFiles.ts';
import { loadModule } from '../../../../conformance/base/userCode/loadModule.ts';
import { renderDoc } from '../../../../conformance/checks/types/layout.ts';
import { typesOf } from '../../../../conformance/checks/types/typesOf.ts';
import { typeDoc } from '../../../../conformance/checks/types/typeText.ts';

const repository = fileURLToPath(new URL('../../../..', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'bisim-inference-'));
symlinkSync(join(repository, 'node_modules'), join(folder, 'node_modules'));
writeFileSync(
  join(folder, 'toolkit.ts'),
  `export { z } from 'zod';
export { isModelValue } from '${join(repository, 'conformance/tla/value/value.ts')}';\n`,
);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function writeModule(name: string, body: string): void {
  writeFileSync(join(folder, `${name}.tla`), `---- MODULE ${name} ----\n${body}\n====\n`);
}

/** Returns each variable's type as text, after checking that its schema admits every state. */
async function infer(name: string, body: string, constants = '') {
  writeModule(name, body);
  writeFileSync(join(folder, `${name}.cfg`), `INIT Init NEXT Next ${constants}\n`);
  const files = await specFiles({ spec: `${name}.tla`, from: folder });
  const out = join(folder, `${name}.types.ts`);
  const { text, types } = await typesOf(files, { out, from: './toolkit.ts' });
  writeFileSync(out, text);
  const schemas = (await loadModule(out))['variables'] as Record<string, z.ZodType>;
  const program = await loadProgram({ ...files, cfgText: readFileSync(files.cfg, 'utf8') });
  const rejected = new Set<string>();
  const { distinct } = explore(program, {
    checkDeadlock: false,
    onStep: (_, state) => {
      for (const [i, variable] of program.variables.entries())
        if (!schemas[variable]!.safeParse(toTla(state[i]!)).success)
          rejected.add(`${variable} = ${textOf(state[i]!)}`);
    },
  });
  expect(distinct).toBeGreaterThan(1);
  expect([...rejected]).toEqual([]);
  return Object.fromEntries(
    types.variables.map((each) => [each.name, renderDoc(typeDoc(each.type), 0, -Infinity)]),
  );
}

describe('type inference', { timeout: 60_000 }, () => {
  it('ends on values that nest without bound, and keeps the other fields and variables', async () => {
    const doublings = Array.from(
      { length: 17 },
      (_, i) => `D${i + 1}(x) == D${i}(x) \\cup D${i}(x)`,
    );
    const types = await infer(
      'Nested',
      `EXTENDS Naturals
VARIABLES net, tower, wide, count
D0(x) == {x}
${doublings.join('\n')}
Init == net = {[kind |-> "ping"]} /\\ tower = {} /\\ wide = {} /\\ count = 0
Next == /\\ count < 2 /\\ count' = count + 1 /\\ tower' = {tower}
        /\\ wide' = IF count > 5 THEN D17(count) ELSE wide
        /\\ \\E a, b \\in net : net' = net \\cup {[kind |-> "pair", left |-> a, right |-> b]}`,
    );
    expect(types).toEqual({
      net: "ReadonlySet<{ readonly kind: 'ping' } | { readonly kind: 'pair'; readonly left: TlaValue; readonly right: TlaValue }>",
      tower: 'TlaValue',
      wide: 'TlaValue',
      count: 'number',
    });
  });

  it('follows INSTANCE, with renamed variables and substituted operators', async () => {
    writeModule(
      'Channel',
      `EXTENDS Sequences, Naturals
CONSTANTS Data, Wrap(_)
VARIABLES queue, last
Init == queue = <<>> /\\ last = FALSE
Send == \\E d \\in Data : Len(queue) < 2 /\\ queue' = Append(queue, Wrap(d)) /\\ last' = TRUE`,
    );
    const types = await infer(
      'Channels',
      `VARIABLES queue, last, numbers, flag
Tag(d) == [tag |-> d]
A == INSTANCE Channel WITH Data <- {"a"}, Wrap <- Tag, queue <- last, last <- queue
B(n) == INSTANCE Channel WITH Data <- {n}, Wrap <- LAMBDA d : {d}, queue <- numbers, last <- flag
Init == A!Init /\\ B(1)!Init
Next == \\/ A!Send /\\ UNCHANGED <<numbers, flag>>
        \\/ \\E n \\in {1, 2} : B(n)!Send /\\ UNCHANGED <<queue, last>>`,
    );
    expect(types).toEqual({
      queue: 'boolean',
      last: "ReadonlyArray<{ readonly tag: 'a' }>",
      numbers: 'ReadonlyArray<ReadonlySet<number>>',
      flag: 'boolean',
    });
  });

  it('follows recursion, variables passed as arguments, and overridden actions', async () => {
    const types = await infer(
      'Indirect',
      `EXTENDS Naturals, Sequences, TLC
VARIABLES folded, depth, passed, replaced, merged, text, rest, single
RECURSIVE Fold(_, _, _)
Fold(Op(_, _), base, s) == IF s = <<>> THEN base ELSE Fold(Op, Op(base, Head(s)), Tail(s))
count[n \\in 0..2] == IF n = 0 THEN <<>> ELSE Append(count[n - 1], "x")
Assign(variable, value) == variable = value
Original == replaced' = 0
Replacement == replaced' = "replaced"
Init == /\\ folded = {} /\\ depth = <<>> /\\ passed = 0 /\\ replaced = 0 /\\ merged = [a |-> 1]
        /\\ text = "a" /\\ rest = [k \\in {"p", "q"} |-> 0] /\\ single = <<>>
Next == /\\ folded' = Fold(LAMBDA set, x : set \\cup {<<x>>}, {}, <<1, 2>>)
        /\\ depth' = count[2] /\\ Assign(passed', TRUE) /\\ Original
        /\\ merged' = [b |-> TRUE] @@ merged /\\ text' = "b" \\o "c"
        /\\ \\E k \\in {"p", "q"} : rest' = [j \\in {"p", "q"} \\ {k} |-> 0] /\\ single' = k :> 1`,
      'CONSTANT Original <- Replacement',
    );
    expect(types).toMatchObject({
      folded: 'ReadonlySet<readonly [number]>',
      depth: "ReadonlyArray<'x'>",
      passed: 'number | boolean',
      replaced: "number | 'replaced'",
      merged: '{ readonly a: number } | { readonly a: number; readonly b: boolean }',
      text: 'string',
    });
    expect(Object.values(types).join()).not.toContain('TlaValue');
  });
});
