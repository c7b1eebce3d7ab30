// Writes a path as a vitest test. Everything from a spec or a file name goes through `literal`.

import type { ExecProgram, ReplayTraceOptions } from '../../vitest/replayTrace.ts';

export interface RegressionTest {
  readonly title: string;
  readonly itf: string;
  readonly code: { readonly module: string; readonly exportName: string } | ExecProgram;
  readonly options: ReplayTraceOptions;
}

/** Vitest and Vite act on these wherever they appear in a file, even inside a string. */
const directives = /@|import\.meta|process\.env|sourceMappingURL|[\u2028\u2029]/g;

/** JSON as JavaScript with the same meaning. */
function literal(json: string): string {
  const escaped = (text: string): string =>
    `${text.slice(0, -1)}\\u${text.charCodeAt(text.length - 1).toString(16).padStart(4, '0')}`;
  return json.replace(directives, escaped).replace(/([{,]\s*)"__proto__":/g, '$1["__proto__"]:');
}

const value = (data: unknown): string => literal(JSON.stringify(data));

function importLine(module: string, name: string): string {
  const specifier = /^[a-z_$][\w$]*$/i.test(name) ? name : value(name);
  return `import { ${specifier} as code } from ${value(module)};`;
}

export function regressionTest({ title, itf, code, options }: RegressionTest): string {
  return `// Saved by bisim explore.
import { replayTrace } from "bisim/vitest";
import { it } from "vitest";
${'module' in code ? importLine(code.module, code.exportName) : `\nconst code = ${value(code)};`}

const trace = ${literal(itf.trimEnd())};

it(${value(`the code conforms to ${title}`)}, async () => {
  await replayTrace(code, trace, ${value(options)});
}, 120_000);
`;
}
