/**
 * Captures the stack of a store call. An ORM sends its statements from a queue or a lazy promise, where
 * the stack has lost the caller, so the stacks that led to the running callback are kept too.
 */
import { createHook, executionAsyncResource, type AsyncHook } from 'node:async_hooks';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withoutOwnScheme } from './scriptUrl.ts';

const frame = /^\s+at (?:async )?(?:.*\()?(.+):(\d+):(\d+)\)?$/gm;
/** The frames of Node, and of Bisim wherever it is installed. */
const toolkitFile =
  /^node:|[\\/](conformance[\\/](base|checks)|dist[\\/](bundle|src[\\/]main[\\/]dynamodb))[\\/]/;
const libraryFile = /[\\/]node_modules[\\/]/;

export interface CallSite {
  readonly stack?: string;
  /** Where the promise or callback was created in which this stack ran. */
  readonly origin?: CallSite | undefined;
}

/** Lines and columns are counted from 1. */
export interface Place {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

/** A query builder puts many frames between the code and its store. */
const framesMax = 60;
/** Bounds the cost of a livelock. */
const resourcesMax = 20_000;
const siteByResource = new WeakMap<object, CallSite>();

export function captureSite(
  callee: (...args: never[]) => unknown,
  frames: number = framesMax,
): CallSite {
  const site = { origin: siteByResource.get(executionAsyncResource()) };
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = frames;
  Error.captureStackTrace(site, callee);
  Error.stackTraceLimit = stackTraceLimit;
  return site;
}

/** Records where promises and callbacks are created, which is slow, until the hook is disabled. */
export function traceOrigins(
  isWanted: (resource: object) => boolean,
  countMax = resourcesMax,
): AsyncHook {
  let count = 0;
  let isAsking = false;
  const init = (_id: number, _type: string, _trigger: number, resource: object): void => {
    // If a run outlives its test file, Jest warns of each global that is read, and so creates a resource.
    if (isAsking) return;
    isAsking = true;
    const isTraced = isWanted(resource);
    isAsking = false;
    if (!isTraced) return;
    siteByResource.set(resource, captureSite(init));
    count += 1;
    if (count === countMax) hook.disable();
  };
  const hook = createHook({ init });
  return hook.enable();
}

/** Whether one of the user's files has called into another, as a binding calls the code. */
export function isBelowBinding(): boolean {
  const original: unknown = Reflect.get(Error, 'prepareStackTrace');
  // Formatting a stack costs far more than capturing it.
  Error.prepareStackTrace = (_, frames) =>
    frames.map((each) => (each.isAsync() ? '' : each.getFileName())).join('\n');
  const files = captureSite(isBelowBinding).stack!.split('\n');
  Reflect.set(Error, 'prepareStackTrace', original);
  return new Set(files.filter((file) => file !== '' && !toolkitFile.test(file))).size > 1;
}

const fileOf = (url: string): string =>
  url.startsWith('file:') ? fileURLToPath(url) : withoutOwnScheme(url);

/** All frames of a site's own stack, innermost first. */
export function placesOf({ stack = '' }: CallSite): Place[] {
  return Array.from(String(stack).matchAll(frame), ([, at, line, column]) => ({
    file: fileOf(at!),
    line: Number(line),
    column: Number(column),
  }));
}

/** The name of the function in a site's innermost frame, which is empty if that is anonymous. */
export function functionOf({ stack = '' }: CallSite): string {
  const [innermost = ''] = String(stack).match(frame) ?? [];
  return /([\w$]+)]? \(/.exec(innermost)?.[1] ?? '';
}

/** The user's frames in the nearest stack that has any, innermost first. */
export function userPlacesOf(site: CallSite): Place[] {
  const { origin } = site;
  const own = placesOf(site).filter(
    ({ file }) => !toolkitFile.test(file) && !libraryFile.test(file),
  );
  return own.length > 0 || origin === undefined ? own : userPlacesOf(origin);
}

export const userLinesOf = (site: CallSite): string[] =>
  userPlacesOf(site).map(({ file, line }) => `${file}:${line}`);

/** If the code under test is itself a library, its line is the best that there is. */
export function sourceOf(stack = '', origin?: CallSite): { source?: string } {
  let library: { source: string } | undefined;
  for (let site: CallSite | undefined = { stack, origin }; site; site = site.origin) {
    for (const [, at, line] of site.stack!.matchAll(frame)) {
      const file = fileOf(at!);
      if (toolkitFile.test(file)) continue;
      const found = { source: `${relative(process.cwd(), file)}:${line!}` };
      if (!libraryFile.test(file)) return found;
      library ??= found;
    }
  }
  return library ?? {};
}
