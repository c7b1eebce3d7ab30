/** Tests that converting Unicode keeps the meaning of a spec, and that places lead back to it. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { Random } from '../../../../conformance/base/runtime/random.ts';
import { specFiles } from '../../../../conformance/project/config/specFiles.ts';
import { translatePlusCal } from '../../../../conformance/project/config/translatePlusCal.ts';
import { newTranslationOf } from '../../../../conformance/tla/modules/readModule.ts';
import { asciiBySymbol } from '../../../../conformance/tla/modules/unicode/symbols.ts';
import {
  expressionToAscii,
  fileToAscii,
} from '../../../../conformance/tla/modules/unicode/toAscii.ts';
import { loadSyntax } from '../../../../conformance/tla/spec/loadSpec.ts';
import { spanLocation, spanOf, type SpecSyntax } from '../../../../conformance/tla/spec/syntax.ts';
import type { XmlElement } from '../../../../conformance/tla/spec/xml.ts';
import { refreshTranslations } from '../../../../conformance/tla/tlc/currentTranslation.ts';
import { isLong } from '../../../tier.ts';
import { hasJava } from '../../tlcPresent.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-unicode-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function writeModule(name: string, body: string): string {
  const path = join(folder, `${name}.tla`);
  writeFileSync(path, `---- MODULE ${name} ----\nEXTENDS Naturals, TLC\n${body}\n====\n`);
  return path;
}

describe('the conversion', () => {
  it.each([
    ['x∈ℕ', String.raw`x\in Nat`],
    ['x=⟨y<1⟩', 'x= <<y<1 >>'],
    ['□◇⟨A⟩_v', '[]<> <<A>>_v'],
    ['S\\ℕ', 'S\\ Nat'],
    ['"∧\t" ≠ x (* ∨ *) \\* ≤', String.raw`"∧\t"     # x (* ∨ *) \* ≤`],
    ['A ≜\t∧ p\r\n\t∧ q', 'A ==     /\\ p\n         /\\ q'],
  ])('of %j is %j', (written, ascii) => {
    expect(expressionToAscii(written).text).toBe(ascii);
  });

  it('leaves a file alone whose symbols are all in prose', () => {
    const algorithm = '(* → --algorithm A { { skip \\* →\n } } → *)';
    expect(fileToAscii(`→\n---- MODULE A ----\nA == "→"\n${algorithm}\n====\n→`)).toBeUndefined();
  });
});

/** Puts a block of lines to the right of the last line of another. */
function beside(left: readonly string[], [first, ...rest]: readonly string[]): string[] {
  const last = left.at(-1)!;
  return [
    ...left.slice(0, -1),
    last + first!,
    ...rest.map((line) => ' '.repeat(last.length) + line),
  ];
}

/** Lays out the same formula for the same seed, whichever way `spell` writes its symbols. */
function formula(random: Random, spell: (text: string) => string, depth: number): string[] {
  if (depth === 0) return [spell(random.pick(['p', '⟨p⟩ ∉ {}', '{p} ⊆ ℕ × ℕ', '1 ≤ p']))];
  const inner = (): string[] => formula(random, spell, random.below(depth));
  const bullet = spell(random.pick(['∧ ', '∨ ']));
  const list = Array.from({ length: 2 + random.below(2) }, () => beside([bullet], inner())).flat();
  const prefix = random.pick(['', '¬ ', `∀ x${depth} ∈ ℕ : `, 'p ∈ ℕ ⇒ ', '(* é *) ']);
  const forms = [
    (): string[] => beside([spell(prefix)], list),
    (): string[] => [...list, ...beside([spell('≡ ')], [`${bullet}p`, `${bullet}p`])],
    (): string[] => [...list, `${bullet}p`, spell(' ⇒ p')],
    (): string[] =>
      beside(beside(beside(['('], list), [spell(') ⇒ ')]), [`${bullet}p`, `${bullet}p`]),
  ];
  return random.pick(forms)();
}

function nodesOf(syntax: SpecSyntax, element: XmlElement): XmlElement[] {
  return [element, ...syntax.operands(element).flatMap((each) => nodesOf(syntax, each))];
}

describe.skipIf(!hasJava)('a spec in Unicode', () => {
  it(
    'has the syntax tree of the same lists laid out in ASCII, at its own places',
    { tags: 'full' },
    async () => {
      const seeds = Array.from({ length: isLong ? 1_000 : 100 }, (_, seed) => seed);
      const replaced = (text: string): string =>
        text.replace(/./g, (each) => asciiBySymbol.get(each) ?? each);
      const define = (name: string, spell: (text: string) => string): string[] =>
        seeds.flatMap((seed) =>
          beside([spell(`${name}${seed}(p) ≜ `)], formula(new Random(seed), spell, 4)),
        );
      writeModule('Plain', define('A', replaced).join('\n'));
      const module = writeModule('Lists', ['INSTANCE Plain', ...define('U', String)].join('\n'));
      const lines = readFileSync(module, 'utf8').split('\n');
      const syntax = await loadSyntax({ module });
      const shape = (node: XmlElement): string =>
        `${syntax.operator(node)?.name}/${syntax.operands(node).length}`;
      for (const seed of seeds) {
        const nodes = nodesOf(syntax, syntax.named(`U${seed}`)!.body!);
        const expected = nodesOf(syntax, syntax.named(`A${seed}`)!.body!);
        expect(nodes.map(shape), `seed ${seed}`).toEqual(expected.map(shape));
        const written = nodes
          .filter((node) => shape(node) === 'p/0')
          .map((node) => spanLocation(spanOf(node)))
          .map(({ line, column }) => lines[line - 1]?.[column - 1]);
        expect(
          written.filter((each) => each !== 'p'),
          `seed ${seed}`,
        ).toEqual([]);
      }
    },
  );

  it('keeps its notation when a translation is written, which counts as current until an edit', async () => {
    const algorithm =
      '(* --algorithm Count {\nvariable n ∈ 0‥1;\n{ up: n ≔ n + 1; assert n ≤ 5 } } *)';
    const module = writeModule('Count', `${algorithm}\nLow ≜ n ≤ 2\n====\n---- CONFIG Count ----`);
    const files = await specFiles({ spec: module, from: folder });
    await (await translatePlusCal([files], { write: true })).remove();
    const text = readFileSync(module, 'utf8');
    expect(text).toContain(`${algorithm}\n\\* BEGIN TRANSLATION`);
    expect(text).toMatch(/assertion at line 5, column 18[^]*\nLow ≜ n ≤ 2\n/);
    expect(await refreshTranslations({ module })).toEqual([]);
    expect(newTranslationOf(module)).toBeUndefined();
    writeFileSync(module, text.replace('n ≤ 5', 'n ≥ 5'));
    await refreshTranslations({ module });
    expect(newTranslationOf(module)).toContain("n' >= 5");
  });
});
