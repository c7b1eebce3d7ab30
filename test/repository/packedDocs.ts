/** Helpers that check the documentation of an installed copy of the package. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import ts from 'typescript';
import { anchorsOf, relativeLinksOf } from './rules/links.ts';

const read = (path: string): string => readFileSync(path, 'utf8');

export interface PackedLink {
  readonly page: string;
  readonly link: string;
  readonly resolves: boolean;
}

export function packedLinks(root: string): PackedLink[] {
  const pages = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter(
    (path) => path.endsWith('.md') && !path.startsWith('node_modules'),
  );
  const anchors = new Map(pages.map((page) => [page, anchorsOf(read(join(root, page)))]));
  return pages.flatMap((page) =>
    relativeLinksOf(read(join(root, page))).map((link) => {
      const [target = '', anchor] = link.split('#');
      const path = target === '' ? page : join(dirname(page), target);
      const resolves =
        anchor === undefined
          ? existsSync(join(root, path))
          : anchors.get(path)?.includes(anchor) === true;
      return { page, link, resolves };
    }),
  );
}

export interface PublicExport {
  readonly specifier: string;
  readonly name: string;
  readonly documented: boolean;
}

/** The compiler lists the exports, types included, so the result is independent of TypeDoc. */
export function publicExports(root: string): PublicExport[] {
  const manifest = JSON.parse(read(join(root, 'package.json'))) as {
    name: string;
    exports: Record<string, { types?: string }>;
  };
  const entries = Object.entries(manifest.exports).flatMap(([subpath, { types }]) =>
    types === undefined ? [] : { specifier: join(manifest.name, subpath), file: join(root, types) },
  );
  const program = ts.createProgram(
    entries.map(({ file }) => file),
    { module: ts.ModuleKind.NodeNext, noLib: true, types: [] },
  );
  const checker = program.getTypeChecker();
  return entries.flatMap(({ specifier, file }) => {
    const page = read(join(root, 'docs/api', `${specifier}.md`));
    const headings = [...page.matchAll(/^### \W*(\w+)/gm)].map(([, name]) => name);
    const module = checker.getSymbolAtLocation(program.getSourceFile(file)!)!;
    return checker
      .getExportsOfModule(module)
      .map(({ name }) => ({ specifier, name, documented: headings.includes(name) }));
  });
}
