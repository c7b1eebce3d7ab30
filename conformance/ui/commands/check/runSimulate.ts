/**
 * Implements `bisim simulate SPEC`, which writes random behaviours as trace files. The same seed
 * gives the same behaviours. A run that produces no behaviour does not pass.
 */
import { dirname, join, relative, resolve } from 'node:path';
import type { ModelResult } from '../../../checks/modelCheck/checkTypes.ts';
import { ensureOutputFolder } from '../../../checks/modelCheck/outFolder.ts';
import { stateText } from '../../../tla/graph/graph.ts';
import { writeItf } from '../../../tla/graph/traces/itf.ts';
import { writeNdjsonTrace } from '../../../tla/graph/traces/ndjsonTrace.ts';
import type { Trace } from '../../../tla/graph/traces/simulation.ts';
import { readGapPolicy } from '../../../project/config/readGapPolicy.ts';
import type { SpecFiles } from '../../../project/config/specFiles.ts';
import { behaviourText } from '../../../report/text/behaviourText.ts';
import { conclusionText, gapsText } from '../../../report/text/conclusionText.ts';
import { originOf } from '../../../report/outcomes/failureOrigin.ts';
import { fixLine } from '../../../report/text/formatError.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { printedText, warningText } from '../../../report/text/tlcOutputText.ts';
import type { ReportPage } from '../../../report/views/reportPage.ts';
import type { SimulateReport } from '../../../report/schemas/simulateReport.ts';
import { Cache } from '../../../base/cache/cache.ts';
import { writeAtomically } from '../../../base/io/writeAtomically.ts';
import type { GapPolicy } from '../../../base/verdict/gapPolicy.ts';
import type { CommandEnvironment } from '../command.ts';
import type { SimulateFlags } from '../simulate.ts';
import {
  checkWithFlags,
  concludeModel,
  counterexampleOf,
  errorLocation,
  resolveModelFiles,
  reportCase,
} from './oneModel.ts';

export async function runSimulate(
  spec: string,
  flags: SimulateFlags,
  context: CommandEnvironment,
): Promise<Outcome> {
  const { cwd, progress } = context;
  const { config, num, depth, seed } = flags;
  const files = await resolveModelFiles(spec, config, flags, cwd);
  const policy = await readGapPolicy(dirname(files.module), dirname(files.cfg));
  const result = await checkWithFlags(files, flags, context, {
    output: 'traces',
    mode: { simulate: { num, depth, seed } },
    cache: new Cache({ warn: () => undefined }),
  });
  const written = await writeTraceFiles(result, files, flags, cwd);
  const outcome = buildOutcome(result, files, flags, { cwd, written, policy });
  const { report } = outcome;
  const gaps = result.verdict === 'ok' && flags.out === undefined ? gapsText(report) : '';
  // Write to stderr, because the behaviours themselves may be on stdout.
  progress.write(
    `${printedText(result.tlc.prints)}${warningText(result.warnings, report.gaps)}${gaps}`,
  );
  return outcome;
}

async function writeTraceFiles(
  result: ModelResult,
  { module, cfg, name }: SpecFiles,
  { out, seed }: SimulateFlags,
  cwd: string,
): Promise<string[]> {
  if (out === undefined || result.traces.length === 0) return [];
  const folder = resolve(cwd, out);
  await ensureOutputFolder(folder);
  const digits = String(result.traces.length).length;
  const metadata = {
    source: relative(cwd, module),
    cfg: relative(cwd, cfg),
    seed: `${seed}`,
  };
  const written: string[] = [];
  for (const [index, trace] of result.traces.entries()) {
    const number = String(index + 1).padStart(digits, '0');
    const path = join(folder, `${name}-${seed}-${number}.itf.json`);
    await writeAtomically(
      path,
      writeItf(trace, { facts: metadata, parameterNames: result.parameterNames }),
    );
    written.push(relative(cwd, path));
  }
  return written;
}

function buildOutcome(
  result: ModelResult,
  files: SpecFiles,
  flags: SimulateFlags,
  { cwd, written, policy }: { cwd: string; written: readonly string[]; policy: GapPolicy },
): Outcome {
  const { tlc, traces, property } = result;
  const { exitCode, ...conclusion } = concludeModel(result, policy);
  const report: SimulateReport = {
    schema: 'bisim.simulate.1',
    ...conclusion,
    property,
    message: tlc.message ?? null,
    ...(tlc.diagnostic && { diagnostics: [tlc.diagnostic] }),
    spec: relative(cwd, files.module),
    cfg: relative(cwd, files.cfg),
    seed: flags.seed,
    behaviours: traces.length,
    states: traces.reduce((sum, { length }) => sum + length, 0),
    files: [...written],
    traces: flags.out === undefined && tlc.verdict === 'ok' ? traces.map(toReportSteps) : [],
    ...(tlc.falseConjunct && { falseConjunct: tlc.falseConjunct }),
    prints: [...tlc.prints],
    warnings: [...result.warnings],
    jar: tlc.jar,
    seconds: tlc.seconds,
  };
  if (tlc.trace)
    report.traces.push(
      result.trace.map(({ args = [], ...step }) => ({ ...step, args: [...args] })),
    );
  const text = formatResult(result, report, flags);
  return {
    exitCode,
    report,
    text,
    ...(tlc.trace && { page: counterexamplePage(result, files, report) }),
    cases: [
      { ...reportCase(report, text), ...(tlc.falseConjunct && errorLocation(report.spec, result)) },
    ],
  };
}

function counterexamplePage(
  result: ModelResult,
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
    counterexamples: [{ ...counterexampleOf(result), origin: originOf(files) }],
  };
}

function formatResult(result: ModelResult, report: SimulateReport, { out }: SimulateFlags): string {
  if (result.verdict !== 'ok') {
    const failureText =
      report.kind === 'empty' ? (report.message ?? '') : behaviourText(counterexampleOf(result));
    return `${report.cfg}: ${report.verdict}\n${failureText}\n${fixLine(result.tlc.diagnostic)}`;
  }
  if (out === undefined) {
    return result.traces
      .map((trace) => writeNdjsonTrace(trace, { parameterNames: result.parameterNames }))
      .join('');
  }
  const { behaviours, states, seed } = report;
  return `${behaviours} behaviours of ${states} states (seed ${seed}) in ${out}\n${conclusionText(report)}`;
}

function toReportSteps(trace: Trace): SimulateReport['traces'][number] {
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
