// Detects specs that may have side effects. The pre-release (rolling) builds of TLC 1.8 have Java
// code that writes files. They also load the CommunityModules, which can start programs, if these
// are next to the jar. Neither can be disabled, so a spec that refers to such code is not run.

import { existsSync, readFileSync } from 'node:fs';
import { zipEntries } from '../../base/io/zipEntries.ts';
import { cfgTokens } from './cfgTokens.ts';
import { isCommunityModule } from '../modules/communityNames.ts';
import type { Jar } from './jar.ts';
import { moduleTokens } from './stringOrder/moduleTokens.ts';
import type { ModuleTexts } from './stringOrder/specOrder.ts';
import { classPathOfJar } from './jarContents.ts';

type OperatorsByModule = ReadonlyMap<string, readonly string[]>;

export const sideEffects: OperatorsByModule = new Map([
  ['CSV', ['CSVWrite', 'CSVWriteRecord']],
  [
    'IOUtils',
    ['IOExec', 'IOExecTemplate', 'IOEnvExec', 'IOEnvExecTemplate', 'IOSerialize', 'Serialize'],
  ],
  ['Json', ['JsonSerialize', 'ndJsonSerialize']],
  ['SVG', ['SVGSerialize']],
  ['_TLCTrace', ['_TLCTraceSerialize']],
]);

/** Whether TLC may find Java code for input and output: in its jar, or on the class path of its manifest. */
export function hasIoCode({ path, rolling }: Pick<Jar, 'path' | 'rolling'>): boolean {
  if (rolling) return true;
  const entries = zipEntries(readFileSync(path), (name) =>
    /\b(?:TLCOverrides|CSV|IOUtils|Json)\.class$/i.test(name),
  );
  return (
    entries.size > 0 || classPathOfJar(path).some((each) => each === undefined || existsSync(each))
  );
}

/**
 * Matches the call of `Serialize` inside the definition of SVGSerialize. That call is ignored, so
 * that importing SVG counts as a side effect only if the spec uses SVGSerialize.
 */
const svgWrapperPattern =
  /\bSVGSerialize \([\w ,]+\) == LET IO == INSTANCE IOUtils IN IO ! Serialize /;

/**
 * The tokens of a module that has no file of its own. TLC 1.8 looks for it anywhere in the root
 * module's file, even after the end of the root module.
 */
function embeddedTokens(name: string, rootText: string): string[] {
  return [...rootText.matchAll(/----\s*MODULE\s+(\w+)/g)]
    .filter(([, found]) => found === name)
    .flatMap(({ index }) => moduleTokens(rootText.slice(index)));
}

/**
 * The space-separated tokens of `root` and of every module that it imports, keyed by module name.
 */
export function importedCode(root: string, textOf: ModuleTexts): ReadonlyMap<string, string> {
  const modules = new Map([[root, '']]);
  for (const name of modules.keys()) {
    const text = textOf(name);
    const tokens =
      text === undefined ? embeddedTokens(name, textOf(root) ?? '') : moduleTokens(text);
    const code = tokens.join(' ');
    modules.set(name, code);
    for (const [, list = ''] of code.matchAll(/\b(?:EXTENDS|INSTANCE) (\w+(?: , \w+)*)/g))
      for (const imported of list.split(' , '))
        if (!modules.has(imported)) modules.set(imported, '');
  }
  return modules;
}

/** The first of `operators` that the spec or its cfg refers to, as "IOExec of module IOUtils". */
export function usedOperator(
  operators: OperatorsByModule,
  root: string,
  cfg: string,
  textOf: ModuleTexts,
): string | undefined {
  const modules = importedCode(root, textOf);
  // A module whose text is unknown, and which TLC finds elsewhere on its class path, may export any
  // of the operators.
  const hasUnknownModule = [...modules].some(
    ([name, code]) => code === '' && !isCommunityModule(name),
  );
  const imported = [...operators].filter(([module]) => hasUnknownModule || modules.has(module));
  if (imported.length === 0) return undefined;
  const codeOf = (name: string): string => {
    const code = (modules.get(name) ?? '').replace(/"(?:[^"\\]|\\.)*"/g, '""');
    return name === 'SVG' ? code.replace(svgWrapperPattern, '') : code;
  };
  const code = [...modules.keys()].map(codeOf).join(' ');
  const cfgWords = new Set(cfgTokens(cfg, 'the cfg').map(({ text }) => text));
  const isUsed = (module: string, name: string): boolean => {
    if (cfgWords.has(name) || code.includes(`! ${name} `)) return true;
    // If the module is imported only as `I == INSTANCE M`, an unqualified name elsewhere refers to
    // one of the spec's own definitions.
    const unnamedImport = new RegExp(
      String.raw`(?:EXTENDS (?:\w+ , )*|(?<!== )INSTANCE )${module} `,
    );
    const isVisible = hasUnknownModule || textOf(module) === undefined || unnamedImport.test(code);
    // Excludes record fields and the definition itself.
    const usePattern = new RegExp(String.raw`(?<! \.) ${name} (?!\|-> |: |(?:\([\w ,]+\) )?== )`);
    return usePattern.test(
      isVisible ? code : [...importedCode(module, textOf).keys()].map(codeOf).join(' '),
    );
  };
  return imported.flatMap(([module, names]) =>
    names.filter((name) => isUsed(module, name)).map((name) => `${name} of module ${module}`),
  )[0];
}
