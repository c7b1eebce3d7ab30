export * from './order.model';
export { cancel, pay, ship } from './transitions';
