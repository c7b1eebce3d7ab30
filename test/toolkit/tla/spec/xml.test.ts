import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { readExport } from '../../../../conformance/tla/spec/loadSpec.ts';
import { childText, parseXml, XmlError } from '../../../../conformance/tla/spec/xml.ts';
import { forAll } from '../../../forAll.ts';

describe('parseXml', () => {
  it('reads elements, text and entities', () => {
    const xml = '<?xml version="1.0"?><a><b>1 &lt; 2 &amp;&#65;</b><c/><d x="y"><e></e></d></a>';
    expect(parseXml(xml)).toEqual({
      name: 'a',
      text: '',
      children: [
        { name: 'b', text: '1 < 2 &A', children: [] },
        { name: 'c', text: '', children: [] },
        { name: 'd', text: '', children: [{ name: 'e', text: '', children: [] }] },
      ],
    });
  });

  it('shares repeated substitutions, and still reads nested and unclosed ones exactly', () => {
    const [one, two] = ['<substs><s>1</s></substs>', '<substs><s>2</s></substs>'];
    const { children } = parseXml(`<a>${one}${two}${one}<substs>${two}<s>3</s></substs></a>`);
    expect(children.map((each) => childText(each, 's'))).toEqual(['1', '2', '1', '3']);
    expect(children[2]).toBe(children[0]);
    expect(children[3]?.children[0]).toBe(children[1]);
    expect(() => parseXml('<a><substs><s></substs></a>')).toThrow(XmlError);
    expect(() => parseXml('<a><substs></a>')).toThrow(XmlError);
  });

  it('reads the comments of a spec that TLC 1.8 exports as CDATA', () => {
    const comments = '(* x <- 1 & </pre-comments> ]] > *)';
    const xml = `<a><pre-comments><![CDATA[${comments}]]></pre-comments><uid>7</uid></a>`;
    const element = parseXml(xml);
    expect(childText(element, 'pre-comments')).toBe(comments);
    expect(childText(element, 'uid')).toBe('7');
  });

  it('joins text that is split across CDATA sections, entities and comments', () => {
    expect(parseXml('<a>x<![CDATA[]]]]><![CDATA[>]]>&lt;<!-- no -->y</a>').text).toBe('x]]><y');
  });

  it.each([
    ['a comment with tags', '<!-- <b> > -->'],
    ['a processing instruction with a tag', '<?style <b> ?>'],
    ['an empty CDATA section', '<![CDATA[]]>'],
  ])('skips %s', (_what, skippedMarkup) => {
    const xml = `<?xml version="1.0"?>${skippedMarkup.startsWith('<![') ? '' : skippedMarkup}<a>${skippedMarkup}<b/>${skippedMarkup}</a>`;
    expect(parseXml(xml)).toEqual({
      name: 'a',
      text: '',
      children: [{ name: 'b', children: [], text: '' }],
    });
  });

  it('skips a document type with internal declarations, and attributes that contain tags', () => {
    const type = '<!DOCTYPE a [ <!ELEMENT a (b)> <!ENTITY c "d"> ]>';
    expect(parseXml(`${type}<a b="</a>" c='>'>1</a>`)).toEqual({
      name: 'a',
      text: '1',
      children: [],
    });
  });

  it('decodes named entities and numeric character references', () => {
    expect(parseXml('<a>&amp;&lt;&#65;&#x1F600;&quot;&apos;&gt;</a>').text).toBe('&<A😀"\'>');
  });

  it.each([
    ['<a><![CDATA[x</a>', 'never ends'],
    ['<a><!-- x</a>', 'never ends'],
    ['<a>&nbsp;</a>', 'unknown entity'],
    ['<a>x & y</a>', 'unknown entity'],
    ['<a>&#x110000;</a>', 'invalid character reference'],
    ['<a b=">', 'never ends'],
    ['<a></b>', 'has no matching start tag'],
    ['<a><b></a>', 'has no matching start tag'],
    ['<a>', 'never closed'],
    ['', 'exactly one root'],
    ['</a>', 'has no matching start tag'],
    ['<a/><b/>', 'exactly one root'],
    ['<a', 'never ends'],
    ['<a>&nope;<b/></a>', 'unknown entity'],
  ])('rejects %s', (xml, message) => {
    expect(() => parseXml(xml)).toThrow(message);
  });

  const escapeText = (text: string): string =>
    text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
  const cdata = (text: string): string =>
    `<![CDATA[${text.replaceAll(']]>', ']]]]><![CDATA[>')}]]>`;

  forAll([fc.array(fc.tuple(fc.string({ unit: 'grapheme' }), fc.boolean()))])(
    'round-trips any text, whether escaped or in CDATA',
    (parts) => {
      const xml = parts
        .map(([text, isEscaped]) => (isEscaped ? escapeText(text) : cdata(text)))
        .join('');
      expect(parseXml(`<a>${xml}</a>`).text).toBe(parts.map(([text]) => text).join(''));
    },
  );

  forAll([
    fc.array(
      fc.constantFrom(
        '<a>',
        '</a>',
        '<b/>',
        '<![CDATA[',
        ']]>',
        '<!--',
        '-->',
        '&',
        ';',
        '"',
        '<?',
      ),
    ),
  ])('throws only XmlError for any sequence of fragments', (pieces) => {
    try {
      parseXml(pieces.join(''));
    } catch (error) {
      expect(error).toBeInstanceOf(XmlError);
    }
  });
});

describe('malformed XML from SANY, the TLA+ parser', () => {
  it('throws a SpecError, so that callers can still report a counterexample', () => {
    const parseError = expect.objectContaining({ name: 'SpecError', code: 'parse' }) as Error;
    expect(() => readExport('<modules><a></modules>')).toThrow(parseError);
  });
});
