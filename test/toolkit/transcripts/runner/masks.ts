/** Removes from a command's output whatever depends on the machine or on the clock. */
import { cacheFolder } from '../../../../conformance/base/cache/cache.ts';
import { prefixedLines } from './format.ts';
import type { StepResult, Workspace } from './workspace.ts';

/** Progress that a timer prints, so that a slower machine shows more of it. */
const timedProgress = [
  /^still running: .*\n/gm,
  /^start (?:has run for|takes) \d.*\n/gm,
  /^.+: (?:TLC|engine), (?:depth \d|[\d,]+ states of random behaviours).*\n/gm,
  /^.+: TLC checks a sample of the states, .*\n/gm,
  /^.+: [\d,]+ steps?, at least [\d,]+ distinct states?, depth .*\n/gm,
];

/** All that `prove` prints on stderr in this form comes from its timer. */
const timedProgressOfProve = /^(?:reading the spec|\[\d+\/\d+ proved\] .*)\n/gm;

/** The tasks of `verify` run side by side, and each prints this line when it ends. */
const finishedTask = /^\[\d+(\/\d+\] .*\n)/gm;

const earlyVerdict = /^Verdict so far for .*\n/gm;

/** Moves the lines of finished tasks, and then of protocols, to the front, in alphabetical order. */
function withSortedTasks(stderr: string): string {
  const tasks = [...stderr.matchAll(finishedTask)].map(([, rest]) => `[<n>${rest}`);
  const verdicts = [...stderr.matchAll(earlyVerdict)].map(([line]) => line);
  const others = stderr.replace(finishedTask, '').replace(earlyVerdict, '');
  return [...tasks.sort(), ...verdicts.sort(), others].join('');
}

const variableText: readonly (readonly [RegExp, string])[] = [
  [/\b\d+\.\d+ s\b|(?<=\bin )\d+ s\b|(?<=\()\d+ s(?=\))/g, '<time>'],
  [/("\w*[sS]econds": ?)[\d.e-]+/g, '$1<time>'],
  [/\b(time|timestamp)="[^"]*"/g, '$1="<time>"'],
  // The official release of TLC and Maven's have different versions.
  [/\bTLC 2\.\d+/g, 'TLC <version>'],
  [/\btlc-2\.\d+\.jar/g, 'tlc-<version>.jar'],
  [/("tlc":\{"version":")[\d.]+(","sha256":")\w+/g, '$1<version>$2<hash>'],
  [/(?<!Install )\b(Java|Node) \d[\w.+-]*/g, '$1 <version>'],
  [/("(?:java|node|tlc)": ?")\d[\w.+-]*/g, '$1<version>'],
  [/(<cache>\/failures\/[\w.-]*?)[\da-f]{8,}/g, '$1<hash>'],
  [/(<tmp>\/[\w-]+-)\w{6}\b/g, '$1<random>'],
];

export function maskedOutput(
  command: string,
  { stdout, stderr }: StepResult,
  { workspace, build, masks }: { workspace: Workspace; build: string; masks: readonly RegExp[] },
): string[] {
  const paths = [
    [workspace.root, '<project>'],
    [workspace.cache, '<cache>'],
    [workspace.temporary, '<tmp>'],
    [workspace.folder, '<workspace>'],
    [cacheFolder(process.env), '<cache>'],
    [build, '<bisim>'],
  ] as const;
  const mask = (text: string): string => {
    let masked = text;
    for (const [path, name] of paths) masked = masked.replaceAll(path, name);
    for (const [pattern, name] of variableText) masked = masked.replace(pattern, name);
    for (const pattern of masks) masked = masked.replace(pattern, '<masked>');
    return masked;
  };
  const progress = [...timedProgress, ...(/\bprove\b/.test(command) ? [timedProgressOfProve] : [])];
  const messages = progress.reduce((text, pattern) => text.replace(pattern, ''), stderr);
  const ordered = /\bbisim verify\b/.test(command) ? withSortedTasks(messages) : messages;
  const output = stdout;
  return [...prefixedLines('!', mask(ordered)), ...prefixedLines('|', mask(output))];
}
