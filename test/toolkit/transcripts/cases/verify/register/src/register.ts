export interface State {
  value: string;
  call: Record<string, string>;
}
const call = (s: State, c: string, to: string): State => ({ ...s, call: { ...s.call, [c]: to } });
export const invoke = (s: State, c: string): State | undefined =>
  s.call[c] === 'idle' ? call(s, c, 'open') : undefined;
export const apply = (s: State, c: string): State | undefined =>
  s.call[c] === 'open' ? { ...call(s, c, 'applied'), value: c } : undefined;
export const answer = (s: State, c: string): State | undefined =>
  s.call[c] === 'applied' ? call(s, c, 'idle') : undefined;
