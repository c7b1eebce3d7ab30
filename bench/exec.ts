/**
 * Measures the steps per CPU second of `bisim replay --exec` on two-phase commit with five resource
 * managers, in Go and in Python. The time covers the whole command and its adapter, once TLC's
 * graph is cached. Disabled actions are attempted, but do not count as steps. Linux only.
 *
 * Usage: npm run bench -- exec [rounds]
 * Target: 25,000 steps per CPU second.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readTemplate } from '../conformance/ui/commands/init/templates.ts';
import type { ReplayReport } from '../conformance/results/schemas/replayReport.ts';
import { childrenSeconds } from './engine/childrenSeconds.ts';

const source = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const rounds = Number(process.argv[2] ?? 3);
const cwd = mkdtempSync(join(tmpdir(), 'bisim-bench-exec-'));
const commands = { Go: './twophase', Python: 'python3 main.py' };
const modes = { 'tours and walks': [], 'tours alone': ['--mode', 'tours'] };

function writeProject(): void {
  const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text);
  copyFileSync(source('../test/toolkit/examples/twoPhase/TwoPhase.tla'), join(cwd, 'TwoPhase.tla'));
  const constants = 'CONSTANT RMs = {"a", "b", "c", "d", "e"}';
  write('TwoPhase.cfg', `INIT Init\nNEXT Next\n${constants}\nCHECK_DEADLOCK FALSE\n`);
  const pythonAdapter = readTemplate({ template: 'lock/python', path: 'adapter/main.py' });
  const pythonProtocol = pythonAdapter.slice(pythonAdapter.indexOf('\n# The rest is the protocol'));
  write('main.py', readFileSync(source('exec/twoPhase.py'), 'utf8') + pythonProtocol);
  write('protocol.go', readTemplate({ template: 'lock/go', path: 'adapter/protocol.go' }));
  copyFileSync(source('exec/twoPhase.go'), join(cwd, 'main.go'));
  execFileSync('go', ['build', '-o', 'twophase', 'main.go', 'protocol.go'], { cwd });
}

function replay(command: string, flags: readonly string[]): [ReplayReport, seconds: number] {
  const cli = source('../dist/conformance/cli.js');
  const args = [cli, 'replay', 'TwoPhase.tla', '--exec', command, '--json', ...flags];
  const before = childrenSeconds();
  const output = execFileSync(process.execPath, args, { cwd, encoding: 'utf8', stdio: 'pipe' });
  return [JSON.parse(output) as ReplayReport, childrenSeconds() - before];
}

try {
  writeProject();
  const [{ states, edges }] = replay(commands.Go, []);
  console.log(`${states} states, ${edges} edges`);
  for (let round = 0; round < rounds; round += 1) {
    for (const [mode, flags] of Object.entries(modes)) {
      for (const [language, command] of Object.entries(commands)) {
        const [{ steps, replayed }, seconds] = replay(command, flags);
        if (replayed !== edges) throw new Error(`only ${replayed} edges were taken`);
        const rate = Math.round(steps / seconds);
        console.log(`${language}, ${mode}: ${steps} steps, ${seconds.toFixed(2)} CPU s, ${rate}/s`);
      }
    }
  }
} finally {
  rmSync(cwd, { recursive: true, force: true });
}
