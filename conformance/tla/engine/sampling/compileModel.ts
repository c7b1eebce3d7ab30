// Compiles a model for the sampling search, with one function for each move: a disjunct of Next,
// however deeply it is nested. `\E m \in msgs : up[m.to] /\ (Vote(m) \/ Reject(m))` has two moves.
// The first becomes, in outline:
//
//   function move0() {
//     for (const m of msgs, in the order of the chooser, until it has accepted a step)
//       if (up[m.to]) { ...Vote(m)...; found(); }
//   }
//
// Invariant: the moves together have exactly the steps of Next.

import { parseCfg } from '../../spec/cfg.ts';
import type { SpecSyntax } from '../../spec/syntax.ts';
import { readBehaviour, withNestedSafety, type Property } from '../behaviour.ts';
import { bindArgument } from '../compile/bindings.ts';
import type { Compiler } from '../compile/compiler.ts';
import { rootScope, type Scope } from '../compile/scope.ts';
import { SearchCompiler, type ChoiceWriter } from '../compile/steps.ts';
import { UnsupportedError } from '../errors.ts';
import type { ModelSource } from '../loadProgram.ts';
import { toBytes } from '../program.ts';
import { orderRules } from '../readProgram.ts';
import { writtenOperator, type DefinitionReplacements, type Term } from '../term.ts';
import { searchWriterFor, statePredicateKinds, type ProgramWriter } from '../write.ts';
import { defineWithReasons } from './compileReasons.ts';
import type { CompiledModel, Conjunct, SamplingModel } from './types.ts';

interface Part {
  readonly term: Term;
  /** The innermost operator that contains all of the part. */
  readonly name?: string | undefined;
}

/** Splits an action into its disjuncts, or a property into its conjuncts. */
function split(c: Compiler, whole: Term, junction: '\\lor' | '\\land'): readonly Part[] {
  const isAction = junction === '\\lor';
  const localIds = new Set<string>();
  const within = (inner: Term, wrap: (part: Term) => Term, outerName?: string): Part[] =>
    partsOf(inner).map(({ term, name }) => ({ term: wrap(term), name: name ?? outerName }));
  function partsOf(term: Term): Part[] {
    if (isAction && !c.analysis.dependencies(term).primes)
      return [{ term, name: writtenOperator(term)?.name }];
    if (term.kind === 'let') for (const { id } of term.operators) localIds.add(id);
    if (term.kind === 'let' || term.kind === 'instance')
      return within(term.body, (body) => ({ ...term, body }));
    if (term.kind === 'binding' && term.name === (isAction ? '$BoundedExists' : '$BoundedForall'))
      return within(term.args[0]!, (body) => ({ ...term, args: [body] }));
    if (term.kind === 'call') {
      const { operator } = term;
      const { name } = writtenOperator(term)!;
      const isOpaque = c.calls.isStandard(operator) || c.analysis.isRecursive(operator);
      if (isOpaque || localIds.has(operator.id)) return [{ term, name }];
      const copy = (body: Term) => ({ ...operator, id: c.code.fresh('part '), body });
      return within(operator.body, (body) => ({ ...term, operator: copy(body) }), name);
    }
    if (term.kind !== 'builtin') return [{ term }];
    if (term.name === junction) return term.args.flatMap(partsOf);
    if (term.name !== '\\land') return [{ term }];
    // Only one conjunct is split, because the product of several could be exponential.
    const all = term.args.map(partsOf);
    const widest = all.reduce((a, b) => (b.length > a.length ? b : a));
    const at = all.indexOf(widest);
    return widest.map((part) => ({ term: { ...term, args: term.args.with(at, part.term) } }));
  }
  return partsOf(whole);
}

/** In the generated code, `listener` is the `Chooser`. */
function choiceWriter(c: Compiler): ChoiceWriter {
  const { code } = c;
  const element: ChoiceWriter['element'] = (set, write) => {
    const [items, depth, i, stride, left, x] = 't h i j l x'.split(' ').map((v) => code.fresh(v));
    code.add(`const ${items} = listener.open(${set}), ${depth} = listener.depth++;`);
    const start = `let ${i} = listener.start, ${stride} = listener.stride, ${left} = ${items}.length`;
    code.block(`for (${start}; ${left} > 0 && !listener.isDone; ${left}--)`, () => {
      code.add(`const ${x} = listener.trail[${depth}] = ${items}[${i}];`);
      code.add(`if ((${i} += ${stride}) >= ${items}.length) ${i} -= ${items}.length;`);
      code.block(`if (!listener.skips(${x}))`, () => write(x!));
    });
    code.add('listener.depth--;');
  };
  return {
    element,
    disjunct: (disjuncts) =>
      element(`interval(1, ${disjuncts.length})`, (x) =>
        disjuncts.forEach((write, i) => code.block(`if (${x} === ${i + 1})`, write)),
      ),
    binding(binders, scope, write) {
      const loops = binders.flatMap(({ domain, params, isTuple }) => {
        const set = code.toVariable(c.value(domain!, scope));
        const patterns = isTuple ? [params] : params.map((param) => [param]);
        return patterns.map((names) => ({ set, params: names, isTuple }));
      });
      const nest = ([loop, ...inner]: typeof loops, at: Scope): void =>
        loop ? element(loop.set, (x) => nest(inner, bindArgument(c, [loop], x, at))) : write(at);
      nest(loops, scope);
    },
  };
}

function writeConjuncts(writer: ProgramWriter, kind: Conjunct['kind'], of: Property): Conjunct[] {
  const { c } = writer;
  const substituted = of.instances.flatMap((each) => [...each.substitutions.values()]);
  const readsOf = (term: Term): number =>
    [term, ...substituted].reduce((all, each) => all | c.analysis.dependencies(each).variables, 0);
  const isNext = statePredicateKinds.has(kind);
  return split(c, of.term, '\\land').map(({ term }) => {
    const id = c.code.fresh('holds');
    writer.definePredicate(id, { ...of, term }, isNext);
    // A implies [A]_vars, and is cached better if it reads fewer variables.
    const action = term.kind === 'builtin' && term.name === '$SquareAct' ? term.args[0]! : term;
    const core = readsOf(action) === readsOf(term) ? term : action;
    defineWithReasons(c, `${id}Core`, core, writer.enterInstances(of, { ...rootScope, isNext }));
    return { id, kind, name: of.name, reads: readsOf(term), inputs: readsOf(core) };
  });
}

/**
 * Throws `UnsupportedError` for what the engine does not implement. The last argument replaces
 * definitions of the spec, as in a mutant. The caller checks the ASSUMEs.
 */
export async function compileSamplingModel(
  source: ModelSource,
  syntax: SpecSyntax,
  replacements?: DefinitionReplacements,
): Promise<SamplingModel> {
  const cfg = parseCfg(source.cfgText);
  const { reader, variables, c, writer } = searchWriterFor(syntax, cfg, replacements);
  const behaviour = withNestedSafety(readBehaviour(reader, cfg));
  const { initial, next, unsupportedFeatures } = behaviour;
  if (unsupportedFeatures.length > 0) throw new UnsupportedError(unsupportedFeatures[0]!);
  if (next === undefined || initial.length === 0)
    throw new UnsupportedError('sampling without an initial predicate and a next-state relation');
  const search = new SearchCompiler(c);
  search.choices = choiceWriter(c);
  const scope = { ...rootScope, isSearching: true };
  const moves = split(c, next.term, '\\lor').map(({ term, name = cfg.next ?? 'Next' }, i) => {
    c.code.defineFunction(`move${i}`, [], () => {
      search.writeSolutions(term, writer.enterInstances(next, scope));
    });
    return { id: `move${i}`, name };
  });
  c.code.defineFunction('init', [], () => {
    search.writeConjunction(
      initial.map((part) => [part.term, writer.enterInstances(part, { ...scope, isNext: true })]),
    );
  });
  const conjuncts = (
    ['constraints', 'stepConstraints', 'invariants', 'initialProperties', 'steps'] as const
  ).flatMap((kind) => behaviour[kind].flatMap((each) => writeConjuncts(writer, kind, each)));
  const labels = writer.defineStepCheck('allowing', next).map(({ action }) => action);
  const ids = [...moves.map(({ id }) => id), ...conjuncts.flatMap(({ id }) => [id, `${id}Core`])];
  const code = writer.finish(['init', 'allowing', ...ids]);
  const rules = await orderRules(source);
  const { exceptSpans } = c;
  const compiled: CompiledModel = { ...code, moves, conjuncts, labels, rules, exceptSpans };
  const temporal = [...new Set(behaviour.temporal.map(({ name }) => name))];
  return { variables, temporal, code: toBytes(compiled) };
}
