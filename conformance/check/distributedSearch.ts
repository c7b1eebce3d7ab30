/**
 * Runs a distributed search with TLC's server and workers. The server of TLC 2.18 skips some checks
 * of ASSUMEs, the cfg and the initial states, so a local run does those first. It never checks
 * PROPERTIES, so a cfg that has any is rejected.
 */
import { UsageError } from '../sources/usageError.ts';
import { behaviourSpec } from '../spec/behaviourSpec.ts';
import { parseCfg, type Cfg } from '../spec/cfg.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import { readSources } from '../spec/sourceText.ts';
import { readStates, stateFormula } from '../spec/stepNames.ts';
import { askTlc } from '../spec/tlcQuery.ts';
import { runDistributed, type Distribution } from '../tlc/distributed.ts';
import type { TlcResult, TlcTraceStep } from '../tlc/result.ts';
import { runTlc, type TlcOptions } from '../tlc/run.ts';

/**
 * The local search for a full counterexample may take as long as the distributed search did, and at
 * least this long.
 */
const wholeMsMin = 60_000;

export function distributedSearch(d: Distribution): (o: TlcOptions) => Promise<TlcResult> {
  return async (o) => {
    const { onProgress: _p, ...quiet } = o;
    const first = await runTlc({
      ...quiet,
      workers: 1,
      coverage: false,
      tiny: true,
      mode: { simulate: { num: 1, depth: 1, seed: 1 } },
    });
    if (first.verdict !== 'ok') return first;
    const cfg = parseCfg(o.cfg);
    refuseProperties(cfg);
    const deadlock = o.deadlock ?? cfg.checkDeadlock ?? true;
    const found = await runDistributed({ ...o, deadlock }, d);
    if (found.verdict !== 'violation') return found;
    const wholeMsMax = Math.max(wholeMsMin, found.seconds * 1000);
    d.onNews?.(
      `found a violation; searching for its full trace, ${Math.round(wholeMsMax / 1000)} s at most`,
    );
    return retrace(found, cfg, { ...quiet, deadlock, wholeMsMax });
  };
}

function refuseProperties({ properties }: Cfg): void {
  if (properties.length === 0) return;
  throw new UsageError(
    'distributed-properties',
    `TLC's distributed search does not check PROPERTIES: ${properties.join(', ')}`,
    'Check them without --distributed; --liveness off leaves them out here.',
  );
}

/** The time limit for rechecking the last few states, which is reached only if TLC hangs. */
const endMsMax = 600_000;

/**
 * Reconstructs a counterexample. The server reports only its last two states, and not the violated
 * property. The model is therefore searched again locally, within a time limit. If that finds
 * nothing, TLC rechecks just the reported states to identify the property.
 */
export async function retrace(
  found: TlcResult,
  cfg: Cfg,
  o: TlcOptions & { readonly wholeMsMax: number },
): Promise<TlcResult> {
  const { wholeMsMax, ...search } = o;
  const here = { ...search, workers: 1, coverage: false };
  const whole = await runTlc({ ...here, timeoutMs: wholeMsMax });
  if (whole.verdict === 'violation') return merged(found, whole, '');
  const variables = Object.keys(found.trace?.[0]?.state ?? {});
  const { states = [], models = [] } = readStates(found.trace ?? [], variables) ?? {};
  if (states[0] === undefined || o.signal?.aborted) return without(found);
  const definitions = [
    `BisimInit == ${stateFormula(variables, states[0])}`,
    `BisimFollow ==\n     ${states.map((state) => stateFormula(variables, state, "'")).join('\n  \\/ ')}`,
  ];
  const { specification: _s, ...rest } = cfg;
  const actionConstraints = [...cfg.actionConstraints, 'BisimFollow'];
  const sections = { ...rest, init: 'BisimInit', next: await nextOf(cfg, o), actionConstraints };
  const limits = { timeoutMs: endMsMax, memoryMb: o.memoryMb, deadlock: o.deadlock ?? true };
  const end = await askTlc({ definitions, models }, sections, { ...o, cfg }, limits);
  if (end.verdict !== 'violation') return without(found);
  return merged(found, { ...end, trace: headless(end.trace) }, lost);
}

/**
 * Relabels the first step of a truncated trace, so that it is not mistaken for an initial state.
 */
function headless(trace: TlcResult['trace']): readonly TlcTraceStep[] {
  const [first, ...rest] = trace ?? [];
  return first === undefined
    ? []
    : [{ ...first, action: '(the steps before are not known)' }, ...rest];
}

const lost =
  'TLC’s server reports only the end of a behaviour; omit --distributed for the full trace.';

function without(found: TlcResult): TlcResult {
  const message = `${found.message ?? ''} ${lost}`.trim();
  return { ...found, message, trace: headless(found.trace) };
}

function merged(found: TlcResult, again: TlcResult, remark: string): TlcResult {
  const { verdict, kind, property, message = '', location, trace, lasso } = again;
  const parts = { kind, property, location, trace, lasso };
  const given = Object.entries(parts).filter(([, value]) => value !== undefined);
  const part = Object.fromEntries(given) as Partial<TlcResult>;
  return { ...found, verdict, ...part, message: `${message} ${remark}`.trim() };
}

/**
 * Returns the name of the next-state relation, extracting it from the SPECIFICATION if necessary.
 */
async function nextOf(cfg: Cfg, o: TlcOptions): Promise<string> {
  if (cfg.next !== undefined) return cfg.next;
  const syntax = await loadSyntax(o);
  const text = await readSources({ ...o, names: syntax.modules });
  return behaviourSpec(syntax, text, cfg).next.name;
}
