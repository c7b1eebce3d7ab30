/**
 * Checks that each link in the manual points to an existing file, and to an existing heading if it
 * has an anchor.
 */
import { dirname, extname, join, relative } from 'node:path/posix';
import type { FileSet, Violation } from './fileSet.ts';

/** The extensions that the file set contains. Links to other kinds of files cannot be checked. */
const knownExtensions = ['.ts', '.tsx', '.js', '.tla', '.cfg', '.json', '.md'];

const withoutCode = (page: string): string => page.replace(/^```[^]*?^```/gm, '');

/** Returns a page's anchors: those that GitHub derives from headings, and explicit ones. */
export function anchorsOf(page: string): readonly string[] {
  const prose = withoutCode(page);
  const headings = [...prose.matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\w\- ]/g, '')
      .replaceAll(' ', '-'),
  );
  return [...headings, ...[...prose.matchAll(/<a id="([^"]+)"/g)].map(([, id = '']) => id)];
}

export function relativeLinksOf(page: string): readonly string[] {
  const prose = withoutCode(page).replace(/`[^`\n]*`/g, '');
  return [...prose.matchAll(/\]\(([^):\s]+)\)/g)].map(([, link = '']) => link);
}

/**
 * The package ships no sources, so pages cite them in code spans instead of links. The toolkit's
 * guides are exempt because their paths are those of the reader's project.
 */
function citedSourcesOf(path: string, page: string): readonly string[] {
  if (path.startsWith('docs/bisim/') || path.endsWith('/SKILL.md')) return [];
  const spans = withoutCode(page).matchAll(/`((?:src|conformance|test|bench|specs)\/[\w./-]*)`/g);
  return [...spans].map(([, source = '']) => relative(dirname(path), source));
}

function findLinkProblem(files: FileSet, from: string, link: string): string | undefined {
  const [target = '', anchor] = link.split('#');
  const path = target === '' ? from : join(dirname(from), target).replace(/\/$/, '');
  const text = files.get(path);
  if (text !== undefined) {
    const hasAnchor = anchor === undefined || anchorsOf(text).includes(anchor);
    return hasAnchor ? undefined : `${path} has no such heading`;
  }
  // A path without an extension is a folder, unless it is capitalized like `Containerfile`.
  const isUncheckable =
    extname(path) === '' ? /(^|\/)[A-Z]\w+$/.test(path) : !knownExtensions.includes(extname(path));
  if (isUncheckable) return undefined;
  const isFolder = [...files.keys()].some((file) => file.startsWith(`${path}/`));
  return isFolder ? undefined : `there is no ${path}`;
}

/** Returns the path and the text of each page of the manual. */
export function pagesOf(files: FileSet): [string, string][] {
  return [...files].filter(([path]) =>
    /^(README|CONTRIBUTING|CHANGELOG|docs\/.+|specs\/\w+\/README|.+\/SKILL)\.md$/.test(path),
  );
}

export function linksResolve(files: FileSet): Violation[] {
  return pagesOf(files).flatMap(([path, text]) => {
    return [...relativeLinksOf(text), ...citedSourcesOf(path, text)].flatMap((link) => {
      const problem = findLinkProblem(files, path, link);
      return problem === undefined ? [] : [{ path, message: `links to ${link}: ${problem}` }];
    });
  });
}
