import { httpClient } from './httpClient.ts';

// Gives the explorer's page an API that forwards each call to the server.
Object.assign(globalThis, { bisimExplorer: httpClient(window.location.href) });
