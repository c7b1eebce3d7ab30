import { render } from 'preact';
import type { ExplorerApi } from '../api.ts';

declare const bisimExplorer: ExplorerApi | Promise<ExplorerApi>;

async function start(): Promise<void> {
  const { title } = await (await bisimExplorer).overview({});
  render(<h1>{title}</h1>, document.body.appendChild(document.createElement('div')));
}

void start();
