/**
 * Runs a short-lived tool of TLC's jar, such as SANY or the PlusCal translator, in a staging
 * directory.
 */
import { classArchive, classPathOf } from './classArchive.ts';
import { shortRunJitFlags } from './flags.ts';
import { jarFor, type JarOptions } from './jar.ts';
import { findJava } from './java.ts';
import { runJvm, localeFlags, type JvmRun } from './jvm.ts';
import type { Stage } from './stage.ts';

const timeoutMs = 120_000;
const memoryMb = 1_024;

/** `command` is the main class and its arguments. */
export async function runJavaTool(
  { folder, specs, tmp }: Stage,
  command: readonly string[],
  options: { readonly jar?: JarOptions; readonly signal?: AbortSignal },
): Promise<JvmRun & { readonly stdout: string }> {
  const [jar, java] = await Promise.all([jarFor(options), findJava()]);
  const archive = await classArchive({ jar, java, folder, write: false });
  const flags = [
    '-XX:+UseSerialGC',
    ...shortRunJitFlags,
    `-Xmx${memoryMb}m`,
    '-Xss8m',
    ...localeFlags,
  ];
  const paths = [`-Djava.io.tmpdir=${tmp}`, '-cp', await classPathOf(jar, folder)];
  const chunks: Uint8Array[] = [];
  const run = await runJvm({
    java: java.path,
    args: [...flags, ...archive.flags, ...paths, ...command],
    cwd: specs,
    folder,
    timeoutMs,
    signal: options.signal,
    onStdout: (chunk) => chunks.push(chunk),
  });
  return { ...run, stdout: Buffer.concat(chunks).toString('utf8') };
}
