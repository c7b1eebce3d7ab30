// Parses many edits of one spec in one run of SANY. Each changed definition is added after its original
// under another name, and replaces it in that variant. The program of a variant equals that of the
// edited files, or the variant is refused: an edit must stay within one definition.

import { basename } from 'node:path';
import { loadSyntax, type SpecSource } from '../spec/loadSpec.ts';
import { SpecError } from '../spec/specError.ts';
import type { Definition, SpecSyntax } from '../spec/syntax.ts';
import type { Program } from './program.ts';
import { readProgram, type ReadProgram } from './readProgram.ts';
import { UnsupportedError } from './refused.ts';
import type { Instead } from './term.ts';

export interface Piece {
  readonly name: string;
  /** Where the definition begins in its line, and where it ends in the text as it was. */
  readonly column: number;
  readonly end: number;
  /** Its changed text, which begins with its name. */
  readonly text: string;
}

interface Range {
  readonly name: string;
  readonly start: number;
  readonly end: number;
}

/** Definitions that stand in no other, in the order of the text. */
function outermost(syntax: SpecSyntax, module: string, text: string): readonly Range[] {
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

/** Undefined: the edit changes something else, or more than one definition. */
function changedPiece(
  syntax: SpecSyntax,
  module: string,
  { before, after }: { readonly before: string; readonly after: string },
): Piece | undefined {
  if (before === after) return undefined;
  const most = Math.min(before.length, after.length);
  let start = 0;
  while (start < most && before[start] === after[start]) start++;
  let same = 0;
  while (same < most - start && before.at(-1 - same) === after.at(-1 - same)) same++;
  const end = before.length - same;
  const ranges = outermost(syntax, module, before);
  const found = ranges.findLast((each) => each.start <= start);
  if (found === undefined || !before.startsWith(found.name, found.start)) return undefined;
  // Blanks behind it may go with its last line.
  if (start > found.end || before.slice(found.end, end).trim() !== '') return undefined;
  const until = Math.max(end, found.end) + after.length - before.length;
  const text = after.slice(found.start, until);
  if (!text.startsWith(found.name) || /\t/.test(text)) return undefined;
  const column = found.start - (before.lastIndexOf('\n', found.start - 1) + 1);
  return { name: found.name, column, end: found.end, text };
}

export interface Variant {
  /** Path of the module that is changed. */
  readonly file: string;
  readonly before: string;
  readonly after: string;
}

export interface ReadVariant {
  readonly read: ReadProgram;
  /** The tree of all variants together. */
  readonly syntax: SpecSyntax;
}

const prefix = 'BisimVariant';
/** SANY names one mistake a run: of more variants that it refuses none is taken. */
const refusedMax = 3;
/** So many are read in one run. */
const togetherMax = 48;

const nameOf = (index: number, name: string): string => `${prefix}${index}_${name}`;
const moduleName = ({ file }: Variant): string => basename(file, '.tla');

interface Placed extends Piece {
  readonly variant: Variant;
  readonly index: number;
}

/** The module with each piece behind the definition that it changes. */
function together(text: string, pieces: readonly Placed[]): string {
  const parts: string[] = [];
  let at = 0;
  for (const piece of [...pieces].sort((a, b) => a.end - b.end)) {
    const { name, column, end, text: changed, index } = piece;
    parts.push(text.slice(at, end), '\n', nameOf(index, name), '\n');
    // Columns matter in TLA+: what follows the name stays where it stood.
    parts.push(' '.repeat(column + name.length), changed.slice(name.length), '\n');
    parts.push(' '.repeat(end - (text.lastIndexOf('\n', end - 1) + 1)));
    at = end;
  }
  return parts.join('') + text.slice(at);
}

function modulesOf(pieces: readonly Placed[]): SpecSource['modules'] {
  const names = new Set(pieces.map(({ variant }) => moduleName(variant)));
  return [...names].map((name) => {
    const all = pieces.filter(({ variant }) => moduleName(variant) === name);
    return { name, text: together(all[0]!.variant.before, all) };
  });
}

/** Definitions by the number of the variant that changes them, and by the ids for which they stand in. */
function standIns(syntax: SpecSyntax): ReadonlyMap<number, Instead> {
  const found = new Map<number, Map<string, Definition>>();
  const all = [...syntax.definitions].filter(({ kind }) => kind === 'operator');
  const own = new RegExp(`^(.*!)?${prefix}(\\d+)_(.+)$`);
  for (const each of all) {
    const [, instance = '', index, name] = own.exec(each.name) ?? [];
    if (index === undefined) continue;
    // The last one before it: a LET elsewhere may use the name too.
    const [original] = all
      .filter(
        ({ name: other, span }) =>
          other === `${instance}${name}` &&
          span.module === each.span.module &&
          span.line <= each.span.line,
      )
      .sort((a, b) => b.span.line - a.span.line);
    if (original === undefined) continue;
    const of = found.get(Number(index)) ?? new Map<string, Definition>();
    found.set(Number(index), of.set(original.id, each));
  }
  return found;
}

class ReadTogether {
  readonly #o: SpecSource;
  readonly #variants: readonly Variant[];
  readonly #syntax: SpecSyntax;
  readonly #instead: ReadonlyMap<number, Instead>;

  private constructor(o: SpecSource, variants: readonly Variant[], syntax: SpecSyntax) {
    this.#o = o;
    this.#variants = variants;
    this.#syntax = syntax;
    this.#instead = standIns(syntax);
  }

  static async read(o: SpecSource, variants: readonly Variant[]): Promise<ReadTogether> {
    const original = await loadSyntax(o);
    let pieces: readonly Placed[] = variants.flatMap((variant, index): readonly Placed[] => {
      const piece = changedPiece(original, moduleName(variant), variant);
      return piece === undefined ? [] : [{ ...piece, variant, index }];
    });
    for (let tries = 0; pieces.length > 0 && tries <= refusedMax; tries++) {
      const modules = modulesOf(pieces);
      const source = { ...o, modules: [...(o.modules ?? []), ...(modules ?? [])] };
      try {
        return new ReadTogether(o, variants, await loadSyntax(source));
      } catch (error) {
        if (!(error instanceof SpecError)) throw error;
        pieces = without(pieces, modules, error);
      }
    }
    return new ReadTogether(o, variants, original);
  }

  async read(index: number, cfgText: string): Promise<ReadVariant> {
    const instead = this.#instead.get(index);
    const variant = this.#variants[index];
    if (instead === undefined || variant === undefined)
      throw new UnsupportedError('a change of more than one definition');
    const modules = [
      ...(this.#o.modules ?? []),
      { name: moduleName(variant), text: variant.after },
    ];
    const source = { ...this.#o, modules, cfgText };
    return { read: await readProgram(source, this.#syntax, instead), syntax: this.#syntax };
  }
}

export class Variants {
  readonly #o: SpecSource;
  readonly #variants: readonly Variant[];
  readonly #read: (Promise<ReadTogether> | undefined)[] = [];

  constructor(o: SpecSource, variants: readonly Variant[]) {
    this.#o = o;
    this.#variants = variants;
  }

  /** Throws `UnsupportedError` for a variant that SANY refuses, and for one that changes more than a definition. */
  async program(index: number, cfgText: string): Promise<Program> {
    return (await this.read(index, cfgText)).read.program;
  }

  /** Like `program`, for callers that compile more of the variant. */
  async read(index: number, cfgText: string): Promise<ReadVariant> {
    const run = Math.floor(index / togetherMax);
    const start = run * togetherMax;
    const some = this.#variants.slice(start, start + togetherMax);
    const read = await (this.#read[run] ??= ReadTogether.read(this.#o, some));
    return read.read(index - start, cfgText);
  }
}

/** All but the one that SANY has an error in; none where it does not say which. */
function without(
  pieces: readonly Placed[],
  modules: SpecSource['modules'],
  { location }: SpecError,
): readonly Placed[] {
  const module = modules?.find(({ name }) => `${name}.tla` === location?.file);
  if (module === undefined || location === undefined) return [];
  const before = module.text.split('\n').slice(0, location.line).join('\n');
  const last = [...before.matchAll(new RegExp(`^${prefix}(\\d+)_`, 'gm'))].at(-1)?.[1];
  return last === undefined ? [] : pieces.filter(({ index }) => index !== Number(last));
}
