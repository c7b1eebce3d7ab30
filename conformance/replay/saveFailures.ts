/**
 * Failing traces as files that replay alone: `<binding>-<hash>.itf.json`, in the folder the user named.
 * What must hold: a file is whole or absent, and one case has one file, whoever writes it.
 */
import { randomUUID } from 'node:crypto';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isRunning } from '../binding/loadBinding.ts';
import type { BoundModel } from '../model/bindingFiles.ts';
import type { ReplayReport } from '../report/schemas/replayReport.ts';
import { hashParts } from '../sources/contentHash.ts';
import { shellWord } from '../sources/shellWord.ts';
import { relativeTo, replayWords } from './mergeResults.ts';
import type { ShardResult } from './shards/shard.ts';
import { makeFolder } from '../sources/makeFolder.ts';

interface KeepOptions {
  readonly bound: BoundModel;
  readonly save?: string;
  readonly from?: string;
}

/** The report, whose failures name the files they were kept in. */
export function saveFailures(
  report: ReplayReport,
  answers: readonly ShardResult[],
  { bound, save, from = process.cwd() }: KeepOptions,
): ReplayReport {
  const shared = answers.flatMap(({ failures }) => failures);
  if (save === undefined || !shared.some(({ trace }) => trace !== undefined)) return report;
  const folder = resolve(from, save);
  makeFolder(folder);
  const isSeeded = isRunning(bound.binding) && Boolean(bound.binding.deterministic);
  const seed = isSeeded ? ['--seed', String(report.seed)] : [];
  const failures = report.failures.map((failure, i) => {
    const trace = shared[i]?.trace;
    if (trace === undefined) return failure;
    const hash = hashParts([trace]).slice(0, 12);
    const name = bound.binding.name.replaceAll(/[^\w.-]+/g, '-').replace(/^[-.]+/, '');
    const path = join(folder, `${name}-${hash}.itf.json`);
    keep(path, trace);
    const words = [...replayWords(bound), '--trace', relativeTo(path), ...seed];
    return { ...failure, saved: path, repeat: words.map(shellWord).join(' ') };
  });
  return { ...report, failures };
}

function keep(path: string, text: string): void {
  const aside = `${path}.${process.pid}.${randomUUID()}.part`;
  try {
    writeFileSync(aside, text, { flag: 'wx' });
    renameSync(aside, path);
  } catch (error) {
    rmSync(aside, { force: true });
    throw error;
  }
}
