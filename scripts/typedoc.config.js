// The API reference has one page for each entry point that package.json exports.
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { Comment, Converter, DeclarationReflection, ReflectionKind, UnknownType } from 'typedoc';

const manifest = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'));
const entries = Object.entries(manifest.exports).filter(([, target]) => target.types !== undefined);

/**
 * TypeDoc names a module after its file, but readers know it by its import specifier.
 * A module tag is not enough: declaration files lose a header that precedes an elided import.
 * @param {import('typedoc').Application} app
 */
function nameModulesBySpecifier(app) {
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    for (const [subpath, { types }] of entries) {
      const defaultName = posix.relative('dist', types).replace(/(\/index)?\.d\.ts$/, '');
      const module = project.getChildByName([defaultName]);
      if (module !== undefined) module.name = posix.join(manifest.name, subpath);
    }
  });
}

/**
 * `excludeExternals` keeps Zod's own API out of the reference, but also drops our re-export of it.
 * @param {import('typedoc').Application} app
 */
function describeZodExport(app) {
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    const module = project.getChildByName([manifest.name]);
    const z = new DeclarationReflection('z', ReflectionKind.Variable, module);
    const text = 'Zod, re-exported so that files from `bisim types` need no other dependency.';
    z.comment = new Comment([{ kind: 'text', text }]);
    z.type = new UnknownType("typeof import('zod').z");
    project.registerReflection(z);
    module.addChild(z);
  });
}

export default {
  entryPoints: entries.map(([, { types }]) => posix.join('..', types)),
  tsconfig: 'tsconfig.docs.json',
  plugin: ['typedoc-plugin-markdown', nameModulesBySpecifier, describeZodExport],
  out: '../docs/api',
  router: 'module',
  readme: 'none',
  includeVersion: true,
  disableSources: true,
  excludeExternals: true,
  useCodeBlocks: true,
  useHTMLAnchors: true,
  parametersFormat: 'table',
  interfacePropertiesFormat: 'table',
  // `npm run lint` type-checks the sources of these declarations.
  skipErrorChecking: true,
  validation: { notExported: false },
  logLevel: 'Warn',
};
