/** Implements `bisim fuzz`: converts the flags to options, and the report to an outcome. */
import { fuzzSource, type ClusterSource } from '../../checks/fuzz/fuzzCluster.ts';
import { fuzzOutcome } from '../../report/outcomes/fuzzOutcome.ts';
import type { Outcome } from '../../report/outcomes/outcome.ts';
import { terminalLines } from '../../report/text/terminalText.ts';
import { makeProgress } from '../../report/text/progress.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import type { CommandEnvironment } from './command.ts';
import type { FuzzFlags } from './fuzz.ts';

export async function runFuzz(
  file: string | undefined,
  flags: FuzzFlags,
  context: CommandEnvironment,
): Promise<Outcome> {
  const { signal, cwd: from, environment } = context;
  const { budget, timeout, trace = [], waive = [], ...options } = flags;
  const source = sourceOf(file, flags, context);
  const progress = makeProgress({ sink: context.progress, environment, total: 1 });
  progress.started('fuzz');
  const report = await fuzzSource(source, {
    ...options,
    modelFlags: context.modelFlags,
    from,
    signal,
    traces: trace.length === 0 ? undefined : trace,
    waivers: Object.fromEntries(waive.map((name) => [name, ''])),
    budgetMs: budget && budget * 1000,
    timeoutMs: timeout && timeout * 1000,
    onProgress: (text, isFailure) =>
      isFailure ? progress.note(text) : progress.detail('fuzz', text),
  }).finally(() => progress.end());
  return fuzzOutcome(report, signal.aborted, flags.verbose, file);
}

function sourceOf(
  file: string | undefined,
  { exec, debug }: FuzzFlags,
  context: CommandEnvironment,
): ClusterSource {
  const onOutput =
    debug === true
      ? (text: string): void => void context.progress.write(terminalLines(text))
      : undefined;
  if (exec !== undefined && file === undefined) return { exec, onOutput };
  if (exec === undefined && file !== undefined) return { file };
  throw new UsageError(
    'no-cluster',
    'give either a file that exports a cluster, or --exec COMMAND',
    'bisim init --fuzz writes an example.',
  );
}
