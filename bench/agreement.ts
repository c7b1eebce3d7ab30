/**
 * Compares the engine with single-worker TLC on a directory of specs. For each model it compares
 * the verdict and the violated property or, if the model passes, the number of distinct states and
 * the depth. A cfg belongs to the module in its directory whose name is the longest prefix of its
 * own. The results of SANY and TLC are cached by content. Exits with 1 if the two checkers
 * disagree.
 *
 * Usage: npm run bench -- agreement FOLDER [text in the cfg's path]
 */
import { readFileSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { searchOfTlc, type SearchResult } from '../conformance/checks/modelCheck/searchResult.ts';
import { checkModel } from '../conformance/checks/modelCheck/checkModel.ts';
import { rejectEmptySearch } from '../conformance/checks/modelCheck/warnings.ts';
import { readCfg } from '../conformance/tla/spec/cfg.ts';
import { specFiles, type SpecFiles } from '../conformance/project/config/specFiles.ts';
import { Cache, cacheKey } from '../conformance/base/cache/cache.ts';
import { specClosure } from '../conformance/tla/modules/specClosure.ts';
import { UsageError } from '../conformance/base/errors/usageError.ts';
import { SpecError } from '../conformance/tla/spec/specError.ts';
import { getJar } from '../conformance/tla/tlc/jar.ts';
import type { TlcResult } from '../conformance/tla/tlc/result.ts';
import { runTlc } from '../conformance/tla/tlc/run.ts';
import { cfgsUnder, findModule } from './engine/modelFiles.ts';

const [folder = '.', only = ''] = process.argv.slice(2);
const secondsMax = 120;
const memoryMb = 2_048;
const { signal } = new AbortController();
const cache = new Cache();

type Counts = Pick<TlcResult, 'distinct' | 'depth'>;

interface Comparison {
  readonly kind: 'same' | 'different' | 'left';
  /** The shared result, the two different results, or the reason why the model was skipped. */
  readonly detail: string;
}

/** Omits the step count: TLC counts a step once for each way in which a guard under `\A` holds. */
const formatCounts = ({ distinct, depth }: Counts): string =>
  `ok, ${distinct} distinct, depth ${depth}`;

interface TlcSummary {
  readonly text: string;
  /** Whether TLC reached a verdict on safety, which can be compared with the engine's. */
  readonly isSafety: boolean;
}

function summarizeTlc(tlc: Omit<SearchResult, 'warnings'>): TlcSummary {
  const { verdict, kind, property = '', message } = tlc;
  // Only TLC checks temporal properties, and it stops searching when one is violated.
  const isSafety = verdict !== 'unknown' && kind !== 'liveness';
  if (verdict === 'ok') return { text: formatCounts(tlc), isSafety };
  const violation = `${kind} ${property}`.trim();
  return {
    text: verdict === 'violation' ? violation : `${verdict}, ${violation}: ${message}`,
    isSafety,
  };
}

async function checkWithTlc({ module, cfg, libraryPaths }: SpecFiles): Promise<TlcSummary> {
  const closure = specClosure(module, libraryPaths).files;
  const texts = [...closure, cfg].map((path) => readFileSync(path));
  const key = cacheKey([
    'agreement of states',
    (await getJar()).sha256,
    basename(module),
    ...texts,
  ]);
  const cached = await cache.get(key);
  if (cached !== undefined) return JSON.parse(cached.toString()) as TlcSummary;
  const limits = { timeoutMs: secondsMax * 1_000, memoryMb, tiny: true };
  const tlc = await runTlc({ module, cfg, libraryPaths, ...limits });
  const summary = summarizeTlc(rejectEmptySearch(searchOfTlc(tlc), { closure, cfg: readCfg(cfg) }));
  if (summary.isSafety) await cache.put(key, Buffer.from(JSON.stringify(summary)));
  return summary;
}

async function compareModel(module: string, cfg: string): Promise<Comparison> {
  const files = await specFiles({ spec: module, cfg, from: dirname(module) });
  const limits = { timeoutMs: secondsMax * 1_000, memoryMb, signal };
  const options = { ...limits, checker: 'engine', coverage: false } as const;
  const { search: found } = await checkModel(files, options);
  const { text, isSafety } = await checkWithTlc(files);
  const { text: ours, isSafety: isEngineSafety } = summarizeTlc(found);
  if (!isEngineSafety || found.verdict === 'error')
    return { kind: 'left', detail: `${ours}; TLC: ${text}` };
  if (!isSafety) return { kind: 'left', detail: `TLC: ${text}` };
  if (ours === text) return { kind: 'same', detail: text };
  return { kind: 'different', detail: `engine: ${ours}; TLC: ${text}` };
}

async function compare(cfg: string): Promise<Comparison> {
  const module = findModule(cfg);
  if (module === undefined)
    return { kind: 'left', detail: 'no matching module in the same directory' };
  try {
    return await compareModel(module, cfg);
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof SpecError)) throw error;
    return { kind: 'left', detail: error.message };
  }
}

const counts = { same: 0, different: 0, left: 0 };
const cfgs = cfgsUnder(folder).filter((path) => path.includes(only));
for (const path of cfgs) {
  const { kind, detail } = await compare(resolve(folder, path));
  counts[kind]++;
  process.stdout.write(`${kind.padEnd(9)}  ${path}  ${detail}\n`);
}
const { same, different, left } = counts;
process.stdout.write(
  `${cfgs.length} models: ${same} the same, ${different} different, ${left} not compared\n`,
);
process.exitCode = different > 0 ? 1 : 0;
