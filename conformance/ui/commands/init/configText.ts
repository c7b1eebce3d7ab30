/**
 * The text of a new project's bisim.config.ts. `settings` are its properties, and `accepted` the
 * gaps that it starts with, as source text. A project without a package.json cannot import `defineConfig`.
 */
export function configText(
  settings: readonly string[],
  { isTyped = true, accepted = [] }: { isTyped?: boolean; accepted?: readonly string[] } = {},
): string {
  const lines = [
    ...settings.map((each) => `${each},`),
    '// A run that skips or excuses anything is inconclusive, unless you accept that gap here:',
    "// accept: { 'its-id': 'why that is safe' }. See docs/bisim/gaps.md in the bisim package.",
    `gaps: { strict: true, accept: {${accepted.map((each) => ` ${each} `).join(',')}} },`,
  ];
  const object = `{\n${lines.map((line) => `  ${line}\n`).join('')}}`;
  return isTyped
    ? `import { defineConfig } from 'bisim';\n\nexport default defineConfig(${object});\n`
    : `export default ${object};\n`;
}
