/**
 * Lets the large chunks of a bundle load from V8's code cache, which we can use only for scripts.
 * The body of such a chunk becomes a function in NAME-script.js. The chunk keeps its imports and its
 * exports, so Node still links the modules, and evaluates them in the same order:
 *
 *     import { a } from './other.js';
 *     const { b } = runChunk(new URL('NAME-script.js', import.meta.url), [a]);
 *     export { b };
 *
 * Values thus pass between chunks once. The build fails where that would differ from a live binding:
 * for an exported variable, and for a cycle of chunks. Node's own modules are passed as namespaces,
 * because a replay replaces their functions.
 */
import { minifySync, parseSync, transformSync } from 'rolldown/utils';

/** A smaller chunk compiles faster than its entry in the cache is read and checked. */
const cachedBytesMin = 40_000;

/** The chunks that these import, directly or not. */
function importsOf(fileNames, bundle) {
  const found = new Set(fileNames.flatMap((name) => bundle[name].imports));
  for (const name of found) for (const each of bundle[name]?.imports ?? []) found.add(each);
  return found;
}

/** Each edit has a `start`, an `end` and a `text`. They must not overlap. */
function edited(code, edits) {
  let result = '';
  let position = 0;
  for (const { start, end, text } of edits.toSorted((a, b) => a.start - b.start)) {
    result += code.slice(position, start) + text;
    position = end;
  }
  return result + code.slice(position);
}

/** Rolldown ends a chunk with one statement that lists all of its exports. */
const exportList = /^export \{(?: (.*) )?\};\s*$(?![^])/m;

function exportedLocals({ code }) {
  const entries = exportList.exec(code)?.[1]?.split(', ') ?? [];
  return [...new Set(entries.map((entry) => entry.split(' ')[0]))];
}

function requireFixedBindings(chunk, bundle) {
  if (importsOf([chunk.fileName], bundle).has(chunk.fileName))
    throw new Error(`The chunk ${chunk.name} imports itself. Regroup it in rolldown.config.js.`);
  // Classes and compiled enums are declared with `var` too, but are assigned at once.
  const declarations = chunk.code.matchAll(/^let ([^=;]+)|^var ([^=;]+);(?!\n.*\(\2 = \{\}\))/gm);
  const variables = [...declarations].flatMap(([, a, b]) => (a ?? b).match(/[\w$]+/g));
  const exported = exportedLocals(chunk).find((name) => variables.includes(name));
  if (exported !== undefined)
    throw new Error(
      `The chunk ${chunk.name} exports the variable ${exported}. Make it a constant.`,
    );
}

/** Returns the chunk's new import statements, the names that they declare, and those that they replace. */
function linkImports(code, staticImports) {
  const statements = [];
  const names = [];
  const replacements = {};
  for (const [index, { start, end, moduleRequest, entries }] of staticImports.entries()) {
    if (moduleRequest.value.startsWith('./')) {
      statements.push(code.slice(start, end));
      names.push(...entries.map(({ localName }) => localName.value));
      continue;
    }
    const namespace = `$module${index}`;
    statements.push(`import * as ${namespace} from ${JSON.stringify(moduleRequest.value)};`);
    names.push(namespace);
    for (const { importName, localName } of entries) {
      const member =
        importName.kind === 'NamespaceObject' ? '' : `.${importName.name ?? 'default'}`;
      replacements[localName.value] = namespace + member;
    }
  }
  return { statements, names, replacements };
}

function splitChunk(chunk, scriptName, loaderName) {
  const code = chunk.code.replace(exportList, '');
  const { staticImports, dynamicImports, importMetas } = parseSync(chunk.fileName, code).module;
  const { statements, names, replacements } = linkImports(code, staticImports);
  const imported = staticImports.flatMap(({ entries }) => entries.map((it) => it.localName.value));
  const passedOn = (name) => imported.includes(name) && !Object.hasOwn(replacements, name);
  const exported = exportedLocals(chunk).filter((name) => !passedOn(name));
  const body = edited(code, [
    ...staticImports.map(({ start, end }) => ({ start, end, text: '' })),
    ...importMetas.map(({ start, end }) => ({ start, end, text: '$meta' })),
    ...dynamicImports.map(({ start }) => ({ start, end: start, text: '$' })),
  ]);
  const parameters = ['$meta', '$import', ...names].join(', ');
  const { code: script, errors } = transformSync(
    scriptName,
    `(function (${parameters}) { 'use strict';\n${body}\nreturn { ${exported.join(', ')} }; })`,
    { tsconfig: false, sourceType: 'script', define: replacements },
  );
  if (errors.length > 0) throw new Error(`${chunk.name} cannot be a script: ${errors[0].message}`);
  const args = ['import.meta', '(id, options) => import(id, options)', ...names].join(', ');
  const module = [
    ...statements,
    `import { runChunk as $runChunk } from "./${loaderName}";`,
    `const $url = new globalThis.URL("${scriptName}", import.meta.url);`,
    `const { ${exported.join(', ')} } = $runChunk($url, [${args}]);`,
    exportList.exec(chunk.code)?.[0] ?? '',
  ].join('\n');
  return { module, script };
}

/**
 * Returns a plugin for Rolldown. `loader` is the file of the entry that exports `runChunk`. The chunks
 * that `uncached` matches stay as they are. `minify` says how the scripts are printed.
 */
export function cachedChunks({ loader, uncached, minify }) {
  return {
    name: 'cached-chunks',
    generateBundle(_options, bundle) {
      const ofLoader = importsOf([loader], bundle).add(loader);
      const scriptNames = new Set();
      for (const chunk of Object.values(bundle).filter(({ type }) => type === 'chunk')) {
        requireFixedBindings(chunk, bundle);
        if (chunk.code.length < cachedBytesMin) continue;
        if (ofLoader.has(chunk.fileName) || uncached.test(chunk.name)) continue;
        // Without a hash in its name, the script of the next build replaces this one in the cache.
        const fileName = `${chunk.name}-script.js`;
        if (scriptNames.has(fileName)) throw new Error(`Two chunks are named ${chunk.name}.`);
        scriptNames.add(fileName);
        const { module, script } = splitChunk(chunk, fileName, loader);
        chunk.code = module;
        const source = minifySync(fileName, script, minify).code;
        this.emitFile({ type: 'asset', fileName, source });
      }
    },
  };
}
