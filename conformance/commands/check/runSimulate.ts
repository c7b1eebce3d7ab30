/**
 * Implements `bisim simulate SPEC`, which writes random behaviours as trace files. The same seed
 * gives the same behaviours. A run that produces no behaviour does not pass.
 */
import { join, relative, resolve } from 'node:path';
import type { ModelResult } from '../../check/checkModel.ts';
import { outFolder } from '../../check/outFolder.ts';
import { stateText } from '../../graph/graph.ts';
import { writeItf } from '../../graph/traces/itf.ts';
import { writeNdjsonTrace } from '../../graph/traces/ndjsonTrace.ts';
import type { Trace } from '../../graph/traces/simulation.ts';
import type { SpecFiles } from '../../model/specFiles.ts';
import { behaviourText } from '../../report/behaviourText.ts';
import { originOf } from '../../report/failureOrigin.ts';
import type { Outcome } from '../../report/outcome.ts';
import { printedText, warningText } from '../../report/tlcOutputText.ts';
import type { ReportPage } from '../../report/reportPage.ts';
import type { SimulateReport } from '../../report/schemas/simulateReport.ts';
import { Cache } from '../../sources/cache.ts';
import { writeAtomically } from '../../sources/writeAtomically.ts';
import type { CommandEnvironment } from '../command.ts';
import type { SimulateFlags } from '../simulate.ts';
import { checkWithFlags, counterexampleOf, exitCodeOf, filesOf, reportCase } from './oneModel.ts';

export async function runSimulate(
  spec: string,
  flags: SimulateFlags,
  around: CommandEnvironment,
): Promise<Outcome> {
  const { cwd, progress } = around;
  const { config, num, depth, seed } = flags;
  const files = await filesOf(spec, config, flags, cwd);
  const found = await checkWithFlags(files, flags, around, {
    output: 'traces',
    mode: { simulate: { num, depth, seed } },
    cache: new Cache({ warn: () => undefined }),
  });
  const written = await write(found, files, flags, cwd);
  // Write to stderr, because the behaviours themselves may be on stdout.
  progress.write(`${printedText(found.tlc.prints)}${warningText(found.warnings)}`);
  return outcomeOf(found, files, flags, { cwd, written });
}

async function write(
  found: ModelResult,
  { module, cfg, name }: SpecFiles,
  { out, seed }: SimulateFlags,
  cwd: string,
): Promise<string[]> {
  if (out === undefined || found.traces.length === 0) return [];
  const folder = resolve(cwd, out);
  await outFolder(folder);
  const digits = String(found.traces.length).length;
  const facts = {
    source: relative(cwd, module),
    cfg: relative(cwd, cfg),
    seed: `${seed}`,
  };
  const written: string[] = [];
  for (const [index, trace] of found.traces.entries()) {
    const number = String(index + 1).padStart(digits, '0');
    const path = join(folder, `${name}-${seed}-${number}.itf.json`);
    await writeAtomically(path, writeItf(trace, { facts, parameterNames: found.parameterNames }));
    written.push(relative(cwd, path));
  }
  return written;
}

function outcomeOf(
  found: ModelResult,
  files: SpecFiles,
  flags: SimulateFlags,
  { cwd, written }: { cwd: string; written: readonly string[] },
): Outcome {
  const { tlc, traces, verdict, kind, property } = found;
  const report: SimulateReport = {
    schema: 'bisim.simulate.1',
    verdict,
    kind,
    property,
    message: tlc.message ?? null,
    spec: relative(cwd, files.module),
    cfg: relative(cwd, files.cfg),
    seed: flags.seed,
    behaviours: traces.length,
    states: traces.reduce((sum, { length }) => sum + length, 0),
    files: [...written],
    traces: flags.out === undefined && tlc.verdict === 'ok' ? traces.map(stepsOf) : [],
    prints: [...tlc.prints],
    warnings: [...found.warnings],
    jar: tlc.jar,
    seconds: tlc.seconds,
  };
  if (tlc.trace)
    report.traces.push(found.trace.map(({ args = [], ...step }) => ({ ...step, args: [...args] })));
  const text = textOf(found, report, flags);
  return {
    exitCode: exitCodeOf(verdict, kind),
    report,
    text,
    ...(tlc.trace && { page: counterexamplePage(found, files, report) }),
    cases: [reportCase(report, text)],
  };
}

function counterexamplePage(
  found: ModelResult,
  files: SpecFiles,
  { spec, cfg, seed, verdict }: SimulateReport,
): ReportPage {
  return {
    title: `simulate ${spec}`,
    verdict,
    facts: [
      ['Model', cfg],
      ['Seed', String(seed)],
    ],
    counterexamples: [{ ...counterexampleOf(found), origin: originOf(files) }],
  };
}

function textOf(found: ModelResult, report: SimulateReport, { out }: SimulateFlags): string {
  if (report.verdict !== 'ok') {
    const said =
      report.kind === 'empty' ? (report.message ?? '') : behaviourText(counterexampleOf(found));
    return `${report.cfg}: ${report.verdict}\n${said}\n`;
  }
  if (out === undefined) {
    return found.traces
      .map((trace) => writeNdjsonTrace(trace, { parameterNames: found.parameterNames }))
      .join('');
  }
  const { behaviours, states, seed } = report;
  return `${behaviours} behaviours of ${states} states (seed ${seed}) in ${out}\n`;
}

function stepsOf(trace: Trace): SimulateReport['traces'][number] {
  const { values, labels } = trace;
  return Array.from({ length: trace.length }, (_, k) => {
    const label = labels[k - 1];
    return {
      action: label?.action ?? (k === 0 ? 'Init' : 'Next'),
      args: (label?.args ?? []).map((arg) => values.format(values.intern(arg))),
      state: stateText(trace, k),
    };
  });
}
