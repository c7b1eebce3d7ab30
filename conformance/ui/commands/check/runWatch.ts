/**
 * Implements `bisim check --watch`. The engine reports at once whether the model is safe, and TLC
 * confirms that.
 */
import { dirname } from 'node:path';
import { findSpec, type FoundSpec } from '../../../project/config/specFiles.ts';
import { modelSources } from '../../../project/config/modelSources.ts';
import { isolateConfigs } from '../../../project/config/projectSettings.ts';
import { taskError } from '../../../project/tasks/taskError.ts';
import { errorOutcome } from '../../../report/outcomes/errorOutcome.ts';
import { keepParser } from '../../../tla/tlc/resident/residentParser.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { terminalText } from '../../../report/text/terminalText.ts';
import { exportXml } from '../../../tla/spec/loadSpec.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { WatchedFiles } from '../../../base/io/watchedFiles.ts';
import type { CheckFlags } from '../check.ts';
import { explorable } from '../explorable.ts';
import { reportingFlagModels } from '../flagModels.ts';
import { resultOf, watchCommand } from '../watch/watchCommand.ts';
import type { RunResult, WatchContext, WatchedRun } from '../watch/watchCommand.ts';
import { budgetOfFlags } from './budgetFlags.ts';
import { runCheck } from './runCheck.ts';
import { specRequest } from './oneModel.ts';

/** Runs until the context's signal is aborted. */
export async function runWatch(
  spec: string,
  flags: CheckFlags,
  context: WatchContext,
): Promise<Outcome> {
  budgetOfFlags(flags);
  rejectConflictingFlags(flags);
  const watched = new WatchedFiles();
  let models: readonly FoundSpec[] = [];
  const check = async (each: WatchedRun): Promise<Outcome> => {
    const cfgs = flags.config ?? [undefined];
    models = await Promise.all(cfgs.map((cfg) => findSpec(specRequest(spec, cfg, flags, each))));
    const paths = models.flatMap((model) => [...modelSources(model), ...model.libraryPaths]);
    // A new file in one of their folders may be the module that a name means.
    watched.add([...paths, ...paths.map((path) => dirname(path))]);
    const print = (text: string): void => each.print(terminalText(text));
    return runCheck(spec, flags, each, { isWhole: true, isShared: true, print });
  };
  const run = async (each: WatchedRun): Promise<RunResult> => {
    const outcome = await reportingFlagModels(each.cwd, each.modelFlags, (modelFlags) =>
      check({ ...each, modelFlags }),
    )
      .then((checked) => explorable(checked, flags, each))
      .catch((error: unknown) => errorOutcome(taskError('check', error), flags.debug));
    return resultOf(outcome, { flags }, each);
  };
  const warmUp = (): Promise<void> => startParser(models[0], flags, context.signal);
  const heading = '\nResult:\n';
  const command = { name: 'check', subject: spec, flags, run, watched, heading, warmUp };
  isolateConfigs();
  const releaseParser = keepParser();
  return watchCommand(command, context).finally(releaseParser);
}

/** The first check may have come from the cache, and the first edit should not wait for a JVM. */
async function startParser(
  model: FoundSpec | undefined,
  { jar }: CheckFlags,
  signal: AbortSignal,
): Promise<void> {
  if (model === undefined) return;
  const { module, libraryPaths } = model;
  try {
    await exportXml({ module, libraryPaths, signal, ...(jar && { jar: { jar } }) });
  } catch {
    // The checks report what is wrong with the spec.
  }
}

function rejectConflictingFlags({
  simulate,
  dfid,
  distributed,
  recover,
  translate,
  saveConfig,
}: CheckFlags): void {
  if (saveConfig !== undefined)
    throw new UsageError(
      'flags',
      '--save-config saves one model, but --watch checks many',
      'Use only one of them.',
    );
  if ((simulate ?? dfid ?? distributed ?? recover ?? translate) === undefined) return;
  throw new UsageError(
    'flags',
    '--watch supports only a plain local breadth-first search, or one within a budget',
    'Leave out --simulate, --dfid, --distributed, --recover and --translate.',
  );
}
