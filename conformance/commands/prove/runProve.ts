import { availableParallelism } from 'node:os';
import { relative, resolve } from 'node:path';
import { specFiles } from '../../model/specFiles.ts';
import { withDeadline } from '../../runtime/deadline.ts';
import { loadInput } from '../../prove/loadInput.ts';
import { prove } from '../../prove/prove.ts';
import type { ProofRequest } from '../../prove/request.ts';
import { defaultProperties } from '../../prove/request.ts';
import { findSolver } from '../../prove/solver/findSolver.ts';
import { Solver } from '../../prove/solver/solver.ts';
import { suggest } from '../../prove/suggest/suggest.ts';
import type { Outcome } from '../../report/outcome.ts';
import { proveOutcome } from '../../report/proveOutcome.ts';
import { Cache } from '../../sources/cache.ts';
import { cacheFolder } from '../../sources/cacheFolder.ts';
import { UsageError } from '../../sources/usageError.ts';
import { outFolder } from '../../check/outFolder.ts';
import type { CommandContext } from '../command.ts';
import { dumpQueries } from './dumpQueries.ts';
import { proveProgress } from './proveProgress.ts';
import { originOf } from '../../report/failureOrigin.ts';
import type { ProveFlags } from '../prove.ts';
import { defaultLimits } from '../../runtime/limits.ts';

function scopeOf({ any, fixed, finite }: ProveFlags): ProofRequest['scope'] {
  if ([any, fixed, finite].filter(Boolean).length > 1) {
    throw new UsageError(
      'flags',
      '--any, --fixed and --finite exclude each other',
      'Pass only one of them.',
    );
  }
  return finite || any !== undefined ? { any: any ?? [] } : { fixed: fixed ?? [] };
}

function workersOf({ workers }: ProveFlags): number {
  const cores = availableParallelism();
  return workers === 'auto' ? cores : (workers ?? Math.min(4, cores));
}

/** Warns once, because an unwritable cache fails for each of hundreds of queries. */
function resultCache({ progress, environment }: CommandContext): Cache {
  let hasWarned = false;
  const warn = (message: string): void => {
    if (!hasWarned) progress.write(`warning: ${message}\n`);
    hasWarned = true;
  };
  return new Cache({ folder: cacheFolder('results', environment), warn });
}

export async function runProve(
  spec: string,
  flags: ProveFlags,
  context: CommandContext,
): Promise<Outcome> {
  const { cwd } = context;
  const scope = scopeOf(flags);
  const { module, cfg, libraryPaths, root } = await specFiles({
    spec,
    ...(flags.config !== undefined && { cfg: flags.config }),
    libraries: flags.library ?? [],
    community: flags.community,
    from: cwd,
  });
  const program = await findSolver({
    solver: flags.solver,
    folders: [root, cwd],
    signal: context.signal,
  });
  if (flags.dump !== undefined) await outFolder(resolve(cwd, flags.dump));
  const jar = flags.jar !== undefined && { jar: { jar: flags.jar } };
  const timeoutMs = flags.timeout ? flags.timeout * 1_000 : defaultLimits.longTimeoutMs;
  return withDeadline(context.signal, timeoutMs, async (signal) => {
    const solver = new Solver(program, signal);
    const progress = proveProgress(context);
    try {
      const input = await loadInput({ module, libraryPaths, signal: context.signal, ...jar }, cfg);
      const invariants = [...new Set(flags.invariant)];
      const properties = [...new Set(flags.property ?? defaultProperties(input.cfg, invariants))];
      const uses = Object.fromEntries(flags.uses ?? []);
      const request = { ...input, invariants, properties, scope, uses, rlimit: flags.rlimit };
      const tools = {
        solver,
        signal,
        cache: flags.cache ? resultCache(context) : undefined,
        workers: workersOf(flags),
        onProgress: progress.update,
        onSearch: progress.show,
      };
      const proof = await prove(request, tools);
      if (flags.dump !== undefined && proof.scope !== undefined) {
        dumpQueries(resolve(cwd, flags.dump), proof.scope.translation);
      }
      if (flags.suggest && proof.verdict !== 'proved') {
        proof.report.suggestion = await suggest(request, proof, tools);
      }
      const files = { spec: relative(cwd, module), cfg: relative(cwd, cfg) };
      return proveOutcome(files, proof.report, originOf({ module, cfg, libraryPaths }));
    } finally {
      progress.end();
      solver.close();
    }
  });
}
