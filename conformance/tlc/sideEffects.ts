// TLC 1.8 has Java code that writes files, and it loads the CommunityModules, which start programs,
// from beside its jar. Neither can be switched off, so a spec that refers to such code is not run.

import { cfgTokens } from './cfgTokens.ts';
import { moduleTokens } from './stringOrder/moduleTokens.ts';
import type { ModuleTexts } from './stringOrder/specOrder.ts';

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

/** A call within SVGSerialize counts only where that operator is used. */
const svgWrapper = /\bSVGSerialize \([\w ,]+\) == LET IO == INSTANCE IOUtils IN IO ! Serialize /;

/** By name, the tokens of `root` and of every module that it imports, separated by spaces. */
export function importedCode(root: string, textOf: ModuleTexts): ReadonlyMap<string, string> {
  const modules = new Map([[root, '']]);
  for (const name of modules.keys()) {
    const code = moduleTokens(textOf(name) ?? '').join(' ');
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
  // A module that TLC finds elsewhere on its class path may export any of them.
  const isIncomplete = [...modules.values()].includes('');
  const imported = [...operators].filter(([module]) => isIncomplete || modules.has(module));
  if (imported.length === 0) return undefined;
  const code = [...modules]
    .map(([name, tokens]) => (name === 'SVG' ? tokens.replace(svgWrapper, '') : tokens))
    .join(' ')
    .replace(/"(?:[^"\\]|\\.)*"/g, '');
  const inCfg = new Set(cfgTokens(cfg, 'the cfg').map(({ text }) => text));
  const isUsed = (name: string): boolean =>
    inCfg.has(name) || new RegExp(String.raw` ${name} (?!\([\w ,]+\) == )`).test(code);
  return imported.flatMap(([module, names]) =>
    names.filter(isUsed).map((name) => `${name} of module ${module}`),
  )[0];
}
