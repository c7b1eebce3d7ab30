import type { ExplorerApi } from '../api.ts';

/** Creates an HTTP client for the explorer server whose page is at `pageUrl`. */
export function httpClient(pageUrl: string): ExplorerApi {
  async function post<T>(method: keyof ExplorerApi, request: object): Promise<T> {
    const response = await fetch(new URL(method, pageUrl), {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(request),
      // Under the page's no-referrer policy, some browsers send `Origin: null`.
      referrerPolicy: 'same-origin',
    }).catch((cause: unknown) => {
      throw new Error('The server does not answer. Run bisim explore again.', { cause });
    });
    if (!response.ok) throw new Error(await response.text());
    return (await response.json()) as T;
  }
  return {
    overview: (request) => post('overview', request),
    scenario: (request) => post('scenario', request),
    rerun: (request) => post('rerun', request),
    follow: (request) => post('follow', request),
    view: (request) => post('view', request),
    successors: (request) => post('successors', request),
    evaluate: (request) => post('evaluate', request),
    search: (request) => post('search', request),
    save: (request) => post('save', request),
  };
}
