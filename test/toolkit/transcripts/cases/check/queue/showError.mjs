/** Prints the fields of a saved report that describe an evaluation error. */
import { readFileSync } from 'node:fs';

const { verdict, property, message, location } = JSON.parse(readFileSync('report.json', 'utf8'));
console.log(JSON.stringify({ verdict, property, message, location }));
