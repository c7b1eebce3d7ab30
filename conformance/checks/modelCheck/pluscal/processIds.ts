/**
 * Checks the identifiers of a PlusCal algorithm's processes. They are the keys of `pc`, so of two
 * processes with one identifier only the first ever runs, and no checker would notice.
 */
import { formatCfg, type Cfg } from '../../../tla/spec/cfg.ts';
import {
  operandsOf,
  type Operator,
  type Subformula,
  type Term,
} from '../../../tla/engine/entry/terms.ts';
import {
  Atom,
  budgetOf,
  elements,
  Fcn,
  SetLike,
  textOf,
  withinBudget,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import { isQuotable, writtenSpan } from '../../../tla/modules/origin.ts';
import { isTranslated } from '../../../tla/modules/pluscal.ts';
import type { SpecSource } from '../../../tla/spec/loadSpec.ts';
import { SpecTexts } from '../../../tla/spec/mistakes/specTexts.ts';
import { SpecError } from '../../../tla/spec/specError.ts';
import type { Span } from '../../../tla/spec/syntax.ts';
import { modulesWhere } from '../../../tla/tlc/currentTranslation.ts';
import { isBuiltin, ModelTerms, spanKey, subterms, withinInstances } from '../lint/modelTerms.ts';
import { unlessUnsupported } from '../lint/staticLints.ts';

const limits = { timeoutMs: 2_000, memoryMb: 1_024 };

/** One `process` declaration. */
interface Declaration {
  readonly name: string;
  readonly span: Span;
  readonly ids: readonly Value[];
}

/** Undefined if the identifiers are in order, or if the engine cannot evaluate them. */
export async function findProcessIdError(
  source: SpecSource,
  cfg: Cfg,
): Promise<SpecError | undefined> {
  const paths = modulesWhere({ ...source, modules: [] }, isTranslated);
  if (paths.length === 0) return undefined;
  return unlessUnsupported(async () => {
    const model = await ModelTerms.load({ ...source, cfgText: formatCfg(cfg) }, paths);
    const texts = new SpecTexts(source);
    for (const procSet of procSetsOf(model)) {
      const error = unlessUnsupported(() =>
        withinBudget(budgetOf(limits), () => checkDeclarations(procSet, model, texts)),
      );
      if (error !== undefined) return error;
    }
    return undefined;
  });
}

const isProcSet = ({ name, span }: Operator): boolean =>
  name === 'ProcSet' && span.origin?.kind === 'generated';

/** The `ProcSet` of the root module's algorithm, and of each one that the model runs as an instance. */
function* procSetsOf(model: ModelTerms): Generator<Subformula> {
  const own = model.reader.named('ProcSet');
  // The translator omits `pc` if each process is one endless loop. Identifiers are then never
  // compared, and the translation does not use `ProcSet`.
  if (own && isProcSet(own) && model.variables.includes('pc'))
    yield { term: own.body, instances: [] };
  const pending: Subformula[] = model.systemRoots().map((term) => ({ term, instances: [] }));
  const visited = new Set<string>();
  for (const { term, instances } of pending) {
    if (term.kind === 'instance') {
      pending.push({ term: term.body, instances: [...instances, term] });
      continue;
    }
    for (const each of subterms(term)) pending.push({ term: each, instances });
    const operator = model.callee(term);
    if (operator === undefined) continue;
    const key = [operator.id, ...instances.map(({ span }) => spanKey(span))].join(' ');
    if (visited.has(key)) continue;
    visited.add(key);
    if (!isProcSet(operator)) pending.push({ term: operator.body, instances });
    else if (instances.length > 0) yield { term: operator.body, instances };
  }
}

export async function assertProcessIds(source: SpecSource, cfg: Cfg): Promise<void> {
  const error = await findProcessIdError(source, cfg);
  if (error !== undefined) throw error;
}

/** The translator joins the sets of the processes by unions of its own. */
const setsIn = (term: Term): readonly Term[] =>
  isBuiltin(term, '\\union') && !isQuotable(term.span.origin)
    ? operandsOf(term).flatMap(setsIn)
    : [term];

function checkDeclarations(
  { term: procSet, instances }: Subformula,
  model: ModelTerms,
  texts: SpecTexts,
): SpecError | undefined {
  const declarations: Declaration[] = [];
  for (const term of setsIn(procSet)) {
    const { span } = term;
    const fail = (message: string, fix: string): SpecError =>
      new SpecError('evaluation', message, fix, texts.error(span, message));
    const { source: line = '', column = 1 } = texts.error(span, '');
    const [, name = 'this'] = /(\w+)\s*(?:=|\\in)[\s(]*$/.exec(line.slice(0, column - 1)) ?? [];
    const inRoot = withinInstances({ term, instances });
    // An instance may have parameters, or substitute a variable for a constant.
    if (!model.isConstant(inRoot)) return undefined;
    const set = model.compile(inRoot)([], []);
    if (!(set instanceof SetLike))
      return fail(
        `the identifiers of process ${name} must be a set, but are ${textOf(set)}`,
        `For a single process, write = instead of \\in. For several, write a set, such as 1..N.`,
      );
    declarations.push({ name, span, ids: elements(set) });
    const problem = findSharedId(declarations) ?? findIncomparableIds(declarations);
    if (problem !== undefined) return fail(...problem);
  }
  return undefined;
}

type Problem = readonly [message: string, fix: string];

const describe = ({ name, span }: Declaration): string =>
  `process ${name} (line ${writtenSpan(span).line})`;

/** Compares the last declaration with the others. */
function findSharedId(declarations: readonly Declaration[]): Problem | undefined {
  const last = declarations.at(-1)!;
  const ids = new Set(last.ids.map(textOf));
  for (const other of declarations.slice(0, -1)) {
    const shared = other.ids.map(textOf).find((id) => ids.has(id));
    if (shared !== undefined)
      return [
        `process ${last.name} has the same identifier, ${shared}, as ${describe(other)}, so they share one pc and ${last.name} never runs with it`,
        'Give each process an identifier of its own, in the algorithm or in the constants of the cfg.',
      ];
  }
  return undefined;
}

/** Undefined for a model value, which can be compared with anything. */
function kindOf(value: Value): string | undefined {
  if (value instanceof Atom) return value.isModel ? undefined : 'string';
  if (typeof value !== 'object') return typeof value;
  return value instanceof SetLike ? 'set' : 'function';
}

/** TLC compares tuples of one length element by element, up to the first difference. */
function areComparable(a: Value, b: Value): boolean {
  const [kindOfA, kindOfB] = [kindOf(a), kindOf(b)];
  if (kindOfA !== kindOfB) return kindOfA === undefined || kindOfB === undefined;
  const isTuple = (value: Value): value is Fcn => value instanceof Fcn && value.domain.isSequence;
  if (!isTuple(a) || !isTuple(b) || a.values.length !== b.values.length) return true;
  const index = a.values.findIndex((each, i) => textOf(each) !== textOf(b.values[i]!));
  return index < 0 || areComparable(a.values[index]!, b.values[index]!);
}

/** The identifiers of one declaration are alike, so a few of each are compared. */
const comparedIdsMax = 20;

function findIncomparableIds(declarations: readonly Declaration[]): Problem | undefined {
  const last = declarations.at(-1)!;
  for (const other of declarations) {
    const otherIds = other.ids.slice(0, comparedIdsMax);
    for (const id of last.ids.slice(0, comparedIdsMax)) {
      const otherId = otherIds.find((each) => !areComparable(id, each));
      if (otherId !== undefined)
        return [
          `the identifier ${textOf(id)} of process ${last.name} cannot be compared with the identifier ${textOf(otherId)} of ${describe(other)}`,
          'Give all processes identifiers of one kind: all integers, all strings or all model values.',
        ];
    }
  }
  return undefined;
}
