export { Cell } from './cell.js';
