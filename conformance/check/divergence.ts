// Finds the expression on which the engine and TLC diverge, for the message that reports their
// disagreement. It never changes a verdict and stays within the given limits. If it finds no
// expression, the message gives the reason.

import { falseAssumption, type Program } from '../engine/program.ts';
import type { Explored } from '../engine/explore.ts';
import {
  partingAlong,
  partingAtEnd,
  partingIn,
  type Counterexample,
  type Parting,
} from '../engine/parting.ts';
import { isForTlc } from '../engine/refused.ts';
import { textOf } from '../engine/tlaValues.ts';
import { runYielding, type Limits } from '../engine/turns.ts';
import { GraphError } from '../graph/graphError.ts';
import { grouped } from '../report/columns.ts';
import { parseCfg } from '../spec/cfg.ts';
import type { GraphOptions } from '../spec/graphOf.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import { readSources } from '../spec/sourceText.ts';
import { SpecError } from '../spec/specError.ts';
import type { Span } from '../spec/syntax.ts';
import { cfgText } from '../tlc/cfgText.ts';
import type { TlcLocation } from '../tlc/result.ts';
import { ValueError } from '../value/valueError.ts';
import { searchWithOutput } from './tlcSearch.ts';

export interface EngineSearch {
  /** Must be compiled with `isOracle`. */
  readonly program: Program;
  readonly explored: Pick<Explored, 'trace'>;
}

export interface TlcSaid extends Partial<Counterexample> {
  readonly verdict: string;
  readonly distinct: number;
  readonly location?: TlcLocation | null | undefined;
}

/** The options of the TLC run, which may be repeated to obtain the state graph. */
export type TlcAsked = GraphOptions & Limits;

/** Larger graphs take too long to build and compare. */
const statesMax = 200_000;
const expressionLengthMax = 100;
const stateLengthMax = 400;

const cut = (text: string, max: number): string =>
  text.length > max ? `${text.slice(0, max)}…` : text;

export async function partingText(
  searched: () => EngineSearch | Promise<EngineSearch>,
  said: TlcSaid,
  asked: TlcAsked,
): Promise<string> {
  const { kind, location, verdict, distinct } = said;
  if ((kind === 'assume' || kind === 'assert') && location) {
    const place = `${location.file}:${location.line}:${location.column}`;
    return `They diverge at ${place}: TLC finds it false, the engine does not.`;
  }
  try {
    const engine = await searched();
    const parting = await partingOf(engine, said, asked);
    if (parting !== undefined) return await told(parting, engine.program, asked);
    return verdict === 'ok' && distinct > statesMax
      ? `The diverging expression is located only in models of up to ${grouped(statesMax)} states: try smaller constants.`
      : "No diverging expression was found: state by state, the engine agrees with TLC's result.";
  } catch (error) {
    const isOfInput = [SpecError, ValueError, GraphError].some((each) => error instanceof each);
    if (!isOfInput && !isForTlc(error)) throw error;
    return `The search for the diverging expression stopped early: ${(error as Error).message}`;
  }
}

async function partingOf(
  { program, explored }: EngineSearch,
  said: TlcSaid,
  asked: TlcAsked,
): Promise<Parting | undefined> {
  const assumed = await runYielding(falseAssumption(program), asked);
  if (assumed !== undefined)
    return { at: assumed, how: 'the engine finds this ASSUME false, TLC does not', states: [] };
  const { trace = [] } = said;
  const shown =
    said.verdict === 'ok'
      ? await inGraph(program, said, asked)
      : await runYielding(partingAlong(program, { ...said, trace }), asked);
  const isSooner = said.verdict === 'ok' || explored.trace.length < trace.length;
  return (
    shown ?? (isSooner ? runYielding(partingAtEnd(program, explored.trace), asked) : undefined)
  );
}

async function inGraph(
  program: Program,
  { distinct }: TlcSaid,
  asked: TlcAsked,
): Promise<Parting | undefined> {
  const { view, symmetry } = program;
  if (distinct > statesMax || (view ?? symmetry) !== undefined) return undefined;
  const { graph } = await searchWithOutput({ ...asked, mayStandStill: true });
  return graph && runYielding(partingIn(program, graph), asked);
}

async function told(parting: Parting, program: Program, asked: TlcAsked): Promise<string> {
  const at = parting.at ?? (await initialPredicate(asked));
  const textAt = await readSources({ ...asked, names: [at.module] });
  const expression = cut(textAt(at).replace(/\s+/g, ' ').trim(), expressionLengthMax);
  const words = parting.states.length === 1 ? ['in'] : ['from', 'to'];
  const states = parting.states.map((state, i) => {
    const values = program.variables.map((name, place) => `${name} = ${textOf(state[place]!)}`);
    return `  ${words[i]} ${cut(values.join(', '), stateLengthMax)}`;
  });
  const place = `${at.module}.tla:${at.line}:${at.column}`;
  return [`They diverge at ${place}, \`${expression}\`: ${parting.how}.`, ...states].join('\n');
}

/** Returns the location of the initial predicate, or of the specification that contains it. */
async function initialPredicate(asked: TlcAsked): Promise<Span> {
  const { init, specification } = parseCfg(cfgText(asked.cfg));
  const syntax = await loadSyntax(asked);
  return syntax.named((init ?? specification)!)!.span;
}
