/** PaxosGroup refuses a plan that its invariants do not cover. Membership was released without that limit. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { reportedCheck, type ReportedCheck } from '../toolkit/reportedCheck.ts';
import { createSpecFolder } from '../toolkit/tla/spec/specFolder.ts';
import { hasJava } from '../toolkit/tlcPresent.ts';

const specs = join(import.meta.dirname, '../../specs');
const { folder, writeModule } = createSpecFolder();

// The first members are a, b and c.
const plans = `
RemoveTwo == [p \\in {"swap"} |-> [epoch |-> 1, members |-> {"a", "d"}]]
ReadmitC == [p \\in {"swap", "back"} |->
  IF p = "swap" THEN [epoch |-> 1, members |-> {"a", "b", "d"}]
  ELSE [epoch |-> 2, members |-> {"a", "b", "c"}]]`;

/** Listed models with truncation, which pass with their own plan. */
const models = {
  PaxosGroup: { directory: 'replication', cfg: 'MCPaxosGroup-Copy.cfg' },
  Membership: { directory: 'membership', cfg: 'MCMembership-Truncate.cfg' },
};

async function check(
  spec: keyof typeof models,
  plan: string,
  edit = (cfg: string): string => cfg,
): Promise<ReportedCheck> {
  const directory = join(specs, models[spec].directory);
  const listedCfg = await readFile(join(directory, models[spec].cfg), 'utf8');
  const cfg = join(folder, `${spec}-${plan}.cfg`);
  await writeFile(cfg, edit(listedCfg.replace(/Plan <- \w+/, `Plan <- ${plan}`)));
  const module = await writeModule(`Plans${spec}`, `EXTENDS MC${spec}${plans}`);
  const libraryPaths = [directory, join(specs, 'library')];
  return reportedCheck(
    { module, cfg, libraryPaths },
    { checker: 'engine', timeoutMs: 300_000, memoryMb: 512 },
  );
}

describe.skipIf(!hasJava)('a plan of membership changes', () => {
  it.each([
    ['RemoveTwo', 'PlanRemovesOneAtATime'],
    ['ReadmitC', 'PlanReadmitsNoReplica'],
  ])('is refused by PaxosGroup if it is %s, naming %s', async (plan, assumption) => {
    const result = await check('PaxosGroup', plan);
    expect(result).toMatchObject({ verdict: 'violation', kind: 'assume' });
    expect(result.search.diagnostic?.source).toContain(assumption);
  });

  it('is judged in Membership by the invariants that the cfg names', async () => {
    const only =
      (name: string) =>
      (cfg: string): string =>
        cfg.replace(/^INVARIANT.*/ms, `INVARIANT ${name} CHECK_DEADLOCK FALSE`);
    expect(await check('Membership', 'RemoveTwo', only('AgreementInv'))).toMatchObject({
      verdict: 'ok',
    });
    expect(await check('Membership', 'RemoveTwo', only('OneByOneInv'))).toMatchObject({
      verdict: 'violation',
      property: 'OneByOneInv',
    });
  });
});
