/**
 * The mutation run of one binding: mutants of its spec and of its code, judged side by side, kept by
 * what they were judged on. What must hold: the unchanged code conforms to the unchanged model, or
 * nothing is mutated; and a run that was ended claims no score for what it did not judge.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { Cache } from '../sources/cache.ts';
import type { StateGraph } from '../graph/graph.ts';
import { encodeGraph } from '../graph/saved/savedGraph.ts';
import { type BoundModel, isUnchanged } from '../model/bindingFiles.ts';
import { isRunning } from '../binding/loadBinding.ts';
import type { ReplayOptions } from '../replay/pure/replayGraph.ts';
import { type ModelGraph, modelGraph } from '../check/modelGraph.ts';
import { projectRoot } from '../model/specFiles.ts';
import type { MutantRow, MutateReport } from '../report/schemas/mutateReport.ts';
import { hashParts } from '../sources/contentHash.ts';
import { codeRoot } from '../sources/stageCode.ts';
import { type GraphOptions, prepareModel } from '../spec/graphOf.ts';
import { cacheFolder } from '../sources/cacheFolder.ts';
import { closing } from '../replay/running/closing.ts';
import { constantsOf } from '../replay/replayModel.ts';
import { hasLockfile, surroundings } from '../model/surroundings.ts';
import { CodePool } from './codePool.ts';
import { assertConforms, assertCopyConforms, type Control } from './control.ts';
import { applyEdit, diffOf, type Mutant, sampled } from './edit.ts';
import { EngineEdits } from './engineEdits.ts';
import type { OnCode } from './firstFailure.ts';
import { judgeSpec, type SpecSetting } from './judgeSpec.ts';
import { type Made, makeMutants } from './makeMutants.ts';
import type { MutantJudgement } from './verdict.ts';

interface MutateOptions {
  readonly spec: boolean;
  readonly code: boolean;
  readonly only: readonly string[];
  readonly max?: number;
  readonly seed: number;
  readonly parallel: number;
  /** Of one mutant. */
  readonly timeoutMs: number;
  readonly memoryMb: number;
  readonly cache: boolean;
  readonly jar?: string;
  readonly signal: AbortSignal;
  readonly onTotal?: (total: number) => void;
  readonly onStart?: (id: string) => void;
  readonly onDone?: (row: MutantRow) => void;
  readonly onWarning?: (text: string) => void;
}

const form = 'mutate-5';
/** Of the unchanged model and of the code on it. */
const modelTimeoutMs = 600_000;
/** A mutant that reaches more pairs than so many times those of the real code, and some, has no end. */
const pairsFactor = 20;
const pairsSpare = 2_000;

/** Runs mutation testing on a binding's spec and code, like `bisim mutate`. */
export async function mutateBinding(bound: BoundModel, o: MutateOptions): Promise<MutateReport> {
  const temporary = mkdtempSync(join(tmpdir(), 'bisim-mutate-'));
  const run = new MutationRun(bound, o, temporary);
  try {
    return await closing(bound.binding, () => run.report());
  } finally {
    await run.close();
    rmSync(temporary, { recursive: true, force: true, maxRetries: 3 });
  }
}

class MutationRun {
  readonly #begun = performance.now();
  readonly #bound: BoundModel;
  readonly #o: MutateOptions;
  readonly #temporary: string;
  readonly #subjects: number;
  readonly #cache: Cache;
  #codePool: CodePool | undefined;
  /** Names the spec, all it extends, the cfg and the jar. */
  #model = '';

  constructor(bound: BoundModel, o: MutateOptions, temporary: string) {
    this.#bound = bound;
    // Mutants that are judged at the same time share the subjects that a running binding allows.
    const { binding } = bound;
    const subjects = isRunning(binding) ? (binding.subjects ?? 1) : o.parallel;
    this.#o = { ...o, parallel: Math.min(o.parallel, subjects) };
    this.#subjects = Math.floor(subjects / this.#o.parallel);
    this.#temporary = temporary;
    const folder = o.cache ? cacheFolder('results') : join(temporary, 'cache');
    this.#cache = new Cache({ folder, ...(o.onWarning && { warn: o.onWarning }) });
  }

  async close(): Promise<void> {
    await this.#codePool?.close();
  }

  async report(): Promise<MutateReport> {
    const { max = Infinity, seed } = this.#o;
    const made = await makeMutants(this.#bound, this.#o);
    const chosen = sampled(made.mutants, max, seed);
    const model = await this.#modelGraph();
    this.#model = model.key;
    const control = await this.#control(model, chosen);
    this.#o.onTotal?.(chosen.length);
    const judge = await this.#judgeOf(chosen, { model, control }, made);
    const rows = await this.#judgeAll(chosen, judge, made);
    return this.#add(rows, made.mutants.length);
  }

  #modelGraph(): Promise<ModelGraph> {
    const { signal, seed, jar, memoryMb, onWarning } = this.#o;
    return modelGraph(this.#bound.files, {
      signal,
      seed,
      jar,
      memoryMb,
      timeoutMs: modelTimeoutMs,
      cache: this.#o.cache ? cacheFolder('results') : join(this.#temporary, 'cache'),
      ...(onWarning && { onWarning }),
    });
  }

  #onCode(model: ModelGraph): OnCode {
    const { signal, timeoutMs } = this.#o;
    const { binding } = this.#bound;
    const replay = (graph: StateGraph): ReplayOptions => optionsOf({ ...model, graph });
    return { binding, replay, timeoutMs, signal, subjects: this.#subjects };
  }

  async #control(model: ModelGraph, chosen: readonly Mutant[]): Promise<Control> {
    const code = { ...this.#onCode(model), timeoutMs: modelTimeoutMs };
    const given = { bound: this.#bound, graph: model.graph, code, temporary: this.#temporary };
    const control = await assertConforms(given);
    if (chosen.some(({ kind }) => kind === 'code')) await assertCopyConforms(given);
    return control;
  }

  async #judgeOf(
    chosen: readonly Mutant[],
    { model, control }: { readonly model: ModelGraph; readonly control: Control },
    { texts }: Made,
  ): Promise<(mutant: Mutant) => Promise<MutantJudgement>> {
    const hasSpec = chosen.some(({ kind }) => kind === 'spec');
    const spec = hasSpec ? await this.#specSetting(model, { texts, mutants: chosen }) : undefined;
    if (chosen.some(({ kind }) => kind === 'code')) this.#openCodePool(model, control);
    return (mutant) => {
      if (mutant.kind === 'spec') return judgeSpec(mutant, spec!);
      const text = texts.get(mutant.file) ?? '';
      return this.#codePool!.judge({
        file: mutant.file,
        mutated: applyEdit(text, mutant),
        probed: applyEdit(text, mutant.probe),
      });
    };
  }

  async #specSetting(model: ModelGraph, { texts, mutants }: Made): Promise<SpecSetting> {
    const { module, cfg, libraryPaths, bound } = this.#bound.files;
    const { timeoutMs, memoryMb, signal, jar } = this.#o;
    const tlc: GraphOptions = {
      module,
      cfg,
      libraryPaths,
      bound,
      timeoutMs,
      memoryMb,
      signal,
      tiny: true,
      ...(jar !== undefined && { jar: { jar } }),
      cache: this.#cache,
    };
    const prepared = await prepareModel(tlc, 'replay');
    if (!prepared.model) throw new Error(`TLC: ${prepared.tlc?.message ?? 'no model'}`);
    const { graph } = model;
    const engine = new EngineEdits({
      source: tlc,
      limits: { timeoutMs, memoryMb, signal },
      cfg,
      mutants,
      texts,
      distinct: graph.nodeCount,
    });
    return { ...this.#onCode(model), tlc, texts, graph, engine, model: prepared.model };
  }

  #openCodePool({ graph, facts }: ModelGraph, { pairs, ms }: Control): void {
    const { constants, parameterNames, boundedLeaves } = facts;
    const { closure, files } = this.#bound;
    const data = {
      graph: encodeGraph(graph, { hash: '', effort: 'fast' }),
      constants,
      parameterNames,
      boundedLeaves,
      root: codeRoot(files.root, closure.files),
      closure,
      temporary: this.#temporary,
      pairsMax: pairsFactor * pairs + pairsSpare,
      timeoutMs: this.#o.timeoutMs,
      subjects: this.#subjects,
    };
    const { timeoutMs, memoryMb, parallel } = this.#o;
    this.#codePool = new CodePool({ threads: parallel, data, timeoutMs, realMs: ms, memoryMb });
  }

  /** Several at once; each lane takes the next mutant when it is done with its last. */
  async #judgeAll(
    chosen: readonly Mutant[],
    judge: (mutant: Mutant) => Promise<MutantJudgement>,
    made: Made,
  ): Promise<MutantRow[]> {
    const rows: (MutantRow | undefined)[] = [];
    const open = chosen.entries();
    const { signal, onStart, onDone, parallel } = this.#o;
    const surrounded = surroundings(this.#bound.files.root);
    const lane = async (): Promise<void> => {
      for (const [at, mutant] of open) {
        if (signal.aborted) return;
        onStart?.(mutant.id);
        const key = this.#key(mutant, surrounded);
        const row = await this.#judged(mutant, key, made, () => judge(mutant));
        if (signal.aborted) return;
        rows[at] = row;
        onDone?.(row);
      }
    };
    const abort = (): void => void this.close();
    signal.addEventListener('abort', abort, { once: true });
    try {
      await Promise.all(Array.from({ length: parallel }, lane));
    } finally {
      signal.removeEventListener('abort', abort);
    }
    return rows.filter((row) => row !== undefined);
  }

  #key(mutant: Mutant, surrounded: string): string | undefined {
    const { closure, hash, files } = this.#bound;
    if (closure.opaque !== undefined || !hasLockfile(files.root)) return undefined;
    const { start, end, replacement, kind } = mutant;
    const { timeoutMs, memoryMb, jar = '' } = this.#o;
    const piece = JSON.stringify([
      kind,
      relative(files.root, mutant.file),
      start,
      end,
      replacement,
    ]);
    const limits = JSON.stringify([timeoutMs, memoryMb, jar]);
    return hashParts([form, piece, limits, this.#model, hash, surrounded]);
  }

  async #judged(
    mutant: Mutant,
    key: string | undefined,
    { texts }: Made,
    judge: () => Promise<MutantJudgement>,
  ): Promise<MutantRow> {
    const { root } = this.#bound.files;
    const { id, kind, operator, line, inside } = mutant;
    const file = relative(root, mutant.file);
    const diff = diffOf(texts.get(mutant.file) ?? '', mutant);
    const facts = { id, kind, operator, file, line, inside, ...diff };
    const known = key && ((await this.#cache.getJson(key)) as MutantJudgement | undefined);
    if (known) return { ...facts, ...known, cached: true };
    try {
      const judgement = await judge();
      // What a limit said of a busy machine is not kept.
      const isKept = judgement.by !== 'limit' && !this.#o.signal.aborted;
      const projectFolder = projectRoot(dirname(this.#bound.path));
      if (key !== undefined && isKept && isUnchanged(projectFolder, this.#bound)) {
        await this.#cache.putJson(key, judgement);
      }
      return { ...facts, ...judgement, cached: false };
    } catch (error) {
      const reason = error instanceof Error ? (error.message.split('\n')[0] ?? '') : String(error);
      return { ...facts, verdict: 'unknown', by: '', reason, seconds: 0, cached: false };
    }
  }

  #add(rows: MutantRow[], possible: number): MutateReport {
    const count = (verdict: MutantRow['verdict']): number =>
      rows.filter((row) => row.verdict === verdict).length;
    const { signal, seed } = this.#o;
    const [killed, holes] = [count('killed'), count('hole')];
    const verdict = signal.aborted
      ? 'interrupted'
      : holes > 0
        ? 'violation'
        : count('unknown') > 0 || killed === 0
          ? 'unknown'
          : 'ok';
    return {
      schema: 'bisim.mutate.1',
      verdict,
      binding: this.#bound.binding.name,
      model: this.#bound.files.name,
      possible,
      judged: rows.length,
      killed,
      holes,
      equivalent: count('equivalent'),
      outside: count('outside'),
      score: killed + holes === 0 ? null : killed / (killed + holes),
      mutants: rows,
      seed,
      seconds: (performance.now() - this.#begun) / 1_000,
    };
  }
}

function optionsOf({ graph, facts }: Pick<ModelGraph, 'graph' | 'facts'>): ReplayOptions {
  const { parameterNames, boundedLeaves } = facts;
  return { constants: constantsOf(graph, facts), parameterNames, boundedLeaves, maxFailures: 1 };
}
