/** The ways in which editors and shells save a text. It must have a letter such as é. */
type Encoding = [name: string, encode: (text: string) => Buffer];

const withMark = (text: string): string => `\ufeff${text}`;
const withCrlf = (text: string): string => text.replaceAll('\n', '\r\n');
/** With only ASCII characters and no mark, UTF-16 is also valid UTF-8. */
const inAscii = (text: string): string => text.replaceAll('é', 'e');

export const utf8Encodings: Encoding[] = [
  ['UTF-8', (text) => Buffer.from(text)],
  ['UTF-8 with a mark', (text) => Buffer.from(withMark(text))],
  ['UTF-8 with CRLF', (text) => Buffer.from(withCrlf(text))],
];

export const otherEncodings: Encoding[] = [
  ['Latin-1', (text) => Buffer.from(text, 'latin1')],
  ['UTF-16 with a mark', (text) => Buffer.from(withMark(text), 'utf16le')],
  ['UTF-16 without a mark', (text) => Buffer.from(inAscii(text), 'utf16le')],
  ['big-endian UTF-16 without a mark', (text) => Buffer.from(inAscii(text), 'utf16le').swap16()],
];
