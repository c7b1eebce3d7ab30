/** A cfg's override of an operator of a shipped spec reaches every use, or is a gap. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { reportedCheck } from '../toolkit/reportedCheck.ts';
import { bypassedOverrides } from '../../conformance/checks/modelCheck/lint/bypassedOverrides.ts';
import { SpecTerms } from '../../conformance/checks/modelCheck/lint/modelTerms.ts';
import { boundsOf } from '../../conformance/checks/modelCheck/modelFindings.ts';
import { overriddenDefinitions } from '../../conformance/tla/engine/overrides.ts';
import { parseCfg } from '../../conformance/tla/spec/cfg.ts';
import { splitAtHandlers } from '../../conformance/tla/spec/handlers.ts';
import { loadSyntax } from '../../conformance/tla/spec/loadSpec.ts';
import type { SpecSyntax } from '../../conformance/tla/spec/syntax.ts';
import { createSpecFolder } from '../toolkit/tla/spec/specFolder.ts';
import { hasJava } from '../toolkit/tlcPresent.ts';

const specs = join(import.meta.dirname, '../../specs');
const libraryPaths = ['replication', 'membership', 'library'].map((each) => join(specs, each));
const { writeModule } = createSpecFolder();

it('has the entry for a module among the bounds of a cfg', () => {
  expect(boundsOf(parseCfg('CONSTANTS A <- X A <- [M] Y'))).toBe('A <- X, A <- [M] Y');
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
    ['Replication', 'Reply', 'Serving'],
    ['Membership', 'Learn', 'EndsWithStopSign'],
    ['Replication', 'Next', 'Holders'],
    ['Replication', 'Next', 'leaderVars'],
  ])('in %s is a gap if %s uses %s', async (spec, user, used) => {
    const syntax = await loadSyntax(await whatIf(spec));
    const model = new SpecTerms(syntax, parseCfg(`NEXT ${user} CONSTANT ${used} = 0`));
    expect(bypassedOverrides(model, [])).toMatchObject([{ property: used }]);
  });

  it(
    'is a blocking gap, and with the line that it advises finds that a leader must not count its unsynced copy',
    { tags: 'full' },
    async () => {
      const listed = readFileSync(join(specs, 'replication/MCReplication-Fsync.cfg'), 'utf8');
      const check = async (overrides: string) => {
        const checks = `CONSTANT ${overrides} INVARIANT DurableInv CHECK_DEADLOCK FALSE`;
        const cfg = listed.replace(/^INVARIANT.*/ms, checks);
        const limits = { coverage: false, timeoutMs: 140_000, memoryMb: 512 };
        return reportedCheck({ ...(await whatIf('Replication')), cfg }, limits);
      };
      const advised = 'Holders <- [GroupCommit] Eager';
      const bypassed = await check('Holders <- Eager');
      expect(bypassed.findings.gaps).toContainEqual(
        expect.objectContaining({
          id: 'bypassed-override',
          next: expect.stringContaining(advised),
        }),
      );
      expect(await check(advised)).toMatchObject({ verdict: 'violation', property: 'DurableInv' });
    },
  );
});

describe.skipIf(!hasJava)('a module that extends PaxosGroup', { timeout: 300_000 }, () => {
  let syntax: SpecSyntax;
  beforeAll(async () => {
    const body = 'EXTENDS MCPaxosGroup\nWinElection == 1\nFiveZones == 2';
    syntax = await loadSyntax({ module: await writeModule('OwnNames', body), libraryPaths });
  }, 300_000);

  it('has no handlers, which would replace its actions in its counts and gaps', () => {
    expect(splitAtHandlers(syntax, parseCfg('SPECIFICATION Spec'))).toHaveLength(0);
  });

  it('may override Useful in the module that first defined it', () => {
    const [entry] = parseCfg('CONSTANT Useful <- [GroupNetwork] X').constants;
    expect(overriddenDefinitions(syntax, entry!)).toContain(syntax.named('Useful'));
  });
});
