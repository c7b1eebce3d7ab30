/** A cfg's override of an operator of a shipped spec means what it meant when that was released. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { reportedCheck } from '../toolkit/reportedCheck.ts';
import { bypassedOverrides } from '../../conformance/checks/modelCheck/lint/bypassedOverrides.ts';
import { SpecTerms } from '../../conformance/checks/modelCheck/lint/modelTerms.ts';
import { boundsOf } from '../../conformance/checks/modelCheck/modelFindings.ts';
import { loadInput } from '../../conformance/checks/prove/loadInput.ts';
import { loadModel } from '../../conformance/checks/validate/loadModel.ts';
import { overriddenDefinitions } from '../../conformance/tla/engine/overrides.ts';
import { formatConstant, parseCfg } from '../../conformance/tla/spec/cfg.ts';
import { effectiveCfg, readEffectiveCfg } from '../../conformance/tla/spec/effectiveCfg.ts';
import { formerNames } from '../../conformance/tla/spec/formerNames.ts';
import { splitAtHandlers } from '../../conformance/tla/spec/handlers.ts';
import { loadSyntax } from '../../conformance/tla/spec/loadSpec.ts';
import type { SpecSyntax } from '../../conformance/tla/spec/syntax.ts';
import { createSpecFolder } from '../toolkit/tla/spec/specFolder.ts';
import { hasJava } from '../toolkit/tlcPresent.ts';

const specs = join(import.meta.dirname, '../../specs');
const libraryPaths = ['replication', 'membership', 'library'].map((each) => join(specs, each));
const { writeModule } = createSpecFolder();

describe('the effective cfg', () => {
  const [extending, holders] = ['EXTENDS MCReplication', 'Holders <- [GroupCommit] X'];

  it.each([
    [extending, 'Holders <- X', [holders]],
    [extending, 'Holders <- [Replication] X', [holders]],
    [extending, 'Holders <- X Holders <- [Replication] Y', [holders]],
    [extending, 'Noop = 0 \\* a comment', ['Noop = [GroupState] 0']],
    [extending, 'Holders <- X Holders <- [GroupCommit] Y', []],
    [extending, 'Useful <- X Useful <- [GroupNetwork] Y', []],
    [extending, 'PremiseInv <- X SeenInv <- Y', []],
    [extending, 'Accept <- X Message <- Y', []],
    [extending, 'Seen = Seen', []],
    [`${extending}\nBetter == 1`, 'Better <- X', []],
    [`${extending}\nP == INSTANCE PaxosGroup`, 'Holders <- X', []],
    ['R == INSTANCE Replication', 'Holders <- [Replication] X', [holders]],
    ['R == INSTANCE Replication\nHolders == 1', 'Holders <- X', []],
  ])('of %j with %s adds %j', async (body, constants, added) => {
    const source = { module: await writeModule('Own', body), libraryPaths };
    const cfg = `CONSTANTS ${constants}`;
    const { text, notes } = effectiveCfg({ ...source, cfg });
    expect(parseCfg(text).constants.map(formatConstant)).toEqual([
      ...parseCfg(cfg).constants.map(formatConstant),
      ...added,
    ]);
    expect(notes).toHaveLength(added.length);
    expect(effectiveCfg({ ...source, cfg: text })).toEqual({ text, notes: [] });
  });

  it('replaces each former name with one that its module defines', () => {
    for (const [path, pairs] of formerNames) {
      const module = join(specs, `${path}.tla`);
      const cfg = `INVARIANTS ${pairs.map(([former]) => former).join(' ')}`;
      const { invariants } = readEffectiveCfg({ module, libraryPaths, cfg });
      expect(invariants).toEqual(pairs.map(([, current]) => current));
      expect(readFileSync(module, 'utf8').match(/^\w+/gm)).toEqual(
        expect.arrayContaining([...invariants]),
      );
    }
  });

  it('renames nothing in a module that merely has the name of a shipped one', async () => {
    const source = {
      module: await writeModule('Wal', 'LastPosition == 1'),
      cfg: 'CONSTANT Last = 2',
    };
    expect(effectiveCfg(source).text).toBe(source.cfg);
  });

  it('has only the entries that apply among its bounds', () => {
    expect(boundsOf(parseCfg('CONSTANTS A <- X A = 1 A <- [M] Y'))).toBe('A <- X, A <- [M] Y');
  });
});

describe.skipIf(!hasJava)('an override without a module', { timeout: 300_000 }, () => {
  const whatIf = async (spec: string): Promise<{ module: string; libraryPaths: string[] }> => ({
    module: await writeModule(
      `WhatIf${spec}`,
      `EXTENDS MC${spec}\nEager(r, n) == {q \\in Replica : q = r \\/ acked[r][q] >= n}`,
    ),
    libraryPaths,
  });

  it.each([
    ['Replication', 'acceptorVars clientVars environmentVars leaderVars'],
    ['Membership', 'Enter acceptorVars configVars environmentVars keptVars leaderVars'],
  ])(
    'reaches every use of each operator of %s, or is a gap for %s',
    { tags: 'full' },
    async (spec, expected) => {
      const source = await whatIf(spec);
      const syntax = await loadSyntax(source);
      const names = syntax.visible
        .filter(
          ({ kind, span, name }) =>
            kind === 'operator' && span.module === spec && !name.includes('!'),
        )
        .map(({ name }) => name);
      // A released cfg lists these as PremiseInv and SeenInv.
      const renamed = ['ConditionsHoldInv', 'NoDirtyReadInv'];
      const properties = names
        .filter((name) => /(Inv|Prop|Spec|TypeOK)$/.test(name) && !renamed.includes(name))
        .join(' ');
      const bypassed = names.filter((name) => {
        const cfg = `SPECIFICATION Spec PROPERTIES ${properties} CONSTANT ${name} = 0`;
        const model = new SpecTerms(syntax, readEffectiveCfg({ ...source, cfg }));
        return bypassedOverrides(model, []).length > 0;
      });
      expect(bypassed.sort().join(' ')).toBe(expected);
    },
  );

  it.each([
    ['Replication', 'Reply', 'Serving'],
    ['Membership', 'Learn', 'EndsWithStopSign'],
  ])('in %s changes %s through %s', async (spec, user, used) => {
    const syntax = await loadSyntax(await whatIf(spec));
    const model = new SpecTerms(syntax, parseCfg(`NEXT ${user} CONSTANT ${used} = 0`));
    // Without the added entry, the gap shows that the original is used.
    expect(bypassedOverrides(model, [])).toMatchObject([{ property: used }]);
  });

  it(
    'lets both checkers find that a leader must not count its unsynced copy',
    { tags: 'full' },
    async () => {
      const listed = readFileSync(join(specs, 'replication/MCReplication-Fsync.cfg'), 'utf8');
      const cfg = listed.replace(
        /^INVARIANT.*/ms,
        'CONSTANT Holders <- Eager INVARIANT DurableInv CHECK_DEADLOCK FALSE',
      );
      const source = { ...(await whatIf('Replication')), cfg };
      const added = 'Holders <- [GroupCommit] Eager';
      const result = await reportedCheck(source, {
        coverage: false,
        timeoutMs: 280_000,
        memoryMb: 512,
      });
      expect(result).toMatchObject({ verdict: 'violation', property: 'DurableInv' });
      expect(result.warnings).toContainEqual(expect.stringContaining(added));
      for (const loaded of [await loadInput(source, cfg), await loadModel(source)])
        expect(boundsOf(loaded.cfg)).toContain(added);
    },
  );
});

describe.skipIf(!hasJava)('a module that extends PaxosGroup', { timeout: 300_000 }, () => {
  let syntax: SpecSyntax;
  beforeAll(async () => {
    const body = 'EXTENDS MCPaxosGroup\nWinElection == 1\nFiveZones == 2';
    syntax = await loadSyntax({ module: await writeModule('OwnNames', body), libraryPaths });
  }, 300_000);

  it('has no handlers, which would replace the released actions in its counts and gaps', () => {
    expect(splitAtHandlers(syntax, parseCfg('SPECIFICATION Spec'))).toHaveLength(0);
  });

  it('may override Useful in the module that first defined it', () => {
    const [entry] = parseCfg('CONSTANT Useful <- [GroupNetwork] X').constants;
    expect(overriddenDefinitions(syntax, entry!)).toContain(syntax.named('Useful'));
  });
});
