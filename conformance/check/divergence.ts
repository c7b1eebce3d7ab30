// Finds the expression on which the engine and TLC diverge, for the error that reports a disagreement. It
// changes no verdict and stays within its limits; where it finds no expression it says why.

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
  /** An oracle too. */
  readonly program: Program;
  readonly explored: Pick<Explored, 'trace'>;
}

export interface TlcSaid extends Partial<Counterexample> {
  readonly verdict: string;
  readonly distinct: number;
  readonly location?: TlcLocation | null | undefined;
}

/** What TLC was asked: it may be asked for its graph. */
export type TlcAsked = GraphOptions & Limits;

/** Of a graph that is worth waiting for. */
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
    return `They part at ${place}: TLC finds it false, the engine does not.`;
  }
  try {
    const engine = await searched();
    const parting = await partingOf(engine, said, asked);
    if (parting !== undefined) return await told(parting, engine.program, asked);
    return verdict === 'ok' && distinct > statesMax
      ? `The expression is looked for in models of up to ${grouped(statesMax)} states: try smaller constants.`
      : "No expression is found: asked state by state, the engine says what TLC's result shows.";
  } catch (error) {
    const isOfInput = [SpecError, ValueError, GraphError].some((each) => error instanceof each);
    if (!isOfInput && !isForTlc(error)) throw error;
    return `The search for the expression ends early: ${(error as Error).message}`;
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
  return [`They part at ${place}, \`${expression}\`: ${parting.how}.`, ...states].join('\n');
}

/** Or the specification that holds it. */
async function initialPredicate(asked: TlcAsked): Promise<Span> {
  const { init, specification } = parseCfg(cfgText(asked.cfg));
  const syntax = await loadSyntax(asked);
  return syntax.named((init ?? specification)!)!.span;
}
