// Validates a report against a printed schema, after adding a field to each object, as a later release may.
import { readFileSync } from 'node:fs';
import { z } from 'zod';

const [schemaFile, reportFile] = process.argv.slice(2);
const schema = z.fromJSONSchema(JSON.parse(readFileSync(schemaFile, 'utf8')));
const report = JSON.parse(readFileSync(reportFile, 'utf8'));
for (const each of [report, ...report.claims]) each.addedLater = true;

const { success } = schema.safeParse(report);
process.stdout.write(success ? 'valid\n' : 'invalid\n');
process.exitCode = success ? 0 : 1;
