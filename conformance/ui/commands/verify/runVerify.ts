/**
 * Implements `bisim verify`. With --json it prints one object in the verify report's schema, even
 * if nothing could be run.
 */
import { cfgStem } from '../../../tla/tlc/cfgText.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { errorOutcome } from '../../../report/outcomes/errorOutcome.ts';
import { verifyOutcome } from '../../../report/outcomes/verifyOutcome.ts';
import type { VerifyReport } from '../../../results/schemas/verifyReport.ts';
import type { TaskError } from '../../../project/tasks/runContext.ts';
import { taskError } from '../../../project/tasks/taskError.ts';
import { storedTier } from '../../../base/limits/tiers.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import {
  verifyProject,
  type VerifiedProject,
  type VerifyRequest,
} from '../../../suites/verify/verify.ts';
import type { CommandEnvironment } from '../command.ts';
import type { VerifyFlags } from '../verify.ts';
import { progressPrinter } from '../../../report/text/verifyProgressText.ts';

export async function runVerify(flags: VerifyFlags, context: CommandEnvironment): Promise<Outcome> {
  try {
    const { run, drawings, stacks } = await verifyWith(flags, context);
    if (flags.debug) for (const stack of stacks) context.progress.write(`${stack}\n`);
    const htmlFile = flags.reporter?.find(({ kind }) => kind === 'html')?.file;
    return verifyOutcome(run, drawings, { verbose: flags.verbose, htmlFile });
  } catch (error) {
    if (context.signal.aborted) throw error;
    return failedOutcome(taskError('verify', error), flags.debug);
  }
}

export function rejectConflictingFlags(flags: VerifyFlags): void {
  if (flags.baseline && flags.pruneBaseline) {
    const message = '--baseline cannot be combined with --prune-baseline';
    throw new UsageError('flags', message, 'Keep only one of these flags.');
  }
  // A recording is later replayed as a graph that TLC has checked.
  if (flags.record && flags.checker === 'engine')
    throw new UsageError('flags', '--record needs TLC', 'Omit it, or omit --checker engine.');
}

const checkName = (text: string): string => (text.endsWith('.cfg') ? cfgStem(text) : text);

/** The option `pictures` asks for the attachments that only an HTML report shows. */
function verifyWith(flags: VerifyFlags, context: CommandEnvironment): Promise<VerifiedProject> {
  const { cache, record, tier, config, only = [], except = [], seed, jar } = flags;
  const { cwd, progress: sink, environment, signal } = context;
  rejectConflictingFlags(flags);
  const request: VerifyRequest = {
    signal,
    isWatched: context.isWatched,
    pictures: flags.reporter?.some(({ kind }) => kind === 'html') ?? false,
    cache,
    record,
    ...(flags.baseline && { baseline: 'write' }),
    ...(flags.pruneBaseline && { baseline: 'prune' }),
    tier: storedTier(tier ?? 'default'),
    isTierExplicit: tier !== undefined,
    changed: flags.changed,
    bail: flags.bail,
    consequences: flags.consequences,
    shard: flags.shard,
    parallel: flags.workers,
    from: cwd,
    checker: flags.checker,
    engineTimeoutMs: flags.engineTimeout && flags.engineTimeout * 1000,
    ...(config === undefined ? {} : { config }),
    only: only.map(checkName),
    except: except.map(checkName),
    seed,
    ...(jar === undefined ? {} : { jar }),
  };
  return verifyProject(request, progressPrinter({ sink, environment }));
}

/** The outcome of a run that could not be completed, with a report in the schema of `verify`. */
function failedOutcome(failure: TaskError, debug: boolean): Outcome {
  const outcome = errorOutcome(failure, debug);
  const diagnosed = failure.diagnostic && { diagnostics: [failure.diagnostic] };
  const report: VerifyReport = {
    schema: 'bisim.verify.1',
    verdict: 'error',
    exitCode: outcome.exitCode,
    models: [],
    edges: 0,
    edgesTotal: 0,
    behaviours: 0,
    histories: 0,
    mutants: { killed: 0, total: 0, list: [] },
    knownBad: { rejected: 0, total: 0 },
    skipped: [],
    problems: [failure.message],
    ...diagnosed,
    cached: false,
    environment: { java: null, tlc: null, node: process.versions.node },
    seed: 0,
    seconds: 0,
  };
  return { ...outcome, report };
}
