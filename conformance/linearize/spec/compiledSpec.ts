/** Compiles a spec so that each action of Next can be run with any subset of its arguments. */
import { builtin, type NamedLeaf } from '../../engine/actionSteps.ts';
import { loadProgram } from '../../engine/loadProgram.ts';
import type { Program } from '../../engine/program.ts';
import { TermReader, type Term } from '../../engine/term.ts';
import { formatCfg, parseCfg, type Cfg } from '../../spec/cfg.ts';
import { contentKey } from '../../spec/contentKey.ts';
import { checkConstants, declarationsOf, leavesOf } from '../../spec/declarations.ts';
import { loadSyntax } from '../../spec/loadSpec.ts';
import { nameOf, type Leaf } from '../../spec/nextLeaves.ts';
import { furtherRestriction } from '../../spec/requirements.ts';
import type { SpecSource } from '../../spec/sany.ts';
import { readSources, type TextAt } from '../../spec/sourceText.ts';
import { SpecError } from '../../spec/specError.ts';
import { levelOf, placeOf, spanOf, type SpecSyntax } from '../../spec/syntax.ts';
import { cfgText } from '../../tlc/cfgText.ts';
import type { Signature } from './mapping.ts';
import { unchangedBy } from './readOnly.ts';

/** One occurrence of an action in Next. */
export interface Occurrence {
  /** For `Program.act`. */
  readonly number: number;
  /** Runs only the quantifiers around the action. Undefined if their sets depend on the state. */
  readonly domainProbe: number | undefined;
  /** By parameter: whether Next computes the argument from the state. */
  readonly isComputed: readonly boolean[];
  readonly isReadOnly: boolean;
}

export interface CompiledSpec extends Signature {
  readonly program: Program;
  readonly occurrences: ReadonlyMap<string, readonly Occurrence[]>;
  readonly cfg: Cfg;
  readonly text: TextAt;
}

/** `wanted` selects the operators to treat as actions, even if they only group other actions. */
export async function compileSpec(
  source: SpecSource & { readonly cfg: string },
  wanted: (operators: readonly string[]) => readonly string[],
): Promise<CompiledSpec> {
  const cfg = parseCfg(cfgText(source.cfg), source.cfg);
  const syntax = await loadSyntax(source, await contentKey(source));
  const declarations = declarationsOf(syntax);
  checkConstants(declarations, cfg);
  const restriction = furtherRestriction(syntax, cfg);
  if (restriction !== undefined) {
    const message =
      'this conjunct restricts behaviours beyond Init and Next, which linearize cannot check';
    throw new SpecError(
      'config',
      message,
      'Move it into the actions, or use INIT and NEXT in the cfg.',
      placeOf(restriction),
    );
  }
  const operators = declarations.operators.filter(({ level }) => level === 2);
  const bound = wanted(operators.map(({ name }) => name.split('!').at(-1)!));
  const leavesFor = (names: readonly string[]): readonly Leaf[] =>
    leavesOf(syntax, { ...source, cfg, bound: names });
  // One name at a time: otherwise `Delete(k) == Put(k, Nil)` would dissolve into Put.
  const found = [
    ...[...new Set(bound)].flatMap((name) =>
      leavesFor([name]).filter((leaf) => nameOf(leaf) === name),
    ),
    ...leavesFor(bound).filter((leaf) => !bound.includes(nameOf(leaf))),
  ].filter(({ operator }) => operator !== undefined);
  const variables = syntax.visible.filter(({ kind }) => kind === 'variable');
  const reader = new TermReader(syntax);
  const overridden = cfg.constants.map(({ name }) => name);
  const leaves: NamedLeaf[] = [];
  const occurrences = new Map(found.map((leaf): [string, Occurrence[]] => [nameOf(leaf), []]));
  const actions = new Map(found.map((leaf) => [nameOf(leaf), syntax.parameters(leaf.operator!)]));
  for (const leaf of found) {
    const given = [...syntax.parameters(leaf.operator!).keys()];
    const probe = domainProbe(syntax, leaf, given);
    const unchanged = unchangedBy(reader.term(leaf.expression), overridden);
    occurrences.get(nameOf(leaf))!.push({
      number: leaves.push({ leaf, given }) - 1,
      domainProbe: probe && leaves.push(probe) - 1,
      isComputed: syntax.operands(leaf.expression).map((each) => levelOf(each) > 0),
      isReadOnly: variables.every(({ id }) => unchanged.includes(id)),
    });
  }
  // The rest of the cfg concerns model checking, not which steps are possible.
  const {
    symmetry: _symmetry,
    view: _view,
    alias: _alias,
    postcondition: _postcondition,
    ...kept
  } = cfg;
  const stepsOnly = {
    ...kept,
    invariants: [],
    properties: [],
    constraints: [],
    actionConstraints: [],
  };
  const program = await loadProgram({
    ...source,
    cfgText: formatCfg(stepsOnly),
    leaves,
    reportsGuards: true,
  });
  const text = await readSources({ ...source, names: syntax.modules });
  return { program, occurrences, actions, variables: program.variables, cfg, text };
}

/** The leaf with stuttering in place of its action and of the conjuncts beside it. */
function domainProbe(
  syntax: SpecSyntax,
  leaf: Leaf,
  given: readonly number[],
): NamedLeaf | undefined {
  const path = leaf.path.filter((each) => each.kind !== 'beside');
  const isConstant = path.every(({ kind, expression }) =>
    kind === 'exists'
      ? syntax.binders(expression)?.every(({ domain }) => levelOf(domain) === 0)
      : syntax.operands(expression).every((each) => levelOf(each) === 0),
  );
  if (!isConstant) return undefined;
  const span = spanOf(leaf.expression);
  const variables = syntax.visible.flatMap(({ kind, id, name }): Term[] =>
    kind === 'variable' ? [{ kind, id, name, args: [], span }] : [],
  );
  const term = builtin('UNCHANGED', [builtin('$Tuple', variables, span)], span);
  return { leaf: { ...leaf, path }, given, instead: { given: [], term } };
}
