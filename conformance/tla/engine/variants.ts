// Parses many edited versions (variants) of one spec, such as mutants, in a single run of the slow
// parser SANY. Each changed definition is inserted after its original under a new name, and
// replaces the original when that variant is compiled.
//
// Invariant: the program of a variant is equivalent to that of the edited files, or else the
// variant is rejected. An edit must therefore stay within one definition.

import { basename } from 'node:path';
import { loadSyntax, type SpecSource } from '../spec/loadSpec.ts';
import { SpecError } from '../spec/specError.ts';
import type { Definition, SpecSyntax } from '../spec/syntax.ts';
import type { Program } from './program.ts';
import { readProgram, type ProgramWithSource } from './readProgram.ts';
import { UnsupportedError } from './errors.ts';
import type { DefinitionReplacements } from './term.ts';

export interface DefinitionEdit {
  readonly name: string;
  /**
   * The column at which the definition starts. `end` is the offset at which it ends in the original
   * text.
   */
  readonly column: number;
  readonly end: number;
  /** The edited text of the definition, starting with its name. */
  readonly text: string;
}

interface Range {
  readonly name: string;
  readonly start: number;
  readonly end: number;
}

/** Returns the ranges of the module's top-level definitions, in source order. */
function topLevelRanges(syntax: SpecSyntax, module: string, text: string): readonly Range[] {
  const starts = [0];
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) starts.push(at + 1);
  const rangeOf = ({ name, span }: Definition): Range => ({
    name,
    start: (starts[span.line - 1] ?? 0) + span.column - 1,
    end: (starts[span.endLine - 1] ?? 0) + span.endColumn,
  });
  const all = [...syntax.definitions]
    .filter(({ kind, span }) => kind === 'operator' && span.module === module && span.line > 0)
    .map(rangeOf)
    .sort((a, b) => a.start - b.start || b.end - a.end);
  let end = -1;
  return all.filter((each) => {
    if (each.end <= end) return false;
    end = each.end;
    return true;
  });
}

/** Returns the definition that an edit changes, or undefined unless it lies within exactly one. */
function findEdit(
  syntax: SpecSyntax,
  module: string,
  { before, after }: { readonly before: string; readonly after: string },
): DefinitionEdit | undefined {
  if (before === after) return undefined;
  const shorterLength = Math.min(before.length, after.length);
  let start = 0;
  while (start < shorterLength && before[start] === after[start]) start++;
  let suffixLength = 0;
  while (
    suffixLength < shorterLength - start &&
    before.at(-1 - suffixLength) === after.at(-1 - suffixLength)
  )
    suffixLength++;
  const end = before.length - suffixLength;
  const ranges = topLevelRanges(syntax, module, before);
  const found = ranges.findLast((each) => each.start <= start);
  if (found === undefined || !before.startsWith(found.name, found.start)) return undefined;
  // The edit may include whitespace after the definition.
  if (start > found.end || before.slice(found.end, end).trim() !== '') return undefined;
  const editedEnd = Math.max(end, found.end) + after.length - before.length;
  const text = after.slice(found.start, editedEnd);
  if (!text.startsWith(found.name) || /\t/.test(text)) return undefined;
  const column = found.start - (before.lastIndexOf('\n', found.start - 1) + 1);
  return { name: found.name, column, end: found.end, text };
}

export interface Variant {
  /** The path of the edited module. */
  readonly file: string;
  /** The module's text before and after the edit. */
  readonly before: string;
  readonly after: string;
}

export interface LoadedVariant {
  /** The variant's compiled program. */
  readonly read: ProgramWithSource;
  /** The syntax tree that contains all variants of the batch. */
  readonly syntax: SpecSyntax;
}

interface ParsedVariant {
  readonly source: SpecSource;
  readonly syntax: SpecSyntax;
  readonly replacements: DefinitionReplacements | undefined;
}

const variantPrefix = 'BisimVariant';
/**
 * SANY reports one error per run, so each rejected variant costs another run. After more rejections
 * than this, the whole batch is rejected.
 */
const rejectedMax = 3;
/** The number of variants that are parsed in one run. */
const batchSize = 48;

const nameOf = (index: number, name: string): string => `${variantPrefix}${index}_${name}`;
const moduleName = ({ file }: Variant): string => basename(file, '.tla');

interface NumberedEdit extends DefinitionEdit {
  readonly variant: Variant;
  readonly index: number;
}

/** Returns the module's text with each edited definition inserted after its original. */
function insertEdits(text: string, edits: readonly NumberedEdit[]): string {
  const parts: string[] = [];
  let at = 0;
  for (const edit of [...edits].sort((a, b) => a.end - b.end)) {
    const { name, column, end, text: changed, index } = edit;
    parts.push(text.slice(at, end), '\n', nameOf(index, name), '\n');
    // Columns matter in TLA+, so the text after the name keeps its column.
    parts.push(' '.repeat(column + name.length), changed.slice(name.length), '\n');
    parts.push(' '.repeat(end - (text.lastIndexOf('\n', end - 1) + 1)));
    at = end;
  }
  return parts.join('') + text.slice(at);
}

function modulesOf(edits: readonly NumberedEdit[]): SpecSource['modules'] {
  const names = new Set(edits.map(({ variant }) => moduleName(variant)));
  return [...names].map((name) => {
    const all = edits.filter(({ variant }) => moduleName(variant) === name);
    return { name, text: insertEdits(all[0]!.variant.before, all) };
  });
}

/**
 * Returns the edited definitions by variant number, and then by the id of the definition that they
 * replace.
 */
function findReplacements(syntax: SpecSyntax): ReadonlyMap<number, DefinitionReplacements> {
  const found = new Map<number, Map<string, Definition>>();
  const all = [...syntax.definitions].filter(({ kind }) => kind === 'operator');
  const variantName = new RegExp(`^(.*!)?${variantPrefix}(\\d+)_(.+)$`);
  for (const each of all) {
    const [, instance = '', index, name] = variantName.exec(each.name) ?? [];
    if (index === undefined) continue;
    // Takes the nearest preceding definition, because a LET elsewhere may use the same name.
    const [original] = all
      .filter(
        ({ name: other, span }) =>
          other === `${instance}${name}` &&
          span.module === each.span.module &&
          span.line <= each.span.line,
      )
      .sort((a, b) => b.span.line - a.span.line);
    if (original === undefined) continue;
    const replacements = found.get(Number(index)) ?? new Map<string, Definition>();
    found.set(Number(index), replacements.set(original.id, each));
  }
  return found;
}

class VariantBatch {
  readonly #source: SpecSource;
  readonly #variants: readonly Variant[];
  readonly #syntax: SpecSyntax;
  readonly #replacements: ReadonlyMap<number, DefinitionReplacements>;

  private constructor(spec: SpecSource, variants: readonly Variant[], syntax: SpecSyntax) {
    this.#source = spec;
    this.#variants = variants;
    this.#syntax = syntax;
    this.#replacements = findReplacements(syntax);
  }

  static async parse(spec: SpecSource, variants: readonly Variant[]): Promise<VariantBatch> {
    const original = await loadSyntax(spec);
    let edits: readonly NumberedEdit[] = variants.flatMap(
      (variant, index): readonly NumberedEdit[] => {
        const edit = findEdit(original, moduleName(variant), variant);
        return edit === undefined ? [] : [{ ...edit, variant, index }];
      },
    );
    for (let tries = 0; edits.length > 0 && tries <= rejectedMax; tries++) {
      const modules = modulesOf(edits);
      const source = { ...spec, modules: [...(spec.modules ?? []), ...(modules ?? [])] };
      try {
        return new VariantBatch(spec, variants, await loadSyntax(source));
      } catch (error) {
        if (!(error instanceof SpecError)) throw error;
        edits = withoutRejected(edits, modules, error);
      }
    }
    return new VariantBatch(spec, variants, original);
  }

  /** A variant without replacements was rejected. */
  variant(index: number): ParsedVariant {
    const variant = this.#variants[index]!;
    const modules = [
      ...(this.#source.modules ?? []),
      { name: moduleName(variant), text: variant.after },
    ];
    return {
      source: { ...this.#source, modules },
      syntax: this.#syntax,
      replacements: this.#replacements.get(index),
    };
  }
}

export class Variants {
  readonly #source: SpecSource;
  readonly #variants: readonly Variant[];
  readonly #batches: (Promise<VariantBatch> | undefined)[] = [];

  constructor(spec: SpecSource, variants: readonly Variant[]) {
    this.#source = spec;
    this.#variants = variants;
  }

  /**
   * Throws `UnsupportedError` if SANY rejects the variant, or if its edit is not within one
   * definition.
   */
  async program(index: number, cfgText: string): Promise<Program> {
    return (await this.read(index, cfgText)).read.program;
  }

  /** Like `program`, for callers that compile more of the variant. */
  async read(index: number, cfgText: string): Promise<LoadedVariant> {
    const { source, syntax, replacements } = await this.#inBatch(index);
    if (replacements === undefined)
      throw new UnsupportedError('a change of more than one definition');
    return { read: await readProgram({ ...source, cfgText }, syntax, replacements), syntax };
  }

  /** For another compiler. A variant that its batch rejects is parsed alone. */
  async parse(index: number): Promise<ParsedVariant> {
    const parsed = await this.#inBatch(index);
    return parsed.replacements ? parsed : { ...parsed, syntax: await loadSyntax(parsed.source) };
  }

  async #inBatch(index: number): Promise<ParsedVariant> {
    const batchIndex = Math.floor(index / batchSize);
    const start = batchIndex * batchSize;
    const batchVariants = this.#variants.slice(start, start + batchSize);
    const batch = await (this.#batches[batchIndex] ??= VariantBatch.parse(
      this.#source,
      batchVariants,
    ));
    return batch.variant(index - start);
  }
}

/** Drops the edit in which SANY found an error, or all edits if the error does not identify one. */
function withoutRejected(
  edits: readonly NumberedEdit[],
  modules: SpecSource['modules'],
  { location }: SpecError,
): readonly NumberedEdit[] {
  const module = modules?.find(({ name }) => `${name}.tla` === location?.file);
  if (module === undefined || location === undefined) return [];
  const before = module.text.split('\n').slice(0, location.line).join('\n');
  const last = [...before.matchAll(new RegExp(`^${variantPrefix}(\\d+)_`, 'gm'))].at(-1)?.[1];
  return last === undefined ? [] : edits.filter(({ index }) => index !== Number(last));
}
