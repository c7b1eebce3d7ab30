export { db } from './dynamo';
