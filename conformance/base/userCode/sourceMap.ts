/** Finds the sources of a built script. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import type { SourceMapPayload } from 'node:module';
import { dirname, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

/** `files` has the path of each of the payload's sources. */
type ScriptMap = Readonly<{ mapPath: string; payload: SourceMapPayload; files: string[] }>;

export function readSourceMap(path: string, code: string): ScriptMap | undefined {
  const url = [...code.matchAll(/^\/\/# sourceMappingURL=(.+)/gm)].at(-1)?.[1];
  if (url === undefined) return undefined;
  const [, inline] = url.split(';base64,');
  const mapPath = inline ? path : fileURLToPath(new URL(url, pathToFileURL(path)));
  if (!existsSync(mapPath)) throw new Error('its source map is missing');
  const json = inline ? Buffer.from(inline, 'base64') : readFileSync(mapPath);
  const payload = JSON.parse(json.toString()) as SourceMapPayload;
  const folder = resolve(dirname(mapPath), payload.sourceRoot ?? '');
  return {
    mapPath,
    payload,
    files: payload.sources.map((source) => resolve(folder, source ?? '')),
  };
}

/** The TypeScript file of the same name, beside a JavaScript file or in `src`. */
export function shadowedSource(path: string): string | undefined {
  const twin = path.replace(/\.([cm]?)js(x?)$/, '.$1ts$2');
  const inSrc = twin.replace(/^(.*[\\/])(?:dist|build|out|lib)(?=[\\/])/, '$1src');
  return twin === path ? undefined : [twin, inSrc].find(existsSync);
}

/** The map and the sources of a built file, on which its coverage depends. */
export function buildInputs(path: string): string[] {
  try {
    const map = readSourceMap(path, readFileSync(path, 'utf8'));
    const inputs = map ? [map.mapPath, ...map.files] : [];
    return inputs.filter((file) => existsSync(file) && statSync(file).isFile());
  } catch {
    // Coverage reports the problem.
    return [];
  }
}
