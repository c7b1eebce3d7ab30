// The API reference has one page for each entry point that package.json exports.
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { Converter } from 'typedoc';

const manifest = JSON.parse(readFileSync(new URL('package.json', import.meta.url), 'utf8'));
const entries = Object.entries(manifest.exports).filter(([, target]) => target.types !== undefined);

/**
 * TypeDoc names a module after its file, but readers know it by its import specifier.
 * @param {import('typedoc').Application} app
 */
function nameModulesBySpecifier(app) {
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    for (const [subpath, { types }] of entries) {
      const defaultName = posix.relative('dist', types).replace(/(\/index)?\.d\.ts$/, '');
      project.getChildByName([defaultName]).name = posix.join(manifest.name, subpath);
    }
  });
}

export default {
  entryPoints: entries.map(([, { types }]) => types),
  tsconfig: 'tsconfig.docs.json',
  plugin: ['typedoc-plugin-markdown', nameModulesBySpecifier],
  out: 'docs/api',
  router: 'module',
  readme: 'none',
  includeVersion: true,
  disableSources: true,
  excludeExternals: true,
  useCodeBlocks: true,
  useHTMLAnchors: true,
  parametersFormat: 'table',
  interfacePropertiesFormat: 'table',
  // The build has already type-checked these declarations.
  skipErrorChecking: true,
  validation: { notExported: false },
  logLevel: 'Warn',
};
