/** The engine must find the same constant values and action arguments as TLC. */
import { describe, expect, it } from 'vitest';
import { constantValues } from '../../../../conformance/tla/engine/constantValues.ts';
import {
  evaluateArgumentsWithTlc,
  evaluateArguments,
} from '../../../../conformance/tla/spec/arguments.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { readSpecBehaviour } from '../../../../conformance/tla/spec/declarations.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

const turnsSpec = String.raw`
EXTENDS Naturals
CONSTANTS Round, Owner
VARIABLE last
Few == 1 .. 3
Owners == [r \in Round |-> IF r = 2 THEN "b" ELSE "a"]
Take(r, who) == last' = <<r, who>>
Init == last = <<0, "none">>
Next == \E r \in Round, who \in {"a", "b"} : Take(r, who)`;

describe.skipIf(!hasJava)('the arguments of actions', () => {
  it('match those that TLC finds when the cfg replaces constants with operators', async () => {
    const module = await writeModule('Turns', turnsSpec);
    const cfg = parseCfg('INIT Init\nNEXT Next\nCONSTANTS\n  Round <- Few\n  Owner <- Owners\n');
    const options = { module, cfg };
    const spec = await readSpecBehaviour(options);
    const values = await constantValues(options, spec.declarations.constants);
    expect(values).toEqual(
      new Map([
        ['Round', '{1, 2, 3}'],
        ['Owner', '<<"a", "b", "a">>'],
      ]),
    );
    const { evaluatedArguments: run } = await evaluateArguments(spec, {
      ...options,
      constantsBy: constantValues,
    });
    expect(run?.instances).toEqual(
      (await evaluateArgumentsWithTlc(spec, options)).evaluatedArguments?.instances,
    );
    expect(run?.instances).toHaveLength(6);
  });
});
