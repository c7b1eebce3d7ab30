/** The manual describes one product, so only the pages that are about releases may name one. */
import type { FileSet, Violation } from './fileSet.ts';
import { pagesOf } from './links.ts';

const pagesAboutReleases = [
  'CHANGELOG.md',
  'docs/internals/formats.md',
  'docs/triad/operating/upgrading.md',
  // Its numbers are the releases of other libraries.
  'docs/bisim/case-studies.md',
];

export function releasesAreNamedInTheirPages(files: FileSet): Violation[] {
  const headings = (files.get('CHANGELOG.md') ?? '').matchAll(/^## (\d+\.\d+)\.\d+$/gm);
  const releases = new Set([...headings].map(([, minor]) => minor));
  // Two parts alone may be a measurement. The name of the tarball has a hyphen before its version.
  const mention = /(?<![\w.-])(\d+\.\d+)\.\d+\b|(?:version |release |')(\d+\.\d+)\b/gi;
  return pagesOf(files)
    .filter(([path]) => !pagesAboutReleases.includes(path))
    .flatMap(([path, text]) =>
      [...text.matchAll(mention)]
        .map(([, full, short]) => full ?? short)
        .filter((minor) => releases.has(minor))
        .map((minor) => ({ path, message: `names release ${minor}: state what holds today` })),
    );
}
