/**
 * `npm run bench -- timeline [--operations N] [--chromium PATH]`: the cost of a long timeline.
 * For each input it reports the main thread's CPU time (script, layout and paint) and the wall time
 * until the next frame has been drawn.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { chromium } from 'playwright-core';
import type { Page } from 'playwright-core';
import { generate, setName } from './history/generate.ts';
import type { GeneratedSet } from './history/generate.ts';

const { values } = parseArgs({
  options: {
    operations: { type: 'string', default: '100000' },
    chromium: { type: 'string', default: '/usr/bin/chromium' },
  },
});
const common = { clients: 10, operations: Number(values.operations), seed: 1 };
const sets: GeneratedSet[] = [
  { ...common, kind: 'unique', keys: 1, info: 0, bug: 'stale' },
  { ...common, kind: 'cas', keys: 100, info: 1, bug: 'none' },
];
const cli = fileURLToPath(new URL('../dist/conformance/cli.js', import.meta.url));

function linearizeSeconds(...args: string[]): string {
  const start = performance.now();
  const { status, stderr } = spawnSync(process.execPath, [cli, 'linearize', ...args], {
    cwd: import.meta.dirname,
  });
  if (status !== 0 && status !== 1) throw new Error(`linearize failed: ${String(stderr)}`);
  return ((performance.now() - start) / 1000).toFixed(2);
}

function summary(times: number[]): string {
  times.sort((a, b) => a - b);
  return `${times[times.length >> 1]?.toFixed(0)} / ${times.at(-1)?.toFixed(0)}`;
}

async function interact(page: Page, file: string): Promise<void> {
  const session = await page.context().newCDPSession(page);
  await session.send('Performance.enable', { timeDomain: 'threadTicks' });
  const cpuMs = async (): Promise<number> => {
    const { metrics } = await session.send('Performance.getMetrics');
    return 1000 * (metrics.find(({ name }) => name === 'TaskDuration')?.value ?? NaN);
  };
  const measure = async (name: string, count: number, act: () => Promise<unknown>) => {
    const cpu: number[] = [];
    const wall: number[] = [];
    for (let run = 0; run < count; run += 1) {
      const [cpuBefore, start] = [await cpuMs(), performance.now()];
      await act();
      await page.evaluate('new Promise((done) => requestAnimationFrame(() => setTimeout(done)))');
      wall.push(performance.now() - start);
      cpu.push((await cpuMs()) - cpuBefore);
    }
    console.log(`  ${name.padEnd(22)}CPU ${summary(cpu).padEnd(14)}wall ${summary(wall)}`);
  };
  const press = (key: string) => () => page.keyboard.press(key);
  await measure('load', 1, () => page.goto(pathToFileURL(file).href));
  await page.locator('.tl-chart').focus();
  await measure('select', 15, press('ArrowRight'));
  await measure('follow the order', 15, press('p'));
  await measure('pan', 15, press('Shift+ArrowRight'));
  await measure('zoom out to all', 14, press('-'));
  await measure('zoom in', 14, press('+'));
  await page.getByText('Time to scale').focus();
  await measure('switch the axis', 4, press('Enter'));
}

const browser = await chromium.launch({ executablePath: values.chromium, args: ['--disable-gpu'] });
const folder = mkdtempSync(join(tmpdir(), 'bisim-timeline-'));
try {
  console.log('Milliseconds, median / maximum');
  for (const set of sets) {
    const [history, html] = [join(folder, 'history.jsonl'), join(folder, 'timeline.html')];
    writeFileSync(history, `${generate(set).join('\n')}\n`);
    const [plain, drawn] = [linearizeSeconds(history), linearizeSeconds(history, '--html', html)];
    const megabytes = (statSync(html).size / 1e6).toFixed(1);
    console.log(`${setName(set)}: check ${plain} s, with --html ${drawn} s, ${megabytes} MB`);
    const page = await browser.newPage();
    await interact(page, html);
    await page.close();
  }
} finally {
  await browser.close();
  rmSync(folder, { recursive: true, force: true });
}
