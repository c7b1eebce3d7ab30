/**
 * Runs a short-lived tool of TLC's jar, such as SANY or the PlusCal translator, in a staging
 * directory.
 */
import { classArchive, classPathOf } from './classArchive.ts';
import { shortRunJitFlags } from './flags.ts';
import { jarFor, type Jar, type JarOptions } from './jar.ts';
import { getJava, type Java } from './java.ts';
import { runJvm, localeFlags, type JvmOptions, type JvmRun } from './jvm.ts';
import type { Stage } from './stage.ts';

export const toolTimeoutMs = 120_000;
const memoryMb = 1_024;

/** The JVM's flags for a tool, without the class path. */
export async function toolFlags(
  jar: Jar,
  java: Java,
  { folder, tmp }: Pick<Stage, 'folder' | 'tmp'>,
): Promise<string[]> {
  const archive = await classArchive({ jar, java, folder, write: false });
  return [
    '-XX:+UseSerialGC',
    ...shortRunJitFlags,
    `-Xmx${memoryMb}m`,
    '-Xss8m',
    ...localeFlags,
    ...archive.flags,
    `-Djava.io.tmpdir=${tmp}`,
  ];
}

/** `command` is the main class and its arguments, after any further flags of the JVM. */
export async function runJavaTool(
  { folder, specs, tmp }: Stage,
  command: readonly string[],
  options: { readonly jar?: JarOptions; readonly signal?: AbortSignal },
  overrides?: Pick<JvmOptions, 'timeoutMs' | 'input' | 'onStdout'>,
): Promise<JvmRun & { readonly stdout: string }> {
  const java = await getJava({ signal: options.signal });
  const jar = await jarFor(options);
  const flags = await toolFlags(jar, java, { folder, tmp });
  const classPath = await classPathOf(jar, folder);
  const chunks: Uint8Array[] = [];
  const run = await runJvm({
    java: java.path,
    args: [...flags, '-cp', classPath, ...command],
    cwd: specs,
    folder,
    timeoutMs: toolTimeoutMs,
    signal: options.signal,
    onStdout: (chunk) => chunks.push(chunk),
    ...overrides,
  });
  return { ...run, stdout: Buffer.concat(chunks).toString('utf8') };
}
