import { httpClient } from './httpClient.ts';

Object.assign(globalThis, { bisimExplorer: httpClient(window.location.href) });
