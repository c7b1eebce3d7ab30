// Framing of SMT-LIB over pipes. The WebAssembly host speaks the same protocol as native solvers.

export const endMarker = 'bisim-end-of-reply';

/** Appended to every request to mark the end of the reply, because most commands print nothing. */
export const endRequest = `\n(echo "${endMarker}")\n`;

/** Starts a request that needs an empty solver with default options. */
export const resetRequest = '(reset)\n';
