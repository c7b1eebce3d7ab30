/** The specs must refuse a plan of membership changes that their invariants do not cover. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { checkModel } from '../../conformance/checks/modelCheck/checkModel.ts';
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

describe.skipIf(!hasJava)('a plan of membership changes', () => {
  it.each([
    ['PaxosGroup', 'RemoveTwo', 'PlanRemovesOneAtATime'],
    ['PaxosGroup', 'ReadmitC', 'PlanReadmitsNoReplica'],
    ['Membership', 'RemoveTwo', 'PlanIsCovered'],
    ['Membership', 'ReadmitC', 'PlanIsCovered'],
  ] as const)('is refused by %s if it is %s, naming %s', async (spec, plan, assumption) => {
    const directory = join(specs, models[spec].directory);
    const listedCfg = await readFile(join(directory, models[spec].cfg), 'utf8');
    const cfg = join(folder, `${spec}-${plan}.cfg`);
    await writeFile(cfg, listedCfg.replace(/Plan <- \w+/, `Plan <- ${plan}`));
    const module = await writeModule(`Plans${spec}`, `EXTENDS MC${spec}${plans}`);
    const libraryPaths = [directory, join(specs, 'library')];

    const result = await checkModel(
      { module, cfg, libraryPaths },
      { checker: 'engine', timeoutMs: 300_000, memoryMb: 512 },
    );

    expect(result).toMatchObject({ verdict: 'violation', kind: 'assume' });
    expect(result.tlc.diagnostic?.source).toContain(assumption);
  });
});
