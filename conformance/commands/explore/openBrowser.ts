import { spawn } from 'node:child_process';

const openers: Partial<Record<NodeJS.Platform, string>> = { darwin: 'open', win32: 'explorer.exe' };

/** Failure is silent, because the address is printed too. */
export function openBrowser(url: string, environment: Readonly<NodeJS.ProcessEnv>): void {
  const program = environment['BROWSER'] || (openers[process.platform] ?? 'xdg-open');
  // Detached, so that Ctrl-C does not close the browser.
  spawn(program, [url], { detached: true, stdio: 'ignore' })
    .on('error', () => undefined)
    .unref();
}
