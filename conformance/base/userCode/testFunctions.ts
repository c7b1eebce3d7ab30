/** Tells the code of a test from that of the modules, hooks and callbacks around it. */
import { readFileSync } from 'node:fs';
import { cached } from '../collections/cached.ts';
import { isFile } from '../io/isFile.ts';
import type { Place } from '../runtime/callSites.ts';
import { parseSource, typescript, type TS } from './compiler/typescript.ts';

/** As in `it`, `test.concurrent.each(rows)` and the `t.test` of `node:test`. */
function isTestCallee(callee: TS.Expression): boolean {
  const ts = typescript();
  const isTestName = ({ text }: TS.MemberName): boolean => text === 'it' || text === 'test';
  if (ts.isCallExpression(callee)) return isTestCallee(callee.expression);
  if (ts.isPropertyAccessExpression(callee))
    return isTestName(callee.name) || isTestCallee(callee.expression);
  return ts.isIdentifier(callee) && isTestName(callee);
}

function innermostFunction(source: TS.SourceFile, { line, column }: Place): TS.Node | undefined {
  const position = (source.getLineStarts()[line - 1] ?? Infinity) + column - 1;
  let found: TS.Node | undefined;
  const visit = (node: TS.Node): void => {
    if (position < node.getStart() || position >= node.end) return;
    if (typescript().isFunctionLike(node)) found = node;
    node.forEachChild(visit);
  };
  visit(source);
  return found;
}

/** Returns whether a place is directly in a function that is given to `it` or `test`, and not in a callback of that. */
export function testFunctionFinder(): (place: Place) => boolean {
  const parse = cached((file: string) => parseSource(file, readFileSync(file, 'utf8')));
  return (place) => {
    const call = isFile(place.file) && innermostFunction(parse(place.file), place)?.parent;
    return call ? typescript().isCallExpression(call) && isTestCallee(call.expression) : false;
  };
}
