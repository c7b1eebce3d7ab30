/**
 * `bisim linearize` and triad's test mode in few files: each one that is loaded costs a cold start about a millisecond of CPU,
 * more than a short history takes. conformance/cli.ts takes them where nothing was built since. What must
 * hold: whatever the verb may load is in them, so that no class is there twice, and `import.meta.url` names
 * the place that a module had.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { isAbsolute, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'rolldown';

const built = fileURLToPath(new URL('dist/conformance', import.meta.url));
const quick = fileURLToPath(new URL('dist/quick', import.meta.url));

/** With what these import they decide an easy history. The rest is loaded when it is needed. */
const easy =
  /commands[\\/](runCommandLine|linearize|linearize[\\/]linearize)\.js$|models[\\/]fittingModel\.js$/;

const placesKept = {
  name: 'places-kept',
  transform(code, id) {
    if (!code.includes('import.meta.url')) return null;
    const place = JSON.stringify(relative(quick, id).replaceAll('\\', '/'));
    return code.replaceAll('import.meta.url', `new URL(${place}, import.meta.url).href`);
  },
};

const linearize = defineConfig({
  input: { cli: resolve(built, 'commands/runCommandLine.js') },
  platform: 'node',
  plugins: [placesKept],
  external: (id, importer) => {
    // The bundler's own helpers must be inlined: their package is not a dependency.
    if (id.includes('@oxc-project')) return false;
    const isFile = id.startsWith('.') || isAbsolute(id);
    const isOtherVerb = importer?.endsWith('verbs.js') === true && !id.endsWith('linearize.js');
    return !isFile || isOtherVerb;
  },
  checks: { ineffectiveDynamicImport: false },
  output: {
    dir: quick,
    cleanDir: true,
    codeSplitting: { groups: [{ name: 'easy', test: easy }] },
  },
});

/** Writes the licences of inlined packages next to the bundle. */
const licences = {
  name: 'licences',
  generateBundle() {
    const packageOf = /^.*node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/;
    const matches = [...this.getModuleIds()].map((id) => packageOf.exec(id)).filter(Boolean);
    const texts = [...new Map(matches)].sort().flatMap(([folder, name]) =>
      readdirSync(folder)
        .filter((file) => /^(licen[cs]e|notice)/i.test(file))
        .map((file) => `${name}\n\n${readFileSync(join(folder, file), 'utf8')}`),
    );
    this.emitFile({ type: 'asset', fileName: 'LICENSES.txt', source: texts.join('\n\n') });
  },
};

/** Test mode never opens a store on disk, so it need not load the native addon. */
const withoutDiskStore = {
  name: 'without-disk-store',
  resolveId: (id) => (id === 'classic-level' ? '\0no-disk-store' : null),
  load: (id) => (id === '\0no-disk-store' ? 'export const ClassicLevel = undefined;' : null),
};

/** Loaded by src/main/testServer.ts. Dependencies are inlined: Chevrotain alone has hundreds of modules. */
const testMode = defineConfig({
  input: resolve(built, '../src/main/testEndpoint.js'),
  platform: 'node',
  plugins: [placesKept, withoutDiskStore, licences],
  // A sibling of `quick`, so that the paths written by `placesKept` are the same.
  output: {
    dir: `${quick}-triad`,
    cleanDir: true,
    comments: false,
    minify: {
      mangle: false,
      compress: false,
      codegen: { asciiOnly: true, removeWhitespace: true },
    },
  },
});

export default [linearize, testMode];
