/** Tests the audit of temporal properties, and that it exposes faults of the engine. */
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ZipBuffer } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { Auditor } from '../../../../../conformance/checks/modelCheck/audit/auditor.ts';
import { auditSearch } from '../../../../../conformance/checks/modelCheck/audit/auditSearch.ts';
import { checkModel } from '../../../../../conformance/checks/modelCheck/checkModel.ts';
import type { ModelFiles } from '../../../../../conformance/checks/modelCheck/modelInput.ts';
import type { StoredSearch } from '../../../../../conformance/tla/engine/search/searchTypes.ts';
import { jarFor } from '../../../../../conformance/tla/tlc/jar.ts';
import { createSpecFolder } from '../../../tla/spec/specFolder.ts';
import { hasJava } from '../../../tlcPresent.ts';
import { faultyCheckModel, faultyEngine, mutatedCode } from './faultyEngine.ts';
import {
  livenessFaults,
  ignoresFairness,
  weakAsStrong,
  type LivenessFault,
} from './livenessFaults.ts';

const { folder } = createSpecFolder();
const module = fileURLToPath(new URL('Gate.tla', import.meta.url));
const limits = { timeoutMs: 170_000, memoryMb: 512, signal: new AbortController().signal };
const options = { ...limits, checker: 'auto', tlcDefaults: { tiny: true } } as const;

/** The model has 20 states and 48 steps for each round. */
const gateCfg = (specification: string, sections: string, rounds: number): string =>
  `SPECIFICATION ${specification} CONSTANT Size = ${rounds} ${sections}\n`;

function gate(specification: string, sections = 'PROPERTY Served', rounds = 120): ModelFiles {
  const cfg = join(folder, 'Gate.cfg');
  writeFileSync(cfg, gateCfg(specification, sections, rounds));
  return { module, cfg, libraryPaths: [] };
}

async function expectExposed(fault: LivenessFault): Promise<void> {
  const { mutation, specification = 'WeakSpec', property = 'Served' } = fault;
  const cfg = gateCfg(specification, `PROPERTY ${property}`, 500);
  const engine = await faultyEngine(mutation);
  const source = { module, cfgText: cfg, withTemporal: true, isSingleUse: true };
  let search: StoredSearch | undefined;
  const { verdict } = engine.explore(await engine.loadProgram(source), {
    checkDeadlock: true,
    checksTemporal: true,
    onStart: (stored) => (search = stored),
  });
  expect(verdict).toBe('ok');
  const auditor = new Auditor({ module, cfg, ...limits }, search!.variables);
  const audit = await auditSearch(search!, auditor, { ...limits, checksDeadlock: true });
  await auditor.close();
  expect(audit.status, audit.reason).toBe('differed');
}

/** A TLC that works, but in which a private field of a tableau's node has another name. */
async function jarWithRenamedField() {
  const zip = new ZipBuffer(readFileSync((await jarFor({})).path));
  const name = 'tlc2/tool/liveness/TBGraphNode.class';
  const bytes = zip.get(name).contentSync().toString('latin1');
  zip.addSync(name, Buffer.from(bytes.replace('statePreds', 'predicates'), 'latin1'));
  const content = zip.toBufferSync();
  const jar = join(folder, 'renamed.jar');
  writeFileSync(jar, content);
  const sha256 = createHash('sha256').update(content).digest('hex');
  return { jar, environment: { ...process.env, TLA2TOOLS_JAR_SHA256: sha256 } };
}

describe.skipIf(!hasJava)('an audit of liveness', () => {
  it('confirms a pass, and names the properties', async () => {
    const model = gate('StrongSpec', 'PROPERTIES Simplified StronglyFair Rests');
    const { search, secondOpinion, findings } = await checkModel(model, options);
    expect(search).toMatchObject({ verdict: 'ok', checker: 'engine', distinct: 2_400 });
    expect(secondOpinion).toMatchObject({
      status: 'agreed',
      audit: { status: 'confirmed' },
      liveness: ['Simplified', 'StronglyFair', 'Rests'],
    });
    expect(findings.gaps.map(({ id }) => id)).toContain('audited');
  });

  it('has TLC follow the lasso of the engine', async () => {
    const model = gate('UnevenSpec', 'PROPERTY Returns', 120);
    const { search, foundBy } = await checkModel(model, options);
    expect(search).toMatchObject({ verdict: 'violation', kind: 'liveness', property: 'Returns' });
    expect(search).toMatchObject({ checker: 'tlc', lasso: 'stuttering', warnings: [] });
    expect(foundBy).toBe('engine');
  });

  it('meets an error of a fair action outside the cycles', async () => {
    const model = gate('FailingSpec', 'PROPERTY Ends CHECK_DEADLOCK FALSE');
    const { search } = await checkModel(model, { ...options, explain: false });
    expect(search).toMatchObject({ verdict: 'error', kind: 'evaluation' });
  });

  it('has TLC search after a difference', { tags: 'full' }, async () => {
    const check = await faultyCheckModel(weakAsStrong);
    const { search, foundBy } = await check(gate('WeakSpec'), { ...options, explain: false });
    expect(search).toMatchObject({ verdict: 'unknown', kind: 'disagreement', checker: 'tlc' });
    expect(search.lasso).toBeDefined();
    expect(foundBy).toBeUndefined();
  });

  it('does not report a lasso that TLC rejects', { tags: 'full' }, async () => {
    const check = await faultyCheckModel(ignoresFairness);
    const { search } = await check(gate('StrongSpec'), options);
    expect(search).toMatchObject({ verdict: 'unknown', kind: 'disagreement' });
  });

  it('leaves a model with a VIEW to TLC, and says so', { tags: 'full' }, async () => {
    const model = gate('StrongSpec', 'PROPERTY Served VIEW vars');
    const { search, secondOpinion } = await checkModel(model, options);
    expect(search).toMatchObject({ verdict: 'ok', checker: 'tlc' });
    expect(secondOpinion?.audit).toMatchObject({
      status: 'unsuitable',
      reason: expect.stringContaining('VIEW'),
    });
  });

  it('leaves the search to a TLC whose private fields differ, and says so', async () => {
    const jar = await jarWithRenamedField();
    const { search, caveats } = await checkModel(gate('StrongSpec'), { ...options, jar });
    expect(search).toMatchObject({ verdict: 'ok', checker: 'tlc' });
    expect(JSON.stringify(caveats)).toMatch(
      /TLC repeated the whole search.*lacks the field statePreds/,
    );
  });

  it('is not used with both checkers', { tags: 'full' }, async () => {
    const { secondOpinion } = await checkModel(gate('StrongSpec'), { ...options, checker: 'both' });
    expect(secondOpinion).toMatchObject({ status: 'agreed', compared: 'counts' });
    expect(secondOpinion?.audit).toBeUndefined();
  });

  it('also stands for the search of a graph for replay', async () => {
    const model = gate('StrongSpec', 'PROPERTY Served', 500);
    const result = await checkModel(model, { ...options, output: 'graph', forReplay: true });
    expect(result.secondOpinion?.audit?.status).toBe('confirmed');
    expect(result.graph()).toMatchObject({ nodeCount: 10_000, edgeCount: 24_000 });
  });

  it.each(livenessFaults.filter(({ isQuick }) => isQuick))('exposes $name', expectExposed);

  it.each(livenessFaults.filter(({ isQuick }) => !isQuick))(
    'exposes $name',
    { tags: 'full' },
    expectExposed,
  );
});

it('can still seed every fault in liveness', () => {
  for (const { mutation } of livenessFaults) expect(() => mutatedCode(mutation)).not.toThrow();
});
