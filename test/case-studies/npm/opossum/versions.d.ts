/**
 * Old versions ship no types, but the API that the binding uses is the same as in the current one.
 */
declare module 'opossum-4.2.0' {
  export { default } from 'opossum';
}
declare module 'opossum-4.2.1' {
  export { default } from 'opossum';
}
