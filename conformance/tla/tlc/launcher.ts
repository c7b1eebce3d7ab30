/**
 * The launcher is a small jar with our main classes, which start the tools in TLC's jar. A JRE has
 * no compiler, so `npm run java:compile` stores the jar in a module beside their sources.
 */
import { jarBase64 } from './javaClasses/compiled.ts';

export const launcherClass = 'bisim.tlc2.TLC';
export const auditorClass = 'BisimAuditor';
export const listenerClass = 'BisimListener';
export const parserClass = 'BisimParser';
export const translatorClass = 'BisimTranslator';

export const launcherJar = (): Buffer => Buffer.from(jarBase64, 'base64');
