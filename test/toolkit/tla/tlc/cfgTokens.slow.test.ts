/**
 * Tests that cfg files are tokenized as TLC's lexer does, and that input at which TLC would
 * silently stop is rejected.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { reportedCheck } from '../../reportedCheck.ts';
import { stateGraph } from '../spec/tlcGraph.ts';
import { readCfgText } from '../../../../conformance/tla/tlc/cfgText.ts';
import { normalizeCfgWhitespace, cfgTokens } from '../../../../conformance/tla/tlc/cfgTokens.ts';
import { findJava } from '../../../../conformance/tla/tlc/java.ts';
import { hasJava, testJar, specs } from '../../tlcPresent.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-cfg-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const writeCfg = (name: string, text: string | Uint8Array): string => {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
};
const tokenTexts = (text: string): string[] => cfgTokens(text, 'M.cfg').map((token) => token.text);

const allTokenKinds = `\\* one line, with "quotes; and — dashes
(* a comment (* within *) another; ? *) SPECIFICATION Spec(**)CONSTANTS
  a = 1a 12 1_ _a __ a_b W_ SF_x WFx
  Nodes={n1,2b,{"a \\"quoted\\" } text","é"}} x!y<-[Other]Mine b<-c d=-3
  =={4} ===== ---- <=> <-> ->> |-> -|- ]_ {|a|} >>_ << (+) (\\X) (a) ... .. . ::= :: := : , ' ^+ ^^ ^
  [] [a] <> < ~> ~ // /\\ /= / \\/ => =< =| = ## # -- -| -+-> - ** * ++ + <: <= >= > || |- |= | && & $$ $ ?? %% % @@ @ !! ! :>
\tINVARIANT A\r\nB\rC \\* the end`;

/** Runs TLC's own cfg reader, which prints one token per line. */
async function tokensOfTlc(path: string): Promise<string[]> {
  const [{ path: jar }, java] = [await testJar(), await findJava()];
  const readerArgs = ['-Dfile.encoding=UTF-8', '-cp', jar, 'tlc2.tool.impl.ModelConfig', path];
  const { stderr } = await promisify(execFile)(java.path, readerArgs);
  return stderr.trimEnd().split('\n');
}

describe('cfgTokens', () => {
  it.skipIf(!hasJava)('has the same tokens as TLC', async () => {
    const found = tokenTexts(allTokenKinds);
    expect(await tokensOfTlc(writeCfg('All.cfg', allTokenKinds))).toEqual(found);
  });

  it('reports the position of each token with any line ending', () => {
    const positions = cfgTokens('A\r\n B\r(* \n *) "c"\nD', 'M.cfg').map(
      ({ text, line, column }) => `${text} ${line}:${column}`,
    );
    expect(positions).toEqual(['A 1:1', 'B 2:2', '"c" 4:5', 'D 5:1']);
  });

  const truncatingInputs = [
    ['INVARIANT TypeOK;\nINVARIANT Small', '1:17', '";"'],
    ['INVARIANT A\n  B? C', '2:4', '"?"'],
    ['CONSTANT N = “a”', '1:14', '"“" (U+201C)'],
    ['CONSTANT N = "a\nINVARIANT B', '1:14', 'a string that does not end'],
    ['CONSTANT N = "a\\q"\nINVARIANT B', '1:14', 'a string that does not end'],
    ['CONSTANT N = "a—b"\nINVARIANT B', '1:16', '"—" (U+2014)'],
    ['INVARIANT A (* (* *)\nINVARIANT B', '1:13', 'an unterminated comment'],
    ['INVARIANT A\u200b\nINVARIANT B', '1:12', 'the character U+200B'],
    ['INVARIANT A\0\nINVARIANT B', '1:12', 'the character U+0000'],
    ['CONSTANT N ← M', '1:12', '"←" (U+2190)'],
  ] as const;

  it.each(truncatingInputs)(
    'rejects %j, which TLC would read only partly',
    (text, position, message) => {
      expect(() => tokenTexts(text)).toThrow(
        expect.objectContaining({
          name: 'UsageError',
          message: expect.stringMatching(new RegExp(`^M\\.cfg:${position}: found `)),
        }),
      );
      expect(() => tokenTexts(text)).toThrow(message);
    },
  );

  it.skipIf(!hasJava)('rejects input that TLC treats as the end of the file', async () => {
    const sampled = truncatingInputs.filter((_, at) => at % 3 === 0);
    const tokensByInput = await Promise.all(
      sampled.map(([text], at) => tokensOfTlc(writeCfg(`${at}.cfg`, `First ${text} Last`))),
    );
    expect(tokensByInput.map((tokens) => [tokens[0], tokens.includes('Last')])).toEqual(
      sampled.map(() => ['First', false]),
    );
  });
});

describe('a cfg with an unusual encoding or whitespace', () => {
  it('is normalized: byte-order marks are dropped, and Unicode whitespace becomes spaces', () => {
    const text = 'INVARIANT\u00a0A \\* a\u00a0b\n\fCONSTANT N = "a\u00a0b"\u3000\ufeff\n';
    expect(normalizeCfgWhitespace(text, 'M.cfg')).toBe(
      'INVARIANT A \\* a\u00a0b\n CONSTANT N = "a\u00a0b"  \n',
    );
    const plain = 'INVARIANT A\n';
    expect(readCfgText(writeCfg('Marked.cfg', `\ufeff${plain}`))).toBe(plain);
  });

  const model = { module: join(specs, 'Kinds.tla'), libraryPaths: [] };
  const limits = { timeoutMs: 60_000, memoryMb: 256 };
  const cfgWithViolatedInvariant =
    '\ufeffCONSTANT Limit = 3\nSPECIFICATION\u00a0Spec\nINVARIANT BelowInv\u00a0\n';

  it.skipIf(!hasJava)('is read completely by check and by graph', { tags: 'full' }, async () => {
    const files = {
      ...model,
      cfg: writeCfg('Kinds.cfg', cfgWithViolatedInvariant),
      name: 'Kinds',
      root: folder,
    };
    const checked = await reportedCheck(files, limits);
    const { tlc } = await stateGraph({ ...model, ...limits, cfg: files.cfg });
    expect([checked.property, tlc.property]).toEqual(['BelowInv', 'BelowInv']);
  });

  it('is rejected by check and by graph if TLC would silently skip a violated invariant', async () => {
    const cfg = writeCfg('Cut.cfg', cfgWithViolatedInvariant.replace('Spec\n', 'Spec;\n'));
    const unreadError = expect.objectContaining({ code: 'cfg-unread' });
    await expect(reportedCheck({ ...model, cfg }, limits)).rejects.toThrow(unreadError);
    await expect(stateGraph({ ...model, ...limits, cfg })).rejects.toThrow(unreadError);
  });
});
