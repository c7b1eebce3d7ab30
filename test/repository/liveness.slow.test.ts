/** The gate checks most models with the engine alone. This gives its verdicts on liveness a second opinion. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { cacheFolder } from '../../conformance/base/cache/cacheFolder.ts';
import { checkModel } from '../../conformance/checks/modelCheck/checkModel.ts';
import { loadConfig } from '../../conformance/config.ts';
import { loadProject } from '../../conformance/project/config/bindModels.ts';
import { specLibraries } from '../specLibraries.ts';
import { deferredIf } from '../tier.ts';
import { hasJava } from '../toolkit/tlcPresent.ts';

const transpiled = cacheFolder('transpiled');
const config = await loadConfig(join(import.meta.dirname, '../../bisim.config.ts'), transpiled);
const { models } = await loadProject(config, transpiled);
const temporalModels = models.filter(({ row }) => row.mode === 'liveness' && row.tier !== 'long');

/** Smaller models of the same specs remain in the gate. */
const largest =
  /^MC(Change-Live|Failover-(Drift|Fsync)|Fixed-LivePut|Healer-(Five|Hosts|Links|Spare))$/;

describe.skipIf(!hasJava).for(temporalModels)('TLC, with an audit or its own search,', (model) => {
  const { name, module, cfg } = model;
  it(`confirms the liveness of ${name}`, deferredIf(largest.test(name)), async () => {
    const { search, secondOpinion } = await checkModel(
      { module, cfg, libraryPaths: specLibraries },
      { checker: 'auto', timeoutMs: 170_000, memoryMb: 1_024, tlcDefaults: { tiny: true } },
    );
    expect(search.verdict).toBe('ok');
    expect(secondOpinion?.status).toBe('agreed');
    expect(secondOpinion?.liveness?.length).toBeGreaterThan(0);
  });
});
