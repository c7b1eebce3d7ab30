/** Saves the path up to the current step: in the project, or as a download from an offline page. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { messageOf } from './navigation.ts';
import type { PanelProps } from './panel.tsx';

const extensions = { itf: '.itf.json', vitest: '.test.ts' };
type Format = keyof typeof extensions;

function download(file: string, text: string): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([text], { type: 'application/octet-stream' }));
  link.download = file;
  link.click();
  URL.revokeObjectURL(link.href);
}

export function SaveForm({ navigation, snapshot: { overview, node, current } }: PanelProps): VNode {
  const [format, setFormat] = useState<Format>('itf');
  const [file, setFile] = useState(
    `${/\w+/.exec(overview.title)?.[0] ?? 'trace'}${extensions.itf}`,
  );
  const [outcome, setOutcome] = useState<VNode>();
  const changeFormat = (next: Format): void => {
    setFile(file.replace(extensions[format], extensions[next]));
    setFormat(next);
  };
  const save = async (event: Event): Promise<void> => {
    event.preventDefault();
    try {
      const saved = await navigation.api.save({ node, format, file });
      if (saved.text !== undefined) download(saved.file, saved.text);
      setOutcome(<p class="good">Saved {saved.file}</p>);
    } catch (error) {
      setOutcome(<p class="bad">{messageOf(error)}</p>);
    }
  };
  if (current < 0) return <p>Choose an initial state first.</p>;
  return (
    <form onSubmit={(event) => void save(event)}>
      <label>
        {overview.isOffline ? 'File' : 'File in the project'}
        <input
          required
          spellcheck={false}
          value={file}
          onInput={({ currentTarget }) => setFile(currentTarget.value)}
        />
      </label>
      <label>
        Format
        <select
          value={format}
          onChange={({ currentTarget }) => changeFormat(currentTarget.value as Format)}
        >
          <option value="itf">ITF trace</option>
          {!overview.isOffline && <option value="vitest">Vitest regression test</option>}
        </select>
      </label>
      <button class="primary">Save up to step {current + 1}</button>
      <div role="status">{outcome}</div>
    </form>
  );
}
