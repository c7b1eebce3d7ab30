/**
 * c8 and Node's test runner would take the offsets of code that we compiled for those of its source,
 * and report the wrong lines. They skip a script whose URL has a scheme of its own.
 */
const scheme = 'bisim:';

export function hideFromCoverageTools(code: string, path: string): string {
  return `${code}\n//# sourceURL=${scheme}${path}`;
}

/** Restores the path in a stack frame of such a script. */
export function withoutOwnScheme(url: string): string {
  return url.startsWith(scheme) ? url.slice(scheme.length) : url;
}
