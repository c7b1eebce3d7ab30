/**
 * Implements Post.tla with two bugs: process `a` loses the letter that it receives, and process `b`
 * can send after reading.
 */
import type { Binding } from '../../../../../conformance/project/binding/binding.ts';

interface Post {
  readonly phase: Readonly<Record<string, string>>;
  readonly msgs: readonly { from: string; type: string }[];
  readonly clock: number;
}

/** The type of every message. It is markup, to check that the page escapes it. */
const type = '<img src=x onerror=alert(2)>';

export const binding: Binding<Post> = {
  name: 'post',
  spec: 'Post.tla',
  model: 'Post.cfg',
  ignored: ['Jump'],
  init: () => ({ phase: { a: 'idle', b: 'idle' }, msgs: [], clock: 0 }),
  view: (s) => ({ ...s, msgs: new Set(s.msgs) }),
  actions: {
    Send: (s, { p }: { p: string }) =>
      s.phase[p] !== 'sent' && s.msgs.length === 0
        ? { ...s, phase: { ...s.phase, [p]: 'sent' }, msgs: [{ from: p, type }] }
        : undefined,
    Receive: (s, { p }: { p: string }) =>
      s.phase[p] === 'idle' && s.msgs.length > 0
        ? { ...s, phase: { ...s.phase, [p]: p === 'a' ? 'lost' : 'read' }, msgs: [] }
        : undefined,
    Tick: (s) => ({ ...s, clock: s.clock + 1 }),
  },
};
