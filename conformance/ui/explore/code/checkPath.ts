import { dirname } from 'node:path';
import { specFiles } from '../../../project/config/specFiles.ts';
import { ConformanceError } from '../../../base/errors/conformanceError.ts';
import type { ReplayTraceOptions } from '../../vitest/checkTrace.ts';
import { requireAwait } from '../../vitest/requireAwait.ts';
import { testFile } from '../../vitest/testFile.ts';
import type { GivenStep, PathVerdict } from '../model/importedPath.ts';

/**
 * Follows one path through a spec, without code or model checking. `spec` is relative to the test
 * file, and values are TLA+ text. If the spec rejects a state, the path is also followed by its
 * actions alone, so that an unrelated edit does not hide a violation. Liveness is not checked.
 */
export function checkPath(
  spec: string,
  steps: readonly GivenStep[],
  options: Omit<ReplayTraceOptions, 'seed'> = {},
): Promise<PathVerdict> {
  return requireAwait(
    'checkPath',
    followPath(spec, steps, options),
    ({ allowed, violations }) => allowed === steps.length && violations.length === 0,
  );
}

async function followPath(
  spec: string,
  steps: readonly GivenStep[],
  { model, modelFlags, libraries = [] }: Omit<ReplayTraceOptions, 'seed'>,
): Promise<PathVerdict> {
  if (steps.length === 0) throw new ConformanceError('the path is empty: nothing was checked');
  const { loadExplorerModel } = await import('../model/loadModel.ts');
  const { Explorer } = await import('../model/explorer.ts');
  const from = dirname(testFile());
  const loaded = await loadExplorerModel(
    await specFiles({ spec, from, libraries, modelFlags, ...(model && { cfg: model }) }),
  );
  const explorer = new Explorer({ ...loaded, title: spec });
  const follow = async (pathSteps: readonly GivenStep[]): Promise<PathVerdict> => {
    const { node: lastNode } = (await explorer.importPath({ steps: pathSteps })).steps.at(-1)!;
    const reason = explorer.obsoleteReason(lastNode);
    if (reason !== undefined)
      throw new ConformanceError(
        `the path no longer fits ${spec}: ${reason}. Save it again or delete the test.`,
      );
    return explorer.verdict(lastNode);
  };
  // `allowed` is the number of leading states that the spec allows.
  const { allowed, violations } = await follow(steps);
  if (allowed === steps.length) return { allowed, violations };
  const actionsOnly = await follow(
    steps.map((step, i) => (i < allowed ? step : { ...step, state: {} })),
  );
  return { allowed, violations: [...new Set([...violations, ...actionsOnly.violations])] };
}
