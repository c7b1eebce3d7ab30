import { dirname } from 'node:path';
import type { ExplorerApi } from '../../../../conformance/ui/explore/api.ts';
import {
  type OpenOptions,
  openTargets,
} from '../../../../conformance/ui/explore/results/openTargets.ts';
import { httpClient } from '../../../../conformance/ui/explore/server/httpClient.ts';
import { serveExplorer } from '../../../../conformance/ui/explore/server/httpServer.ts';
import { Session } from '../../../../conformance/ui/explore/server/session.ts';

export interface StartedExplorer {
  readonly url: string;
  /** Calls the server over HTTP. */
  readonly api: ExplorerApi;
  readonly close: () => Promise<void>;
}

/** Runs `bisim explore` in this process, by default in the directory of the first path. */
export async function startExplorer(
  pathOrPaths: string | readonly string[],
  options: Partial<OpenOptions> & { readonly watch?: readonly string[] } = {},
): Promise<StartedExplorer> {
  const paths = [pathOrPaths].flat();
  const { cwd = dirname(paths[0]!), watch: watches = [] } = options;
  const { signal } = new AbortController();
  const targets = await openTargets(paths, { ...options, cwd });
  const session = await Session.open({ ...targets, cwd, signal, watches });
  const server = await serveExplorer(session, { port: 0 });
  const close = (): Promise<void> => server.close().then(() => session.close());
  return { url: server.url, api: httpClient(server.url), close };
}
