/**
 * Bundles the two commands, the toolkit's workers and triad's test mode: Node spends about a millisecond
 * of CPU per module, which is most of a short run. `conformance/base/installation/bundle.ts` and
 * `src/main/bundle.ts` load a bundle unless something was compiled after it. The package omits the
 * compiled modules of triad that only its bundles use (see `files` in package.json).
 */
import { readdirSync, readFileSync } from 'node:fs';
import { isAbsolute, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'rolldown';

const dist = fileURLToPath(new URL('../dist', import.meta.url));
const toolkitFolder = join(dist, 'bundle');
const triadFolder = join(dist, 'bundle-triad');

/**
 * Each chunk holds the matching modules and whatever they import that no earlier chunk has. The first
 * chunk is all that `bisim linearize` needs for an easy history.
 */
const toolkitChunks = {
  easy: /commands.(runCommandLine|linearize)\.js$|linearize.linearize\.js$|models.inferModel\.js$/,
  search: /linearize.linearizability\.js$|prefixLines\.js$/,
  base: /base.\w+.(loadModule|cacheFolder|packageVersion)\.js$|tasks.taskError\.js$/,
  threads: /tasks.workerPool\.js$/,
  // All that a thread of the engine's search needs.
  expander: /engine.search.(expander|portableProgram|batch)\.js$/,
  spec: /spec.(graphOf|declarations)\.js$/,
  engine: /engine.(readProgram|loadProgram)\.js$/,
  zod: /node_modules.zod/,
  // Bindings call these, and their stack frames must not be mistaken for replay's.
  traces: /graph.traces.\w+\.js$/,
  // `conformance/checks/replay/failure.ts` recognizes replay's stack frames by this name.
  tasks: /verify.runTask\.js$/,
  library: /conformance.index\.js$/,
};

/** V8 scans ASCII source faster. Names and lines are kept for stack traces. */
const readable = {
  comments: false,
  minify: { mangle: false, compress: false, codegen: { asciiOnly: true, removeWhitespace: false } },
};

/** Keeps `import.meta.url` pointing at the compiled module, for a bundle written to `dir`. */
const originalUrls = (dir) => ({
  name: 'original-urls',
  transform: {
    filter: { code: 'import.meta.' },
    handler(code, id) {
      if (/import\.meta\.(dirname|filename)/.test(code)) this.error(`${id}: use import.meta.url`);
      const path = JSON.stringify(relative(dir, id).replaceAll('\\', '/'));
      return code.replaceAll('import.meta.url', `new URL(${path}, import.meta.url).href`);
    },
  },
});

/** The licences of the packages that these modules belong to, with each text only once. */
export function licenceText(moduleIds) {
  const packageOf = /^.*node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/;
  const matches = [...moduleIds].map((id) => packageOf.exec(id)).filter(Boolean);
  const namesByText = new Map();
  for (const [folder, name] of [...new Map(matches)].sort()) {
    for (const file of readdirSync(folder).filter((each) => /^(licen[cs]e|notice)/i.test(each))) {
      const text = readFileSync(join(folder, file), 'utf8');
      namesByText.set(text, [...(namesByText.get(text) ?? []), name]);
    }
  }
  return [...namesByText].map(([text, names]) => `${names.join(', ')}\n\n${text}`).join('\n\n');
}

/** Writes the licences of inlined packages next to the bundle. */
const licences = {
  name: 'licences',
  generateBundle() {
    const source = licenceText(this.getModuleIds());
    this.emitFile({ type: 'asset', fileName: 'LICENSES.txt', source });
  },
};

/** Inlines only the named packages, their dependencies and the bundler's own helpers. */
const packagesExcept = (inlined) => (id, importer) =>
  !(id.startsWith('.') || isAbsolute(id) || id.includes('@oxc-project') || inlined.includes(id)) &&
  importer?.startsWith(dist) === true;

/** Includes the package's entry points, so a binding shares modules with the running command. */
const toolkitEntries = [
  'ui/commands/runCommandLine',
  'tla/engine/search/worker',
  'checks/fuzz/worker',
  'suites/harness/worker',
  'checks/linearize/worker',
  'ui/explore/code/bindingHost',
  'suites/mutate/judge/codeWorker',
  'checks/replay/shards/shardWorker',
  'checks/validate/watchWorker',
  'suites/verify/worker',
  'history',
  'index',
  'recorder',
];

const toolkit = defineConfig({
  input: Object.fromEntries(
    toolkitEntries.map((name) => [name.replaceAll('/', '-'), join(dist, `conformance/${name}.js`)]),
  ),
  platform: 'node',
  plugins: [originalUrls(toolkitFolder), licences],
  external: packagesExcept(['zod']),
  transform: { define: { 'import.meta.bundled': 'true' } },
  checks: { ineffectiveDynamicImport: false },
  output: {
    dir: toolkitFolder,
    cleanDir: true,
    ...readable,
    codeSplitting: {
      groups: Object.entries(toolkitChunks).map(([name, test]) => ({ name, test })),
    },
  },
});

/** Test mode never opens a store on disk, so it need not load the native addon. */
const withoutDiskStore = {
  name: 'without-disk-store',
  resolveId: (id) => (id === 'classic-level' ? '\0no-disk-store' : null),
  load: (id) => (id === '\0no-disk-store' ? 'export const ClassicLevel = undefined;' : null),
};

/** Loaded by src/main/testServer.ts. Dependencies are inlined: Chevrotain alone has hundreds of modules. */
const testMode = defineConfig({
  input: join(dist, 'src/main/testEndpoint.js'),
  platform: 'node',
  plugins: [originalUrls(triadFolder), withoutDiskStore, licences],
  output: {
    dir: triadFolder,
    cleanDir: true,
    comments: false,
    minify: {
      mangle: false,
      compress: false,
      codegen: { asciiOnly: true, removeWhitespace: true },
    },
  },
});

const triad = defineConfig({
  input: join(dist, 'src/main/commandLine.js'),
  platform: 'node',
  plugins: [originalUrls(join(triadFolder, 'cli')), licences],
  external: packagesExcept(['chevrotain', 'prom-client', 'zod/v3']),
  checks: { ineffectiveDynamicImport: false },
  output: { dir: join(triadFolder, 'cli'), ...readable },
});

// Test mode empties the folder that also holds the command, so it comes first.
export default [toolkit, testMode, triad];
