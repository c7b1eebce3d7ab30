// The filter that selects which variables a trace shows, and its input controls.

import type { VNode } from 'preact';

export interface Filter {
  /** Substrings of the variable names to show. A leading `-` hides the matching names instead. */
  readonly text: string;
  readonly isChangedOnly: boolean;
}

export const noFilter: Filter = { text: '', isChangedOnly: false };

export function passesFilter(
  { text, isChangedOnly }: Filter,
  name: string,
  isChanged: boolean,
): boolean {
  const words: string[] = text.toLowerCase().match(/-?[^\s,-]+/g) ?? [];
  const matches = (word: string): boolean => name.toLowerCase().includes(word);
  const wanted = words.filter((word) => !word.startsWith('-'));
  if (words.some((word) => word.startsWith('-') && matches(word.slice(1)))) return false;
  return (isChanged || !isChangedOnly) && (wanted.length === 0 || wanted.some(matches));
}

interface VariableFilterProps {
  readonly filter: Filter;
  readonly onChange: (change: Partial<Filter>) => void;
}

export function VariableFilter({ filter, onChange }: VariableFilterProps): VNode {
  return (
    <div class="variable-filter">
      <input
        type="text"
        aria-label="Filter variables"
        placeholder="Filter: name, -hidden"
        spellcheck={false}
        value={filter.text}
        onInput={({ currentTarget }) => onChange({ text: currentTarget.value })}
      />
      <label>
        <input
          type="checkbox"
          checked={filter.isChangedOnly}
          onChange={({ currentTarget }) => onChange({ isChangedOnly: currentTarget.checked })}
        />
        Changed only
      </label>
    </div>
  );
}
