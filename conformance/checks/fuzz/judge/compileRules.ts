/** Compiles the rules, goals and history variables of a property spec that the views can support. */
import {
  readBehaviour,
  rootScope,
  writerFor,
  type Subformula,
  type Term,
} from '../../../tla/engine/entry/terms.ts';
import { instantiateCode } from '../../../tla/engine/entry/programs.ts';
import type { TlcOrder, Value } from '../../../tla/engine/entry/values.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import type { Cfg } from '../../../tla/spec/cfg.ts';
import type { Definition, Span, SpecSyntax } from '../../../tla/spec/syntax.ts';
import type { Rules } from '../rules.ts';
import { readsOf, type Reads } from './fieldsRead.ts';
import { shippedModules, type ViewReader } from './views.ts';
import { lineText } from '../../../tla/modules/origin.ts';

/** The variables of ClusterRules, which the judge sets. */
const observedVariables = ['node', 'now', 'event', 'acknowledged'];

export interface Compiled<T> {
  readonly name: string;
  readonly span: Span;
  readonly evaluate: () => T;
}

/** What is evaluated in the first state of a run, or on each step, in this order. */
export interface Phase {
  /** The values of the history variables, in the order of their declaration. */
  readonly history: readonly (Compiled<Value> & { readonly index: number })[];
  readonly rules: readonly Compiled<boolean>[];
  readonly goals: readonly Compiled<boolean>[];
}

export interface CompiledRules extends Pick<
  Rules,
  'skipped' | 'skippedGoals' | 'fields' | 'readsAcknowledged' | 'unused'
> {
  readonly variables: readonly string[];
  readonly start: Phase;
  readonly step: Phase;
  readonly setCurrent: (state: readonly (Value | undefined)[]) => void;
  readonly setNext: (state: readonly (Value | undefined)[]) => void;
}

interface Formula extends Subformula {
  readonly name: string;
  readonly isGoal: boolean;
  readonly kind: 'initial' | 'state' | 'step';
}

export const badRules = (message: string, next: string): UsageError =>
  new UsageError('bad-rules', message, next);

type Writer = ReturnType<typeof writerFor>;

function readRules({ reader }: Writer, cfg: Cfg): Formula[] {
  const [anyRule] = [...cfg.invariants, ...cfg.properties];
  if (anyRule === undefined)
    throw badRules('the cfg names no rule', 'List the rules under INVARIANTS or PROPERTIES.');
  // The engine expects an INIT and a NEXT, which are not compiled here.
  const behaviour = readBehaviour(reader, { ...cfg, init: anyRule, next: anyRule });
  const [temporal] = behaviour.temporal;
  if (temporal !== undefined)
    throw badRules(
      `${temporal.name} is a liveness property, which a finite run cannot violate`,
      'Write an invariant, an action property [][A]_node, or a goal.',
    );
  const { invariants: state, initialProperties: initial, steps: step } = behaviour;
  return Object.entries({ state, initial, step }).flatMap(([kind, properties]) =>
    properties.map((each) => ({ ...each, isGoal: false, kind: kind as Formula['kind'] })),
  );
}

function readGoals({ reader }: Writer, reach: readonly string[]): Formula[] {
  const { syntax } = reader;
  const declared = syntax.visible
    .filter(
      ({ kind, name, arity }) => kind === 'operator' && arity === 0 && /^Goal[A-Z\d_]/.test(name),
    )
    .sort((a, b) => Number(a.id) - Number(b.id));
  return [...new Set([...declared.map(({ name }) => name), ...reach])].map((name) => {
    const operator = reader.named(name);
    const level = syntax.named(name)?.level;
    if (operator?.params.length !== 0 || level === 3)
      throw badRules(
        `the goal ${name} is not a state predicate or an action of ${syntax.root}`,
        'Name a definition without parameters and without temporal operators.',
      );
    const kind = level === 2 ? 'step' : 'state';
    return { name, term: reader.apply(syntax.named(name)!), instances: [], isGoal: true, kind };
  });
}

/** Returns the terms for the first and the next value of each history variable. */
function readHistory({ reader, variables }: Writer): Map<string, readonly [Term, Term]> {
  const definition = (name: string, suffix: string, levelMax: number): Term => {
    const found = reader.syntax.named(name + suffix);
    if (found?.kind === 'operator' && found.arity === 0 && found.level <= levelMax)
      return reader.apply(found);
    throw badRules(
      `the history variable ${name} needs a definition ${name}${suffix}`,
      `Define its first value as ${name}Init, without primes, and its next value as ${name}Next.`,
    );
  };
  return new Map(
    variables
      .filter((name) => !observedVariables.includes(name))
      .map((name) => [name, [definition(name, 'Init', 1), definition(name, 'Next', 2)]]),
  );
}

/** A rule that the cfg does not list, or a goal with a wrong name, would be ignored. */
function unusedDefinitions({ reader }: Writer, roots: readonly Term[]): string[] {
  const { syntax } = reader;
  if (shippedModules.includes(syntax.root)) return [];
  const { operators } = readsOf(roots);
  return syntax.visible
    .filter(({ kind, arity, level }) => kind === 'operator' && arity === 0 && level > 0)
    .filter(({ id, span }) => span.module === syntax.root && !operators.has(id))
    .filter(({ name }) => !isTuple(reader.named(name)?.body))
    .map(({ name }) => name);
}

const isTuple = (term: Term | undefined): boolean =>
  term?.kind === 'builtin' && term.name === '$Tuple';

interface CompileOptions {
  readonly reach: readonly string[];
  readonly views: ViewReader;
  readonly order: TlcOrder;
  readonly assumptions: readonly Definition[];
  /** Whether to leave out a rule or goal, because another spec judges it. */
  readonly isOmitted: (name: string) => boolean;
}

/** Also restricts `views` to the fields that the compiled formulas read. */
export function compileRules(
  syntax: SpecSyntax,
  cfg: Cfg,
  { reach, views, order, assumptions, isOmitted }: CompileOptions,
): CompiledRules {
  const context = writerFor(syntax, cfg);
  const { reader, variables, c, writer } = context;
  const history = readHistory(context);
  const allFormulas = [...readRules(context, cfg), ...readGoals(context, reach)];
  const formulas = allFormulas.filter(({ name }) => !isOmitted(name));

  /** Includes what the history variables among the reads are computed from. */
  const allReadsOf = (selected: readonly Formula[]): Reads => {
    const terms = selected.map(({ term, instances }) =>
      instances.reduceRight<Term>((body, instance) => ({ ...instance, body }), term),
    );
    for (let known: string[] = []; ;) {
      const definitions = known.flatMap((name) => history.get(name) ?? []);
      const reads = readsOf([...terms, ...definitions]);
      if (reads.variables.size === known.length) return reads;
      known = [...reads.variables];
    }
  };
  const skipped = [...new Set(formulas.map(({ name }) => name))].flatMap((name) => {
    const { fields } = allReadsOf(formulas.filter((each) => each.name === name));
    const missing = [...fields].filter((field) => !views.has(field)).sort();
    const isShipped = shippedModules.includes(syntax.named(name)!.span.module);
    return missing.length === 0 ? [] : [{ name, fields: missing, isShipped }];
  });
  const required = skipped.find(({ name }) => reach.includes(name));
  if (required !== undefined)
    throw badRules(
      `the goal ${required.name} cannot be reached, because the view lacks ${required.fields.join(', ')}`,
      'Give these fields from the start, or remove the goal.',
    );
  views.forbid(skipped.flatMap(({ fields }) => fields));
  const active = formulas.filter(({ name }) => !skipped.some((each) => each.name === name));
  const reads = allReadsOf(active);
  const ruleReads = allReadsOf(active.filter(({ isGoal }) => !isGoal));
  const goalNames = formulas.filter(({ isGoal }) => isGoal).map(({ name }) => name);
  const listed = [...cfg.invariants, ...cfg.properties, ...goalNames];
  const roots = listed.flatMap((name) => reader.namedInCfg(name) ?? []);
  if (!reads.usesWholeView) views.retain(reads.fields);

  // State predicates are evaluated in the next state, which is the first state when a run starts.
  const exported = active.map((formula, i) => {
    writer.definePredicate(`formula${i}`, formula, formula.kind !== 'step');
    return `formula${i}`;
  });
  const activeHistory = [...history].filter(([name]) => reads.variables.has(name));
  activeHistory.forEach(([, [first, next]], i) =>
    exported.push(
      writer.defineExpression(`start${i}`, () => c.value(first, { ...rootScope, isNext: true })),
      writer.defineExpression(`step${i}`, () => c.value(next, rootScope)),
    ),
  );
  assumptions.forEach(({ body }, i) =>
    exported.push(
      writer.defineExpression(`assumption${i}`, () => c.truth(reader.term(body!), rootScope)),
    ),
  );
  const { functions } = instantiateCode(writer.finish(exported), { order });
  const violated = assumptions.find((_, i) => functions[`assumption${i}`]!() !== true)?.span;
  if (violated !== undefined)
    throw badRules(
      `the assumption at ${lineText(violated)} is false`,
      'Correct the constants in the cfg, or the number of nodes.',
    );

  const phase = (prefix: 'start' | 'step', omitted: Formula['kind']): Phase => {
    const compiled = active
      .map((formula, i) => ({
        ...formula,
        span: syntax.named(formula.name)!.span,
        evaluate: functions[`formula${i}`] as () => boolean,
      }))
      .filter(({ kind }) => kind !== omitted);
    return {
      history: activeHistory.map(([name, terms], i) => ({
        name: name + (prefix === 'start' ? 'Init' : 'Next'),
        span: terms[prefix === 'start' ? 0 : 1].span,
        index: variables.indexOf(name),
        evaluate: functions[`${prefix}${i}`] as () => Value,
      })),
      rules: compiled.filter(({ isGoal }) => !isGoal),
      goals: compiled.filter(({ isGoal }) => isGoal),
    };
  };
  return {
    variables,
    start: phase('start', 'step'),
    step: phase('step', 'initial'),
    skipped,
    skippedGoals: goalNames.filter((name) => skipped.some((each) => each.name === name)),
    fields: [...ruleReads.fields].map((field) => views.sourceOf(field)),
    readsAcknowledged: ruleReads.variables.has('acknowledged'),
    unused: unusedDefinitions(context, [...roots, ...[...history.values()].flat()]),
    setCurrent: functions['set']!,
    setNext: functions['assign']!,
  };
}
