/** Rules for the imports that remain after compilation. Type-only imports cannot affect load order. */
import { dirname, join } from 'node:path/posix';
import ts from 'typescript';
import type { FileSet, Violation } from './fileSet.ts';
import { isCode, parse } from './fileSet.ts';

/** Folders and files, lowest layer first. Each may import from its own layer and from lower ones. */
const layers: Readonly<Record<string, readonly (readonly string[])[]>> = {
  'src/api/': [
    ['errors.ts', 'apiErrorOf.ts', 'context.ts'],
    ['input'],
    ['table'],
    ['jobs'],
    [
      'backup',
      'capacity',
      'global',
      'indexes',
      'insights',
      'items',
      'kinesis',
      'policy',
      'stream',
      'transaction',
      'transfer',
      'vector',
      'indexUpdates.ts',
      'tableDescription.ts',
      'verifyStoredTables.ts',
    ],
    ['maintenance'],
    ['operation'],
    [
      'dispatch.ts',
      'callerRegion.ts',
      'operations.ts',
      'availabilityReporter.ts',
      'tableService.ts',
      'workers.ts',
    ],
    ['http', 'scratch', 'testMode'],
  ],
  'src/services/node/': [
    ['damagedStoreCleaner.ts', 'clockJumps.ts', 'routePublisher.ts', 'storageNodeOptions.ts'],
    ['archiving', 'disk', 'links'],
    ['hosting'],
    ['serving'],
    ['status'],
    ['nodeProcess.ts', 'storageNode.ts'],
  ],
};

/** These features are defined in terms of API operations, so they may import them. */
const builtOnOperations = [
  'src/api/global/legacy.ts',
  'src/api/transfer/bulkWork.ts',
  'src/api/transfer/exportFilter.ts',
];

/** With `verbatimModuleSyntax`, `import { type A }` still loads the module; only `import type` is erased. */
function loadedSpecifier(statement: ts.Statement): ts.Expression | undefined {
  if (
    ts.isImportDeclaration(statement) &&
    statement.importClause?.phaseModifier !== ts.SyntaxKind.TypeKeyword
  )
    return statement.moduleSpecifier;
  return ts.isExportDeclaration(statement) && !statement.isTypeOnly
    ? statement.moduleSpecifier
    : undefined;
}

export function runtimeImports(files: FileSet, path: string): string[] {
  return parse(path, files.get(path) ?? '').statements.flatMap((statement) => {
    const specifier = loadedSpecifier(statement);
    const isRelative = specifier && ts.isStringLiteral(specifier) && specifier.text.startsWith('.');
    return isRelative ? [join(dirname(path), specifier.text)] : [];
  });
}

const codeUnder = (files: FileSet, folder: string): string[] =>
  [...files.keys()].filter((path) => path.startsWith(folder) && isCode(path));

export function noRuntimeCycles(files: FileSet): Violation[] {
  const violations: Violation[] = [];
  const visited = new Set<string>();
  const visit = (path: string, importers: readonly string[]): void => {
    if (importers.includes(path)) {
      const cycle = [...importers.slice(importers.indexOf(path)), path];
      violations.push({ path, message: `import cycle: ${cycle.join(' -> ')}` });
    }
    if (visited.has(path)) return;
    visited.add(path);
    for (const target of runtimeImports(files, path)) visit(target, [...importers, path]);
  };
  for (const folder of ['src/', 'conformance/'])
    for (const path of codeUnder(files, folder)) visit(path, []);
  return violations;
}

export function runtimeImportsFollowLayers(files: FileSet): Violation[] {
  return Object.entries(layers).flatMap(([folder, order]) => {
    const layerOf = (path: string): number =>
      order.findIndex((layer) => layer.includes(path.slice(folder.length).split('/')[0]!));
    return codeUnder(files, folder).flatMap((path) => {
      if (layerOf(path) < 0)
        return [
          { path, message: 'is in no layer: add it to test/repository/rules/runtimeImports.ts' },
        ];
      const isExempt = (target: string): boolean =>
        builtOnOperations.includes(path) && target.startsWith('src/api/operation/');
      return runtimeImports(files, path)
        .filter((target) => target.startsWith(folder) && layerOf(target) > layerOf(path))
        .filter((target) => !isExempt(target))
        .map((target) => ({ path, message: `imports ${target} from a higher layer` }));
    });
  });
}
