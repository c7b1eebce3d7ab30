/**
 * The possible file names of a project's config. They are in a separate module so that callers can
 * look for the file without loading the config reader.
 */
export const configNames = ['bisim.config.ts', 'bisim.config.js', 'bisim.config.mjs'];
