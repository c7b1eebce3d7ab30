/**
 * Spec mutants as tasks: each must fail its named property. The engine judges them inside Node; TLC
 * those that it leaves alone, and some of the others too. What must hold: where both judge they say the
 * same, or the mutant is an error.
 */
import { basename, resolve } from 'node:path';
import { modelHash, type Mutant } from '../model/project.ts';
import type { RunContext, TaskError, TaskTools } from '../model/runContext.ts';
import { graphReader } from '../model/surroundings.ts';
import { bothJudged } from '../mutate/bothJudged.ts';
import { EngineMutants } from '../mutate/engineMutants.ts';
import { runSpecMutant, type MutantVerdict } from '../mutate/specMutant.ts';
import type { MutantReport } from '../report/schemas/verifyReport.ts';
import { Cache } from '../sources/cache.ts';
import { hashParts, isStill } from '../sources/contentHash.ts';
import { unrepeatable } from '../sources/repeatable.ts';
import { hashRooms } from '../sources/toolkitRooms.ts';
import { readCfgText } from '../tlc/cfgText.ts';
import { engineAgrees } from './examineModel.ts';
import { lineOf, remembered, reported } from './judgedMutant.ts';
import { nothing, type SpecMutantsTask, type TaskResult } from './task.ts';

/** One of so many that the engine kills is judged by TLC too. */
const drawnOf = 10;

interface Work {
  readonly context: RunContext;
  readonly tools: TaskTools;
  readonly cache: Cache;
  readonly engine: EngineMutants;
  readonly isLong: boolean;
}

export async function runSpecMutants(
  { mutants, isLong }: SpecMutantsTask,
  context: RunContext,
  tools: TaskTools,
): Promise<TaskResult> {
  const cache = new Cache({ folder: context.cache, warn: tools.warn });
  const { libraries } = context;
  const { module } = mutants[0]!.model;
  const source = { module, libraryPaths: libraries, signal: tools.signal, ...jarOf(context) };
  const given = mutants.flatMap((mutant) => {
    const one = givenOf(mutant, context);
    // A file that is no part of the model is TLC's to refuse.
    return mutant.model.closure.files.includes(one.file) ? [one] : [];
  });
  const engine = new EngineMutants(source, given);
  const reports: MutantReport[] = [];
  const errors: TaskError[] = [];
  for (const mutant of mutants) {
    if (tools.signal.aborted) break;
    tools.detail(mutant.row.id);
    const work = { context, tools, cache, engine, isLong };
    const { report, errors: found } = await reported(mutant, tools, () => known(mutant, work));
    reports.push(report);
    errors.push(...found);
  }
  return { ...nothing, mutants: reports, errors, line: lineOf(reports) };
}

const jarOf = ({ tlc }: RunContext) => (tlc === undefined ? {} : { jar: { jar: tlc.jar } });

function givenOf({ row, model }: Mutant, { root }: RunContext) {
  return {
    patch: row,
    file: resolve(root, row.file),
    property: row.property,
    cfg: model.cfg,
  };
}

async function known(mutant: Mutant, work: Work) {
  const { row, model } = mutant;
  const { context, cache } = work;
  const { module, closure, cfg, hash } = model;
  const isTwice = work.isLong || isDrawn(mutant, context.seed);
  const run = (): Promise<MutantVerdict> => judge(mutant, isTwice, work);
  if (unrepeatable(closure.files, readCfgText(cfg)) !== undefined)
    return { ...(await run()), cached: false };
  const parts = [
    'spec-mutant',
    basename(module),
    hash,
    context.tlc?.sha256 ?? '',
    String(isTwice),
    String(context.secondOpinion),
    graphReader(),
    hashRooms('engine', 'mutate'),
    JSON.stringify(row),
  ];
  const isSame = (): boolean => isStill(hash, () => modelHash(context.root, closure, cfg));
  return remembered(cache, parts, { run, isSame });
}

/**
 * Anew with each change of its model, since a project's seed hardly ever changes. Not with a change of other models:
 * what is kept of this one would be void.
 */
export function isDrawn({ row, model }: Mutant, seed: number): boolean {
  const hash = hashParts(['by TLC too', String(seed), model.hash, row.id, row.file]);
  return Number.parseInt(hash.slice(0, 8), 16) % drawnOf === 0;
}

async function judge(mutant: Mutant, isTwice: boolean, work: Work): Promise<MutantVerdict> {
  const { context, tools, engine } = work;
  const { signal } = tools;
  const { model } = mutant;
  const killed =
    context.secondOpinion === false
      ? undefined
      : await engine.kill(mutant.row, { ...context.limits, signal });
  const found = killed && (await engineAgrees({ ...work, model })) ? killed : undefined;
  if (found !== undefined && !isTwice) return found;
  const byTlc = await runSpecMutant({
    ...givenOf(mutant, context),
    module: model.module,
    modules: model.closure.files,
    libraries: context.libraries,
    ...context.limits,
    signal,
    ...(context.tlc === undefined ? {} : { jar: context.tlc.jar }),
  });
  if (found === undefined) return byTlc.verdict;
  const source = { ...byTlc.asked, cfgText: byTlc.asked.cfg };
  return bothJudged({ id: mutant.row.id, model: model.name }, { verdict: found, source }, byTlc);
}
