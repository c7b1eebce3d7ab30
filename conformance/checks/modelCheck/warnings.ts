/**
 * The caveats of a model check's verdict. Add a new one to `cfgWarnings` if it follows from the spec
 * and cfg, and to `modelNotes` if it depends on the run. Both are issued only if the source text
 * makes them certain. A caveat about a place in the spec is a `Lint`, and belongs in lint/. Every
 * entry point shows all three.
 */
import { existsSync } from 'node:fs';
import { basename, relative } from 'node:path';
import { writtenModel } from '../../project/config/flagModel/store.ts';
import type { SymmetryResult } from '../../results/schemas/symmetry.ts';
import { isSearchedWithout, symmetryText } from '../../results/model/symmetryText.ts';
import type { Diagnostic } from '../../base/errors/diagnostic.ts';
import { newTranslationOf, readModule } from '../../tla/modules/readModule.ts';
import { definitionBodies, type DefinitionBodies } from '../../tla/modules/definitionBodies.ts';
import { withoutComments } from '../../tla/modules/specText.ts';
import { namesIn, withoutSearchSections, type Cfg } from '../../tla/spec/cfg.ts';
import { sectionList } from '../../tla/tlc/cfgSections.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { CheckContext, Lint, RenamingNote } from './checkTypes.ts';
import type { ModelInput } from './modelInput.ts';
import { diagnosticAt } from '../../tla/modules/moduleDiagnostic.ts';
import type { SearchResult } from './searchResult.ts';
import { type Caveat, caveat, note } from './caveats.ts';
import { diagnosticProblem } from '../../results/problem.ts';
import { checkedTexts, hostOf } from '../../tla/modules/embeddedModules.ts';
import { writtenModule } from '../../tla/modules/extendedCopy.ts';

type CfgAndModules = Pick<ModelInput, 'cfg' | 'closure'>;

/**
 * Returns the caveats of one run, which TLC or the engine decided. `original.closure` lists the
 * files of the spec and of the modules that it imports.
 */
export function modelNotes(
  search: SearchResult,
  context: CheckContext,
  isRandom: boolean,
): Caveat[] {
  const { options, original } = context;
  const { cfg } = context.model;
  if (search.verdict === 'error') return [];
  const isTlc = search.checker === 'tlc';
  const checker = isTlc ? 'TLC' : 'the engine';
  const searched = options.budget ? withoutSearchSections(original.cfg) : original.cfg;
  // A trace spec uses a VIEW, constraints and an exit to follow its log, and needs no property.
  const notes: Caveat[] = search.log ? [] : cfgWarnings({ ...original, cfg: searched }, checker);
  const addNoteIf = (applies: boolean | undefined, remark: Gap | string): void =>
    void (applies && notes.push(note(remark)));
  for (const path of options.allowOverrides ? [] : original.closure) {
    const classFile = path.replace(/\.tla$/, '.class');
    addNoteIf(
      existsSync(classFile),
      gap(
        'override-not-loaded',
        `${basename(classFile)} was not loaded, so the TLA+ definitions were evaluated: if they are placeholders, add --allow-overrides`,
      ),
    );
  }
  notes.push(...skippedSections(search, context).map(note));
  // A caller that requests behaviours already knows that they are a sample.
  if (typeof options.mode === 'object' && search.verdict === 'ok' && options.output === undefined)
    notes.push(
      note(
        `not every state was searched: ${'dfid' in options.mode ? `to depth ${options.mode.dfid}` : 'random behaviours'}`,
      ),
    );
  if (search.log) return notes;
  // TLC reports success after TLCSet("exit", TRUE). A declared trace spec may exit at its first
  // match, and has another gap unless that is known to be the end of its log.
  const hasExited = search.verdict === 'ok' && typeof options.mode !== 'object' && search.queue > 0;
  addNoteIf(
    hasExited && options.specKind !== 'trace',
    gap(
      'unfinished',
      'not every state was searched: the spec ended the search with states left to explore',
      { next: 'Remove TLCSet("exit", TRUE) from the spec, and bound it with a CONSTRAINT.' },
    ),
  );
  if (hasNoBehaviour(cfg))
    addNoteIf(
      search.verdict === 'ok',
      `the cfg names no Init: ${checker} evaluated the ASSUMEs alone`,
    );
  else if (
    cfg.invariants.length + cfg.properties.length === 0 &&
    (cfg.postcondition ?? options.histories) === undefined
  ) {
    const checked = (cfg.checkDeadlock ?? true) ? 'deadlock alone' : 'evaluation errors alone';
    const lacksCfg = writtenModel(options.files.cfg).flags?.withoutCfg === true;
    const text = `the ${lacksCfg ? 'model' : 'cfg'} names no property: ${checker} looked for ${checked}`;
    const next = 'Name what must hold with --invariant NAME or --property NAME.';
    notes.push(note(gap('no-property', text, lacksCfg ? { next } : {})));
  }
  addNoteIf(
    isTlc && !options.budget && search.workers === 1 && (options.workers ?? 1) !== 1,
    'one worker searched: with several, TLC misses violated temporal properties',
  );
  addNoteIf(
    options.continueAfter && search.verdict === 'violation',
    'steps are counted again for each counterexample that TLC shows',
  );
  const { properties } = original.cfg;
  addNoteIf(
    options.liveness === 'off' && properties.length > 0,
    `left out by --liveness off: ${properties.join(', ')}`,
  );
  const unrepeatable = `another run may reach a different verdict: the spec has ${original.unrepeatableOperator}`;
  addNoteIf(
    isTlc && original.unrepeatableOperator !== undefined,
    isRandom ? gap('random-choice', unrepeatable) : unrepeatable,
  );
  return notes;
}

/** The sections of the cfg that the search did not evaluate. Some need a rolling build of TLC 1.8. */
function skippedSections({ checker }: SearchResult, { original, model, jar }: CheckContext): Gap[] {
  return sectionList.flatMap(({ field, keywords: [keyword], isOptional, needsRolling }) => {
    const [name] = namesIn(original.cfg, field);
    if (name === undefined || ['alias', 'properties', 'symmetry'].includes(field)) return [];
    if (field === 'possible' && model.cfg.possible === undefined) return [];
    const isEvaluated = isOptional
      ? needsRolling && jar.rolling && checker === 'tlc'
      : namesIn(model.cfg, field).length > 0;
    if (isEvaluated) return [];
    // A reward only steers a simulation.
    const id = field === 'reward' ? 'ignored-setting' : 'unchecked-property';
    const next = `Remove ${keyword} from the cfg of this check. If it states a requirement, list that as an INVARIANT or a PROPERTY.`;
    return gap(id, `${keyword} ${name} was not evaluated`, { name, next });
  });
}

export function editedAlgorithms({ closure }: CfgAndModules): string[] {
  return closure
    .filter((path) => newTranslationOf(path) !== undefined)
    .map(
      (path) =>
        `the PlusCal algorithm in ${basename(path)} has changed since its last translation, and was checked as it is now: bisim check --write-translation saves the new translation`,
    );
}

/** `checker` is the one that decided the model, as the warnings name it. */
export function cfgWarnings({ cfg, closure }: CfgAndModules, checker = 'TLC'): Caveat[] {
  const bodies = definitionBodies(closure.map((path) => withoutComments(readModule(path))));
  return [...viewWarnings(cfg, checker).map(note), ...constraintWarnings(cfg, bodies)];
}

/** A checker trusts the cfg that states with the same VIEW are equivalent, and explores only one. */
function viewWarnings({ view }: Cfg, checker: string): Gap[] {
  if (view === undefined) return [];
  return [
    gap(
      'view-assumed',
      `of the states that VIEW ${view} merges, ${checker} explored only the first: violations that depend on more than ${view} may be missed`,
      { name: view },
    ),
  ];
}

/** A SYMMETRY is a gap if the verdict relies on it, and it has not passed every test. */
export function symmetryNotes(symmetry: SymmetryResult | undefined): Caveat[] {
  if (symmetry === undefined) return [];
  const { name, status } = symmetry;
  const isAssumed = status !== 'holds' && !isSearchedWithout(symmetry);
  return symmetryText(symmetry).map((text) =>
    caveat('note', isAssumed ? gap('symmetry-assumed', text, { name }) : text, 'symmetry'),
  );
}

/** Adds the file and the source line to a lint. */
export function lintDiagnostic(
  { span, property: _property, gap: _gap, cause: _cause, ...rest }: Omit<Lint, 'fix'>,
  { options, original: { closure, files } }: CheckContext,
): Diagnostic {
  const { cwd = process.cwd(), originalFiles = files } = options;
  const text = checkedTexts(closure).get(span.module);
  const name = `${hostOf(text ?? '')?.name ?? span.module}.tla`;
  const path = closure.find((each) => basename(each) === name);
  const shownPath = name === basename(files.module) ? writtenModule(originalFiles.module) : path;
  const file = shownPath === undefined ? name : relative(cwd, shownPath);
  return diagnosticAt(file, text, span, { severity: 'warning', ...rest });
}

export function renamingNote({ span, message }: RenamingNote, context: CheckContext): Caveat {
  const { file, line, column } = lintDiagnostic({ span, message }, context);
  const diagnostic = { severity: 'note', message, file, line, column } as const;
  return { problem: diagnosticProblem('renamed-action', diagnostic) };
}

function constraintText({ constraints, actionConstraints, properties }: Cfg): string | undefined {
  const constraintNames = [
    ...constraints.map((name) => `CONSTRAINT ${name}`),
    ...actionConstraints.map((name) => `ACTION_CONSTRAINT ${name}`),
  ];
  if (constraintNames.length === 0) return undefined;
  const livenessCaveat =
    properties.length === 0
      ? ''
      : ', and behaviours that lead there were not checked against any PROPERTY';
  return `wherever ${constraintNames.join(' or ')} is false, nothing beyond was checked${livenessCaveat}`;
}

/**
 * Warns of constraints. For safety they are bounds like the constants. But a behaviour that violates
 * one is discarded, so it cannot violate a liveness property either.
 */
function constraintWarnings(cfg: Cfg, bodies: DefinitionBodies): Caveat[] {
  const text = constraintText(cfg);
  if (text === undefined) return [];
  const hasLiveness = cfg.properties
    .flatMap((name) => [...reachableWords(name, bodies)])
    .some((name) => livenessSyntax.test(bodies.get(name) ?? ''));
  return [caveat('note', hasLiveness ? gap('constrained-liveness', text) : text, 'constraint')];
}

const livenessSyntax = /(?<!<)<>|~>|\b[WS]F_/;

/** Returns the name and every word that its definition mentions, transitively. */
function reachableWords(name: string, bodies: DefinitionBodies): ReadonlySet<string> {
  const words = new Set([name]);
  for (const word of words) {
    for (const next of bodies.get(word)?.match(/\w+/g) ?? []) words.add(next);
  }
  return words;
}

export const engineAloneNote = (reason: string): string => `checked by the engine alone: ${reason}`;

export const emptyInitMessage = 'Init is true in no state: nothing was checked.';

/**
 * Given a cfg without Init and Next, TLC treats the module as having no variables, and only
 * evaluates its ASSUMEs.
 */
export const hasNoBehaviour = ({ specification, init }: Cfg): boolean =>
  (specification ?? init) === undefined;

const hasAssumption = ({ closure }: CfgAndModules): boolean =>
  closure.some((path) => /\b(?:ASSUME|ASSUMPTION)\b/.test(readModule(path)));

/** A state that a constraint excludes is generated, but is not counted as distinct. */
function emptyBehaviourMessage({ generated }: SearchResult, { constraints }: Cfg): string {
  if (generated === 0 || constraints.length === 0) return emptyInitMessage;
  return `CONSTRAINT ${constraints.join(' or ')} is false in every initial state: nothing was checked.`;
}

/**
 * Turns a pass without any state into a violation: TLC finds no error if Init is never true. A
 * module that consists of ASSUMEs still passes.
 */
export function rejectEmptySearch(search: SearchResult, model: CfgAndModules): SearchResult {
  if (search.verdict !== 'ok' || search.distinct > 0) return search;
  const isConstantModule = hasNoBehaviour(model.cfg);
  if (isConstantModule && hasAssumption(model)) return search;
  const message = isConstantModule
    ? 'The spec has neither behaviours nor an ASSUME: nothing was checked.'
    : emptyBehaviourMessage(search, model.cfg);
  return { ...search, verdict: 'violation', kind: 'empty', message };
}
