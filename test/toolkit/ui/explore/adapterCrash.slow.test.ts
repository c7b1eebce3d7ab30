/** An adapter that crashes usually says why on stderr, and not always in its last line. */
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { hasJava } from '../../tlcPresent.ts';
import { mailKinds, mailProject, walk } from './mailProject.ts';
import { startExplorer } from './server.ts';

it.skipIf(!hasJava)('the explorer shows the last output of an adapter that crashed', async () => {
  const onSend = "console.error('the cause'); console.error('giving up'); process.exit(3);";
  const project = mailProject({ onSend });
  onTestFinished(() => project.remove());
  const { file, exec } = mailKinds.exec;
  const { api, close } = await startExplorer(join(project.root, file), { exec });
  onTestFinished(close);
  expect((await walk(api, 'Send 1')).problem).toContain('the cause');
});
