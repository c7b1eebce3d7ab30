/**
 * Runs a proof from models.json and its mutants (seeded bugs that must make the proof fail) as a
 * task of `verify`. They share one solver process.
 */
import { existsSync } from 'node:fs';
import type { DeclaredProof } from '../../project/config/declaredProof.ts';
import type { RunContext, TaskTools } from '../../project/tasks/runContext.ts';
import type { MutantRow } from '../../project/config/manifests.ts';
import { asModule } from '../mutate/judge/spec.ts';
import { judgeEach, patchedFile, proofVerdict } from '../mutate/seeded.ts';
import { withDeadline } from '../../base/limits/deadline.ts';
import { listedRequest } from '../../checks/prove/listedRequest.ts';
import type { ProofRequest } from '../../checks/prove/request.ts';
import type { ProofTools } from '../../checks/prove/run.ts';
import { openSolver } from '../../checks/prove/solver/solver.ts';
import { specGaps } from '../../checks/prove/specGaps.ts';
import { hintsPath, proveWithStoredHints } from '../../checks/prove/storedHints.ts';
import { proofFindings } from '../../checks/prove/proofFindings.ts';
import { Cache } from '../../base/cache/cache.ts';
import { findInputGaps } from '../../checks/modelCheck/inputGaps.ts';
import type { GeneratedModule } from '../../tla/tlc/stage.ts';
import { verdictBeforePolicy } from '../../base/verdict/conclude.ts';
import { emptyResult, type ProofTask, type TaskResult } from './task.ts';
import type { ProofCheck } from '../../results/verify/verifyRun.ts';
import { disabledActionProblems, proofProblems } from '../../checks/prove/proofProblems.ts';
import { originOf } from '../../results/failureOrigin.ts';
import type { Problem } from '../../results/problem.ts';
import type { ProofReport } from '../../results/schemas/proveReport.ts';
import { verifyOnlyCommand } from '../../results/verify/labels.ts';

interface ProofTaskContext {
  readonly proof: DeclaredProof;
  readonly context: RunContext;
  readonly tools: TaskTools;
  readonly prover: ProofTools;
}

async function buildProofRequest(
  { proof, context, tools }: ProofTaskContext,
  modules: readonly GeneratedModule[] = [],
): Promise<ProofRequest> {
  const jar = context.tlc && { jar: { jar: context.tlc.jar } };
  const source = { modules, libraryPaths: context.libraries, signal: tools.signal, ...jar };
  return { ...(await listedRequest(proof, source)), stopAtFailure: true };
}

async function judgeMutant(
  row: MutantRow,
  unmutatedProof: ProofCheck,
  taskContext: ProofTaskContext,
) {
  if (unmutatedProof.verdict !== 'ok') {
    const reason = `its control ${unmutatedProof.name} did not pass (${unmutatedProof.verdict})`;
    return { verdict: 'error', reason } as const;
  }
  const { file, mutated } = patchedFile(row, taskContext.context.root);
  const request = await buildProofRequest(taskContext, asModule(file, mutated));
  const { report } = await proveWithStoredHints(
    { ...request, focus: row.property },
    taskContext.prover,
  );
  return { ...proofVerdict(report, row.property), seconds: report.seconds, cached: report.cached };
}

function failuresOf(report: ProofReport, { proof, context }: ProofTaskContext): Problem[] {
  const { name: subject } = proof;
  const origin = originOf({ ...proof, libraryPaths: context.libraries });
  const problems = [
    ...proofProblems(report, { subject, origin, isListed: true }),
    ...disabledActionProblems(report, subject),
  ];
  return problems.map((each) => ({ ...each, repeat: verifyOnlyCommand(subject) }));
}

async function proveWithMutants(
  rows: readonly MutantRow[],
  taskContext: ProofTaskContext,
): Promise<TaskResult> {
  const { proof, context, prover, tools } = taskContext;
  const request = await buildProofRequest(taskContext);
  const sourceGaps = await findInputGaps({ ...request.source, cfg: proof.cfg }, request.cfg);
  const { report } = await proveWithStoredHints(
    { ...request, skipInstance: true },
    prover,
    context.record && existsSync(hintsPath(proof.module)),
  );
  const findings = proofFindings(report, {
    subject: proof.name,
    scopeReason: 'not listed under "any" in models.json',
    propertiesChosenBy: proof.row.properties && 'models.json',
    needsEveryAction: true,
    sourceGaps: [...sourceGaps, ...specGaps(request, report)],
  });
  const verdict = verdictBeforePolicy(findings) as ProofCheck['verdict'];
  const verifiedProof = {
    name: proof.name,
    room: proof.specDirectory,
    verdict,
    ...report,
    failures: verdict === 'ok' ? [] : failuresOf(report, taskContext),
  };
  const { mutants, errors } = await judgeEach(
    rows.map((row) => ({ row, model: proof })),
    tools,
    ({ row }) => judgeMutant(row, verifiedProof, taskContext),
  );
  return { ...emptyResult, findings, proofs: [verifiedProof], mutants, errors };
}

export function runProof(
  { proof, mutants }: ProofTask,
  context: RunContext,
  tools: TaskTools,
): Promise<TaskResult> {
  const timeoutMs = Math.min(context.limits.timeoutMs * (1 + mutants.length), 2 ** 31 - 1);
  return withDeadline(tools.signal, timeoutMs, async (signal) => {
    const prover: ProofTools = {
      solver: await openSolver({ folders: [context.root], signal }),
      signal,
      cache: new Cache({ folder: context.cache, warn: tools.warn }),
      onProgress: ({ proved, total }) => tools.detail(`${proved} of ${total} obligations`),
    };
    try {
      return await proveWithMutants(mutants, { proof, context, tools, prover });
    } finally {
      prover.solver.close();
    }
  });
}
