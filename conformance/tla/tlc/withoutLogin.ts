/**
 * Removes `user:password@` from a URL, for a message. The URL may be malformed: it may lack its
 * scheme, or have a password with an unescaped `/`, `#` or `@`. So an `@` in the path removes too much.
 */
export function withoutLogin(url: string): string {
  const [scheme = ''] = /^\s*\w+:\/\//.exec(url) ?? [];
  return scheme + url.slice(scheme.length).replace(/^.*@/s, '');
}
