/**
 * Compares the engine with single-worker TLC on a directory of specs. For each model it compares
 * the verdict and the violated property or, if the model passes, the number of distinct states and
 * the depth. A cfg belongs to the module in its directory whose name is the longest prefix of its
 * own. The results of SANY and TLC are cached by content. Exits with 1 if the two checkers
 * disagree.
 *
 * Usage: npm run bench -- agreement FOLDER [text in the cfg's path]
 */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { safetyOf, type Found } from '../conformance/check/safety.ts';
import { refuseEmpty } from '../conformance/check/warnings.ts';
import { readCfg } from '../conformance/spec/cfg.ts';
import { specFiles, type SpecFiles } from '../conformance/model/specFiles.ts';
import { Cache, cacheKey } from '../conformance/sources/cache.ts';
import { specClosure } from '../conformance/sources/specClosure.ts';
import { UsageError } from '../conformance/sources/usageError.ts';
import { SpecError } from '../conformance/spec/specError.ts';
import { getJar } from '../conformance/tlc/jar.ts';
import type { TlcResult } from '../conformance/tlc/result.ts';
import { runTlc } from '../conformance/tlc/run.ts';

const [folder = '.', only = ''] = process.argv.slice(2);
const secondsMax = 120;
const memoryMb = 2_048;
const { signal } = new AbortController();
const cache = new Cache();

type Counts = Pick<TlcResult, 'distinct' | 'depth'>;

interface Agreement {
  readonly kind: 'same' | 'different' | 'left';
  /** The shared result, the two different results, or the reason why the model was skipped. */
  readonly why: string;
}

function moduleOf(cfg: string): string | undefined {
  const stem = basename(cfg, '.cfg');
  const [longest] = readdirSync(dirname(cfg))
    .filter((name) => name.endsWith('.tla') && stem.startsWith(basename(name, '.tla')))
    .sort((a, b) => b.length - a.length);
  return longest && join(dirname(cfg), longest);
}

/** Omits the step count: TLC counts a step once for each way in which a guard under `\A` holds. */
const countsText = ({ distinct, depth }: Counts): string =>
  `ok, ${distinct} distinct, depth ${depth}`;

const engineText = (found: Found): string =>
  found.verdict === 'ok' ? countsText(found) : `${found.kind} ${found.property ?? ''}`.trim();

interface Said {
  readonly text: string;
  /** Whether TLC reached a verdict on safety, which can be compared with the engine's. */
  readonly isSafety: boolean;
}

function saidBy(tlc: TlcResult): Said {
  const { verdict, kind, property = '', message } = tlc;
  // Only TLC checks temporal properties, and it stops searching when one is violated.
  const isSafety = verdict !== 'unknown' && kind !== 'liveness';
  if (verdict === 'ok') return { text: countsText(tlc), isSafety };
  const what = `${kind} ${property}`.trim();
  return { text: verdict === 'violation' ? what : `${verdict}, ${what}: ${message}`, isSafety };
}

async function byTlc({ module, cfg, libraryPaths }: SpecFiles): Promise<Said> {
  const closure = specClosure(module, libraryPaths).files;
  const texts = [...closure, cfg].map((path) => readFileSync(path));
  const key = cacheKey([
    'agreement of states',
    (await getJar()).sha256,
    basename(module),
    ...texts,
  ]);
  const known = await cache.get(key);
  if (known !== undefined) return JSON.parse(known.toString()) as Said;
  const limits = { timeoutMs: secondsMax * 1_000, memoryMb, tiny: true };
  const tlc = await runTlc({ module, cfg, libraryPaths, ...limits });
  const said = saidBy(refuseEmpty(tlc, { closure, cfg: readCfg(cfg) }));
  if (said.isSafety) await cache.put(key, Buffer.from(JSON.stringify(said)));
  return said;
}

async function agreement(module: string, cfg: string): Promise<Agreement> {
  const files = await specFiles({ spec: module, cfg, from: dirname(module) });
  const limits = { timeoutMs: secondsMax * 1_000, memoryMb, signal };
  const { found, left } = await safetyOf({ ...limits, files, deadlock: undefined, jar: undefined });
  const { text, isSafety } = await byTlc(files);
  if (found === undefined) return { kind: 'left', why: `${left}; TLC: ${text}` };
  if (!isSafety) return { kind: 'left', why: `TLC: ${text}` };
  const ours = engineText(found);
  if (ours === text) return { kind: 'same', why: text };
  return { kind: 'different', why: `engine: ${ours}; TLC: ${text}` };
}

async function compare(cfg: string): Promise<Agreement> {
  const module = moduleOf(cfg);
  if (module === undefined) return { kind: 'left', why: 'no matching module in the same directory' };
  try {
    return await agreement(module, cfg);
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof SpecError)) throw error;
    return { kind: 'left', why: error.message };
  }
}

const counts = { same: 0, different: 0, left: 0 };
const cfgs = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.cfg') && path.includes(only))
  .sort();
for (const path of cfgs) {
  const { kind, why } = await compare(resolve(folder, path));
  counts[kind]++;
  process.stdout.write(`${kind.padEnd(9)}  ${path}  ${why}\n`);
}
const { same, different, left } = counts;
process.stdout.write(
  `${cfgs.length} models: ${same} the same, ${different} different, ${left} not compared\n`,
);
process.exitCode = different > 0 ? 1 : 0;
