export const code = (text: string): string => `\`${text}\``;

/** Turns terminal text into Markdown: flags become code, and nothing else becomes markup. */
export function prose(text: string): string {
  const parts = text.split(/(`[^`]*`)/);
  const convert = (part: string): string =>
    part.replaceAll(/[<[*\\$]/g, '\\$&').replaceAll(/(?<![\w-])--[a-z][a-z\d-]*/g, code);
  return parts.map((part) => (part.startsWith('`') ? part : convert(part))).join('');
}

export const bullets = (items: readonly string[]): string =>
  items.map((item) => `- ${item}`).join('\n');

/** The generated parts of a page, by the names in their markers. */
export type Regions = Readonly<Record<string, string>>;

const region = /(<!-- generated: (.+?) -->)[^]*?(<!-- end -->)/g;

export const regionNamesOf = (page: string): string[] =>
  [...page.matchAll(region)].map((match) => match[2]!);

export const fillRegions = (page: string, regions: Regions): string =>
  page.replaceAll(region, (_, start: string, name: string, end: string) =>
    [start, regions[name], end].join('\n\n'),
  );
