export { default as redeem } from './service.js';
export * from './rules.ts';
