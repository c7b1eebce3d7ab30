// Finds the expression on which TLC and the engine diverge, for the message that reports their
// disagreement. It stays within the given limits. If it finds no expression, the message gives the
// reason.

import { writtenLocation } from '../../tla/tlc/writtenLocations.ts';
import {
  falseAssumption,
  runYielding,
  type Limits,
  type Program,
} from '../../tla/engine/entry/programs.ts';
import type { EngineSearchResult } from '../../tla/engine/entry/searches.ts';
import {
  divergenceAlongTrace,
  divergenceAtTraceEnd,
  divergenceInGraph,
  type Counterexample,
  type Divergence,
} from '../../tla/transitions/divergence.ts';
import { shouldFallBackToTlc, textOf } from '../../tla/engine/entry/values.ts';
import { GraphError } from '../../tla/graph/graphError.ts';
import { formatInteger } from '../../base/text/quantities.ts';
import { parseCfg } from '../../tla/spec/cfg.ts';
import type { GraphOptions } from '../../tla/spec/graphOf.ts';
import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import { readSources } from '../../tla/spec/sourceText.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import type { Span } from '../../tla/spec/syntax.ts';
import { cfgTextOf } from '../../tla/tlc/cfgText.ts';
import type { TlcLocation } from '../../tla/tlc/result.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import type { ModelCheckOptions } from './checkTypes.ts';
import { searchWithOutput } from './tlcSearch.ts';
import { spelledSpan, positionText } from '../../tla/modules/origin.ts';

export interface EngineSearch {
  /** Must be compiled with `explainsSteps`, so that it can explain why it rejects a step. */
  readonly program: Program;
  /** The result of the engine's search. */
  readonly explored: Pick<EngineSearchResult, 'trace'>;
}

export interface TlcFinding extends Partial<Counterexample> {
  readonly verdict: string;
  readonly distinct: number;
  readonly location?: TlcLocation | null | undefined;
}

/** The options of the TLC run, which may be repeated to obtain the state graph. */
export type TlcRequest = GraphOptions & Limits & Pick<ModelCheckOptions, 'specKind'>;

/** Larger graphs take too long to build and compare. */
const statesMax = 200_000;
const expressionLengthMax = 100;
const stateLengthMax = 400;

const truncate = (text: string, max: number): string =>
  text.length > max ? `${text.slice(0, max)}…` : text;

export async function describeDivergence(
  getEngineSearch: () => EngineSearch | Promise<EngineSearch>,
  tlcFinding: TlcFinding,
  request: TlcRequest,
): Promise<string> {
  const { kind, location, verdict, distinct } = tlcFinding;
  if ((kind === 'assume' || kind === 'assert') && location) {
    const { file, line, column } = writtenLocation(request, location);
    const position = `${file}:${line}:${column}`;
    return `They diverge at ${position}: TLC finds it false, the engine does not.`;
  }
  try {
    const engine = await getEngineSearch();
    const divergence = await findDivergence(engine, tlcFinding, request);
    if (divergence !== undefined)
      return await formatDivergence(divergence, engine.program, request);
    return verdict === 'ok' && distinct > statesMax
      ? `The diverging expression is located only in models of up to ${formatInteger(statesMax)} states: try smaller constants.`
      : "No diverging expression was found: state by state, the engine agrees with TLC's result.";
  } catch (error) {
    const isInputError = [SpecError, ValueError, GraphError].some((each) => error instanceof each);
    if (!isInputError && !shouldFallBackToTlc(error)) throw error;
    return `The search for the diverging expression stopped early: ${(error as Error).message}`;
  }
}

async function findDivergence(
  { program, explored: engineResult }: EngineSearch,
  tlcFinding: TlcFinding,
  request: TlcRequest,
): Promise<Divergence | undefined> {
  const falseAssume = await runYielding(falseAssumption(program), request);
  if (falseAssume !== undefined)
    return {
      at: falseAssume,
      description: 'the engine finds this ASSUME false, TLC does not',
      states: [],
    };
  const { trace = [] } = tlcFinding;
  const divergenceInTlcResult =
    tlcFinding.verdict === 'ok'
      ? await compareWithTlcGraph(program, tlcFinding, request)
      : await runYielding(divergenceAlongTrace(program, { ...tlcFinding, trace }), request);
  const isEngineTraceShorter =
    tlcFinding.verdict === 'ok' || engineResult.trace.length < trace.length;
  return (
    divergenceInTlcResult ??
    (isEngineTraceShorter
      ? runYielding(divergenceAtTraceEnd(program, engineResult.trace), request)
      : undefined)
  );
}

async function compareWithTlcGraph(
  program: Program,
  { distinct }: TlcFinding,
  request: TlcRequest,
): Promise<Divergence | undefined> {
  const { view, symmetry } = program;
  if (distinct > statesMax || (view ?? symmetry) !== undefined) return undefined;
  // `mayStandStill` accepts a graph without edges.
  const { graph } = await searchWithOutput({ ...request, mayStandStill: true });
  return graph && runYielding(divergenceInGraph(program, graph), request);
}

export async function formatDivergence(
  divergence: Divergence,
  program: Program,
  request: TlcRequest,
): Promise<string> {
  const span = divergence.at ?? (await locateInitialPredicate(request));
  const textAt = await readSources({ ...request, names: [spelledSpan(span).module] });
  const expression = truncate(
    textAt(spelledSpan(span)).replace(/\s+/g, ' ').trim(),
    expressionLengthMax,
  );
  const prefixes = divergence.states.length === 1 ? ['in'] : ['from', 'to'];
  const states = divergence.states.map((state, i) => {
    const values = program.variables.map(
      (name, position) => `${name} = ${textOf(state[position]!)}`,
    );
    return `  ${prefixes[i]} ${truncate(values.join(', '), stateLengthMax)}`;
  });
  const position = positionText(span);
  return [
    `They diverge at ${position}, \`${expression}\`: ${divergence.description}.`,
    ...states,
  ].join('\n');
}

/** Returns the location of the initial predicate, or of the specification that contains it. */
async function locateInitialPredicate(request: TlcRequest): Promise<Span> {
  const { init, specification } = parseCfg(cfgTextOf(request.cfg));
  const syntax = await loadSyntax(request);
  return syntax.named((init ?? specification)!)!.span;
}
