/**
 * Implements `bisim simulate SPEC`, which writes random behaviours as trace files. The same seed
 * gives the same behaviours. A run that produces no behaviour does not pass.
 */
import { dirname, join, relative, resolve } from 'node:path';
import type { ModelResult } from '../../../checks/modelCheck/checkTypes.ts';
import { ensureOutputFolder } from '../../../checks/modelCheck/outFolder.ts';
import { rowOf, stateText } from '../../../tla/graph/graph.ts';
import { savedTraceText } from '../../../checks/saved/savedTrace.ts';
import type { Trace } from '../../../tla/graph/traces/simulation.ts';
import { readGapPolicy } from '../../../project/config/readGapPolicy.ts';
import type { SpecFiles } from '../../../project/config/specFiles.ts';
import { counted } from '../../../base/text/quantities.ts';
import { originOf, traceModelOf } from '../../../results/failureOrigin.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { printedText } from '../../../report/text/tlcOutputText.ts';
import type { ReportPage } from '../../../report/views/reportPage.ts';
import type { SimulateReport } from '../../../results/schemas/simulateReport.ts';
import { Cache } from '../../../base/cache/cache.ts';
import { writeAtomically } from '../../../base/io/writeAtomically.ts';
import type { GapPolicy } from '../../../base/verdict/gapPolicy.ts';
import type { CommandEnvironment } from '../command.ts';
import type { SimulateFlags } from '../simulate.ts';
import {
  checkWithFlags,
  concludeModel,
  modelEnding,
  resolveModelFiles,
  reportCase,
  failuresOf,
  warningLines,
} from './oneModel.ts';
import { warningsAmong } from '../../../checks/modelCheck/caveats.ts';
import { counterexampleSteps } from '../../../checks/modelCheck/checkModel.ts';
import type { Problem } from '../../../results/problem.ts';
import { modelWarningText } from '../../../results/model/modelWarning.ts';
import { problemText } from '../../../report/text/problemText.ts';
import { counterexampleOf } from '../../../report/views/problemView.ts';
import { writtenCfg } from '../../../project/config/flagModel/store.ts';
import { writtenModule } from '../../../tla/modules/extendedCopy.ts';

export async function runSimulate(
  spec: string,
  flags: SimulateFlags,
  context: CommandEnvironment,
): Promise<Outcome> {
  const { cwd } = context;
  const { config, num, depth, seed } = flags;
  const files = await resolveModelFiles(spec, config, flags, context);
  const policy = await readGapPolicy(
    dirname(writtenModule(files.module)),
    dirname(writtenCfg(files.cfg)),
  );
  const result = await checkWithFlags(files, flags, context, {
    output: 'traces',
    ...(flags.checker && { checker: flags.checker }),
    mode: { simulate: { num, depth, seed } },
    cache: new Cache({ warn: () => undefined }),
  });
  const written = await writeTraceFiles(result, files, flags, cwd);
  return buildOutcome(result, files, flags, { cwd, written, policy });
}

async function writeTraceFiles(
  result: ModelResult,
  files: SpecFiles,
  { out, seed }: SimulateFlags,
  cwd: string,
): Promise<string[]> {
  if (out === undefined || result.traces.length === 0) return [];
  const folder = resolve(cwd, out);
  await ensureOutputFolder(folder);
  const digits = String(result.traces.length).length;
  const { parameterNames } = result;
  const model = traceModelOf(originOf(files), cwd);
  const notes = { seed: `${seed}` };
  const written: string[] = [];
  for (const [index, trace] of result.traces.entries()) {
    const number = String(index + 1).padStart(digits, '0');
    const path = join(folder, `${files.name}-${seed}-${number}.itf.json`);
    await writeAtomically(path, savedTraceText({ trace, parameterNames, model, notes }));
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
  const { search, traces, parameterNames } = result;
  const warnings = warningsAmong(result.caveats);
  const { exitCode, ...conclusion } = concludeModel(result, policy);
  const report: SimulateReport = {
    schema: 'bisim.simulate.1',
    ...conclusion,
    property: search.property ?? null,
    message: search.message ?? null,
    ...(search.diagnostic && { diagnostics: [search.diagnostic] }),
    spec: relative(cwd, writtenModule(files.module)),
    cfg: relative(cwd, writtenCfg(files.cfg)),
    seed: flags.seed,
    ...distinctCounts(traces),
    files: [...written],
    traces: reportedTraces(result, flags),
    ...(search.falseConjunct && { falseConjunct: search.falseConjunct }),
    prints: [...search.prints],
    warnings: warnings.map(modelWarningText),
    jar: result.jar.path,
    seconds: search.seconds,
  };
  const failures = failuresOf(report.spec, result, originOf(files));
  const failureText = failures.map((each) => `${problemText(each)}\n`).join('');
  const saved = written.length > 0 ? `written: ${flags.out}\n` : '';
  const passed = `sampled ${counted(report.behaviours, 'distinct behaviour')} of ${report.cfg} (${counted(traces.length, 'trace')}, ${counted(report.states, 'distinct state')}, seed ${flags.seed}); no code was run`;
  const model = traceModelOf(originOf(files), cwd);
  const toLines = (trace: Trace): string =>
    savedTraceText({ trace, parameterNames, model, notes: {} }, 'ndjson');
  return {
    exitCode,
    report,
    text: failureText + printedText(search.prints) + warningLines(warnings) + saved,
    ...(failures.length === 0 &&
      flags.out === undefined && { stdout: traces.map(toLines).join('') }),
    ending: modelEnding(report, failures[0], passed),
    ...(search.trace && { page: counterexamplePage(failures, report) }),
    cases: [reportCase(report, [...failures, ...warnings])],
  };
}

function reportedTraces(
  { search, traces }: ModelResult,
  { out }: SimulateFlags,
): SimulateReport['traces'] {
  if (search.trace)
    return [
      counterexampleSteps(search).map(({ args = [], ...step }) => ({ ...step, args: [...args] })),
    ];
  return out === undefined && search.verdict === 'ok' ? traces.map(toReportSteps) : [];
}

/** The traces of one simulation share a table of values, so equal states have equal rows. */
function distinctCounts(traces: readonly Trace[]): Pick<SimulateReport, 'behaviours' | 'states'> {
  const behaviours = new Set(traces.map(({ states }) => states.join()));
  const states = new Set<string>();
  for (const trace of traces)
    for (let k = 0; k < trace.length; k += 1) states.add(rowOf(trace, k).join());
  return { behaviours: behaviours.size, states: states.size };
}

function counterexamplePage(
  failures: readonly Problem[],
  { spec, cfg, seed }: SimulateReport,
): ReportPage {
  return {
    title: `simulate ${spec}`,
    facts: [
      ['Model', cfg],
      ['Seed', String(seed)],
    ],
    counterexamples: failures.flatMap((each) => counterexampleOf(each) ?? []),
  };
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
