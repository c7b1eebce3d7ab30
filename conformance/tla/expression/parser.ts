/**
 * Parses expressions in the scope of a spec's root module.
 *
 * SANY needs up to seconds for a spec, so it gets a small module with only the expressions and
 * their stand-ins (standIns.ts). Its export is then linked to the spec's: the ID of each stand-in
 * resolves to the real definition. The operators of the standard modules are linked in the same
 * way where the spec lacks them, and model values become constants.
 *
 * Invariant: a text is accepted only if it is exactly one expression, so it can add no definition.
 */
import { dirname } from 'node:path';
import { Cache, cacheKey } from '../../base/cache/cache.ts';
import { expandTabs } from '../../base/errors/diagnostic.ts';
import { closestName, nearNames } from '../../base/text/closestName.ts';
import { expressionToAscii } from '../modules/unicode/toAscii.ts';
import { counterparts } from '../modules/vocabulary.ts';
import { withDefinitions } from '../modules/withDefinitions.ts';
import {
  exportGenerated,
  loadSyntax,
  readExport,
  type SpecSource,
  parseErrorHint,
} from '../spec/loadSpec.ts';
import { readModuleFrom } from '../spec/sourceText.ts';
import { SpecError } from '../spec/specError.ts';
import { spanOf, type Definition, type SpecSyntax } from '../spec/syntax.ts';
import { jarFor } from '../tlc/jar.ts';
import { duplicateNameOf, unknownNameOf } from '../tlc/sanyMessages.ts';
import { ExpressionError } from './expressionError.ts';
import {
  levelVariable,
  lexemesOf,
  mentionedIn,
  needsWholeSpec,
  standInFor,
  standInName,
  withStandInNames,
} from './standIns.ts';
import { embeddedModules } from '../modules/embeddedModules.ts';
import { conversionOf, withoutOrigin } from '../modules/unicode/conversion.ts';

export interface ExpressionScope {
  readonly source: SpecSource;
  readonly syntax: SpecSyntax;
  /** The texts that `syntax` was parsed from. The files may have changed since. */
  readonly sources: Readonly<Record<string, string>>;
}

export interface ParseOptions {
  /** The model values that an expression may name, unless the spec has another use for the name. */
  readonly modelValues: Iterable<string>;
  /** Whether any other unknown name is a model value too, as in a cfg. */
  readonly createsModelValues?: boolean;
  readonly signal?: AbortSignal;
}

export interface ParsedExpressions {
  readonly syntax: SpecSyntax;
  /** By the text that the user typed. */
  readonly definitions: ReadonlyMap<string, Definition>;
  /** The constants of `syntax` that stand for the model values of the same names. */
  readonly modelValues: readonly string[];
}

/** What one run of SANY gets. */
interface Attempt {
  readonly texts: readonly string[];
  readonly isWhole: boolean;
  readonly modelValues: Set<string>;
  readonly standardOperators: Map<string, Definition>;
}

const expressionLengthMax = 10_000;
export const expressionModule = 'BisimExpressions';
const nameAt = (index: number): string => `BisimExpression${index}`;
const linesOf = (text: string): string[] => text.split(/\r\n?|\n/);

/** Every export numbers its nodes from zero, so those that are linked get ranges of their own. */
const idOffsets = { standard: 1e8, expressions: 2e8 };
const readAt = (offset: number, xml: string): SpecSyntax =>
  readExport(xml.replaceAll(/<UID>(\d+)/g, (_, id: string) => `<UID>${offset + Number(id)}`));

async function loadStandardModules(source: SpecSource): Promise<SpecSyntax> {
  const name = 'BisimStandard';
  const text = `---- MODULE ${name} ----\nEXTENDS Integers, Sequences, FiniteSets, Bags, TLC\n====\n`;
  const cache = new Cache({ warn: () => undefined });
  const key = cacheKey([text, (await jarFor(source)).sha256]);
  const cached = await cache.get(key);
  if (cached !== undefined) return readAt(idOffsets.standard, Buffer.from(cached).toString());
  const xml = await exportGenerated({ name, text }, source);
  await cache.put(key, Buffer.from(xml));
  return readAt(idOffsets.standard, xml);
}

/** The texts of the modules by name, without the standard modules. */
export async function moduleSources(
  files: SpecSource,
  syntax: SpecSyntax,
): Promise<Record<string, string>> {
  const folders = [dirname(files.module), ...(files.libraryPaths ?? [])];
  const given = [...(files.modules ?? []), ...embeddedModules(files)];
  const sources: [string, string][] = [];
  for (const name of new Set([syntax.root, ...syntax.modules])) {
    const generated = given.find((each) => each.name === name);
    const text = generated?.text ?? (await readModuleFrom(folders, name));
    if (text !== undefined) sources.push([name, text]);
  }
  return Object.fromEntries(sources);
}

function checkText(text: string): void {
  if (text.trim() === '') throw new ExpressionError('the expression is empty');
  if (text.length > expressionLengthMax)
    throw new ExpressionError(`the expression exceeds ${expressionLengthMax} characters`);
  // The resident parser cannot report this, so it would cost the start of a JVM.
  if (lexemesOf(`${text}\nbisimEnd`).at(-1) !== 'bisimEnd')
    throw new ExpressionError('a comment is never closed', 'End it with *).');
  let depth = 0;
  for (const lexeme of lexemesOf(text)) {
    if (lexeme === '(') depth += 1;
    if (lexeme === ')') depth -= 1;
    if (depth < 0) throw new ExpressionError('the text is not a single expression: a ) has no (');
  }
}

function definitionAt(index: number, text: string, syntax: SpecSyntax): Definition {
  const definition = syntax.named(nameAt(index));
  // The position of the ELSE branch shows whether the text stayed inside the parentheses.
  const last = definition?.body && syntax.operands(definition.body).at(-1);
  if (!definition || !last || spanOf(last).line !== definition.span.line + linesOf(text).length + 1)
    throw new ExpressionError('the text is not a single expression');
  // Level 3 is that of temporal formulas.
  if (definition.level === 3)
    throw new ExpressionError(
      'a temporal formula has no value in a single state',
      'Define it in the spec, and run bisim check with --property NAME.',
    );
  return definition;
}

/** ENABLED lowers the level of an argument, which a stand-in does not. */
function mayOverstateLevel({ syntax, definitions }: ParsedExpressions): boolean {
  const actions = [...definitions.values()].filter(({ level }) => level === 2);
  const predicates = syntax
    .usedBy(actions)
    .filter(({ kind, arity, level }) => kind === 'operator' && arity > 0 && level < 2);
  return syntax.usedBy(predicates).some(({ name }) => name === 'ENABLED');
}

const wordAt = ({ diagnostic: { source = '', column = 1 } }: SpecError): string =>
  /^\w*/.exec(source.slice(column - 1))![0];

export class ExpressionParser {
  #standard: SpecSyntax | undefined;
  readonly #scope: ExpressionScope;

  constructor(scope: ExpressionScope) {
    this.#scope = scope;
  }

  /** The words that an expression may use, including standard ones once something was parsed. */
  get names(): string[] {
    const all = [...this.#scope.syntax.visible, ...(this.#standard?.visible ?? [])];
    return [...new Set(all.map(({ name }) => name))].filter((name) =>
      /^\w[\w!]*\w$|^\w$/.test(name),
    );
  }

  /** Throws `ExpressionError` for a mistake in one of the texts. */
  async parse(texts: readonly string[], options: ParseOptions): Promise<ParsedExpressions> {
    for (const text of texts) checkText(text);
    const { source, syntax } = this.#scope;
    this.#standard ??= await loadStandardModules(source);
    const ascii = texts.map((text) => expressionToAscii(text).text).join('\n');
    const words = new Set(lexemesOf(ascii));
    const modelValues = new Set(
      [...options.modelValues].filter((name) => words.has(name) && !syntax.named(name)),
    );
    const standard = mentionedIn(ascii, this.#standard).filter(
      ({ name }) => !syntax.named(name) && !modelValues.has(name),
    );
    const standardOperators = new Map(standard.map((each) => [each.name, each]));
    const attempt = {
      texts,
      modelValues,
      standardOperators,
      isWhole: needsWholeSpec(ascii, syntax),
    };
    const parsed = await this.#parseAdjusting(attempt, options);
    if (attempt.isWhole || !mayOverstateLevel(parsed)) return parsed;
    return this.#parseAdjusting({ ...attempt, isWhole: true }, options);
  }

  /** Only SANY knows which names the expression binds itself, so its errors correct the declarations. */
  async #parseAdjusting(attempt: Attempt, options: ParseOptions): Promise<ParsedExpressions> {
    const { modelValues, standardOperators } = attempt;
    const errorsByAdjustedName = new Map<string, ExpressionError>();
    for (;;) {
      const { text, targets } = this.#moduleFor(attempt);
      try {
        return this.#link(await this.#export(text, attempt, options), targets, attempt);
      } catch (error) {
        options.signal?.throwIfAborted();
        if (!(error instanceof SpecError) || error.location === undefined) throw error;
        const explained = this.#explain(error, text, attempt, options);
        const unknown = unknownNameOf(error);
        const name = unknown ?? duplicateNameOf(error);
        // A name that takes arguments is no model value after all.
        if (name === undefined) throw errorsByAdjustedName.get(wordAt(error)) ?? explained;
        const earlier = errorsByAdjustedName.get(name);
        if (earlier !== undefined) throw earlier;
        errorsByAdjustedName.set(name, explained);
        const mayBeModelValue = !name.includes('!') && !/^(true|false)$/i.test(name);
        if (unknown && options.createsModelValues && mayBeModelValue) modelValues.add(name);
        else if (modelValues.has(name)) modelValues.delete(name);
        else if (standardOperators.has(name)) standardOperators.delete(name);
        else throw explained;
      }
    }
  }

  /** `targets` maps the name of each stand-in to the definition that it stands for. */
  #moduleFor(attempt: Attempt): { text: string; targets: Map<string, Definition> } {
    const { isWhole, modelValues, standardOperators } = attempt;
    const { syntax, sources } = this.#scope;
    const texts = attempt.texts.map((text) => expressionToAscii(text).text);
    const mentioned = isWhole ? [] : mentionedIn(texts.join('\n'), syntax);
    const own = new Map(mentioned.map(({ name }) => [standInName(name), syntax.named(name)!]));
    const body = [
      ...(isWhole ? [] : [levelVariable]),
      ...[...own.values()].map((each) => standInFor(each, syntax)),
      ...[...standardOperators.values()].map((each) => standInFor(each, this.#standard!)),
      ...[...modelValues].map((name) => `CONSTANT ${name}`),
      ...texts.map(
        (text, i) =>
          `${nameAt(i)} == IF TRUE THEN (\n${isWhole ? text : withStandInNames(text)}\n) ELSE 0`,
      ),
    ].join('\n');
    const text = isWhole
      ? withDefinitions(sources[syntax.root]!, body)
      : `---- MODULE ${expressionModule} ----\n${body}\n====\n`;
    return { text, targets: new Map([...own, ...standardOperators]) };
  }

  async #export(text: string, { isWhole }: Attempt, { signal }: ParseOptions): Promise<SpecSyntax> {
    const { syntax, sources } = this.#scope;
    const source = { ...this.#scope.source, ...(signal && { signal }) };
    if (!isWhole)
      return readAt(
        idOffsets.expressions,
        await exportGenerated({ name: expressionModule, text }, source),
      );
    const load = (root: string): Promise<SpecSyntax> => {
      const texts = Object.entries({ ...sources, [syntax.root]: root });
      return loadSyntax({
        ...source,
        modules: texts.map(([name, each]) => ({ name, text: each })),
      });
    };
    // An error must be located in `text`, and not in a Unicode file that lacks the expressions.
    return conversionOf(text) ? load(text).catch(() => load(withoutOrigin(text))) : load(text);
  }

  #link(
    parsed: SpecSyntax,
    targets: ReadonlyMap<string, Definition>,
    attempt: Attempt,
  ): ParsedExpressions {
    const definitions = new Map(
      attempt.texts.map((text, i) => [text, definitionAt(i, text, parsed)]),
    );
    const added = [...this.#standard!.definitions, ...parsed.definitions];
    const linked = new Map(added.map((each) => [each.id, each]));
    for (const [name, target] of targets) linked.set(parsed.named(name)!.id, target);
    const modelValues = [...attempt.modelValues];
    const syntax = attempt.isWhole
      ? parsed.linkedWith(linked, [])
      : this.#scope.syntax.linkedWith(
          linked,
          modelValues.map((name) => parsed.named(name)!),
        );
    return { syntax, definitions, modelValues };
  }

  /** Moves an error from the generated module, which the user never sees, to the text that has it. */
  #explain(
    error: SpecError,
    module: string,
    { texts }: Attempt,
    options: ParseOptions,
  ): ExpressionError {
    const {
      message,
      fix,
      line = 0,
      column = 1,
      endLine = line,
      endColumn = column,
    } = error.diagnostic;
    const lines = linesOf(module);
    const heads = texts.map(
      (_, i) => lines.findIndex((each) => each.startsWith(`${nameAt(i)} ==`)) + 1,
    );
    const index = heads.findLastIndex((head) => head < line);
    const text = texts[index] ?? '';
    const ownLine = line - (heads[index] ?? line);
    const source = linesOf(text)[ownLine - 1];
    if (source === undefined)
      return new ExpressionError(
        'the text is not a complete expression',
        'Close every bracket, and give each operator its operands.',
      );
    const ascii = expressionToAscii(text);
    const excerpt = {
      source: expandTabs(source),
      line: ownLine,
      endLine: ownLine,
      column: ascii.writtenColumn(ownLine, column),
      endColumn: ascii.writtenColumn(ownLine, endLine === line ? endColumn : column),
    };
    const duplicate = duplicateNameOf(error);
    if (duplicate !== undefined)
      return new ExpressionError(`${duplicate} is already defined`, fix, excerpt);
    const unknown = unknownNameOf(error);
    if (unknown === undefined)
      return new ExpressionError(
        message,
        fix === parseErrorHint ? 'Correct the marked part.' : fix,
        excerpt,
      );
    const names = [...this.names, ...options.modelValues];
    const intended = counterparts.get(unknown) ?? closestName(unknown, names);
    const advice = intended
      ? `Did you mean ${intended}?`
      : `The nearest names are ${nearNames(unknown, names).join(', ')}.`;
    return new ExpressionError(`${unknown} is not defined`, advice, excerpt);
  }
}
