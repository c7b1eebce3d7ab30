/**
 * `--watch` for a command that runs the user's code. The watcher starts the same command again for each
 * run, ahead of the edit. That process prepares itself, waits for its order, and then does what the
 * command does without `--watch`.
 *
 * Invariant: no process loads the user's code for more than one run, or before the order for it.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { extname, resolve } from 'node:path';
import { cachedBlocks } from '../../../base/codeCoverage/probes.ts';
import { collectReads } from '../../../base/userCode/observedReads.ts';
import { readText } from '../../../base/io/utf8.ts';
import { isProjectFile } from '../../../base/userCode/codeClosure.ts';
import { environmentFiles, preloadedModules } from '../../../base/userCode/nodeOptions.ts';
import { isTypeScript } from '../../../base/userCode/projectBuild.ts';
import { preloadedFiles } from '../../../base/userCode/resolveImport.ts';
import { timerMsMax, withWatchdog } from '../../../base/userCode/watchdog.ts';
import { warmUpCompiler, warmUpLoader } from '../../../project/binding/warmUpLoader.ts';
import {
  noteSettings,
  noteUnknownSettings,
  type InputListener,
} from '../../../project/config/inputListener.ts';
import { errorOutcome } from '../../../report/outcomes/errorOutcome.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { keepParser } from '../../../tla/tlc/resident/residentParser.ts';
import type { CommandEnvironment } from '../command.ts';
import { exitProcess } from '../processEnd.ts';
import { RunProcess } from './runProcess.ts';
import { resultOf, watchCommand } from './watchCommand.ts';
import type { RunResult, WatchContext, WatchedCommand, WatchedRun } from './watchCommand.ts';
import { inputListener } from './watchedInputs.ts';
import { watcherLink } from './watcherLink.ts';

export interface CodeCommand extends Pick<WatchedCommand, 'name' | 'subject' | 'flags'> {
  /** Does what it can for `run` without reading a file of the project. */
  readonly prepare?: () => void;
  readonly run: (context: CommandEnvironment) => Promise<Outcome>;
}

export function watchCode(command: CodeCommand, context: WatchContext): Promise<Outcome> {
  return watcherLink === undefined ? watchRuns(command, context) : runWhenOrdered(command, context);
}

async function watchRuns(command: CodeCommand, context: WatchContext): Promise<Outcome> {
  // Node reads these as soon as a process starts, which must then be after the edit.
  const canStartEarly = preloadedModules().length === 0 && environmentFiles().length === 0;
  let next: RunProcess | undefined;
  let series = '';
  // Any check may depend on another file, such as the config, data or the script of a child process.
  const specsAndSources = new Set<string>();
  const run = async (each: WatchedRun): Promise<RunResult> => {
    const current = next?.isAlive ? next : new RunProcess();
    const mayHaveSkipped =
      each.edits.length > 0 && each.edits.every((path) => specsAndSources.has(path));
    if (!mayHaveSkipped) series = randomUUID();
    const watch = (paths: readonly string[]): void => {
      each.watch(paths);
      for (const path of paths) if (/\.(?:tla|cfg)$/.test(path)) specsAndSources.add(path);
    };
    const { exitCode, output, imports, fileUse } = await current.run(
      { series, edits: each.edits },
      watch,
      each.signal,
    );
    for (const path of imports) if (!path.endsWith('.json')) specsAndSources.add(path);
    next = canStartEarly && !context.signal.aborted ? new RunProcess() : undefined;
    if (exitCode === null || output === '') return resultOf(crashOf(command), command, each);
    const end = (): never => {
      context.progress.write(output);
      return exitProcess(exitCode);
    };
    return { text: output, end, fileUse, mayHaveSkipped };
  };
  try {
    return await watchCommand({ ...command, run }, context);
  } finally {
    await next?.stop();
  }
}

const crashOf = ({ name }: CodeCommand): Outcome =>
  errorOutcome({
    what: name,
    exit: 'environment',
    message: 'the process of the run ended without a result',
    next: 'Run the command without --watch to see why.',
  });

async function runWhenOrdered(command: CodeCommand, context: WatchContext): Promise<Outcome> {
  const link = watcherLink!;
  const { signal } = context;
  const inputs = inputListener(
    (paths) => link.send({ paths }),
    (imports) => link.send({ imports }),
  );
  const releaseParser = keepParser();
  const takeReads = collectReads();
  let startMs = Infinity;
  try {
    command.prepare?.();
    await warmUpLoader();
    await warmUpCompiler();
    await withWatchdog(async () => {}, { timeoutMs: timerMsMax, activities: [] });
    if (!signal.aborted) await Promise.race([link.order, once(signal, 'abort')]);
    signal.throwIfAborted();
    startMs = Date.now();
    notePreloads(inputs, context.cwd);
    const order = await link.order;
    // The run itself reports a file that cannot be read.
    void Promise.allSettled(order.edits.filter(isTypeScript).map(prepareCoverage));
    return await command.run({ ...context, inputs, passSeries: order.series });
  } finally {
    link.send({ fileUse: takeReads(startMs) });
    await releaseParser();
  }
}

/** This thread has the parser already. With the blocks in the cache, no worker needs to load it. */
async function prepareCoverage(path: string): Promise<void> {
  await cachedBlocks(readText(path), extname(path));
}

function notePreloads(inputs: InputListener, cwd: string): void {
  inputs.files(environmentFiles().map((path) => resolve(cwd, path)));
  if (preloadedModules().length > 0) noteUnknownSettings(cwd);
  for (const path of preloadedFiles(cwd).filter(isProjectFile)) noteSettings(inputs, path);
}
