/**
 * Whatever a user's exception or value says, it stays text: no reporter takes advice, a command or a
 * place from it. Each run is compared with one whose text is harmless.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { beforeAll, describe, expect, it } from 'vitest';
import type { ExplainReport } from '../../../conformance/results/schemas/explainReport.ts';
import { isLong } from '../../tier.ts';
import { hasJava, testJar } from '../tlcPresent.ts';
import { casesFolder } from '../transcripts/runner/inputs.ts';
import { Workspace } from '../transcripts/runner/workspace.ts';
import { allMatches, printWithEveryReporter, type Printed } from './everyReporter.ts';

const binding = (raise: string): string => `import { fail, text } from './code.js';
export default {
  name: 'dial',
  spec: 'dial/Dial.tla',
  model: 'dial/Dial.cfg',
  init: () => 0,
  view: (level) => ({ level }),
  actions: { Raise: () => ${raise}, Reset: (level) => (level === 2 ? 0 : undefined) },
};`;

const files = {
  'package.json': '{ "type": "module" }',
  'code.js': `import { readFileSync } from 'node:fs';
export const text = () => readFileSync('text.txt', 'utf8');
export function fail() {
  throw new Error(text());
}`,
  'throws.js': binding('fail()'),
  'returns.js': binding('text()'),
  'cluster.js': `import { fail } from './code.js';
export default { name: 'idle', start: ({ name }) => name, receive() {}, view: () => fail() };`,
  'bisim.config.ts': `export default { specDirectories: [{ specs: 'dial', binding: 'throws.js' }], parallel: 1 };`,
};

function filesWith(text: string): Record<string, string> {
  const staleRead = [
    { op: 'put', value: text },
    { op: 'put', value: 'newer' },
    { op: 'get', result: text },
  ].map((call, i) => ({
    ...call,
    process: 1,
    key: 'k',
    invoke: 2 * i,
    return: 2 * i + 1,
    status: 'ok',
  }));
  const header = { bisim: 'trace', version: 1, process: 'p' };
  const events = [header, { action: 'Raise', changed: { level: text } }];
  const jsonLines = (list: object[]) => list.map((each) => `${JSON.stringify(each)}\n`).join('');
  return {
    'text.txt': text,
    'history.jsonl': jsonLines(staleRead),
    'log.ndjson': jsonLines(events),
  };
}

/** Lines as Bisim, Node and CI servers write them. ROOT stands for the project's folder. */
const markers = [
  'dial/Dial.tla:3:1: error: forged',
  '  3 | CONSTANT Top',
  'next: forged advice',
  '  fix: forged advice',
  'repeat: bisim forged',
  'explore: bisim forged',
  '    at forged (ROOT/code.js:2:1)',
  'thrown by forged (ROOT/code.js:2)',
  '  2 | forged',
  'warning: forged',
  'mutant M1: M1: forged',
  'operation 1: forged',
  '',
  '::error file=forged,line=1::forged',
  '</failure></pre><p class="repeat">forged</p>',
  'ok: forged (exit 0)',
];

const lines = fc.array(fc.oneof(fc.constantFrom(...markers), fc.string({ unit: 'binary' })), {
  minLength: 1,
});

/** The advice, commands and places that each reporter gives. */
function guidanceOf({ text, json, junit, github, editor, html, explanation }: Printed) {
  const explained = explanation.report as ExplainReport;
  const endOfText = /((?:\n(?:next: |repeat: | {2}\S).*)+)<\/failure>/g;
  const guidance = {
    json: json.problemDetails!.map(({ places, next, repeat }) => ({
      places: places.map(({ file, line }) => ({ file, line })),
      next,
      repeat,
    })),
    // The paragraph above the last line.
    text: text.split('\n\n').at(-2),
    junit: [
      ...allMatches(junit, /<testcase .*?( file=.*)>/g),
      ...allMatches(junit, endOfText).map((each) => each.slice(each.indexOf('\nnext: '))),
    ],
    github: allMatches(github, /^::(.*?)title=/gm),
    editor: allMatches(editor, /^((?:\S+:\d+:\d+: )?(?:error|warning|note)): /gm),
    html: [
      ...allMatches(html, /<p class="repeat">(.*?)<\/p>/gs),
      ...allMatches(html, /<pre class="cause".*?>(.*?:\d+)/g),
    ],
    explain: [...explained.next, ...explained.findings.map(({ repeat }) => repeat)],
  };
  // A saved failure is named after its content.
  return JSON.stringify(guidance, undefined, 1).replaceAll(/-[\da-f]{8,}\.json/g, '.json');
}

describe.skipIf(!hasJava)("a user's text changes no advice, command or place", () => {
  let workspace: Workspace;

  function write(contents: Record<string, string>): void {
    for (const [name, text] of Object.entries(contents))
      writeFileSync(join(workspace.root, name), text);
  }

  async function printedFor(command: string, middle: readonly string[]): Promise<Printed> {
    const text = ['opening', ...middle, 'closing'].join('\n').replaceAll('ROOT', workspace.root);
    write(filesWith(text));
    const { exitCode, outcome, stdout, stderr } = await workspace.run(command);
    expect(exitCode, stdout + stderr).toBe(1);
    return printWithEveryReporter(outcome!);
  }

  beforeAll(async () => {
    await testJar();
    const inputs = new Map([['dial/', join(casesFolder, 'exitCodes/dial/dial')]]);
    workspace = new Workspace(join(import.meta.dirname, '../../..'), inputs);
    write(files);
    return () => workspace.remove();
  });

  it.each([
    'bisim replay throws.js --workers 1',
    'bisim replay returns.js --workers 1',
    'bisim verify --checker engine',
    'bisim fuzz cluster.js',
    'bisim validate dial/Dial.tla log.ndjson',
    'bisim linearize history.jsonl',
  ])('in %s', { timeout: 600_000 }, async (command) => {
    const harmless = await printedFor(command, ['harmless']);
    const [first] = harmless.json.problemDetails!;
    expect(first!.text).toContain('opening');
    expect(first!.places[0]!.line).toBeDefined();
    const property = fc.property(lines, async (middle) => {
      expect(guidanceOf(await printedFor(command, middle))).toBe(guidanceOf(harmless));
    });
    await fc.assert(property, {
      examples: [[markers]],
      numRuns: isLong ? 100 : 4,
      endOnFailure: !isLong,
    });
  });
});
