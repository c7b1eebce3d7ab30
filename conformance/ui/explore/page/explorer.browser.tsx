/** Mounts the explorer on the API that an earlier script of the page provides. */
import { render } from 'preact';
import { messageOf, type ExplorerApi } from '../api.ts';
import { Banner, ExplorerPage } from './explorerPage.tsx';

declare const bisimExplorer: ExplorerApi | Promise<ExplorerApi>;

async function mount(container: HTMLElement): Promise<void> {
  try {
    render(<ExplorerPage api={await bisimExplorer} />, container);
  } catch (error) {
    render(<Banner title="The model did not load." text={messageOf(error)} />, container);
  }
}

void mount(document.body.appendChild(document.createElement('div')));
