/**
 * Explains a liveness counterexample of a PlusCal algorithm in which a process never moves again
 * although it could. The counterexample satisfies the algorithm's fairness, so the process lacks it.
 */
import type { Program, State } from '../../../tla/engine/entry/programs.ts';
import { Fcn, isSame, parseState, textOf } from '../../../tla/engine/entry/values.ts';
import type { SpecTexts } from '../../../tla/spec/mistakes/specTexts.ts';
import type { Span } from '../../../tla/spec/syntax.ts';
import type { Lint } from '../checkTypes.ts';
import { descendants, type ModelTerms } from '../lint/modelTerms.ts';
import type { SearchResult } from '../searchResult.ts';

/** A step of one process at one label. */
interface Move {
  readonly label: string;
  readonly span: Span;
  /** Undefined if the step leaves `pc` as it is, or if there is only one process. */
  readonly process: string | undefined;
  readonly isTaken: boolean;
}

/** Whether the cfg checks the algorithm's own steps, with no fairness but that of its `Spec`. */
export function checksAlgorithm({ cfg, reader }: ModelTerms): boolean {
  return reader.named(cfg.specification ?? cfg.next ?? '')?.span.origin?.kind === 'generated';
}

function movesFrom(program: Program, state: State, following: State): Move[] {
  const pc = program.variables.indexOf('pc');
  const equals = (other: State): boolean =>
    other.every((each, i) => isSame(each, program.next[i]!));
  const moves: Move[] = [];
  program.step(state, (action) => {
    if (equals(state)) return;
    const { name: label, span } = program.nextActions[action]!;
    const [before, after] = [state[pc], program.next[pc]];
    const id =
      before instanceof Fcn && after instanceof Fcn
        ? before.domain.keys.find((_, i) => !isSame(before.values[i]!, after.values[i]!))
        : undefined;
    const process = id === undefined ? undefined : textOf(id);
    moves.push({ label, span, process, isTaken: equals(following) });
  });
  return moves;
}

export function* unfairProcesses(
  model: ModelTerms,
  texts: SpecTexts,
  program: Program,
  { trace = [], lasso }: SearchResult,
): Generator<void, Lint[]> {
  if (lasso === undefined) return [];
  const start = lasso === 'stuttering' ? trace.length : lasso;
  const loop = trace
    .slice(start - 1)
    .map((step) => parseState(program.variables, step.unaliased ?? step.state));
  const movesByState: Move[][] = [];
  for (const [i, state] of loop.entries()) {
    movesByState.push(movesFrom(program, state, loop[(i + 1) % loop.length]!));
    yield;
  }
  const taken = movesByState.flat().filter(({ isTaken }) => isTaken);
  // Under a SYMMETRY or VIEW, the states of a trace need not be successors of each other.
  if (loop.length > 1 && taken.length < loop.length) return [];
  const mayBeOneProcess = (a: Move, b: Move): boolean =>
    a.process === undefined || b.process === undefined
      ? a.label === b.label || !model.reader.named('ProcSet')
      : a.process === b.process;
  const starved = movesByState.flat().filter((a) => !taken.some((b) => mayBeOneProcess(a, b)));
  const isAlwaysEnabled = ({ label, process }: Move): boolean =>
    movesByState.every((moves) =>
      moves.some((each) => each.label === label && each.process === process),
    );
  const weak = starved.filter(isAlwaysEnabled);
  const byLabel = new Map((weak.length > 0 ? weak : starved).map((move) => [move.label, move]));
  return [...byLabel.values()].flatMap(
    (move) => explainStarvation(move, weak.length > 0, { model, texts, start }) ?? [],
  );
}

interface Context {
  readonly model: ModelTerms;
  readonly texts: SpecTexts;
  /** The number of the first state of the loop. */
  readonly start: number;
}

function explainStarvation(
  move: Move,
  isAlwaysEnabled: boolean,
  context: Context,
): Lint | undefined {
  const { model, texts, start } = context;
  const { label, process } = move;
  const owner = ownerOf(label, context);
  const names = [owner?.keyword === 'process' ? owner.name : undefined, process].filter(Boolean);
  const subject = names.length === 0 ? 'the algorithm' : `process ${names.join(' = ')}`;
  const fairness = owner?.fairness ?? '';
  const isExcluded = /^\w+\s*:\s*-/.test(texts.quote(move.span));
  const changes: string[] = [];
  if (isExcluded) changes.push(`remove the - after the label ${label}`);
  const [keyword, needed] = isAlwaysEnabled ? ['fair', /fair/] : ['fair+', /\+/];
  const isOnlyCfg = model.cfg.specification === undefined && isAlwaysEnabled && hasFairSpec(model);
  if (owner?.keyword === 'process' && !needed.test(fairness))
    changes.push(`write \`${keyword} process\` in its declaration`);
  else if (owner?.keyword === 'procedure' && !isExcluded && !isOnlyCfg)
    changes.push(
      `write \`${keyword} process\` in the declaration of the process that calls ${owner.name}`,
    );
  else if (owner === undefined && !isOnlyCfg) changes.push('begin it with `--fair algorithm`');
  if (model.cfg.specification === undefined)
    changes.push(
      'replace INIT and NEXT in the cfg with SPECIFICATION Spec, which has the fairness',
    );
  if (changes.length === 0) return undefined;
  const ability = isAlwaysEnabled
    ? 'could always take that step'
    : 'can take that step again and again';
  return {
    span: owner?.keyword === 'process' ? owner.span : move.span,
    message: `from state ${start} on, ${subject} stays at the label ${label} for ever, although it ${ability}`,
    fix: `If it must eventually move, ${changes.join(', and ')}.`,
  };
}

const hasFairSpec = ({ reader }: ModelTerms): boolean => {
  const spec = reader.named('Spec');
  return (
    spec !== undefined &&
    descendants(spec.body).some((term) => 'name' in term && /^\$[WS]F$/.test(term.name))
  );
};

interface Owner {
  readonly keyword: string;
  readonly name: string;
  readonly fairness: string;
  readonly span: Span;
}

/** The process or procedure that has the label. Undefined for the body of an algorithm without processes. */
function ownerOf(label: string, { model, texts }: Context): Owner | undefined {
  const line = model.reader.named(label)?.span.origin?.line ?? 0;
  for (const { name, span, kind } of model.reader.syntax.visible) {
    const { origin } = span;
    if (kind !== 'operator' || origin?.kind !== 'statement') continue;
    if (line < origin.line || line > origin.endLine) continue;
    const { source = '' } = texts.error(span, '');
    const keyword = /^(process|procedure)\b/.exec(source.slice(origin.column - 1))?.[1];
    const fairness = /\bfair\s*\+?\s*$/.exec(source.slice(0, origin.column - 1))?.[0] ?? '';
    if (keyword !== undefined) return { keyword, name, fairness, span };
  }
  return undefined;
}
