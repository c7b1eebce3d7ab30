/**
 * Runs a distributed search with TLC's server and workers. The server of TLC 2.18 skips some checks
 * of ASSUMEs, the cfg and the initial states, so a local run does those first. It never checks
 * PROPERTIES, so a cfg that has any is rejected.
 *
 * If the server fails at the end, or after a local worker has died, the search starts again, at
 * most twice. TLC returns only the last two states of a counterexample, so the path is searched
 * locally, for a minute or as long as the original search. The workers' output is not shown.
 */
import { UsageError } from '../../base/errors/usageError.ts';
import { behaviourSpec } from '../../tla/spec/behaviourSpec.ts';
import { parseCfg, type Cfg } from '../../tla/spec/cfg.ts';
import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import { readSources } from '../../tla/spec/sourceText.ts';
import { formatTraceStates, stateFormula } from '../../tla/spec/stepNames.ts';
import { queryTlc } from '../../tla/spec/tlcQuery.ts';
import { runDistributed, type DistributionOptions } from '../../tla/tlc/distributed.ts';
import type { TlcResult, TlcTraceStep } from '../../tla/tlc/result.ts';
import { runTlc, type TlcOptions } from '../../tla/tlc/run.ts';

/**
 * The local search for a full counterexample may take as long as the distributed search did, and at
 * least this long.
 */
const fullTraceTimeoutMsMin = 60_000;

export function distributedSearch(
  distribution: DistributionOptions,
): (options: TlcOptions) => Promise<TlcResult> {
  return async (options) => {
    const { onProgress: _p, ...quietOptions } = options;
    const precheck = await runTlc({
      ...quietOptions,
      workers: 1,
      coverage: false,
      // Tunes the JVM for a short run.
      tiny: true,
      mode: { simulate: { num: 1, depth: 1, seed: 1 } },
    });
    if (precheck.verdict !== 'ok') return precheck;
    const cfg = parseCfg(options.cfg);
    rejectProperties(cfg);
    const deadlock = options.deadlock ?? cfg.checkDeadlock ?? true;
    const serverResult = await runDistributed({ ...options, deadlock }, distribution);
    if (serverResult.verdict !== 'violation') return serverResult;
    const fullTraceTimeoutMs = Math.max(fullTraceTimeoutMsMin, serverResult.seconds * 1000);
    distribution.onStatus?.(
      `found a violation; searching for its full trace, ${Math.round(fullTraceTimeoutMs / 1000)} s at most`,
    );
    return reconstructCounterexample(serverResult, cfg, {
      ...quietOptions,
      deadlock,
      fullTraceTimeoutMs,
    });
  };
}

function rejectProperties({ properties }: Cfg): void {
  if (properties.length === 0) return;
  throw new UsageError(
    'distributed-properties',
    `TLC's distributed search does not check PROPERTIES: ${properties.join(', ')}`,
    'Check them without --distributed; --liveness off leaves them out here.',
  );
}

/** The time limit for rechecking the last few states, which is reached only if TLC hangs. */
const suffixTimeoutMs = 600_000;

/**
 * Reconstructs a counterexample. The server reports only its last two states, and not the violated
 * property. The model is therefore searched again locally, within a time limit. If that finds
 * nothing, TLC rechecks just the reported states to identify the property.
 */
export async function reconstructCounterexample(
  serverResult: TlcResult,
  cfg: Cfg,
  options: TlcOptions & { readonly fullTraceTimeoutMs: number },
): Promise<TlcResult> {
  const { fullTraceTimeoutMs, ...searchOptions } = options;
  const localOptions = { ...searchOptions, workers: 1, coverage: false };
  const fullSearch = await runTlc({ ...localOptions, timeoutMs: fullTraceTimeoutMs });
  if (fullSearch.verdict === 'violation') return mergeCounterexample(serverResult, fullSearch, '');
  const variables = Object.keys(serverResult.trace?.[0]?.state ?? {});
  const { states = [], modelValues = [] } =
    formatTraceStates(serverResult.trace ?? [], variables) ?? {};
  if (states[0] === undefined || options.signal?.aborted) return markTruncated(serverResult);
  const definitions = [
    `BisimInit == ${stateFormula(variables, states[0])}`,
    `BisimFollow ==\n     ${states.map((state) => stateFormula(variables, state, "'")).join('\n  \\/ ')}`,
  ];
  const { specification: _s, ...rest } = cfg;
  const actionConstraints = [...cfg.actionConstraints, 'BisimFollow'];
  const sections = {
    ...rest,
    init: 'BisimInit',
    next: await findNextName(cfg, options),
    actionConstraints,
  };
  const limits = {
    timeoutMs: suffixTimeoutMs,
    memoryMb: options.memoryMb,
    deadlock: options.deadlock ?? true,
  };
  const suffixCheck = await queryTlc(
    { definitions, models: modelValues },
    sections,
    { ...options, cfg },
    limits,
  );
  if (suffixCheck.verdict !== 'violation') return markTruncated(serverResult);
  return mergeCounterexample(
    serverResult,
    { ...suffixCheck, trace: labelTruncatedStart(suffixCheck.trace) },
    truncatedTraceNote,
  );
}

/**
 * Relabels the first step of a truncated trace, so that it is not mistaken for an initial state.
 */
function labelTruncatedStart(trace: TlcResult['trace']): readonly TlcTraceStep[] {
  const [firstStep, ...rest] = trace ?? [];
  return firstStep === undefined
    ? []
    : [{ ...firstStep, action: '(the steps before are not known)' }, ...rest];
}

const truncatedTraceNote =
  'TLC’s server reports only the end of a behaviour; omit --distributed for the full trace.';

function markTruncated(serverResult: TlcResult): TlcResult {
  const message = `${serverResult.message ?? ''} ${truncatedTraceNote}`.trim();
  return { ...serverResult, message, trace: labelTruncatedStart(serverResult.trace) };
}

function mergeCounterexample(serverResult: TlcResult, rerun: TlcResult, note: string): TlcResult {
  const { verdict, kind, property, message = '', location, trace, lasso } = rerun;
  const counterexampleFields = { kind, property, location, trace, lasso };
  const definedEntries = Object.entries(counterexampleFields).filter(
    ([, value]) => value !== undefined,
  );
  const definedFields = Object.fromEntries(definedEntries) as Partial<TlcResult>;
  return { ...serverResult, verdict, ...definedFields, message: `${message} ${note}`.trim() };
}

/**
 * Returns the name of the next-state relation, extracting it from the SPECIFICATION if necessary.
 */
async function findNextName(cfg: Cfg, options: TlcOptions): Promise<string> {
  if (cfg.next !== undefined) return cfg.next;
  const syntax = await loadSyntax(options);
  const text = await readSources({ ...options, names: syntax.modules });
  return behaviourSpec(syntax, text, cfg).next.name;
}
