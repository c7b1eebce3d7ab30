// Implements `bisim prove`: converts the flags to a proof request, runs the solver and reports.

import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { machine } from '../../../base/limits/machine.ts';
import { ensureOutputFolder } from '../../../checks/modelCheck/outFolder.ts';
import { findImport } from '../../../project/config/declaredProof.ts';
import { readGapPolicy } from '../../../project/config/readGapPolicy.ts';
import { specFiles } from '../../../project/config/specFiles.ts';
import { withImports } from '../../../checks/prove/listedRequest.ts';
import { loadInput } from '../../../checks/prove/loadInput.ts';
import { defaultProperties, type ProofRequest } from '../../../checks/prove/request.ts';
import type { ProofProgress } from '../../../checks/prove/run.ts';
import { findSolver } from '../../../checks/prove/solver/findSolver.ts';
import { Solver } from '../../../checks/prove/solver/solver.ts';
import { specGaps } from '../../../checks/prove/specGaps.ts';
import { proveWithStoredHints } from '../../../checks/prove/storedHints.ts';
import { suggest } from '../../../checks/prove/suggest/suggest.ts';
import { originOf } from '../../../results/failureOrigin.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { openLiveArea } from '../../../report/text/liveArea.ts';
import { isLive } from '../../../report/text/progress.ts';
import { proveOutcome } from '../../../report/outcomes/proveOutcome.ts';
import { withDeadline } from '../../../base/limits/deadline.ts';
import { defaultLimits } from '../../../base/limits/limits.ts';
import type { Translation } from '../../../tla/smt/translation.ts';
import { SpecTexts } from '../../../tla/spec/mistakes/specTexts.ts';
import { Cache } from '../../../base/cache/cache.ts';
import { cacheFolder } from '../../../base/cache/cacheFolder.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { findInputGaps } from '../../../checks/modelCheck/inputGaps.ts';
import type { CommandContext } from '../command.ts';
import type { ProveFlags } from '../prove.ts';
import { writtenCfg } from '../../../project/config/flagModel/store.ts';
import { writtenModules } from '../../../tla/modules/extendedCopy.ts';

/**
 * Selects the constants that may take `any` value in the proof, or those that stay `fixed` at their
 * values in the cfg.
 */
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
  const cores = machine().cores;
  return workers === 'auto' ? cores : (workers ?? Math.min(4, cores));
}

/**
 * Creates the cache of solver results. It warns only once, because an unwritable cache fails for
 * each of hundreds of queries.
 */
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
    modelFlags: context.modelFlags,
    from: cwd,
  });
  const written = writtenModules({ module, libraryPaths });
  const searchPath = { folder: dirname(written.module), libraries: written.libraryPaths };
  const imports = (flags.import ?? []).map((name) => findImport(name, searchPath));
  const policy = await readGapPolicy(dirname(written.module), dirname(writtenCfg(cfg)));
  const solverProgram = await findSolver({
    solver: flags.solver,
    folders: [root, cwd],
    signal: context.signal,
  });
  if (flags.dump !== undefined) await ensureOutputFolder(resolve(cwd, flags.dump));
  const jar = flags.jar !== undefined && { jar: { jar: flags.jar } };
  const timeoutMs = flags.timeout ? flags.timeout * 1_000 : defaultLimits.longTimeoutMs;
  return withDeadline(context.signal, timeoutMs, async (signal) => {
    const solver = new Solver(solverProgram, signal);
    const progress = proveProgress(context);
    try {
      const input = await loadInput(
        { module, libraryPaths, signal: context.signal, ...jar },
        cfg,
        flags.assume,
      );
      const sourceGaps = await findInputGaps({ ...input.source, cfg }, input.cfg);
      const invariants = [...new Set(flags.invariant)];
      const properties = [...new Set(flags.property ?? defaultProperties(input, invariants))];
      const { lemma: lemmas, rlimit } = flags;
      const uses = Object.fromEntries(flags.uses ?? []);
      const own = { ...input, invariants, lemmas, properties, scope, uses, rlimit };
      const request = await withImports(own, imports);
      const tools = {
        solver,
        signal,
        cache: flags.cache ? resultCache(context) : undefined,
        workers: workersOf(flags),
        onProgress: progress.update,
        onSearch: progress.show,
      };
      const proof = await proveWithStoredHints(
        { ...request, mayFixCountedSets: !flags.suggest },
        tools,
        flags.saveHints,
      );
      if (flags.dump !== undefined && proof.scope !== undefined) {
        dumpQueries(resolve(cwd, flags.dump), proof.scope.translation);
      }
      if (flags.suggest && proof.verdict !== 'proved') {
        proof.report.suggestion = await suggest(request, proof, tools);
      }
      const files = { spec: relative(cwd, written.module), cfg: relative(cwd, writtenCfg(cfg)) };
      return proveOutcome(files, proof.report, {
        origin: originOf({ module, cfg, libraryPaths }),
        policy,
        sourceAt: (place) => new SpecTexts(input.source).module(place.file)?.error(place, ''),
        sourceGaps: [...sourceGaps, ...specGaps(request, proof.report)],
        hasPropertyFlag: flags.property !== undefined,
      });
    } finally {
      progress.end();
      solver.close();
    }
  });
}

interface ProveProgress {
  readonly update: (progress: ProofProgress) => void;
  readonly show: (activity: string) => void;
  end(): void;
}

/** Shows progress as one live line on a terminal, and as a plain line every ten seconds elsewhere. */
function proveProgress({ progress: sink, environment }: CommandContext): ProveProgress {
  const area = isLive({ sink, environment }) ? openLiveArea(sink) : undefined;
  let line = 'reading the spec';
  const draw = (): void => {
    if (area) area.draw([line]);
    else sink.write(`${line}\n`);
  };
  const timer = setInterval(draw, area ? 100 : 10_000);
  return {
    update({ proved, total, activity }) {
      line = `[${proved}/${total} proved] ${activity}`;
    },
    show(activity) {
      line = activity;
    },
    end() {
      clearInterval(timer);
      area?.close();
    },
  };
}

const dumpedQueryFileName =
  /^\d{4,}-(definedness|initiation|consecution|implication)-[\w-]*\.smt2$/;

/** Writes one standalone file for each query. An obligation holds if all its files are `unsat`. */
function dumpQueries(folder: string, { obligations }: Translation): void {
  for (const name of readdirSync(folder))
    if (dumpedQueryFileName.test(name)) rmSync(join(folder, name));
  const queries = obligations.flatMap(({ id, queries }) => queries.map((query) => ({ id, query })));
  for (const [index, { id, query }] of queries.entries()) {
    const name = `${String(index + 1).padStart(4, '0')}-${id.replaceAll(/\W+/g, '-').slice(0, 100)}`;
    writeFileSync(
      join(folder, `${name}.smt2`),
      `(set-logic ALL)\n${query.script()}\n(check-sat)\n`,
    );
  }
}
