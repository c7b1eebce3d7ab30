/**
 * Explains why a model was rejected whose cfg parses and names existing definitions: a definition
 * of the wrong level, a missing section, or a value that a cfg cannot hold.
 */
import type { Diagnostic } from '../../../base/errors/diagnostic.ts';
import { spanOf, type Definition } from '../syntax.ts';
import { descendants } from './assignments.ts';
import { expressionAdvice } from './cfgSyntaxErrors.ts';
import type { ModelContext } from './modelContext.ts';
import { parseLiteral } from '../../value/literal.ts';

function cfgError(
  { cfg }: Pick<ModelContext, 'cfg'>,
  word: string,
  message: string,
  fix: string,
): Diagnostic {
  return { severity: 'error', message, ...cfg.places?.get(word), fix };
}

/** Finds a definition whose level (state, action or temporal) does not suit its section. */
export function explainWrongLevel(context: ModelContext): Diagnostic | undefined {
  const { cfg, syntax } = context;
  const isOverridden = (name: string): boolean => cfg.constants.some((each) => each.name === name);
  const find = (names: readonly (string | undefined)[], level: number): Definition | undefined =>
    names
      .map((name = '') => (isOverridden(name) ? undefined : syntax.named(name)))
      .find((each) => each?.level === level);
  const temporal = find(cfg.invariants, 3);
  if (temporal) {
    const message = `${temporal.name} is a temporal formula, but an INVARIANT is about one state`;
    return cfgError(context, temporal.name, message, `List it as: PROPERTY ${temporal.name}`);
  }
  const bound = find([...cfg.constraints, ...cfg.actionConstraints], 3);
  if (bound) {
    const message = `${bound.name} is a temporal formula, but a constraint is about one state or step`;
    const fix = `To check it, write PROPERTY ${bound.name}; to bound the search, name a formula without [] and <>.`;
    return cfgError(context, bound.name, message, fix);
  }
  const spec = find([cfg.init, cfg.next], 3);
  if (spec) {
    const message = `${spec.name} is a temporal formula, which INIT and NEXT do not take`;
    const fix = `Replace INIT and NEXT by: SPECIFICATION ${spec.name}`;
    return cfgError(context, spec.name, message, fix);
  }
  const action = find(cfg.properties, 2);
  if (action) {
    const message = `${action.name} is an action, but a PROPERTY is a temporal formula`;
    const fix = `To require it of every step, define Steps == [][${action.name}]_vars in the spec, and write PROPERTY Steps.`;
    return cfgError(context, action.name, message, fix);
  }
  const plain = find([cfg.specification], 2) ?? find([cfg.specification], 1);
  if (plain) {
    const message = `SPECIFICATION takes a formula like Init /\\ [][Next]_vars, which ${plain.name} is not`;
    return cfgError(context, plain.name, message, behaviourAdvice(context, plain));
  }
  if (find([cfg.init], 2) && find([cfg.next], 1))
    return cfgError(
      context,
      'INIT',
      'INIT and NEXT are swapped',
      `Write INIT ${cfg.next} and NEXT ${cfg.init}.`,
    );
  const step = find(cfg.invariants, 2);
  if (step && isUsed(context, step)) {
    const message = `${step.name} is an action of the spec, but an INVARIANT is about one state`;
    const fix = `Remove ${step.name} from the invariants, or name a formula without primes.`;
    return cfgError(context, step.name, message, fix);
  }
  const primed = find([cfg.init, ...cfg.invariants, ...cfg.constraints], 2);
  return primed && explainPrime(context, primed);
}

/** Whether the definition is part of the model's behaviour. */
function isUsed({ syntax, cfg }: ModelContext, definition: Definition): boolean {
  const reached = new Set([syntax.named(cfg.specification ?? cfg.next ?? '')]);
  for (const each of reached)
    for (const use of each?.body ? descendants(each.body) : []) reached.add(syntax.operator(use));
  return reached.has(definition);
}

function explainPrime(context: ModelContext, definition: Definition): Diagnostic {
  const { syntax, texts, cfg } = context;
  const { name } = definition;
  const reached = new Set([definition]);
  let span = definition.span;
  for (const { body } of reached) {
    const uses = body ? [...descendants(body)] : [];
    const prime = uses.find((each) => /^('|UNCHANGED)$/.test(syntax.operator(each)?.name ?? ''));
    if (prime !== undefined) {
      span = spanOf(prime);
      break;
    }
    for (const used of uses.map((each) => syntax.operator(each)))
      if (used?.kind === 'operator' && used.level === 2) reached.add(used);
  }
  const role = name === cfg.init ? 'describes the first state' : 'is checked in single states';
  const alternative = cfg.invariants.includes(name)
    ? ` For a rule about steps, define Steps == [][${name}]_vars, and write PROPERTY Steps in the cfg instead.`
    : name === cfg.init
      ? ''
      : ' For a limit on steps, list it under ACTION_CONSTRAINT.';
  const message = `${name} ${role}, so it cannot refer to the next state`;
  return texts.error(span, message, `Remove the prime or the UNCHANGED.${alternative}`);
}

function behaviourAdvice({ syntax }: ModelContext, wrong?: Definition): string {
  const named = (pattern: RegExp, level: number): string | undefined =>
    syntax.visible.find((each) => pattern.test(each.name) && each.level === level && !each.arity)
      ?.name;
  const spec = named(/Spec/, 3);
  const [init = 'Init', next = 'Next'] = [named(/^Init/, 1), named(/^Next/, 2)];
  if (spec !== undefined) return `Write in the cfg: SPECIFICATION ${spec}`;
  const definition = `define ${wrong?.name.includes('Spec') ? wrong.name : 'Spec'} == ${init} /\\ [][${next}]_vars in the spec`;
  return `Write INIT ${init} and NEXT ${next} in the cfg; or ${definition}, and name it after SPECIFICATION.`;
}

/** Finds a value that a cfg cannot hold. */
export function explainCfgValue(context: Pick<ModelContext, 'cfg'>): Diagnostic | undefined {
  for (const { name, value } of context.cfg.constants.filter(({ kind }) => kind === '=')) {
    if (value.startsWith('(') && parseLiteral(value) !== undefined) continue;
    const bare = value.replace(/"(?:[^"\\]|\\.)*"/g, 's');
    const fail = (problem: string, fix: string): Diagnostic =>
      cfgError(context, name, `the value of ${name} ${problem}`, fix);
    if (bare.includes("'")) return fail('has single quotes', 'Write strings in double quotes.');
    if (/^\[ [\w ,]+ \]$/.test(bare))
      return fail('has square brackets', 'A set is written in braces: {a, b}.');
    if (/<<|\[|\(/.test(bare)) return fail('is an expression', expressionAdvice(name));
    if (/[A-Za-z]\w* [-.]/.test(bare))
      return fail('has a name with - or .', 'Use only letters, digits and _, or write a string.');
    if (/[\w}] [\w{]/.test(bare)) return fail('lacks a comma', 'Separate the elements by commas.');
    if (/, \}/.test(bare)) return fail('ends with a comma', 'Remove the comma before the }.');
  }
  return undefined;
}

/** Explains the errors that TLC reports as those of the configuration. */
export function explainRejectedCfg(context: ModelContext, message: string): Diagnostic | undefined {
  const { cfg, syntax } = context;
  const malformed = explainCfgValue(context);
  if (malformed !== undefined) return malformed;
  const { name } =
    cfg.constants.find((each) => each.kind === '<-' && each.name === each.value) ?? {};
  if (name !== undefined && syntax.named(name)?.kind === 'constant')
    return cfgError(
      context,
      name,
      `${name} is replaced by itself`,
      `For a model value, write ${name} = ${name}.`,
    );
  const { symmetry, specification } = cfg;
  if (symmetry !== undefined && syntax.named(symmetry)?.kind === 'constant') {
    const fix = `Extend TLC, define Symmetry == Permutations(${symmetry}) in the spec, and write SYMMETRY Symmetry.`;
    return cfgError(context, 'SYMMETRY', 'SYMMETRY takes a set of permutations', fix);
  }
  const spec = specification === undefined ? undefined : syntax.named(specification);
  if (spec !== undefined && message.includes('did not specify the')) {
    const part = message.includes('initial state') ? 'initial predicate' : '[][Next]_vars';
    const fix = `Write ${spec.name} == Init /\\ [][Next]_vars, followed by any fairness conditions.`;
    return context.texts.error(spec.span, `${spec.name} has no ${part}`, fix);
  }
  const hasVariables = syntax.visible.some(({ kind }) => kind === 'variable');
  if (cfg.specification !== undefined || (cfg.init && cfg.next) || !hasVariables) return undefined;
  const [present, absent] = cfg.init ? ['INIT', 'NEXT Next'] : ['NEXT', 'INIT Init'];
  if (cfg.init ?? cfg.next) {
    const problem = `the cfg has ${present} but no ${absent.slice(0, 4)}`;
    return cfgError(context, present, problem, `Add a line such as: ${absent}`);
  }
  const problem = 'the cfg names no behaviour: it has neither SPECIFICATION nor INIT and NEXT';
  const [file] = [...(cfg.places?.values() ?? [])].map((place) => place.file);
  return {
    severity: 'error',
    message: problem,
    ...(file && { file }),
    fix: behaviourAdvice(context),
  };
}
