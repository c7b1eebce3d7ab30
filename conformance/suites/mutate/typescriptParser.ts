/**
 * Loads the TypeScript parser from the user's project, because the toolkit does not ship one. The
 * types here cover only the part of its API that mutation needs.
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { UsageError } from '../../base/errors/usageError.ts';

export interface SyntaxNode {
  readonly kind: number;
  readonly end: number;
  readonly parent: SyntaxNode | undefined;
  getStart(file?: SyntaxNode): number;
  readonly [part: string]: unknown;
}

export interface TypescriptParser {
  readonly version: string;
  readonly SyntaxKind: Readonly<Record<string, number>>;
  readonly ScriptTarget: { readonly Latest: number };
  createSourceFile(name: string, text: string, target: number, parents: boolean): SyntaxNode;
  forEachChild(node: SyntaxNode, visit: (child: SyntaxNode) => void): void;
}

/** TypeScript 7 has no parser API. The second package is TypeScript 6, installed alongside it. */
const parserPackages = ['typescript', '@typescript/typescript6'] as const;

export function loadTypescriptParser(root: string): TypescriptParser {
  const requireFromProject = createRequire(join(root, 'package.json'));
  const unusable: string[] = [];
  for (const name of parserPackages) {
    try {
      const parser = requireFromProject(name) as Partial<TypescriptParser>;
      if (typeof parser.createSourceFile === 'function' && parser.SyntaxKind) {
        return parser as TypescriptParser;
      }
      unusable.push(`${name} ${parser.version ?? ''}`.trim());
    } catch {
      continue;
    }
  }
  const installed =
    unusable.length === 0 ? 'none' : `only ${unusable.join(', ')}, which has no parser API`;
  const packageToInstall = unusable.length === 0 ? 'typescript@6' : '@typescript/typescript6';
  throw new UsageError(
    'no-typescript',
    `code mutants need the project's own TypeScript, but ${root} has ${installed}`,
    `npm install --save-dev ${packageToInstall}, or mutate only the spec with --spec.`,
  );
}
