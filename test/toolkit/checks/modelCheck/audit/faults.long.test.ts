/** Seeds faults in the engine, and prints how many states each affects and whether the audit exposes it. */
import { afterAll, describe, expect, it } from 'vitest';
import { Int32List } from '../../../../../conformance/base/collections/int32List.ts';
import { formatColumns } from '../../../../../conformance/report/text/columns.ts';
import { symmetryGroup } from '../../../../../conformance/tla/engine/equivalenceClasses.ts';
import { loadProgram } from '../../../../../conformance/tla/engine/loadProgram.ts';
import type { Program, State } from '../../../../../conformance/tla/engine/program.ts';
import { RecordTable } from '../../../../../conformance/tla/engine/search/recordTable.ts';
import type { StoredSearch } from '../../../../../conformance/tla/engine/search/searchTypes.ts';
import { Canonicalizer } from '../../../../../conformance/tla/engine/search/symmetry.ts';
import { ValueCodec } from '../../../../../conformance/tla/engine/search/valueCodec.ts';
import { hasJava } from '../../../tlcPresent.ts';
import { auditDesk, deskCfg, deskModule, searchDesk } from './desk.ts';
import { faults } from './faults.ts';
import { faultyEngine } from './faultyEngine.ts';

function createClassNumbering(program: Program): (state: State) => number {
  const group = symmetryGroup(program) ?? [new Map()];
  const canonicalizer = new Canonicalizer(group, new ValueCodec(new RecordTable()));
  const classes = new RecordTable();
  const key = new Int32List();
  return (state) => {
    key.length = 0;
    canonicalizer.write(program.behaviour.viewVariables?.map((i) => state[i]!) ?? state, key);
    return classes.add(key.items, 0, key.length);
  };
}

/** Counts the stored states that have a lost or spurious successor, or a violation, according to a correct program. */
function countAffected(search: StoredSearch, program: Program): number {
  const classOf = createClassNumbering(program);
  const classes = Array.from({ length: search.size }, (_, index) => classOf(search.read(index)));
  const stored = new Set(classes);
  const allHold = (properties: Program['steps']): boolean =>
    properties.every(({ holds }) => holds());
  const isAffected = (index: number): boolean => {
    const state = search.read(index);
    const unexplained = new Set(
      classes.slice(search.firstChildOf(index), search.firstChildOf(index + 1)),
    );
    program.setStep(state, state);
    let isRight = allHold(program.invariants);
    program.step(state, () => {
      isRight &&= allHold(program.steps);
      if (!allHold(program.constraints)) return;
      const successor = classOf(program.next);
      unexplained.delete(successor);
      isRight &&= stored.has(successor);
    });
    return !isRight || unexplained.size > 0;
  };
  return [...classes.keys()].filter(isAffected).length;
}

describe.skipIf(!hasJava)(
  'an audit exposes a fault that affects 1 % of the states, or a whole action',
  () => {
    const rows = [['fault', 'stored', 'affected', 'share', 'audit']];
    afterAll(() => void process.stdout.write(`${formatColumns(rows).join('\n')}\n`));

    it.each(faults)('$name', async ({ name, mutation, sections = '', options, affectsAction }) => {
      const cfgText = deskCfg(sections.includes('SYMMETRY') ? 8 : 6, sections);
      const search = await searchDesk(cfgText, options, await faultyEngine(mutation));
      const { status } = await auditDesk(search, cfgText);
      const affected = countAffected(search, await loadProgram({ module: deskModule, cfgText }));
      const share = affected / search.size;
      rows.push([name, `${search.size}`, `${affected}`, `${(100 * share).toFixed(3)} %`, status]);
      expect(affected).toBeGreaterThan(0);
      expect(share >= 0.01 || affectsAction ? ['differed'] : ['differed', 'confirmed']).toContain(
        status,
      );
    });
  },
);
