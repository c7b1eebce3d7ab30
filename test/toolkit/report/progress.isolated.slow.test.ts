import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { makeProgress, type ProgressOptions } from '../../../conformance/report/text/progress.ts';

/** Interprets the controls that progress may use, and throws on any other. */
class Terminal {
  readonly isTTY = true;
  columns = 60;
  rows = 24;
  output = '';
  readonly #lines = [''];
  #row = 0;
  #column = 0;

  get screen(): string[] {
    return this.#lines.join('\n').trimEnd().split('\n');
  }

  write(text: string | Buffer): void {
    this.output += String(text);
    for (const [token, argument, command] of String(text).matchAll(
      /\p{Cc}\[([?\d]*)([ACJKhlm])|[^]/gu,
    )) {
      if (command === undefined) this.#type(token);
      else this.#control(command, argument!);
    }
  }

  #type(character: string): void {
    if (character === '\n') this.#row += 1;
    const line = (this.#lines[this.#row] ??= '');
    if (character === '\n' || character === '\r') {
      this.#column = 0;
      return;
    }
    if (/\p{Cc}/u.test(character)) throw new Error(`unexpected ${JSON.stringify(character)}`);
    this.#lines[this.#row] = line.slice(0, this.#column) + character + line.slice(this.#column + 1);
    this.#column += 1;
  }

  #control(command: string, argument: string): void {
    const start = this.#lines[this.#row]!.slice(0, this.#column);
    if (command === 'A') this.#row -= Number(argument);
    else if (command === 'C') this.#column += Number(argument);
    else if (command === 'J') this.#lines.splice(this.#row, Infinity, start);
    else if (command === 'K') this.#lines[this.#row] = '';
    else if (command !== 'm' && argument !== '?7') throw new Error(`unexpected mode ${argument}`);
  }
}

describe('the list of running tasks', () => {
  const large = { name: 'Model', group: 'Paxos', weight: 6 };
  const small = { name: 'Model', group: 'Lease', weight: 1 };
  const proof = { name: 'Proof', weight: 2 };

  function start(sink: Terminal, environment: ProgressOptions['environment'] = {}) {
    vi.useFakeTimers();
    const progress = makeProgress({ sink, environment, total: 4, totalWeight: 10 });
    onTestFinished(() => {
      progress.end();
      vi.useRealTimers();
    });
    for (const task of [large, small, proof]) progress.started(task);
    return progress;
  }

  it('stays below the permanent lines, and leaves only those', () => {
    const terminal = new Terminal();
    const progress = start(terminal);
    progress.finished(small, 'ok');
    progress.note('warning: slow');
    progress.detail(proof, '3 of 9');
    vi.advanceTimersByTime(65_000);
    const permanent = ['[1/4] Lease > Model: ok', 'warning: slow'];
    expect(terminal.screen).toEqual([
      ...permanent,
      '',
      '1:05  3 of 4 tasks left, about 90% of the work',
      '  1:05  Model',
      '  1:05  Proof: 3 of 9',
    ]);
    progress.end();
    progress.note('late');
    vi.advanceTimersByTime(1_000);
    expect(terminal.screen).toEqual([...permanent, 'late']);
  });

  it('does not count a task that was dropped', () => {
    const terminal = new Terminal();
    const progress = start(terminal);
    progress.dropped(large);
    progress.finished(proof, 'ok');
    expect(terminal.screen).toEqual([
      '[1/3] Proof: ok',
      '',
      '0:00  2 of 3 tasks left, about 50% of the work',
      '  0:00  Model',
    ]);
  });

  it.each([
    [8, ['', '0:01  4 of 4 tasks…', '  0:01  Model', '  2 more running']],
    [6, ['', '0:01  4 of 4 tasks…', '  3 running']],
    [1, ['0:01  4 of 4 tasks…']],
  ])('fits a terminal that shrinks to %i rows', (rows, screen) => {
    const terminal = new Terminal();
    start(terminal);
    Object.assign(terminal, { rows, columns: 20 });
    vi.advanceTimersByTime(1_000);
    expect(terminal.screen).toEqual(screen);
  });

  it("keeps a user's text in its line", () => {
    const terminal = new Terminal();
    start(terminal).detail(proof, 'a\n\tb\r\u001b[9A');
    vi.advanceTimersByTime(1_000);
    expect(terminal.screen.at(-1)).toBe('  0:01  Proof: a b\\u000d\\u001b[9A');
  });

  it("makes way for the process's other output, even for half a line", () => {
    const terminal = new Terminal();
    const stderr = vi.spyOn(process, 'stderr', 'get').mockReturnValue(terminal as never);
    onTestFinished(() => stderr.mockRestore());
    const progress = start(terminal);
    terminal.write(Buffer.from('one\ntwo\n'));
    vi.advanceTimersByTime(1_000);
    terminal.write('half');
    terminal.write(' a line');
    vi.advanceTimersByTime(1_000);
    progress.end();
    expect(terminal.screen).toEqual(['one', 'two', 'half a line']);
  });

  it.each([{ CI: 'true' }, { TERM: 'dumb' }])('is not drawn under %j', (environment) => {
    const terminal = new Terminal();
    const progress = start(terminal, environment);
    progress.finished(large, 'ok');
    progress.note('verdict', { isBold: true });
    vi.advanceTimersByTime(1_000);
    progress.end();
    expect(terminal.output).toBe('[1/4] Paxos > Model: ok\nverdict\n');
  });

  it('has no styles under NO_COLOR', () => {
    const terminal = new Terminal();
    start(terminal, { NO_COLOR: '1' }).note('verdict', { isBold: true });
    expect(terminal.screen).toContain('  0:00  Proof');
    expect(terminal.output).not.toMatch(/\[\d+m/);
  });
});

it('names the running tasks in a log that would otherwise stay silent', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const write = vi.fn<(text: string) => void>();
  const progress = makeProgress({ sink: { write }, environment: {}, total: 1, hasHeartbeat: true });
  progress.started('Large');
  vi.advanceTimersByTime(30_000);
  progress.end();
  vi.advanceTimersByTime(60_000);
  expect(write.mock.calls).toEqual([['still running: Large\n']]);
});
