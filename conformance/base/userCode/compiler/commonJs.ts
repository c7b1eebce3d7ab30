/** JavaScript that is CommonJS must mean what it does in Node, also when we compile it. */
import { compileFunction } from 'node:vm';
import { attempt } from '../../errors/attempt.ts';
import { typescript, type TS } from './typescript.ts';

/** Node's own test for a file that neither its extension nor its package makes an ES module. */
export function parsesAsCommonJs(source: string): boolean {
  const params = ['exports', 'require', 'module', '__filename', '__dirname'];
  return attempt(() => compileFunction(source, params)) !== undefined;
}

export function isStrict(file: TS.SourceFile): boolean {
  const ts = typescript();
  for (const statement of file.statements) {
    if (!ts.isExpressionStatement(statement) || !ts.isStringLiteral(statement.expression)) break;
    if (statement.expression.text === 'use strict') return true;
  }
  return false;
}

/** At the top level, `this` is the module's first `exports`. jiti calls the module without one. */
export const linkThis: TS.TransformerFactory<TS.SourceFile> = (context) => (file) => {
  const ts = typescript();
  const hasOwnThis = (node: TS.Node): boolean =>
    ts.isClassElement(node) || (ts.isFunctionLike(node) && !ts.isArrowFunction(node));
  const visit = (node: TS.Node): TS.Node => {
    if (node.kind === ts.SyntaxKind.ThisKeyword)
      return ts.setTextRange(context.factory.createIdentifier('__exports'), node);
    return hasOwnThis(node) ? node : ts.visitEachChild(node, visit, context);
  };
  return ts.visitEachChild(file, visit, context);
};
