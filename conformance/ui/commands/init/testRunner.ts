/** Finds out how the host project runs its tests, and where it keeps them. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { filesNamed, manifestIn, type HostProject, type StringMap } from './hostProject.ts';

export interface TestRunner {
  readonly name: 'vitest' | 'jest' | 'mocha' | 'node:test' | 'other';
  /** The script `test`, followed by the scripts that it calls. */
  readonly command: string;
  /** The text of the runner's configuration. */
  readonly settings: string;
  readonly tests: readonly TestFile[];
}

export interface TestFile {
  /** Relative to the project, with forward slashes. */
  readonly path: string;
  readonly text: string;
}

const runners = [
  { name: 'vitest', call: /\bvitest\b/, config: /^vite(st)?\.config\./ },
  { name: 'jest', call: /\bjest\b|\b(react-scripts|tsdx|craco) test\b/, config: /^jest\.config\./ },
  { name: 'mocha', call: /\b_?mocha\b/, config: /^\.mocharc\./ },
  { name: 'node:test', call: /\s--test(\s|["']|$)|\bborp\b/, config: /^\.borp\./ },
] as const;

/** Returns undefined if the project has neither a runner nor a script `test`. */
export function detectTestRunner(host: HostProject): TestRunner | undefined {
  if (!existsSync(join(host.folder, 'package.json'))) return undefined;
  const manifests = host.homes.map(manifestIn);
  const scripts = manifests.map((each) => each.scripts ?? {}).find(hasTestScript);
  const command = scripts === undefined ? '' : testCommand(scripts);
  const tests = findTests(host.folder);
  const isImported = (name: string): boolean => tests.some(({ text }) => imports(text, name));
  const runner =
    runners.find(({ call }) => call.test(command)) ??
    runners.find(({ name }) => isImported(name)) ??
    runners.find(({ name }) => host.packages.has(name));
  if (runner === undefined)
    return command === '' ? undefined : { name: 'other', command, settings: '', tests };
  const settings = [
    ...manifests.map((each) => JSON.stringify(each[runner.name] ?? {})),
    ...filesNamed(host.homes, runner.config).map((path) => readFileSync(path, 'utf8')),
  ].join('\n');
  return { name: runner.name, command, settings, tests };
}

export function hasTestScript({ test }: StringMap): boolean {
  // That is the placeholder of `npm init`.
  return typeof test === 'string' && !test.includes('no test specified');
}

export const imports = (text: string, name: string): boolean =>
  text.includes(`'${name}'`) || text.includes(`"${name}"`);

function testCommand(scripts: StringMap): string {
  const called = new Set(['test']);
  for (const caller of called) {
    for (const word of String(scripts[caller]).split(/[\s"';&|]+/)) {
      const isCalled = (name: string): boolean =>
        word.endsWith(':*') ? name.startsWith(word.slice(0, -1)) : name === word;
      for (const name of Object.keys(scripts).filter(isCalled)) called.add(name);
    }
  }
  return [...called].map((name) => scripts[name]).join('\n');
}

/** These hold builds, or tests that usually have a command of their own. */
const skippedFolder =
  /^(\..*|node_modules|dist|build|out|coverage|vendor|examples?|docs?|bench\w*|_*fixtures?_*|e2e|browser|types|test-d)$/;
const testPath = /(^|\/)(tests?|specs?|__tests__)[/.-]|[._-](test|spec)s?\./i;
const testCall = /^\s*(await |void )?(describe|it|test|suite|conformanceSuite)[(.]/m;
const foldersMax = 2_000;
const testsMax = 200;

/** Searches breadth first, so the shallowest tests come first. */
function findTests(root: string): TestFile[] {
  const tests: TestFile[] = [];
  const folders = ['.'];
  for (const folder of folders) {
    for (const entry of readdirSync(join(root, folder), { withFileTypes: true })) {
      const path = posix.join(folder, entry.name);
      if (entry.isDirectory()) {
        const isOwn =
          !skippedFolder.test(entry.name) && !existsSync(join(root, path, 'package.json'));
        if (isOwn && folders.length < foldersMax) folders.push(path);
      } else if (entry.isFile() && /\.[cm]?[jt]sx?$/.test(path) && testPath.test(path)) {
        if (/\be2e\b|\.test-d\./.test(entry.name)) continue;
        const text = readFileSync(join(root, path), 'utf8');
        if (testCall.test(text)) tests.push({ path, text });
        if (tests.length === testsMax) return tests;
      }
    }
  }
  return tests;
}
