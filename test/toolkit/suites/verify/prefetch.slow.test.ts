/** Tests that `verify` downloads TLC while it loads the bindings. A local server plays the releases page. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findJava } from '../../../../conformance/tla/tlc/java.ts';
import { hasJava } from '../../tlcPresent.ts';
import { toyFiles, ToyProject, waitForExit } from '../../toyProject.ts';

/** Returns once the download has begun. The binding blocks its thread until the file `go` exists. */
async function startVerify(afterWaiting = '') {
  const project = new ToyProject({
    'test/register.ts': `import { existsSync } from 'node:fs';
      while (!existsSync('go')) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
      ${afterWaiting}
      ${toyFiles['test/register.ts']}`,
  });
  const responses: ServerResponse[] = [];
  const server = createServer((_, response) => responses.push(response)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const child = project.start(['verify'], {
    BISIM_TLC_RELEASES: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    JAVA_HOME: join((await findJava()).path, '../..'),
    TLA2TOOLS_JAR: '',
    // Maven must not be found.
    PATH: project.temporary,
  });
  onTestFinished(() => {
    child.kill('SIGKILL');
    server.close().closeAllConnections();
    project.remove();
  });
  const ending = waitForExit(child);
  await once(server, 'request');
  const isLocked = () => existsSync(join(project.cache, 'jar.lock'));
  return { project, child, ending, responses, isLocked };
}

describe.skipIf(!hasJava)('the download beside the bindings', () => {
  it('is not repeated if it fails', async () => {
    const { project, ending, responses } = await startVerify();
    responses[0]!.writeHead(404).end();
    project.write({ go: '' });
    const stderr = expect.stringMatching(/could not be downloaded[^]*404/);
    expect(await ending).toMatchObject({ exitCode: 3, stderr });
    expect(responses).toHaveLength(1);
  });

  it('does not delay the error of a binding', async () => {
    const { project, ending, isLocked } = await startVerify("throw new Error('broken');");
    project.write({ go: '' });
    expect(await ending).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('broken') });
    expect(isLocked()).toBe(false);
  });

  it('ends with a command that is killed', async () => {
    const { child, isLocked } = await startVerify();
    expect(isLocked()).toBe(true);
    child.kill('SIGKILL');
    await expect.poll(isLocked, { timeout: 10_000 }).toBe(false);
  });
});
