// Writes a path as a Vitest test. All text from a spec or a file name is escaped with `literal`.

import type { ExecProgram, ReplayTraceOptions } from '../../vitest/replayTrace.ts';
import type { GivenStep } from '../model/importedPath.ts';

interface SpecTest {
  readonly title: string;
  readonly spec: string;
  readonly steps: readonly GivenStep[];
  readonly violations: readonly string[];
  readonly options: ReplayTraceOptions;
}

interface CodeTest {
  readonly title: string;
  readonly itf: string;
  readonly code: { readonly module: string; readonly exportName: string } | ExecProgram;
  readonly options: ReplayTraceOptions;
}

/** Vitest and Vite act on these wherever they appear in a file, even inside a string. */
const directives = /@|import\.meta|process\.env|sourceMappingURL|[\u2028\u2029]/g;

/** Converts JSON to a JavaScript literal with the same value. */
function literal(json: string): string {
  const escaped = (text: string): string =>
    `${text.slice(0, -1)}\\u${text
      .charCodeAt(text.length - 1)
      .toString(16)
      .padStart(4, '0')}`;
  return json.replace(directives, escaped).replace(/([{,]\s*)"__proto__":/g, '$1["__proto__"]:');
}

const value = (data: unknown): string => literal(JSON.stringify(data));

function importLine(module: string, name: string): string {
  const specifier = /^[a-z_$][\w$]*$/i.test(name) ? name : value(name);
  return `import { ${specifier} as code } from ${value(module)};`;
}

export function codeTest({ title, itf, code, options }: CodeTest): string {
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

/**
 * A fix may remove a violation by forbidding its path. A path without a violation must remain
 * possible.
 */
export function specTest({ title, spec, steps, violations, options }: SpecTest): string {
  const isViolation = violations.length > 0;
  const name = isViolation
    ? `${title} has no violation on this path: ${violations.join(', ')}`
    : `${title} allows this path`;
  return `// Saved by bisim explore.
import { checkPath } from "bisim/vitest";
import { expect, it } from "vitest";

const steps = [
${steps.map((step) => `  ${value(step)},`).join('\n')}
];

it(${value(name)}, async () => {
  const verdict = await checkPath(${value(spec)}, steps, ${value(options)});
  expect(verdict.violations).toEqual([]);${isViolation ? '' : '\n  expect(verdict.allowed).toBe(steps.length);'}
}, 120_000);
`;
}
