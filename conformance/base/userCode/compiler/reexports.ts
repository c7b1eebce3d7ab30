/** Lists what an ES module passes on from others, so that `../moduleNamespace.ts` can keep it live. */
import { typescript, type TS } from './typescript.ts';

export interface Reexport {
  readonly name: string;
  readonly specifier: string;
  /** Its name in that module. Absent if it is the module's whole namespace. */
  readonly member?: string;
}

export interface Reexports {
  /** May include types, which the compiler erases. */
  readonly named: readonly Reexport[];
  /** The specifier of each `export *`. */
  readonly starred: readonly string[];
}

export function reexportsOf(file: TS.SourceFile): Reexports {
  const ts = typescript();
  const imports = file.statements.filter(ts.isImportDeclaration).flatMap(namesImportedBy);
  const named: Reexport[] = [];
  const starred: string[] = [];
  for (const statement of file.statements) {
    if (!ts.isExportDeclaration(statement) || statement.isTypeOnly) continue;
    const { exportClause, moduleSpecifier } = statement;
    if (exportClause === undefined) {
      starred.push(textOf(moduleSpecifier!));
    } else if (moduleSpecifier !== undefined) {
      named.push(...namesOf(exportClause, textOf(moduleSpecifier)));
    } else if (ts.isNamedExports(exportClause)) {
      for (const { name, propertyName = name, isTypeOnly } of exportClause.elements) {
        const imported = imports.find((each) => each.name === propertyName.text);
        if (imported !== undefined && !isTypeOnly) named.push({ ...imported, name: name.text });
      }
    }
  }
  return { named, starred };
}

const textOf = (specifier: TS.Expression): string => (specifier as TS.StringLiteral).text;

function namesImportedBy({ importClause, moduleSpecifier }: TS.ImportDeclaration): Reexport[] {
  if (importClause === undefined || typescript().isTypeOnlyImportDeclaration(importClause))
    return [];
  const { name, namedBindings } = importClause;
  const specifier = textOf(moduleSpecifier);
  return [
    ...(name ? [{ name: name.text, specifier, member: 'default' }] : []),
    ...(namedBindings ? namesOf(namedBindings, specifier) : []),
  ];
}

function namesOf(
  bindings: TS.NamedImportBindings | TS.NamedExportBindings,
  specifier: string,
): Reexport[] {
  if (!('elements' in bindings)) return [{ name: bindings.name.text, specifier }];
  return bindings.elements.flatMap(({ name, propertyName = name, isTypeOnly }) =>
    isTypeOnly ? [] : { name: name.text, specifier, member: propertyName.text },
  );
}
