/**
 * TLC misses violated temporal properties where several workers search: one may add a state to the
 * behaviours before another has added the state it came from (2.18 and all before it). What must
 * hold: TLC itself says whether it has a temporal formula to check, and then one worker searches.
 */
import { hasParallelLiveness } from '../tlc/features.ts';
import { getJar } from '../tlc/jar.ts';
import type { TlcResult } from '../tlc/result.ts';
import { runTlc, type TlcOptions } from '../tlc/run.ts';

/** Like runTlc, but restarts an affected TLC with one worker once it reports a temporal formula. */
export async function temporalSearch(o: TlcOptions): Promise<TlcResult> {
  if ((o.workers ?? 1) === 1 || typeof o.mode === 'object') return runTlc(o);
  if (hasParallelLiveness(await getJar(o.jar))) return runTlc(o);
  const stop = new AbortController();
  const signals = [stop.signal, ...(o.signal ? [o.signal] : [])];
  const many = await runTlc({
    ...o,
    signal: AbortSignal.any(signals),
    onTemporal: () => stop.abort(),
  });
  const isAlone = !stop.signal.aborted || o.signal?.aborted === true;
  return isAlone ? many : runTlc({ ...o, workers: 1 });
}
