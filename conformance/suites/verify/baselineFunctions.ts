/**
 * Records which functions a run called, and finds those that a later run no longer calls. Deleting
 * the only call of a clean-up leaves no branch unrun, because its whole function drops out.
 *
 * A function is known by its file and name. An anonymous one also has the name of the function
 * around it, as in `start > (anonymous)`. Where several share a name, one is no longer called if
 * fewer of them are called, and more of them are not.
 */
import { relative, resolve } from 'node:path';
import {
  blockContains,
  type CodeBlock,
  type CodeCoverage,
} from '../../base/codeCoverage/codeCoverage.ts';
import { counted } from '../../base/text/quantities.ts';
import type { BaselineFunctions } from '../../base/verdict/baseline.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { currentBlocks, type MeasuredProject } from './currentSource.ts';

/** The functions among the blocks of one file. */
function functionsByName(blocks: readonly CodeBlock[]): Map<string, CodeBlock[]> {
  const functions = blocks.filter(({ parent }) => parent === undefined);
  const named = functions.filter(({ text }) => text !== '(anonymous)');
  return Map.groupBy(functions, (block) => {
    if (named.includes(block)) return block.text;
    const outer = named.findLast((each) => blockContains(each, block.line, block.column ?? 1));
    return outer === undefined ? block.text : `${outer.text} > ${block.text}`;
  });
}

/** Returns undefined if no function was called. */
export function recordFunctions(
  code: CodeCoverage | undefined,
  tier: string,
): BaselineFunctions | undefined {
  const called: Record<string, string[]> = {};
  const uncalled: Record<string, string[]> = {};
  const blocksByFile = Map.groupBy(code?.blocks ?? [], ({ file }) => file);
  for (const file of [...blocksByFile.keys()].sort()) {
    const byName = functionsByName(blocksByFile.get(file)!);
    for (const name of [...byName.keys()].sort()) {
      const namesakes = byName.get(name)!;
      if (!namesakes.some(({ ran }) => ran)) continue;
      for (const { ran } of namesakes) ((ran ? called : uncalled)[file] ??= []).push(name);
    }
  }
  return Object.keys(called).length === 0 ? undefined : { tier, called, uncalled };
}

/** It includes the functions of a file that still exists, but is no longer loaded. */
export async function noLongerCalled(
  { called, uncalled }: BaselineFunctions,
  project: MeasuredProject,
): Promise<CodeBlock[]> {
  const lost: CodeBlock[] = [];
  for (const file of Object.keys(called).filter((each) => isMeasurable(each, project.code))) {
    for (const [name, namesakes] of functionsByName(await currentBlocks(project, file))) {
      const countIn = (names: readonly string[] = []): number =>
        names.filter((each) => each === name).length;
      const idle = namesakes.filter(({ ran }) => !ran);
      const hasFewerCalled = namesakes.length - idle.length < countIn(called[file]);
      if (hasFewerCalled && idle.length > countIn(uncalled[file])) lost.push(...idle);
    }
  }
  return lost;
}

/** Whether the run would have noticed a call of a function in this file. */
export function isMeasurable(file: string, code: CodeCoverage | undefined): boolean {
  return code?.files[file] !== 'glue' && !code?.unmeasured.some((each) => each.file === file);
}

/** One for each file. It leaves out a function with an ignore comment, or inside another of these. */
export function uncalledGaps(functions: readonly CodeBlock[], root: string, next: string): Gap[] {
  const required = functions.filter(({ excuse }) => excuse === undefined);
  return [...Map.groupBy(required, ({ file }) => file)].map(([name, all]) => {
    const distinct = [...new Map(all.map((block) => [block.id, block])).values()];
    const isInner = (block: CodeBlock): boolean =>
      distinct.some((each) => each !== block && blockContains(each, block.line, block.column ?? 1));
    const outermost = distinct.filter((block) => !isInner(block));
    const file = relative('.', resolve(root, name));
    const locations = outermost.map(({ line, nameLine = line, text }) => ({
      file,
      line: nameLine,
      text: `a function is no longer called: ${text}`,
    }));
    const lines = outermost.map(({ text }, i) => `\n${name}:${locations[i]!.line}  ${text}`);
    const verb = outermost.length === 1 ? 'is' : 'are';
    const text = `${counted(outermost.length, 'function')} of ${name} ${verb} no longer called`;
    const location = { file, line: locations[0]!.line };
    return gap('changed-unchecked-code', text + lines.join(''), {
      name,
      next,
      location,
      locations,
    });
  });
}
