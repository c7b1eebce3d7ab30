/**
 * One worker thread that judges code mutants, one after the other. It holds the graph and the real
 * binding; a mutant that never ends is ended with the thread.
 */
import { workerData } from 'node:worker_threads';
import { decodeGraph } from '../graph/saved/savedGraph.ts';
import { answering } from '../model/workerJob.ts';
import type { ParameterNames } from '../spec/parameterNames.ts';
import { loadAnyBinding } from '../binding/loadBinding.ts';
import type { CodeClosure } from '../sources/codeClosure.ts';
import { constantsOf } from '../replay/replayModel.ts';
import { type CodeSetting, type CodeStage, type CodeTask, judgeCode } from './judgeCode.ts';
import type { MutantJudgement } from './verdict.ts';

export interface CodeWorkerData {
  readonly graph: Uint8Array;
  readonly constants: Readonly<Record<string, string>>;
  readonly parameterNames: ParameterNames;
  readonly boundedLeaves: boolean;
  /** More pairs than these are those of code whose own state grows without end. */
  readonly pairsMax: number;
  readonly root: string;
  readonly closure: CodeClosure;
  readonly temporary: string;
  /** Of one mutant. */
  readonly timeoutMs: number;
  readonly subjects?: number;
}

async function settingOf(data: CodeWorkerData): Promise<CodeSetting> {
  const graph = decodeGraph(data.graph);
  const { parameterNames, boundedLeaves, pairsMax, root, closure, temporary } = data;
  const { timeoutMs, subjects } = data;
  const constants = constantsOf(graph, data);
  const binding = await loadAnyBinding(closure.entry);
  const replay = { constants, parameterNames, boundedLeaves, pairsMax, maxFailures: 1 };
  return { graph, replay, root, closure, temporary, binding, timeoutMs, subjects };
}

const setting = settingOf(workerData as CodeWorkerData);
// Told to the first mutant, which waits for it.
setting.catch(() => undefined);

export const run = answering<CodeTask, MutantJudgement, CodeStage>(
  'mutate',
  async (task, { tell }) => {
    const ready = await setting;
    tell('begun');
    return judgeCode(task, ready, () => tell('survived'));
  },
);
