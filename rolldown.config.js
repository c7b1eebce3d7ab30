/**
 * `bisim linearize` in few files: each one that is loaded costs a cold start about a millisecond of CPU,
 * more than a short history takes. conformance/cli.ts takes them where nothing was built since. What must
 * hold: whatever the verb may load is in them, so that no class is there twice, and `import.meta.url` names
 * the place that a module had.
 */
import { isAbsolute, relative, resolve } from 'node:path';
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

export default defineConfig({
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
