/** Shows a message whose further lines may quote a source, with carets that must stay below it. */
import type { VNode } from 'preact';

export function QuotingText({ text }: { readonly text: string }): VNode {
  // `excerptLines` in diagnostic.ts writes a numbered line, and then its marker.
  const parts = text.split(/\n?^(.*\n[ |]*\^+)$\n?/m);
  return (
    <>
      {parts.map((part, index) =>
        index % 2 === 0 ? (
          part && <div class="lines">{part}</div>
        ) : (
          <pre class="quotation" tabIndex={0}>
            {part}
          </pre>
        ),
      )}
    </>
  );
}
