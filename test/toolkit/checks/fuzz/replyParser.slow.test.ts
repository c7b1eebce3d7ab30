import { expect, it } from 'vitest';
import { ReplyParser } from '../../../../conformance/checks/fuzz/replyParser.ts';

const lines = [
  '{"view":{"n":1}}',
  '{"view":{"n":1},"sent":[{"to":"b","id":0}]}',
  '{"sent": [], "view": {"n": 1, "log": [{"term": 1}]}}',
  '{"view":{"n":12}}',
  '{"view":{"n":1,"text":"}\\"}\\\\"}}',
  '{"answers":[{"id":0,"ok":true,"result":{"view":{"n":1}}}],"view":{"n":2}}',
  '{"answers":[{"id":0,"ok":true,"result":{"view":{"n":1}}}]}',
  '{"answers":[{"id":0,"ok":true,"result":{"view":7}}],"view":{"n":2}}',
  '{"a\\"view":{"n":1},"view":{"n":3}}',
  '{"view":{"n":1},"view":{"n":4}}',
  '{"view":null,"skipped":true}',
  '{"view":[{"n":1}]}',
  '{"view" :{"n":1}}',
  '[{"view":{"n":1}}]',
  'null',
];

it('returns what JSON.parse does, whichever reply came before', () => {
  for (const earlier of lines)
    for (const line of lines) {
      const parser = new ReplyParser();
      parser.parse('a', earlier);
      expect(parser.parse('a', line), `${line} after ${earlier}`).toEqual(JSON.parse(line));
    }
});

it.each([
  '{"view":{"n":1}',
  '{"view":{"n":1}}}',
  '{"view":{"n":1}"sent":[]}',
  '{"view":{n:1}}',
  '{"view":}',
  '',
])('rejects %j, even if it starts with the last view', (line) => {
  const parser = new ReplyParser();
  parser.parse('a', '{"view":{"n":1}}');
  expect(() => parser.parse('a', line)).toThrow(SyntaxError);
});

it('returns the same object for as long as the view of a node is unchanged', () => {
  const parser = new ReplyParser();
  const viewOf = (node: string, view: string): unknown =>
    (parser.parse(node, `{"sent": [], "view": ${view}}`) as { view: unknown }).view;
  const text = '{"log": [{"value": "}\\""}]}';
  const first = viewOf('a', text);
  viewOf('b', '{"log": []}');
  expect(viewOf('a', text)).toBe(first);
  expect(viewOf('a', '{"log": []}')).toEqual({ log: [] });
});
