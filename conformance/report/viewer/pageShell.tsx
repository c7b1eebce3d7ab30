/** A self-contained HTML page whose content security policy allows only its own scripts. */
import { createHash } from 'node:crypto';
import type { ComponentChildren, VNode } from 'preact';
import { renderToString } from 'preact-render-to-string';
import { theme } from './theme.ts';

export interface PageParts {
  readonly title: string;
  readonly styles: readonly string[];
  /** Scripts that run in order, after the body. */
  readonly scripts: readonly string[];
  /** Values for `readPageData`, by id. */
  readonly data?: Readonly<Record<string, unknown>>;
  readonly body?: ComponentChildren;
  /** Further policy directives, such as `connect-src 'self'`. */
  readonly policy?: readonly string[];
}

/**
 * Escapes the sequences that the HTML parser would interpret or normalize inside an inline script.
 */
function escapeInlineScript(script: string): string {
  return script
    .replace(/<(?=\/script|!--)/gi, '\\x3c')
    .replace(/\r\n?/g, '\n')
    .replaceAll('\0', '\\x00');
}

/** The policy's source expression for a script, with its quotes. */
export function scriptHash(script: string): string {
  return `'sha256-${createHash('sha256').update(escapeInlineScript(script)).digest('base64')}'`;
}

export function InlineScript({ script }: { readonly script: string }): VNode {
  return <script dangerouslySetInnerHTML={{ __html: escapeInlineScript(script) }} />;
}

export function JsonData({ id, value }: { readonly id?: string; readonly value: unknown }): VNode {
  const json = JSON.stringify(value).replaceAll('<', '\\u003c');
  return <script type="application/json" id={id} dangerouslySetInnerHTML={{ __html: json }} />;
}

export function pageShell(parts: PageParts): string {
  const { title, styles, scripts, data = {}, body, policy = [] } = parts;
  const directives = [
    "default-src 'none'",
    "style-src 'unsafe-inline'",
    `script-src ${scripts.map(scriptHash).join(' ') || "'none'"}`,
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
    ...policy,
  ];
  const page = (
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta http-equiv="Content-Security-Policy" content={directives.join('; ')} />
        <meta name="viewport" content="width=device-width,initial-scale=1" />
        <meta name="referrer" content="no-referrer" />
        <title>{title}</title>
        <style dangerouslySetInnerHTML={{ __html: [theme, ...styles].join('') }} />
      </head>
      <body>
        {body}
        {Object.entries(data).map(([id, value]) => (
          <JsonData id={id} value={value} />
        ))}
        {scripts.map((script) => (
          <InlineScript script={script} />
        ))}
      </body>
    </html>
  );
  return `<!doctype html>\n${renderToString(page)}\n`;
}
