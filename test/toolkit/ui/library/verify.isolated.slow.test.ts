import { execa } from 'execa';
import { expect, it } from 'vitest';
import { SourceTree } from '../../base/userCode/sourceTree.ts';

const library = new URL('../../../../dist/conformance/index.js', import.meta.url);

it("runs the user's code with the features of the caller's Node, and without a channel", async () => {
  const { root } = new SourceTree({
    'bisim.config.ts': 'throw new Error(`gc: ${typeof gc}, send: ${typeof process.send}`);',
  });
  const script = `import('${library.href}').then(({ verify }) => verify()).catch(({ message }) => console.log(message))`;
  const { stdout } = await execa(process.execPath, ['--expose-gc', '--eval', script], {
    cwd: root,
    // `node --watch` sets this, and each import is then reported to the parent.
    env: { WATCH_REPORT_DEPENDENCIES: '1' },
  });
  expect(stdout).toContain('gc: function, send: undefined');
}, 60_000);

it.each([
  ["from: '.', progress: process.stderr", 'undefined'],
  ['isolated: false', 'boolean'],
])(
  'with { %s }, finds that a global of the caller is %s',
  { tags: 'full', timeout: 60_000 },
  async (options, type) => {
    const { root } = new SourceTree({
      'bisim.config.ts': 'throw new Error(`isSetUp: ${typeof isSetUp}`);',
    });
    const script = `globalThis.isSetUp = true;
    import('${library.href}').then(({ verify }) => verify({ ${options} })).catch(({ message }) => console.log(message))`;
    const { stdout } = await execa(process.execPath, ['--eval', script], { cwd: root });
    expect(stdout).toContain(`isSetUp: ${type}`);
  },
);
