/**
 * Saves a model as files that plain TLC runs. A value or formula that a cfg cannot hold becomes a
 * definition in a module of the cfg's name, which extends the spec.
 *
 * Invariant: no file is overwritten, and none is written if one of them exists with other content.
 */
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { makeFolder } from '../../../base/io/makeFolder.ts';
import {
  formatCfg,
  isSelfNamedModelValue,
  type Cfg,
  type CfgConstant,
} from '../../../tla/spec/cfg.ts';
import type { SpecSyntax } from '../../../tla/spec/syntax.ts';
import { cfgTokens } from '../../../tla/tlc/cfgTokens.ts';
import {
  fitsCfg,
  parseLiteral,
  valueExpression,
  type Spelling,
} from '../../../tla/value/literal.ts';
import { canonicalText } from '../../../tla/value/table.ts';
import { identifier } from '../../../tla/value/value.ts';
import type { FoundSpec } from '../specFiles.ts';
import type { ParsedModel } from './additions.ts';
import { flagError } from './constantFlags.ts';
import type { SavedFiles } from './modelFlags.ts';
import { cfgValues } from '../../../tla/tlc/stringOrder/internOrder.ts';

const flag = '--save-config';

class PlainModel implements Spelling {
  readonly constants: CfgConstant[] = [];
  /** The body of the module, which is empty if none is needed. */
  readonly lines = new Set<string>();
  readonly #names: Set<string>;
  readonly #constantsByModelValue = new Map<string, string>();
  readonly #syntax: SpecSyntax;

  constructor(cfg: Cfg, syntax: SpecSyntax) {
    this.#syntax = syntax;
    const { constants } = cfg;
    this.#names = new Set(syntax.visible.map(({ name }) => name));
    for (const { name } of constants.filter(isSelfNamedModelValue))
      if (this.#names.has(name)) this.#constantsByModelValue.set(name, name);
    for (const [i, entry] of constants.entries()) {
      const isRepeated = constants
        .slice(i + 1)
        .some(
          ({ name, kind, module, at }) =>
            name === entry.name &&
            kind === entry.kind &&
            module === entry.module &&
            at === entry.at,
        );
      // TLC uses the last value, but an earlier one would win once it had become a `<-`.
      if (!isRepeated) this.#add(entry);
    }
    if (this.lines.size > 0) this.#keepStringOrder(cfg);
  }

  /** TLC would read the strings that have moved into the module later, and so sort them differently. */
  #keepStringOrder(cfg: Cfg): void {
    const wordsOf = (constants: readonly CfgConstant[]): string[] =>
      [...new Set(cfgValues(formatCfg({ ...cfg, constants })))].filter(
        (word) => !word.includes('\\'),
      );
    const words = wordsOf(cfg.constants);
    const usesChoose = this.#syntax.cfgUses(formatCfg(cfg), /Choose$/);
    if (!usesChoose || isDeepStrictEqual(words, wordsOf(this.constants))) return;
    const name = this.#claimName('MCStringOrder');
    this.lines.add(`CONSTANT ${name} \\* Its value keeps the order in which CHOOSE tries strings.`);
    this.constants.unshift({
      name,
      kind: '=',
      value: `{${words.map((word) => `"${word}"`).join(', ')}}`,
    });
  }

  #add(entry: CfgConstant): void {
    const tokens = cfgTokens(entry.value, flag).map(({ text }) => text);
    const isPlain = !tokens.some((token) => ['(', '-', '..'].includes(token));
    const value = isPlain ? undefined : parseLiteral(entry.value);
    if (value === undefined) {
      const text = tokens.map((token) => (token === ',' ? ', ' : token)).join('');
      this.constants.push({ ...entry, value: text });
    } else if (fitsCfg(value)) this.constants.push({ ...entry, value: canonicalText(value) });
    else {
      const name = this.#claimName(`MC${entry.name.replaceAll(/\W/g, '')}`);
      this.lines.add(`${name} == ${valueExpression(value, this)}`);
      this.constants.push({ ...entry, kind: '<-', value: name });
    }
  }

  #claimName(name: string): string {
    if (this.#names.has(name)) return this.#claimName(`${name}_`);
    this.#names.add(name);
    return name;
  }

  negative(magnitude: number): string {
    if (this.#syntax.homeModule('-.') === 'Integers') return `-${magnitude}`;
    if (this.#syntax.homeModule('-') === 'Naturals') return `(0 - ${magnitude})`;
    this.lines.add('BisimNaturals == INSTANCE Naturals');
    return `BisimNaturals!-(0, ${magnitude})`;
  }

  modelValue(value: string): string {
    const known = this.#constantsByModelValue.get(value);
    if (known !== undefined) return known;
    const name = this.#claimName(value);
    this.#constantsByModelValue.set(value, name);
    this.lines.add(`CONSTANT ${name}`);
    this.constants.push({ name, kind: '=', value });
    return name;
  }

  string(quoted: string): string {
    return quoted;
  }
}

function writeNewFiles(files: ReadonlyMap<string, string>): void {
  const changed = [...files].filter(
    ([path, text]) =>
      !statSync(path, { throwIfNoEntry: false })?.isFile() || readFileSync(path, 'utf8') !== text,
  );
  for (const [path] of changed)
    if (existsSync(path))
      throw flagError(
        flag,
        `${relative('', path)} exists, with other content`,
        'Choose another name, or delete that file.',
      );
  for (const [path, text] of changed) {
    makeFolder(dirname(path));
    writeFileSync(path, text, { flag: 'wx' });
  }
}

export function saveModel(path: string, model: ParsedModel, spec: FoundSpec): SavedFiles {
  const { cfg, syntax, addedText } = model;
  const { constants, lines: valueLines } = new PlainModel(cfg, syntax);
  const lines = [...(addedText === '' ? [] : [addedText]), ...valueLines];
  const files = new Map([[path, formatCfg({ ...cfg, constants })]]);
  const name = basename(path, '.cfg');
  const module = lines.length === 0 ? spec.module : join(dirname(path), `${name}.tla`);
  if (lines.length > 0) {
    if (!identifier.test(name) || syntax.modules.includes(name))
      throw flagError(
        flag,
        `a cfg cannot hold all of the values, and the module that defines them cannot be called ${name}`,
        `Choose a new name of letters, digits and _, such as MC${syntax.root}.cfg.`,
      );
    files.set(
      module,
      [`---- MODULE ${name} ----`, `EXTENDS ${syntax.root}`, '', ...lines, '====', ''].join('\n'),
    );
  }
  writeNewFiles(files);
  const folders = [dirname(spec.module), ...spec.libraryPaths];
  return { module, cfg: path, libraries: folders.filter((each) => each !== dirname(module)) };
}
